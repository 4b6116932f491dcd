// On a bad day the page gives the reason and the next step. The refusals are in the words of real nodes.
import assert from "node:assert/strict";
import { test } from "node:test";
import { answer, becomes, node, open, page, refreshUntil, refreshUntilSeen, see } from "../browser.mjs";

const real = async (path) => (await fetch(`${node}/api/v1/${path}`)).json();
const summary = () => page.locator("#summary").textContent();
const alerts = async () => (await page.getByRole("alert").allInnerTexts()).join("\n");
const refuse = (paths, status, text) =>
  page.route(paths, (route) => route.fulfill({ status, contentType: "text/plain", body: `${text}\n` }));

test("a user who may not see the cluster is told so, and the page does not ask again and again", async () => {
  const reason = "user shop is restricted to series with team=shop, which this path cannot enforce: use a user without a label";
  let refused = 0;
  page.on("response", (response) => {
    if (response.status() === 403) refused++;
  });
  await refuse(/cluster\/(status|overview|members)/, 403, reason);
  await answer("status/tenants", () => ({ label: "", tenants: [], user: "shop" }));
  let refreshes = 0;
  await answer("cluster/senders", () => ({ senders: [], omitted: ++refreshes, silentNodes: [] }));
  await page.clock.install();
  await open("/#senders");
  await see("Signed in as shop");
  await becomes(summary, "You may not see the cluster");
  await refreshUntil("some refreshes", () => refreshes > 13);
  assert.equal(refused, 2, "the state and the count of problems, once each");
  for (const view of ["cluster", "overview"]) {
    await open(`/#${view}`);
    await page
      .locator(view === "cluster" ? ".cluster" : ".report")
      .getByText(reason)
      .waitFor();
    assert.match(await alerts(), /Sign in as another user.*raft-tsdb user/);
  }
});

test("a reader who cancels a query learns which role that takes", async () => {
  const asked = { query: "up", caller: { user: "bob", label: "", address: "10.0.0.1", agent: "" } };
  const running = [{ id: "node1/a", asked, seconds: 1, memoryBytes: 1 }];
  await answer("cluster/queries", () => ({ running, costliest: [], silentNodes: [] }));
  await refuse(/queries\/cancel/, 403, "user bob lacks the role admin");
  await open("/#queries");
  await page.getByRole("button", { name: "Cancel" }).click();
  await see("lacks the role admin");
  assert.match(await alerts(), /ask an administrator/);
});

test("a user whose secret is no longer valid is told to sign in", async () => {
  await refuse(/api\/v1/, 401, "no user has this name and secret");
  await open("/#rules");
  await becomes(summary, "You are signed out");
  assert.match(await alerts(), /no user has this name and secret\s+Load the page again, and sign in/);
});

test("a node that starts says so and names the others, and the page recovers by itself", async () => {
  const status = await real("cluster/status");
  await answer("cluster/status", () => ({ ...status, ready: false, reason: "starting", role: "none", leader: null, shards: [] }));
  await refuse(/cluster\/members|api\/v1\/rules/, 503, "this node is not ready: starting");
  await refuse(/status\/tenants/, 503, "this node does not know yet whether the cluster has tenants");
  await page.clock.install();
  await open("/#rules");
  await becomes(summary, "This node is not ready");
  assert.match(await alerts(), /not ready: starting\s+A node that starts needs a while.*The other nodes serve this page too/);
  await page.unrouteAll();
  await answer("status/tenants", () => ({ label: "", tenants: [], user: "ann" }));
  await refreshUntilSeen("Signed in as ann");
  await refreshUntil("no more alerts", async () => (await alerts()) === "");
});

test("without a majority the page says what to do, and Rules shows what this node has", async () => {
  const [status, { members }] = await Promise.all([real("cluster/status"), real("cluster/members")]);
  const shards = [{ leader: null, piece: "0/1" }];
  await answer("cluster/status", () => ({ ...status, ready: false, leader: null, shards, series: 0 }));
  const lagOf = ({ name }) => (name === status.node ? 0 : null);
  await answer("cluster/members", () => ({ members: members.map((each) => ({ ...each, lag: lagOf(each) })), change: "" }));
  const rules = [{ type: "recording", name: "kept", query: "1", health: "ok" }];
  const groups = [{ name: "g", file: "page", interval: 60, lastEvaluation: "2026-01-02T03:04:05Z", rules }];
  const warnings = ["this answer may be 40s old, or older: node1 has had no leader for that long"];
  await answer("rules", (parameters) => parameters.get("consistency") === "stale" && { data: { groups }, warnings });
  await open("/#rules");
  await see("kept");
  await see(`Showing what this node has; ${warnings[0]}.`);
  await see("Start the nodes that are down");
  assert.match(await alerts(), /No leader, so no writes.*raft-tsdb recover --help.*raft-tsdb report/s);
  await open("/#cluster");
  await page.locator(".node", { hasText: "this node" }).getByText("not counted yet").waitFor();
});

const DEATHS = {
  "without TLS": [{}, "http", (route) => route.abort("connectionrefused")],
  "with TLS, behind a proxy": [
    { security: {} },
    "https",
    (route) => route.fulfill({ status: 502, contentType: "text/html", body: "<h1>502 Bad Gateway</h1>" }),
  ],
};

for (const [name, [more, scheme, die]] of Object.entries(DEATHS)) {
  test(`when its own node dies, the page keeps what it has, and links to the same view on the others: ${name}`, async () => {
    const members = ["a", "b", "c"].map((name) => ({ name, http: `${name}.example:9090` }));
    const status = { ...(await real("cluster/status")), node: "a", members, ...more };
    await answer("cluster/status", () => status);
    await page.clock.install();
    await open("/?g0.expr=up#overview");
    await page.locator(".trend").first().waitFor();
    await page.locator("#summary", { hasText: "answer" }).waitFor();
    await page.route(/api\/v1/, die);
    await refreshUntilSeen("This node has not answered since");
    await refreshUntilSeen("Showing the state at");
    assert.ok(await page.locator(".outdated .trend").first().isVisible());
    assert.doesNotMatch(await alerts(), /Bad Gateway/);
    assert.match(await alerts(), /through a proxy or a tunnel/);
    const links = () =>
      page
        .getByRole("alert")
        .getByRole("link")
        .evaluateAll((all) => all.map((a) => a.href).join(" "));
    const wanted = (view) => ["b", "c"].map((host) => `${scheme}://${host}.example:9090/?g0.expr=up#${view}`).join(" ");
    assert.equal(await links(), wanted("overview"));
    await page.getByRole("link", { name: "Senders", exact: true }).click();
    await refreshUntil("links to this view", async () => (await links()) === wanted("senders"));
  });
}

test("the page's own lookups do not count as reading a metric", async () => {
  const lookup = page.waitForRequest(/api\/v1\/query\?.*raft_tsdb_disk_free_bytes/);
  await open("/#cluster");
  assert.equal(new URL((await lookup).url()).searchParams.get("lookup"), "true");
});
