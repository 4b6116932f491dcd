// A result says what it belongs to, survives a refresh, and can be used by keyboard, on a phone and in the dark.
import assert from "node:assert/strict";
import { test } from "node:test";
import { answerWith, column, openQuery, runAgain, settled } from "../answers.mjs";
import { addressed, becomes, click, editor, field, link, open, page, see, told, type, until } from "../browser.mjs";

const items = (count, value = (item) => item) => Array.from({ length: count }, (_, item) => [{ item: `i${item}` }, value(item)]);
const isOld = async () => (await page.locator(".answer.old").count()) === 1;
const tells = (pattern) => until(`${pattern}`, async () => pattern.test(await told().textContent()));
const focused = () => page.evaluate(() => document.activeElement.ariaLabel ?? document.activeElement.textContent);
const never = () => new Promise(() => {});
const refuse = (status, error) =>
  page.context().route(/query_range|query_trace/, (route) => route.fulfill({ status, json: { status: "error", error } }));

async function enter(name, text) {
  await field(name).fill(text);
  await field(name).press("Enter");
}

// --- an old result

test("a result is marked as old under another text, while that runs, and after it is stopped", async () => {
  await answerWith(({ query }) => (query === "things" ? items(2) : never()));
  await openQuery("graph");
  await type("1 + 1");
  await tells(/Not run yet. Showing the result of the former query/);
  assert.ok(await isOld());
  await click("Run");
  await tells(/Running.* Showing the result of the former query/);
  await page.getByRole("button", { name: "Stop" }).focus();
  await tells(/Running for/);
  assert.equal(await focused(), "Stop");
  await page.keyboard.press("Enter");
  await tells(/Stopped. Showing the result of the former query/);
  assert.ok(await isOld());
  assert.equal(await focused(), "Run");
});

test("a query that fails does not have the result of another below it", async () => {
  await answerWith(() => items(2));
  await openQuery("graph");
  await page.context().route(/query_range/, (route) => route.abort());
  await type("1 + 1");
  await click("Run");
  await page.locator(".panel", { hasText: "No answer from this node" }).waitFor();
  assert.equal(await page.locator(".answer *").count(), 0);
});

test("a result for another time is marked, and one of the other tab is gone", async () => {
  let isSlow = false;
  await answerWith(() => (isSlow ? never() : items(2)));
  await openQuery("graph");
  isSlow = true;
  await click("Earlier");
  await click("Stop");
  await tells(/Stopped. Showing the result for the former time/);
  assert.ok(await isOld());
  await click("Table");
  assert.equal(await page.locator(".answer *").count(), 0);
});

test("the timer lets a slow query end", async () => {
  const slow = Promise.withResolvers();
  let asked = 0;
  await page.clock.install();
  await answerWith(({ query }) => (query === "things" && ++asked > 1 ? slow.promise : items(1)));
  await openQuery("graph");
  await page.getByRole("combobox", { name: "Refresh" }).selectOption("60");
  await page.clock.fastForward(60_000);
  await becomes(() => asked, 2);
  await page.clock.fastForward(60_000);
  slow.resolve(items(3));
  await tells(/3 series/);
  assert.equal(asked, 2);
});

// --- advice

test("a date that does not exist, or a time that can't be read, is refused with advice", async () => {
  await answerWith(() => items(1));
  await openQuery("graph");
  const address = page.url();
  await enter("End", "2026-02-30 10:00");
  await see(/"2026-02-30 10:00" is no time that exists. Write one like 2026-12-31/);
  await enter("Range", "an hour");
  await see(/"an hour" is no range. Write one like 1h30m/);
  await enter("Step", "-1");
  await see(/"-1" is no step/);
  assert.equal(page.url(), address);
  await enter("End", "2026-02-28 10:00");
  await addressed("2026-02-28 09:00:00");
  assert.equal(await page.locator(".times [role=alert]").textContent(), "");
  await openQuery("graph", { "g0.end_input": "2026-04-31 00:00:00" });
  await see(/"2026-04-31 00:00:00" is no time that exists/);
});

test("an empty result gives advice", async () => {
  await open(link({ "g0.expr": "no_such_metric", "g0.tab": "graph" }));
  await see(/No data in this time range. Check the names and labels under Metrics. Try a longer range/);
  await click("Table");
  await see(/No data at this time. Check the names .* Graph shows earlier ones/);
});

test("a failure that comes through the worker has its reason and the next step", async () => {
  await answerWith(() => items(1));
  await openQuery("graph");
  for (const [status, reason, step, keepsResult] of [
    [503, "no leader: try consistency=stale", /Start the nodes that are down/, true],
    [503, "the node is not ready", /A node that starts needs a while/, true],
    [502, "", /Check that it runs/, true],
    [403, "user ann lacks the role read", /ask an administrator/, false],
  ]) {
    await refuse(status, reason);
    await click("Run");
    await page.locator(".failure", { hasText: step }).filter({ hasText: reason }).waitFor();
    assert.equal(await isOld(), keepsResult, reason);
  }
  await click("Trace");
  await becomes(() => page.locator(".panel .trouble", { hasText: "ask an administrator" }).count(), 2);
});

