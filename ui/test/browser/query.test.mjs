// The view of queries, in a real browser.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import {
  addressed,
  becomes,
  click,
  drawn,
  editor,
  field,
  link,
  MARKUP,
  node,
  open,
  page,
  plot,
  post,
  rows,
  see,
  told,
  type,
  until,
} from "../browser.mjs";

// One sample alone, and a native histogram.
before(async () => {
  const now = Date.now();
  await post("import/prometheus", "text/plain", `alone_once{a="<b>"} 5 ${now - 600_000}\n`);
  const at = (ms) => String(ms * 1_000_000);
  const points = Array.from({ length: 20 }, (_, i) => ({
    startTimeUnixNano: at(now - 1_000_000),
    timeUnixNano: at(now - (20 - i) * 15_000),
    count: String(10 * (i + 1)),
    sum: 12.5 * (i + 1),
    scale: 0,
    zeroCount: "0",
    positive: { offset: -1, bucketCounts: [String(4 * (i + 1)), String(5 * (i + 1)), String(i + 1)] },
  }));
  const metric = { name: "took", unit: "s", exponentialHistogram: { aggregationTemporality: 2, dataPoints: points } };
  await post(
    "otlp/v1/metrics",
    "application/json",
    JSON.stringify({ resourceMetrics: [{ scopeMetrics: [{ metrics: [metric] }] }] }),
  );
});

test("a first visit shows the cluster's state, a graph and examples", async (t) => {
  await open("/");
  const shown = await page.waitForFunction(() => document.querySelector(".legend tbody tr") && performance.now());
  t.diagnostic(`the first graph after ${Math.round(await shown.jsonValue())} ms`);
  await see(/All 3 nodes answer/);
  await until("three curves", async () => (await rows().count()) === 3);
  await until("a curve", async () => (await drawn("#3b82c4")) > 0);
  await click("Free disk space");
  await addressed("raft_tsdb_disk_free_bytes");
  await until("its answer", async () => /3 series/.test(await told().textContent()));
});

test("a new cluster says where samples go", async () => {
  const status = { ...(await (await fetch(`${node}/api/v1/cluster/status`)).json()), series: 0, blocks: 0 };
  await page.route(/cluster\/status/, (route) => route.fulfill({ json: status }));
  await open("/");
  await see(`${node}/api/v1/write`);
  status.series = 1;
  await page.getByText("Nothing is stored yet").waitFor({ state: "hidden" });
});

test("functions, metrics, labels and values are completed inside of any expression", async () => {
  await open("/");
  const proposed = async (text) => {
    await until(`${text} proposed`, async () => (await page.locator(".cm-completionLabel").allTextContents()).includes(text));
  };
  await type("1 + sum(rat");
  await proposed("rate");
  await type("1 + sum(rate(raft_tsdb_samples_sto");
  await proposed("raft_tsdb_samples_stored_total");
  await see(/Samples stored/i); // help, of the node's own
  await type("1 + sum(rate(raft_tsdb_samples_stored_total{inst");
  await proposed("instance");
  await page.waitForTimeout(200); // a list that has only just come takes no keys
  await page.keyboard.press("Enter");
  await page.keyboard.type('="');
  await page
    .locator(".cm-completionLabel", { hasText: /^127\.0\.0\.1:\d+$/ })
    .nth(2)
    .waitFor();
});

test("a mistake is underlined, and told by the node", async () => {
  await open("/");
  await type("rate(up)");
  await page.locator(".cm-lintRange-error").waitFor();
  await page.keyboard.press("Enter");
  await page.locator(".failure", { hasText: "expected type range vector" }).waitFor();
  await becomes(() => page.locator(".graph canvas").count(), 0);
});

