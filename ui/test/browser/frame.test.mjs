// What all views share, in a real browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { addressed, answer, becomes, editor, field, link, node, open, page, see, type, until } from "../browser.mjs";
import { troubled } from "../placements.mjs";

test("dark or light, by the system or by choice; and times in UTC", async () => {
  await page.emulateMedia({ colorScheme: "dark" });
  await open(link({ "g0.expr": "up", "g0.tab": "table", "g0.end_input": "2026-01-02 03:04:05" }));
  const ground = () => page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
  const dark = await ground();
  await page.getByRole("combobox", { name: "Theme" }).selectOption("light");
  await until("light", async () => (await ground()) !== dark);
  await page.reload();
  assert.notEqual(await ground(), dark, "kept");
  await becomes(() => field("End").inputValue(), "2026-01-02 04:04:05");
  await page.getByRole("combobox", { name: "Time zone" }).selectOption("UTC");
  await becomes(() => field("End").inputValue(), "2026-01-02 03:04:05");
});

const LONG = "long_".repeat(30);

/** What each view must show before it is judged. */
const VIEWS = {
  overview: ".trend",
  query: ".legend tbody tr",
  metrics: "tbody tr",
  rules: ".group code",
  senders: "tbody tr",
  queries: "tbody button",
  tenants: "tbody tr",
  cluster: ".blocks .block",
  configuration: "pre",
};

/** Fills the views that a quiet demo leaves empty, with words that have no place for a line break. */
async function crowd() {
  const real = async (path) => (await fetch(`${node}/api/v1/${path}`)).json();
  const [overview, status] = await Promise.all([real("cluster/overview"), real("cluster/status")]);
  const caller = { user: LONG, label: "", address: "10.0.0.1", agent: LONG };
  const now = new Date().toISOString();
  const labels = { alertname: LONG, host: LONG };
  const alerts = [
    { state: "firing", labels, annotations: { runbook: `https://${LONG}` }, activeAt: now, value: "0.1234567891234" },
  ];
  const rules = [{ type: "alerting", name: LONG, query: LONG, health: "err", lastError: LONG, state: "firing", alerts }];
  const refusals = [{ reason: "too old", count: 3, unit: "sample", agoMs: 1, example: LONG, remedy: `Run \`${LONG}\`.` }];
  const sender = { caller, protocol: "text", samplesPerSecond: 1, dropped: 2, newSeries: 3, lagMs: 4, seenAgoMs: 5, refusals };
  const asked = { query: LONG, caller, grafanaUser: LONG, dashboard: LONG, panel: "1" };
  const requests = { samplesPerSecond: 2, refusedSamples: 7, refusedWrites: 0, queries: 3, failedQueries: 0, querySeconds: 1 };
  const tenant = { name: LONG, series: 90, seriesLimit: 100, largestMetrics: [{ name: LONG, series: 90 }], requests };
  const replica = { replica: LONG, lastSeenMs: 1, ownedSeries: 2, deduplicated: 3, takeovers: {}, preferredForMs: null };
  const size = { sizeBytes: 4096, series: 5, samples: 800, encoding: "dense" };
  const block = { ulid: "0".repeat(26), minTimeMs: Date.now() - 9e6, maxTimeMs: Date.now() - 4e6, level: 1, here: true, ...size };
  const problems = [{ critical: true, text: LONG, advice: LONG, view: "senders" }];
  const answers = {
    "status/tenants": { label: "", tenants: [], user: `sso/${LONG}@example.org` },
    "cluster/overview": { ...overview, problems, facts: { ...overview.facts, [`Disk of ${LONG}`]: LONG } },
    "cluster/senders": { senders: [sender], omitted: 1, silentNodes: [LONG] },
    "cluster/queries": { running: [{ id: "a/b", asked, seconds: 1, memoryBytes: 1 }], costliest: [], silentNodes: [] },
    "cluster/tenants": { label: "team", tenants: [tenant], omitted: 0, silentNodes: [] },
    "cluster/status": { ...status, scaledOut: true },
    "cluster/placement": troubled(6, 32),
    "cluster/blocks": { blocks: [block] },
    "cluster/ha": { clusters: [{ cluster: "eu", replicas: [replica] }] },
    rules: { data: { groups: [{ name: LONG, file: "page", interval: 60, lastEvaluation: now, rules }] } },
  };
  for (const [path, json] of Object.entries(answers)) await answer(path, () => json);
}