// --- a refresh

test("a refresh keeps a table's filter, order, focus, selection and scroll position", async () => {
  let series = items(400);
  await answerWith(() => series);
  await openQuery("table");
  await click("Value");
  await page.getByRole("searchbox", { name: "Filter the series" }).fill("item=i");
  series = items(400, (item) => item + 0.5);
  await runAgain();
  assert.equal(await focused(), "Filter the series");
  assert.equal((await column(2))[0], "399.5");
  await see("400 series of 400");
  await page.locator(".table tbody tr").last().scrollIntoViewIfNeeded();
  const cell = page.getByRole("cell", { name: "i250", exact: true });
  await cell.scrollIntoViewIfNeeded();
  await cell.selectText();
  const { y } = await cell.boundingBox();
  series = [[{ item: "i-new" }, 1000], ...items(400, (item) => -item)];
  await runAgain();
  assert.equal(await page.evaluate(() => String(getSelection())), "i250");
  assert.equal((await cell.boundingBox()).y, y);
  await see("-250");
  await type("others");
  await click("Run");
  await settled();
  assert.equal(await page.getByRole("searchbox", { name: "Filter the series" }).inputValue(), "", "another query begins afresh");
  assert.equal(await page.locator("[aria-sort=descending]").count(), 0);
});

for (const [tab, head, place] of [
  ["table", "Value", 2],
  ["graph", "Last", 3],
]) {
  test(`no row moves under the pointer in a ${tab}'s result`, async () => {
    let [series, warnings] = [items(40), []];
    await answerWith(
      () => series,
      () => ({ warnings }),
    );
    await openQuery(tab);
    await click(head);
    const row = page.locator(".answer tbody tr", { hasText: "i37" });
    await row.hover();
    const { y } = await row.boundingBox();
    [series, warnings] = [[[{ item: "new" }, 100], ...items(39, (item) => -item - 1)], ["Something to know"]];
    await runAgain();
    assert.ok(Math.abs((await row.boundingBox()).y - y) < 1);
    assert.deepEqual((await column(place)).slice(0, 3), ["gone", "-39", "-38"]);
    await page.mouse.move(0, 0);
    await becomes(async () => String((await column(place)).slice(0, 3)), "100,-1,-2");
  });
}

test("a refresh keeps a legend's order, hidden curves and focus, also across a failure", async () => {
  let series = items(3);
  await answerWith(() => series);
  await openQuery("graph");
  await click("Last");
  const swatch = page.getByRole("button", { name: 'Show {item="i1"}' });
  await swatch.press("Enter");
  series = [...items(3, (item) => -item), [{ item: "new" }, 9]];
  await runAgain();
  assert.equal(await focused(), 'Show {item="i1"}');
  assert.deepEqual(await column(3), ["9", "0", "-1", "-2"]);
  await page.context().route(/query_range/, (route) => route.fulfill({ status: 422, json: { error: "too much" } }), { times: 1 });
  await click("Run");
  await see("too much");
  series = [items(3)[1]];
  await runAgain();
  assert.equal(await swatch.getAttribute("aria-pressed"), "false");
});

// --- a query from another view

test("Graph on a metric adds to the open queries, once, and is scrolled to", async () => {
  await open(`${link({ "g0.expr": "up", "g0.tab": "graph", "g1.expr": "raft_tsdb_ready", "g1.tab": "graph" })}`);
  for (let round = 0; round < 2; round++) {
    await page.evaluate(() => {
      location.hash = "metrics/raft_tsdb_disk_free_bytes";
    });
    await page.locator("button.main", { hasText: "Graph" }).click();
    await until("its graph in sight", () =>
      page.evaluate(() => {
        const box = document.querySelectorAll(".graph canvas")[2]?.getBoundingClientRect();
        return box && box.top >= 0 && box.bottom <= innerHeight;
      }),
    );
    assert.deepEqual((await page.locator(".cm-content").allTextContents()).slice(0, 2), ["up", "raft_tsdb_ready"]);
    assert.equal(await page.locator(".cm-content").count(), 3);
  }
});

test("Graph on a metric takes the place of the first example", async () => {
  await open("/#metrics/raft_tsdb_disk_free_bytes");
  await page.locator("button.main", { hasText: "Graph" }).click();
  await until("the query", async () => /raft_tsdb_disk_free_bytes/.test(await editor().textContent()));
  assert.equal(await page.locator(".cm-content").count(), 1);
});