test("Enter runs a query, and each state has a link", async () => {
  await open("/");
  await type("up");
  await page.keyboard.press("Enter");
  await addressed("g0.expr=up");
  await click("Table");
  await page.locator(".table tbody tr").nth(2).waitFor();
  await click("Add a query");
  await editor(1).click();
  await page.keyboard.type("raft_tsdb_ready");
  await page.keyboard.press("Control+Enter");
  await addressed("g1.expr=raft_tsdb_ready");
  await field("Range").fill("20m");
  await field("Range").press("Enter");
  await field("Step").fill("1m");
  await field("Step").press("Enter");
  await addressed("g0.res_step=60");
  const address = page.url();
  await page.goto("about:blank").then(() => page.goto(address));
  await until(
    "both queries",
    async () => (await editor().textContent()) === "up" && (await editor(1).textContent()) === "raft_tsdb_ready",
  );
  await becomes(() => field("Range").inputValue(), "20m");
  await until("a point a minute", async () => /every 1m/.test(await told(1).textContent()));
  await page.goBack(); // to the blank one
  await page.goBack();
  await page.goBack();
  await until("no step any more", async () => (await field("Step").inputValue()) === "");
});

test("a link to Prometheus's page opens here", async () => {
  const end = "2026-01-02 03:04:05"; // in UTC
  await open(
    link({
      "g0.expr": "up",
      "g0.tab": "0",
      "g0.range_input": "2h",
      "g0.end_input": end,
      "g0.stacked": "1",
      "g1.expr": "1+1",
      "g1.tab": "1",
    }),
  );
  await until("its query", async () => (await editor().textContent()) === "up");
  await becomes(() => field("Range").inputValue(), "2h");
  await becomes(() => field("End").inputValue(), "2026-01-02 04:04:05");
  await becomes(() => page.getByRole("button", { name: "Stacked" }).first().getAttribute("aria-pressed"), "true");
  await see(/No data in this time range/);
  await until("a scalar", async () => (await page.locator(".table .number").last().textContent()) === "2");
});

test("the mouse zooms and moves, and buttons do", async () => {
  await open(link({ "g0.expr": "up", "g0.tab": "graph", "g0.range_input": "1h" }));
  const box = async () => {
    await until("an answer", async () => / at \d\d:/.test(await told().textContent()));
    return plot().boundingBox();
  };
  const drag = async (from, to, y) => {
    const { x, y: top, width } = await box();
    await page.mouse.move(x + width * from, top + y);
    await page.mouse.down();
    await page.mouse.move(x + width * ((from + to) / 2), top + y);
    await page.mouse.move(x + width * to, top + y);
    await page.mouse.up();
  };
  const range = () => field("Range").inputValue();
  await drag(0.25, 0.75, 50);
  await until("half of the range", async () => /^(29|30)m/.test(await range()));
  assert.notEqual(await field("End").inputValue(), "");
  const end = await field("End").inputValue();
  await until("the new answer", async () => !(await page.locator(".panel.asking").count()));
  const { height } = await box();
  await drag(0.2, 0.6, height + 12); // the time axis
  await until("an earlier end", async () => (await field("End").inputValue()) < end);
  assert.match(await range(), /^(29|30)m/);
  await until("the new answer", async () => !(await page.locator(".panel.asking").count()));
  await plot().dblclick();
  await until("wider", async () => (await range()) === "1h");
  await click("Earlier");
  await click("Earlier");
  await until("the past", async () => (await field("End").inputValue()) !== "");
  await click("Now");
  await until("now", async () => (await field("End").inputValue()) === "");
  await click("Shorter range");
  await until("shorter", async () => (await range()) === "30m");
});

