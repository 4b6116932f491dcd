// A refresh changes only what has changed, and moves no row that is in use. In a real browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { answer, becomes, click, node, open, page, refreshUntil, refreshUntilSeen, see, until } from "../browser.mjs";
import { troubled } from "../placements.mjs";

const real = async (path) => (await fetch(`${node}/api/v1/${path}`)).json();
const caller = (agent) => ({ user: "", label: "", address: "10.0.0.1", agent });
const asked = (query) => ({ query, caller: caller("curl"), grafanaUser: "", dashboard: "", panel: "" });
const running = (id) => ({ id, asked: asked(id), seconds: 1, memoryBytes: 1 });
const problem = (text) => ({ critical: false, text, advice: "Mend it.", view: "cluster" });
const requests = { samplesPerSecond: 2, refusedSamples: 0, refusedWrites: 0, queries: 3, failedQueries: 0, querySeconds: 1 };
const figures = { samplesPerSecond: 1, dropped: 0, newSeries: 0, lagMs: 0, seenAgoMs: 0, refusals: [] };

function group(name) {
  const rules = [{ type: "recording", name: "r", query: "1", health: "ok" }];
  return { name, file: "page", interval: 60, lastEvaluation: "2026-01-02T03:04:05Z", rules };
}

/** For each view: the path that it asks, and an answer with rows of these names. Silent nodes put a line above the rows. */
const VIEWS = {
  overview: [
    "cluster/overview",
    (names, silentNodes) => ({ problems: names.map(problem), graphs: [], disks: {}, facts: {}, events: [], silentNodes }),
  ],
  senders: [
    "cluster/senders",
    (names, silentNodes) => ({
      senders: names.map((name) => ({ caller: caller(name), protocol: "text", ...figures })),
      omitted: 0,
      silentNodes,
    }),
  ],
  queries: ["cluster/queries", (names, silentNodes) => ({ running: names.map(running), costliest: [], silentNodes })],
  tenants: [
    "cluster/tenants",
    (names, silentNodes) => ({
      label: "team",
      tenants: names.map((name) => ({ name, series: 1, seriesLimit: 0, largestMetrics: [], requests })),
      omitted: 0,
      silentNodes,
    }),
  ],
  rules: ["rules", (names, warnings) => ({ data: { groups: names.map(group) }, warnings })],
  cluster: [
    "cluster/members",
    (names) => ({ members: names.map((name) => ({ name, http: "", role: "voter", lag: null })), change: "" }),
  ],
};

/** Opens a view. The result changes what the node says, and waits until the view has it. */
async function showing(view, ...first) {
  const [path, json] = VIEWS[view];
  let now = json(first, []);
  await answer(path, () => now);
  await page.clock.install();
  await open(`/#${view}`);
  await row(first[0]).waitFor();
  return (names, above = []) => {
    now = json(names, above);
    return refreshUntil(
      `the rows ${names}`,
      async () => (await listed(":not([data-gone], [data-gone] *)")).sort().join() === names.toSorted().join(),
    );
  };
}

const row = (name) => page.locator(`main [data-key*="${name}"]`).first();
const listed = async (which = "") =>
  (await page.locator(`main [data-key*="row_"]${which}`).allTextContents()).map((text) => /row_./.exec(text)[0]);

/** A page scrolls by whole pixels, but a line's height need not be one. */
async function assertPlace(name, before) {
  const now = await row(name).boundingBox();
  assert.ok(
    Math.hypot(now.x - before.x, now.y - before.y) < 2,
    `${name} moved from ${before.x},${before.y} to ${now.x},${now.y}`,
  );
}

const selected = () => page.evaluate(() => getSelection().toString());

const select = (name) =>
  row(name).evaluate((element, name) => {
    const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
    while (!texts.nextNode().data.includes(name));
    const text = texts.currentNode;
    getSelection().setBaseAndExtent(text, text.data.indexOf(name), text, text.data.indexOf(name) + name.length);
  }, name);

