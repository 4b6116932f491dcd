// Pastes the commands that the page offers into a shell, against a new cluster with TLS and users. PageTest starts it:
//   CLUSTER=the folder that `init` wrote  NODE=https://127.0.0.1:PORT  NODE_EXTRA_CA_CERTS=its CA, and raft-tsdb on the PATH
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { launch } from "../chromium.mjs";

const { NODE: node, CLUSTER: cluster } = process.env;
const secret = /RAFT_TSDB_SECRET=(\S+)/.exec(readFileSync(join(cluster, "admin.env"), "utf8"))[1];
const folder = mkdtempSync(join(tmpdir(), "raft-tsdb-shell-"));

const EXISTING_RULES = `- {source_labels: [__name__], regex: "debug_.*", action: drop}
- {target_label: site, replacement: "yes"}`;

/** Each would reach one of the others, or run a command, if it were not quoted for the shell, YAML and the regex. */
const DOOMED = ["clicks.total", "a|b", `it's "$(touch run)" \`touch run\`; \\ !!`, "größe \u{1F600}\u2028\u007f\nb"];
const SPARED = ["clicks_total", "clicks.total2", "a", "b"];

let browser;
let page;

before(async () => {
  browser = await launch();
  await signIn("admin", secret);
  await api("cluster/settings", { method: "POST", body: new URLSearchParams({ receive_relabel_configs: EXISTING_RULES }) });
});

after(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true });
});

async function signIn(username, password) {
  // The browser does not know the cluster's CA, as at a user's first visit.
  const context = await browser.newContext({ httpCredentials: { username, password }, ignoreHTTPSErrors: true });
  context.setDefaultTimeout(60_000);
  page = await context.newPage();
}

/** Repeats the request while it gets 503, as a sender does. A write may get that right after a change of the rules. */
async function api(path, { headers, ...options } = {}) {
  for (const end = Date.now() + 60_000; ;) {
    const answer = await fetch(`${node}/api/v1/${path}`, {
      ...options,
      headers: { Authorization: `Bearer ${secret}`, ...headers },
    });
    const text = await answer.text();
    if (answer.status === 503 && Date.now() < end) continue;
    assert.ok(answer.ok, `${answer.status} ${text}`);
    return text;
  }
}

function write(names, headers = {}) {
  const quoted = (name) => `"${name.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;
  const body = names.map((name) => `{${quoted(name)},job="test"} 1\n`).join("");
  return api("import/prometheus", { method: "POST", headers: { "Content-Type": "text/plain", ...headers }, body });
}

const stored = async () => JSON.parse(await api(`query?${new URLSearchParams({ query: '{job="test"}' })}`)).data.result;
const settings = async () => JSON.parse(await api("cluster/settings")).settings;

/** Runs a line on a terminal, and answers yes. The environment names another address, so that the line must bring its own. */
function paste(line) {
  const shell = `. "$CLUSTER/admin.env"; export RAFT_TSDB_URL=${node}/elsewhere; ${line}`;
  return execFileSync("script", ["--quiet", "--return", "--command", shell, "/dev/null"], {
    cwd: folder,
    env: { ...process.env, SHELL: "/bin/bash", LC_ALL: "C" },
    input: "y\n",
    encoding: "utf8",
    timeout: 120_000,
  });
}

/** The text that a user gets by selecting each command. */
async function offered(name, search = "", owner = undefined) {
  await page.goto("about:blank");
  await page.goto(`${node}/${search}#metrics/${encodeURIComponent(name)}`);
  await page.getByText("Stop or delete it").click();
  if (owner !== undefined) await page.getByLabel("Only for").selectOption(owner);
  await page.locator(".remedies pre").first().waitFor();
  return page.locator(".remedies pre").evaluateAll((all) =>
    all.map((command) => {
      getSelection().selectAllChildren(command);
      return String(getSelection());
    }),
  );
}

test("the commands drop and delete one metric, and leave the other metrics, rules and settings", async () => {
  const names = async () => (await stored()).map(({ metric }) => metric.__name__).sort();
  await write([...DOOMED, ...SPARED]);
  assert.deepEqual(await names(), [...DOOMED, ...SPARED].sort());
  const earlier = await settings();

  for (const name of DOOMED) for (const command of await offered(name)) paste(command);

  assert.deepEqual(await names(), SPARED.toSorted());
  await write([...DOOMED, "debug_things", "fresh"]);
  assert.deepEqual(await names(), [...SPARED, "fresh"].sort());
  assert.deepEqual(new Set((await stored()).map(({ metric }) => metric.site)), new Set(["yes"]));
  assert.deepEqual({ ...(await settings()), receive_relabel_configs: "" }, { ...earlier, receive_relabel_configs: "" });
  assert.deepEqual(readdirSync(folder), []);

  const [drop] = await offered(DOOMED[0]);
  paste(drop.replace(" add ", " remove "));
  await write([...DOOMED, "debug_things"]);
  assert.deepEqual(await names(), [...SPARED, "fresh", DOOMED[0]].sort());
});

test("the commands on the page of a user with a label reach only that user's series", async () => {
  const secrets = { a: "a".repeat(43), b: "b".repeat(43) };
  for (const [name, own] of Object.entries(secrets)) {
    paste(`echo ${own} | raft-tsdb user ${name} --may read,send --label floor=${name} --secret-file - --users "$CLUSTER"`);
  }
  const asUser = (own) => ({ Authorization: `Bearer ${own}` });
  for (const end = Date.now() + 60_000; !(await fetch(`${node}/api/v1/labels`, { headers: asUser(secrets.b) })).ok;) {
    assert.ok(Date.now() < end, "the node loads its new users");
    await setTimeout(500);
  }
  for (const own of Object.values(secrets)) await write(["visits"], asUser(own));
  const earlier = await settings();

  await signIn("a", secrets.a);
  for (const command of await offered("visits")) paste(command);
  await page.getByText("Signed in as a").waitFor();
  await signIn("admin", secret);

  assert.deepEqual(await settings(), earlier);
  assert.deepEqual(
    (await stored()).flatMap(({ metric }) => metric.floor ?? []),
    ["b"],
  );
});

test("with tenants, the commands reach the metric of one owner", async () => {
  const owners = async () =>
    (await stored()).flatMap(({ metric }) => (metric.__name__ === "orders" ? [metric.team ?? "none"] : [])).sort();
  const writeAll = async () => {
    await write(["orders"]);
    for (const tenant of ["a.b", "a-b"]) await write(["orders"], { "X-Scope-OrgID": tenant });
  };
  await api("cluster/settings", { method: "POST", body: new URLSearchParams({ tenant_label: "team" }) });
  await writeAll();
  assert.deepEqual(await owners(), ["a-b", "a.b", "none"]);

  for (const command of await offered("orders", "?tenant=a.b")) paste(command);
  await writeAll();
  assert.deepEqual(await owners(), ["a-b", "none"]);

  for (const command of await offered("orders", "", "")) paste(command);
  await writeAll();
  assert.deepEqual(await owners(), ["a-b"]);
});