/** The texts whose contrast with what is behind them is below the 4.5 of WCAG's level AA. It runs in the page. */
function faintTexts() {
  const pen = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true });
  const luminance = (colors) => {
    for (const color of colors) {
      pen.fillStyle = color;
      pen.fillRect(0, 0, 1, 1);
    }
    const linear = (part) => (part <= 10 ? part / 3294.6 : ((part / 255 + 0.055) / 1.055) ** 2.4);
    const [red, green, blue] = [...pen.getImageData(0, 0, 1, 1).data].map(linear);
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05;
  };
  const grounds = (element) => (element ? [...grounds(element.parentElement), getComputedStyle(element).backgroundColor] : []);
  return [...document.body.querySelectorAll(":not(svg *, :disabled)")]
    .filter((each) => each.checkVisibility() && [...each.childNodes].some((child) => child instanceof Text && child.data.trim()))
    .filter((each) => {
      const pair = [luminance(grounds(each)), luminance([...grounds(each), getComputedStyle(each).color])];
      return Math.max(...pair) / Math.min(...pair) < 4.5;
    })
    .map((each) => each.outerHTML);
}

for (const [view, content] of Object.entries(VIEWS)) {
  test(`${view} fits a phone, can be read in both themes, and Tab reaches every control, each with a name`, async () => {
    await crowd();
    await page.setViewportSize({ width: 360, height: 700 });
    await open(`/#${view}`);
    await page.locator("main").locator(content).first().waitFor();
    await see("Signed in as sso/long_");
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= document.documentElement.clientWidth), "fits");
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      assert.deepEqual(await page.evaluate(faintTexts), [], colorScheme);
    }
    const unreached = await page.evaluateHandle(() => {
      // A region that scrolls is a control too, unless the keyboard moves it by way of the controls in it.
      const scrolls = (each) => each.scrollWidth > each.clientWidth && /auto|scroll/.test(getComputedStyle(each).overflowX);
      const isControl = (each) => each.matches("a, button, input, select, textarea, summary") && !each.disabled;
      const all = [...document.body.querySelectorAll("*")].filter((each) => each.checkVisibility({ visibilityProperty: true }));
      const controls = new Set(
        all.filter((each) => (isControl(each) || scrolls(each)) && !each.matches("[role=tab][tabindex='-1']")),
      );
      window.nameless = [...controls].filter((each) => !(each.textContent.trim() || each.ariaLabel || each.labels?.length));
      addEventListener("focusin", ({ target }) => {
        for (const each of controls) if (each.contains(target) || !each.isConnected) controls.delete(each);
      });
      return controls;
    });
    assert.deepEqual(await page.evaluate(() => window.nameless.map((each) => each.outerHTML)), []);
    const left = () => unreached.evaluate((controls) => [...controls].map((each) => each.outerHTML));
    for (let presses = (await left()).length + 20; presses > 0; presses--) await page.keyboard.press("Tab");
    assert.deepEqual(await left(), []);
  });
}

test("a cluster without tenants has no chooser, and shows nothing under a tenant's name", async () => {
  await open("/?tenant=shop");
  await see("so it can't show shop alone");
  await page.getByRole("link", { name: "Show all series" }).click();
  await editor().waitFor();
  assert.ok(await page.locator("#tenant").isHidden());
});

test("the chosen tenant stays in the address, and is in every request and in the remedies", async () => {
  // The demo has no tenants, and would refuse a request that names one.
  await page.route(/api\/v1/, (route) => {
    const { "x-scope-orgid": _, ...headers } = route.request().headers();
    return route.continue({ headers });
  });
  await page.route(/status\/tenants/, (route) => route.fulfill({ json: { label: "team", tenants: ["blog", "shop"] } }));
  await open("/");
  await addressed("tenant=blog");
  await editor().waitFor();
  await page.getByLabel("Tenant", { exact: true }).selectOption("shop");
  await page.waitForURL(/tenant=shop/);
  await page.reload();
  const asked = new Map();
  page.on("request", (request) => {
    const path = new URL(request.url()).pathname;
    if (path.startsWith("/api/") && !path.endsWith("/status/tenants")) asked.set(path, request.headers()["x-scope-orgid"]);
  });
  await type("many_things{");
  await until("the editor's completion", () => asked.has("/api/v1/labels") || asked.has("/api/v1/series"));
  await type("vector(7)");
  await page.keyboard.press("Enter");
  await addressed("vector(7)");
  await addressed("tenant=shop");
  await until("the worker's query", () => asked.has("/api/v1/query_range"));
  await page.getByRole("link", { name: "Metrics", exact: true }).click();
  await page.getByRole("link", { name: "many_things" }).click();
  await page.getByText("Stop or delete it").click();
  await see(`raft-tsdb delete --url '${node}' '{__name__="many_things", team="shop"}'`);
  assert.deepEqual(new Set(asked.values()), new Set(["shop"]));
  assert.equal(await page.getByRole("link", { name: "Cluster" }).count(), 0);
});

test("a name in the address that can't be decoded is taken as it stands", async () => {
  await open("/#metrics/%E0%A4%A");
  await page.getByRole("heading", { name: "%E0%A4%A" }).waitFor();
  await open("/#tenants/%E0%A4%A");
  await see("This cluster has no tenants");
});