// --- keyboard, phone, dark theme

test("keys read values off the graph, and zoom", async () => {
  await answerWith(() => [
    [{ is: "a" }, 1, 2, 3],
    [{ is: "b" }, null, NaN, 30],
  ]);
  await openQuery("graph", { "g0.end_input": "2026-01-02 03:04:00" });
  await page.getByRole("button", { name: "Trace" }).press("Tab");
  assert.match(await focused(), /^Graph of 2 series/);
  const reads = async (key, text) => {
    await page.keyboard.press(key);
    assert.equal((await page.locator(".tip").innerText()).trim().replace(/\s+/g, " "), `2026-01-02 ${text}`);
  };
  await reads("ArrowLeft", "04:04:00 3 is=a");
  await reads("ArrowDown", "04:04:00 30 is=b");
  await reads("ArrowLeft", "04:03:55 NaN is=b");
  await runAgain();
  await reads("ArrowLeft", "04:03:50 No sample is=b");
  assert.deepEqual(await column(3), ["1", "–"]);
  await reads("Home", "04:03:00 30 is=b");
  await page.keyboard.press("+");
  await becomes(() => field("Range").inputValue(), "30s");
  await settled();
  await page.keyboard.press("Escape");
  await page.locator(".tip").waitFor({ state: "hidden" });
});

test("the focus is not lost with a button that has done its work", async () => {
  await answerWith(() => items(1));
  await openQuery("graph", { "g0.end_input": "2026-01-02", "g1.expr": "others" });
  await page.getByRole("button", { name: "Now" }).press("Enter");
  await becomes(() => field("End").inputValue(), "");
  assert.equal(await page.locator(":focus:enabled").textContent(), "Now");
  await page.getByRole("button", { name: "Remove this query" }).last().press("Enter");
  assert.equal(await focused(), "Query 1");
});

test("nothing is wider than a phone, and keys scroll a wide table", async () => {
  await page.setViewportSize({ width: 360, height: 740 });
  const long = "x".repeat(90);
  const labels = (item) => ({ [long]: long, a: item, b: item, c: long + item });
  await answerWith(
    () => [
      [labels("1"), -1.2345678e-300, null],
      [labels("2"), 1e308],
    ],
    () => ({ warnings: [long] }),
  );
  const fits = async (selector) => {
    assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= 360);
    const { x, width } = await page.locator(selector).boundingBox();
    assert.ok(x >= 0 && x + width <= 360, selector);
  };
  await openQuery("graph");
  await page.locator(".graph").press("Home");
  await fits(".tip");
  await enter("End", long);
  await click("Earlier queries");
  await becomes(focused, "Search earlier queries");
  await fits(".menu");
  await page.keyboard.press("Escape");
  await click("Table");
  const region = page.getByRole("region", { name: "Result" });
  await region.press("ArrowRight");
  await until("it scrolls", () => region.evaluate((element) => element.scrollLeft > 0));
  await fits(".scrolled");
});

test("texts and curves stand out in the dark theme", async () => {
  await page.emulateMedia({ colorScheme: "dark" });
  await answerWith(
    () => items(60),
    () => ({ warnings: ["Something to know"] }),
  );
  await openQuery("graph");
  await page.locator(".swatch").first().press("Enter");
  await enter("End", "soon");
  const weak = await page.evaluate(() => {
    const canvas = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true });
    const lightness = (ground, color = ground, opacity = 1) => {
      for (const [fillStyle, globalAlpha] of [
        [ground, 1],
        [color, opacity],
      ])
        Object.assign(canvas, { fillStyle, globalAlpha }).fillRect(0, 0, 1, 1);
      const [red, green, blue] = [...canvas.getImageData(0, 0, 1, 1).data].map((part) => ((part / 255 + 0.055) / 1.055) ** 2.4);
      return 0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05;
    };
    const isText = (element) => [...element.childNodes].some((child) => child instanceof Text && child.data.trim());
    return [...document.querySelectorAll(".queries *:not([aria-disabled=true])")]
      .filter((element) => element.checkVisibility() && (isText(element) || element.matches(".swatch, .graph")))
      .filter((element) => {
        const styles = [];
        for (let each = element; each; each = each.parentElement) styles.push(getComputedStyle(each));
        const ground = styles
          .slice(Number(element.matches(".swatch")))
          .find((style) => !/^rgba/.test(style.backgroundColor)).backgroundColor;
        const opacity = styles.reduce((all, style) => all * style.opacity, 1);
        const [ink, paper] = [lightness(ground, styles[0].color, opacity), lightness(ground)];
        return Math.max(ink / paper, paper / ink) < (element.matches(".swatch") ? 3 : 4.5);
      })
      .map((element) => element.outerHTML);
  });
  assert.deepEqual(weak, []);
});
