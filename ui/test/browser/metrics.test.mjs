// The view of metrics, in a real browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { addressed, becomes, click, link, MARKUP, node, open, page, post, rows, see, until } from "../browser.mjs";

const row = (name) => page.locator(".listed tr", { has: page.getByRole("link", { name, exact: true }) });
const search = () => page.getByRole("searchbox", { name: "Search metrics" });
const write = (lines) => post("import/prometheus", "text/plain", [...lines, ""].join("\n"));

/** Changes the node's real answer. */
const alter = (path, change) =>
  page.route(path, async (route) => route.fulfill({ json: change(await (await route.fetch()).json()) }));

test("metrics have type, help, series and growth, and the labels that make so many", async () => {
  const name = `fresh_${Date.now()}`;
  const fresh = Array.from({ length: 50 }, (_, i) => `${name}{i="${i}"} 1`);
  await write(fresh);
  await open("/#metrics");
  const first = page.locator(".listed tbody tr").first();
  await until("the greatest first", async () => /^many_things.*10,000/.test(await first.textContent()));
  await until("what grew", async () => (await row(name).textContent()).includes("50+50"));
  await page.locator(".cardinality", { hasText: "item" }).waitFor();
  await search().fill("samples stored");
  await page.locator(".listed tr", { hasText: "many_things" }).waitFor({ state: "hidden" });
  await page.locator(".listed tr", { hasText: /^raft_tsdb_samples_stored_total\s*counter/ }).waitFor();
  await page.getByRole("link", { name: "raft_tsdb_samples_stored_total" }).click();
  await page.locator(".detail", { hasText: "instance 3 values" }).waitFor();
  await click("Graph");
  await addressed("rate(raft_tsdb_samples_stored_total[5m])");
  await until("its graph", async () => (await rows().count()) === 3);
});

test("the labels of a metric with more than 10,000 series are counted exactly", async () => {
  const name = `burst_${Date.now()}`;
  await write(Array.from({ length: 12_345 }, (_, i) => `${name}{user="u${i}",constructor="${i < 12_000 ? MARKUP : "rare"}"} 1`));
  try {
    await open(`/#metrics/${name}`);
    await see("12,345 series in the Head");
    assert.deepEqual((await page.locator(".detail summary").allTextContents()).slice(1), [
      "user 12,345 values",
      "constructor 2 values",
    ]);
    assert.deepEqual(await page.locator(".detail details").last().locator("li").allTextContents(), [
      `${MARKUP}12,000`,
      "rare345",
    ]);
  } finally {
    await post(`admin/tsdb/delete_series?match[]=${name}`, "text/plain", "");
  }
});

test("a metric has its remedies, which add one rule to this cluster", async () => {
  await open("/#metrics/it's");
  await page.getByText("Stop or delete it").click();
  await see(`raft-tsdb relabel add --url '${node}' '{source_labels: [__name__], regex: "it'\\''s", action: drop}'`);
  await see(`raft-tsdb delete --url '${node}' '{__name__="it'\\''s"}'`);
});

test("the remedies of a recorded metric name its rule", async () => {
  const rules = `${node}/config/v1/rules/recorded`;
  const body = "groups: [{name: sums, rules: [{record: job_sum, expr: vector(1)}]}]";
  assert.equal((await fetch(rules, { method: "PUT", body })).status, 202);
  try {
    await until("the rule", async () => (await (await fetch(`${node}/api/v1/rules`)).text()).includes("job_sum"));
    await open("/#metrics/job_sum");
    await page.getByText("Stop or delete it").click();
    await see("A recording rule of recorded / sums writes it.");
  } finally {
    await fetch(rules, { method: "DELETE" });
  }
});