for (const view of Object.keys(VIEWS)) {
  test(`${view}: selected text outlasts rows that come, go and overtake, and a line above them`, async () => {
    const change = await showing(view, "row_a", "row_b", "row_c");
    await select("row_b");
    await change(["row_d", "row_c", "row_b"], ["node3"]);
    assert.deepEqual(await listed(), ["row_d", "row_c", "row_b"]);
    await change(["row_b", "row_e", "row_d"]);
    assert.deepEqual(await listed(), ["row_b", "row_e", "row_d"]);
    assert.equal(await selected(), "row_b");
  });

  test(`${view}: no row moves under the pointer, and the list catches up once that has left`, async () => {
    const change = await showing(view, "row_a", "row_b", "row_c");
    await row("row_b").hover();
    const before = await row("row_b").boundingBox();
    await change(["row_c", "row_b"], ["node3"]);
    await assertPlace("row_b", before);
    await change(["row_d", "row_c"]);
    assert.deepEqual(await listed(), ["row_a", "row_b", "row_c", "row_d"]);
    await assertPlace("row_b", before);
    await page.mouse.move(0, 0);
    await refreshUntil("the new order", async () => (await listed()).join() === "row_d,row_c");
  });
}

for (const view of ["overview", "queries", "tenants", "rules"]) {
  test(`${view}: a row under the keyboard's focus keeps that and its place, even when it has ended`, async () => {
    const change = await showing(view, "row_a", "row_b");
    const control = await row("row_b").locator("a, button").first().elementHandle();
    await control.focus();
    const before = await row("row_b").boundingBox();
    for (const names of [["row_c", "row_b"], [], ["row_d"]]) {
      await change(names, ["node3"]);
      assert.ok(await control.evaluate((element) => element === document.activeElement));
      await assertPlace("row_b", before);
    }
  });
}

test("a double click on Cancel cancels one query, however the list changes between the clicks", async () => {
  const canceled = [];
  await page.route(/queries\/cancel/, (route) => {
    canceled.push(new URL(route.request().url()).searchParams.get("id"));
    return route.fulfill({ body: `canceled ${canceled.at(-1)}` });
  });
  const change = await showing("queries", "row_a", "row_b", "row_c");
  await row("row_b").getByRole("button").hover();
  await page.mouse.down();
  await page.mouse.up();
  await see("canceled row_b");
  await change(["row_d", "row_c"], ["node3"]);
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  assert.equal(await page.locator("tr:has(button:hover) code").textContent(), "row_b");
  await row("row_d").getByRole("button").click();
  await see("canceled row_d");
  assert.deepEqual(canceled, ["row_b", "row_d"]);
});

test("a search, a filter and a collapsed group stay, and a search narrows the list under a resting pointer", async () => {
  const change = await showing("rules", "row_a", "row_b");
  await click("recording 2");
  await page.getByRole("searchbox").fill("row_");
  await click("page / row_a");
  await page.getByRole("searchbox").focus();
  await change(["row_a", "row_b", "row_c"], ["old"]);
  assert.equal(await page.getByRole("button", { pressed: true }).textContent(), "recording 3");
  assert.equal(await page.getByRole("button", { expanded: false }).textContent(), "page / row_a");
  await page.keyboard.type("c");
  assert.deepEqual(await listed(), ["row_c"]);
});

test("the grid of shards stays scrolled, unfolded and focused", async () => {
  const placement = troubled(6, 64);
  const status = { ...(await real("cluster/status")), scaledOut: true };
  await answer("cluster/status", () => status);
  await answer("cluster/placement", () => placement);
  await page.setViewportSize({ width: 360, height: 700 });
  await page.clock.install();
  await open("/#cluster");
  await page.getByText("Each shard in words").click();
  const grid = page.getByRole("region", { name: "Grid of nodes and shards" });
  await grid.focus();
  await grid.evaluate((element) => element.scrollTo(90, 0));
  placement.scaleOut = { shards: 128, step: "waiting" };
  await refreshUntilSeen("128 shards: waiting");
  assert.deepEqual(await grid.evaluate((element) => [element.scrollLeft, element === document.activeElement]), [90, true]);
  assert.ok(await page.getByText("shard 64: piece 63/64").isVisible());
});

for (const view of ["senders", "queries", "tenants", "rules", "cluster"]) {
  test(`${view}: the count of problems comes with each refresh, not once a minute`, async () => {
    let problems = ["one"];
    await answer("cluster/overview", () => VIEWS.overview[1](problems, []));
    await page.clock.install();
    await open(`/#${view}`);
    await becomes(() => page.locator("#problems").textContent(), " (1 problem)");
    await page.clock.pauseAt((await page.evaluate(() => Date.now())) + 2000);
    problems = ["one", "two"];
    // The page's clock stands still but for these steps, which together stay below the minute.
    let steps = 0;
    await until("two problems", async () => {
      if (steps++ % 20 === 0 && steps < 120) await page.clock.runFor(5000);
      return (await page.locator("#problems").textContent()) === " (2 problems)";
    });
  });
}