test("the legend hides and isolates, and shows what is pointed at", async () => {
  await open(link({ "g0.expr": "raft_tsdb_ready * 1234567.891", "g0.tab": "graph", "g0.range_input": "5m" }));
  await until("three curves", async () => (await rows().count()) === 3);
  const shown = () => page.locator('.swatch[aria-pressed="true"]').count();
  await rows().nth(1).locator(".name").click();
  await becomes(() => shown(), 1);
  await until("only its color", async () => (await drawn("#e0861a")) > 0 && (await drawn("#3b82c4")) === 0);
  await click("Run");
  await until("the new answer", async () => !(await page.locator(".panel.asking").count()));
  assert.equal(await shown(), 1, "still");
  await rows().nth(1).locator(".name").click();
  await becomes(() => shown(), 3);
  await rows().nth(0).locator(".swatch").click();
  await becomes(() => shown(), 2);
  const { x, y, width, height } = await plot().boundingBox();
  for (let from = 0; from < height; from += 10) {
    await page.mouse.move(x + width - 8, y + from);
    if ((await page.locator(".tip strong").count()) > 0) break;
  }
  await becomes(() => page.locator(".tip strong").textContent(), "1234567.891");
  assert.match(await page.locator(".tip time").textContent(), /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/);
  await becomes(() => rows().nth(2).locator(".number").first().getAttribute("title"), "1234567.891");
  assert.equal(await rows().nth(2).locator(".number").first().textContent(), "1.235M");
  await click("Stacked");
  await addressed("display_mode=stacked");
});

test("a legend is sorted by its values", async () => {
  await open(link({ "g0.expr": 'many_things{item=~"i[1-9]"}', "g0.tab": "graph", "g0.range_input": "5m" }));
  await until("nine curves", async () => (await rows().count()) === 9);
  const values = async () =>
    page.locator(".legend tbody .number:nth-child(3)").evaluateAll((cells) => cells.map((cell) => Number(cell.title)));
  await click("Last");
  const down = (await values()).toSorted((a, b) => b - a);
  assert.deepEqual(await values(), down);
  await click("Last");
  assert.deepEqual(await values(), down.toReversed());
});

test("earlier queries are at hand", async () => {
  await open("/");
  await type("vector(41) + 1");
  await page.keyboard.press("Enter");
  await addressed("vector(41)");
  await type("up");
  await page.keyboard.press("Enter");
  await click("Earlier queries");
  await page.keyboard.type("41");
  await page.locator(".menu li button").click();
  await until("the query", async () => (await editor().textContent()) === "vector(41) + 1");
  await addressed("vector(41)");
});

test("what loads is seen to load, and what is old is not shown as new", async () => {
  await open(link({ "g0.expr": "up", "g0.tab": "graph", "g0.range_input": "5m" }));
  await until("three curves", async () => (await rows().count()) === 3);
  let go;
  const held = new Promise((done) => {
    go = done;
  });
  await page.context().route(/query_range/, async (route) => {
    await held;
    await route.continue();
  });
  await click("Run");
  await page.locator(".panel.asking").waitFor();
  await page.locator(".answer.old").waitFor();
  await see(/Running/);
  go();
  await page.locator(".answer:not(.old)").waitFor();
  await page.context().unrouteAll();
  await page.context().route(/api/, (route) => route.abort());
  await click("Run");
  await page.locator(".failure", { hasText: "No answer from this node" }).waitFor();
  assert.match(await told().textContent(), /Failed. Showing the result from/);
  await becomes(() => page.locator(".answer.old").count(), 1);
  await see(/This node has not answered since/);
});

test("without a majority a node shows what it has, and says so", async () => {
  await page
    .context()
    .route(/query_range.*=linearizable/, (route) =>
      route.fulfill({ status: 503, json: { status: "error", errorType: "unavailable", error: "no shard has a leader" } }),
    );
  await open(link({ "g0.expr": "up", "g0.tab": "graph", "g0.range_input": "5m" }));
  await see(/no shard has a leader/);
  await click("Show what this node has");
  await see(/Read from this node alone/);
  await until("three curves", async () => (await rows().count()) === 3);
});

test("a single sample is seen, and a name from outside is only text", async () => {
  await open(
    link({
      "g0.expr": 'alone_once{a="<b>"}',
      "g0.tab": "graph",
      "g0.range_input": "30m",
      "g0.res_type": "fixed",
      "g0.res_step": "300",
    }),
  );
  await until("its row", async () => /alone_once a=<b>/.test(await rows().first().textContent()));
  await until("a curve", async () => (await drawn("#3b82c4")) > 5);
});