test("a metric is unread until a query reads it, however often the page looks at it", async () => {
  const name = `idle_${Date.now()}`;
  await write([`${name} 1`]);
  await open(`/#metrics/${name}`);
  await search().fill(name);
  await click("Only unread");
  await until("its growth, for which the page queries", async () => (await row(name).textContent()).includes("+1"));
  await page.getByText("Stop or delete it").click();
  await Promise.all([page.waitForResponse(/api\/v1\/query\?/), click("Count again")]);
  assert.equal(await row(name).locator(".read").textContent(), "unread");
  await see(/Reads are known since \d{4}-.* Nobody read [\d,]+ metrics with [\d,]+ series/);

  await click("Graph");
  await until("its graph", async () => (await rows().count()) === 1);
  await page.getByRole("link", { name: "Metrics", exact: true }).click();
  await see("No such metric is known to be unread.");
  await click("Only unread");
  assert.match(await row(name).locator(".read").textContent(), /^\d+ [sm] ago$/);
});

test("nothing is called unread while a node's record is missing", async () => {
  await alter(/cluster\/metrics/, (report) => ({
    ...report,
    knownSinceMs: null,
    silentNodes: ["node2"],
    metrics: report.metrics.map((metric) => ({ ...metric, lastReadMs: null, readBy: null, unread: false })),
  }));
  await open("/#metrics");
  await see(/No metric counts as unread .* node2/);
  assert.deepEqual(new Set(await page.locator(".listed td.read").allTextContents()), new Set(["not known"]));
});

test("without a majority the metrics are those of this node, and marked as possibly old", async () => {
  const warning = "this answer may be 2m old: node1 has had no leader for that long";
  await alter(/label\/__name__\/values/, (names) => ({ ...names, warnings: [warning] }));
  await page.route(/api\/v1\/(label|metadata|query|status\/cardinality)/, (route) =>
    route.request().url().includes("consistency=stale") ? route.fallback() : route.fulfill({ status: 503, body: "no leader" }),
  );
  await open("/#metrics/many_things");
  await see(warning);
  await row("many_things").getByText("10,000", { exact: true }).waitFor();
  await see("item 10,000 values");
});

test("a count that fails says why, and leaves the earlier one marked as old", async () => {
  await open("/#metrics");
  await row("many_things").waitFor();
  await page.route(/label\/__name__/, (route) => route.abort());
  await click("Count again");
  await see("No answer from this node");
  await see(/Showing the metrics of \d\d:/);
  assert.equal(await page.locator(".listed.old").count(), 1);
});

for (const width of [1280, 360]) {
  test(`details open in sight and close by keyboard, in a window ${width} wide`, async () => {
    await page.setViewportSize({ width, height: 700 });
    await open("/#metrics");
    const far = page.locator(".listed tbody a").nth(120);
    await far.focus();
    const name = await far.textContent();
    await page.keyboard.press("Enter");
    const { y, height } = await page.getByRole("heading", { name, exact: true }).boundingBox();
    assert.ok(y >= 0 && y + height <= 700, `the heading is at ${y}`);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await page.locator(".detail").waitFor({ state: "hidden" });
    assert.equal(await page.locator(":focus").textContent(), name);
  });
}

test("counting again keeps the search, the order and the focus", async () => {
  const name = `again_${Date.now()}`;
  await write([`${name}_a 1`, `${name}_c 1`]);
  await open("/#metrics");
  await search().fill(name);
  await click("Metric");
  await click("Metric");
  const listed = async () => (await page.locator(".listed tbody a").allTextContents()).map((each) => each.at(-1)).join("");
  await becomes(listed, "ca");
  await write([`${name}_b 1`]);
  await until("the new one", async () => {
    await click("Count again");
    return (await listed()) === "cba";
  });
  assert.equal(await page.locator(":focus").textContent(), "Count again");
});

test("a metric's graph joins the queries that are open", async () => {
  await open(link({ "g0.expr": "vector(42)" }));
  await page.getByRole("link", { name: "Metrics", exact: true }).click();
  await search().fill("raft_tsdb_ready");
  await page.getByRole("link", { name: "raft_tsdb_ready", exact: true }).click();
  await click("Graph");
  await addressed("g1.expr=raft_tsdb_ready");
  await addressed("g0.expr=vector(42)");
});