test("native histograms have buckets and quantiles", async () => {
  await open(link({ "g0.expr": "took_seconds", "g0.tab": "table" }));
  await page.locator(".histogram .bars i").nth(2).waitFor();
  assert.match(await page.locator(".histogram").textContent(), /count 200mean 1.25p50 /);
  await click("Graph");
  await until("its quantiles", async () => /0\.99/.test(await rows().last().textContent()));
  await becomes(() => rows().count(), 3);
});

test("the node's hints are shown", async () => {
  await open(link({ "g0.expr": "rate(raft_tsdb_ready[1m])", "g0.tab": "table" }));
  await page.locator(".notes li", { hasText: "metric might not be a counter" }).waitFor();
});

test("the keyboard is enough", async () => {
  await open("/");
  await until("the editor", async () => (await editor().count()) === 1);
  await page.keyboard.press("/");
  await page.keyboard.press("Control+a");
  await page.keyboard.type("up");
  await page.keyboard.press("Escape");
  await page.keyboard.press("Enter");
  await addressed("g0.expr=up");
  await until("its answer", async () => (await rows().count()) === 3);
  const stops = [];
  for (let i = 0; i < 12; i++) {
    await page.keyboard.press("Tab");
    stops.push(await page.evaluate(() => document.activeElement.ariaLabel ?? document.activeElement.textContent));
  }
  for (const stop of ["Earlier queries", "Run", "Graph", "Table", "Stacked"])
    assert.ok(stops.includes(stop), `${stop} in ${stops}`);
});

test("ten thousand series in a table leave it awake", async () => {
  await open(link({ "g0.expr": "many_things", "g0.tab": "table" }));
  await until("the answer", async () => /10,000 series/.test(await told().textContent()));
  const body = page.locator(".table tbody tr");
  assert.ok((await body.count()) < 1000, "made as one scrolls");
  await page.getByRole("button", { name: "Value" }).click();
  await until("the greatest first", async () => /10006$/.test(await body.first().textContent()));
  await page.getByRole("searchbox", { name: "Filter the series" }).fill("i9999");
  await until("the one", async () => (await body.count()) === 1);
  await page.getByRole("searchbox", { name: "Filter the series" }).fill("");
  const before = await body.count();
  await page.mouse.wheel(0, 100_000);
  await until("more rows below", async () => (await body.count()) > before);
});

test("two hundred curves of 11,000 points leave it awake", async () => {
  const query = 'sin(time() / 500 + many_things{shelf=~"s[01]"} @ end())';
  await open(
    link({ "g0.expr": query, "g0.tab": "graph", "g0.range_input": "10999s", "g0.res_type": "fixed", "g0.res_step": "1" }),
  );
  // Between the last byte of the answer and its graph, clicks are answered: the work is done beside the page.
  await page
    .context()
    .waitForEvent("requestfinished", { predicate: (request) => request.url().includes("query_range"), timeout: 120_000 });
  const isShown = () => rows().count();
  let answered = 0;
  while (!(await isShown())) {
    const stacked = page.getByRole("button", { name: "Stacked" });
    const was = await stacked.getAttribute("aria-pressed");
    await stacked.click();
    if ((await stacked.getAttribute("aria-pressed")) !== was && !(await isShown())) answered++;
  }
  assert.ok(answered > 0, "a click was answered in between");
  await until("all curves", async () => /200 series/.test(await told().textContent()));
  await plot().hover({ position: { x: 300, y: 100 } });
  await page.locator(".tip strong").waitFor();
});

test("a query's time is shown by selector", async () => {
  await page.goto(`${node}/graph?${new URLSearchParams({ "g0.expr": `count(many_things{item!="${MARKUP}"})` })}`);
  await page.getByRole("button", { name: "Trace" }).click();
  assert.match(await page.locator(".listing tr", { hasText: MARKUP }).innerText(), /10,000/);
  assert.equal(await page.locator("main img").count(), 0);
});
