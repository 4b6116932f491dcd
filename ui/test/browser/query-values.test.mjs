// The view of queries draws and shows any value and any label.
import assert from "node:assert/strict";
import { test } from "node:test";
import { answerWith, column, openQuery, runAgain } from "../answers.mjs";
import { becomes, click, drawn, MARKUP, node, page, plot, see } from "../browser.mjs";
import { hardCurves, seeded } from "../hard-values.mjs";
import { sources } from "../sources.mjs";

const FIRST_COLOR = "#3b82c4";
const FREEZE = { timeout: 300_000 }; // a frozen tab answers nothing, and not every call gives up by itself

/** Notes the texts that are drawn along the axis of values, which are the ones that are aligned to the right. */
const watchTicks = () =>
  page.addInitScript(() => {
    const { fillText } = CanvasRenderingContext2D.prototype;
    CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
      if (this.textAlign === "right") this.canvas.ticks = { ...this.canvas.ticks, [y]: text };
      fillText.call(this, text, x, y);
    };
  });
const ticks = () => page.locator(".graph canvas").evaluate((canvas) => Object.values(canvas.ticks ?? {}));

async function assertTicks(what) {
  const all = await ticks();
  assert.ok(all.length >= 2 && all.length <= 12 && new Set(all).size === all.length, `ticks ${all} of ${what}`);
}

test("a line that differs only by rounding is drawn flat", FREEZE, async () => {
  await watchTicks();
  let values = [1];
  await answerWith(() => [[{}, ...values]]);
  await openQuery("graph");
  for (const flat of [1, 2, 20, 0.2, 12_345.678]) {
    values = [flat, flat * (1 + Number.EPSILON), flat * (1 - Number.EPSILON)];
    await runAgain();
    assert.ok((await ticks()).includes("0"), `${await ticks()}`);
    assert.ok((await drawn(FIRST_COLOR)) > 500);
  }
});

test("values near two billion that differ a little differ in ticks and legend", FREEZE, async () => {
  await watchTicks();
  await answerWith(() => [[{}, 2e9, 2e9 + 3, 2e9 + 1]]);
  await openQuery("graph");
  await assertTicks("two billion");
  assert.deepEqual(await page.locator(".legend td.number").allTextContents(), ["2.000000001G", "2G", "2.000000003G"]);
});

test("hard values are drawn by the real library, also stacked", FREEZE, async (t) => {
  const { seed, random } = seeded(t);
  const { MAX_VALUE, MIN_VALUE } = Number;
  const chosen = [
    [[MAX_VALUE, -MAX_VALUE]],
    [[1e308], [1e308]],
    [[MIN_VALUE, 0]],
    [[-5, -7], [3]],
    [[Infinity]],
    [[-Infinity, 1]],
  ];
  let curves = [[1]];
  await watchTicks();
  await answerWith(() => curves.map((values, curve) => [{ curve: String(curve) }, ...values]));
  await openQuery("graph");
  for (const isStacked of [false, true]) {
    if (isStacked) await click("Stacked");
    for (curves of [...chosen, ...Array.from({ length: 15 }, () => hardCurves(random, 4))]) {
      const what = `SEED=${seed}, stacked ${isStacked}: ${curves.join(" | ")}`;
      await runAgain();
      await assertTicks(what);
      // The last curve lies on top. The others may be covered.
      const color = [FIRST_COLOR, "#e0861a", "#35a35f"][curves.length - 1];
      if (!curves.at(-1).every(Number.isNaN)) assert.ok((await drawn(color)) > 0, `a curve of ${what}`);
      const last = await page.locator(".legend td:nth-child(3)").evaluateAll((cells) => cells.map((cell) => cell.title));
      assert.deepEqual(
        last.map((text) => Number(text.replace("Inf", "Infinity"))),
        curves.map((values) => values.at(-1) + 0),
        what,
      );
    }
  }
});

const SPECIAL = [
  [{ is: "nan" }, 7, NaN],
  [{ is: "up" }, 1, Infinity],
  [{ is: "tiny" }, 5e-324],
  [{ is: "down" }, -Infinity],
  [{ is: "huge" }, -1e308],
];

test("the legend shows NaN and infinities as last values, and sorts NaN last", async () => {
  await answerWith(() => SPECIAL);
  await openQuery("graph");
  assert.deepEqual(await column(3), ["NaN", "+Inf", "4.941e-324", "-Inf", "-1.000e+308"]);
  await see("NaN leaves a gap");
  await click("Last");
  assert.deepEqual(await column(3), ["+Inf", "4.941e-324", "-1.000e+308", "-Inf", "NaN"]);
  await click("Last");
  assert.deepEqual(await column(3), ["-Inf", "-1.000e+308", "4.941e-324", "+Inf", "NaN"]);
  await click("Table");
  await click("Value");
  assert.deepEqual(await column(2), ["+Inf", "5e-324", "-1e+308", "-Inf", "NaN"]);
});

test("the pointer finds infinities at the edges, NaN, and the areas of a stack below zero", async () => {
  let series = [
    [{ is: "up" }, Infinity],
    [{ is: "down" }, -Infinity],
    [{ is: "two" }, 2],
  ];
  await answerWith(() => series);
  await openQuery("graph");
  const finds = async (share, value) => {
    const { width, height } = await plot().boundingBox();
    await plot().hover({ position: { x: width / 2, y: height * share } });
    await becomes(() => page.locator(".tip strong").textContent(), value);
  };
  await finds(0.02, "+Inf");
  await finds(0.5, "2");
  await finds(0.98, "-Inf");
  series = [[{}, NaN]];
  await runAgain();
  await finds(0.5, "NaN");
  series = [10, -4, -6].map((value) => [{ is: String(value) }, value]);
  await runAgain();
  await click("Stacked");
  await finds(0.45, "10");
  await finds(0.55, "-4");
  await finds(0.72, "-6");
});

test("a label may have any name", async () => {
  const names = ["constructor", "__proto__", "toString", " ", "größe", MARKUP];
  await answerWith(() => [...names.map((name) => [{ [name]: "x", job: "a" }, 1]), [{ job: "a" }, 1]]);
  await openQuery("graph");
  const shown = names.map((name) => (name === " " ? '" "' : name));
  assert.deepEqual(
    (await column(2)).map((text) => text.trim()),
    [...shown.map((name) => `${name}=x`), '{job="a"}'],
  );
  const colors = await page.locator(".swatch").evaluateAll((all) => all.map((each) => each.style.color));
  assert.equal(new Set(colors).size, names.length + 1);
  await click("Table");
  for (const name of shown) {
    await click(name);
    await click(name);
    const place = (await page.locator(".table th").allTextContents()).indexOf(name) + 1;
    assert.deepEqual(await column(place), ["x", "", "", "", "", "", ""], name);
  }
  assert.equal(await page.locator("main img").count(), 0);
});

test("the node reads the text of a series as the page means it", async () => {
  const { seriesText } = await sources("lib/labels");
  const values = ['"\\', "\n\t\u0001\u007f", "\ufffd", "\u2028\u200b\u00a0", "é😀\u{e0001}", "'`#}", MARKUP];
  const names = [
    "inf",
    "NaN",
    "on",
    "bool",
    "atan2",
    "group_left",
    "sum",
    "offset",
    "start",
    "step",
    "fill",
    "smoothed",
    "a.b",
    "1m",
    ":a",
  ];
  const ask = async (query) => {
    const answer = await (await fetch(`${node}/api/v1/query?${new URLSearchParams({ query })}`)).json();
    assert.equal(answer.data?.resultType, "vector", `${query}: ${answer.error}`);
    return answer.data.result;
  };
  for (const name of [...names, ...values]) await ask(seriesText({ __name__: name }));
  // `absent` answers with the labels that its selector asks for.
  for (const labels of [
    ...values.map((value) => ({ value })),
    ...["__proto__", "by", " ", ...values].map((name) => ({ [name]: "x" })),
  ]) {
    assert.deepEqual((await ask(`absent(${seriesText({ __name__: "no_such_metric", ...labels })})`))[0].metric, labels);
  }
});

test("a histogram with odd counts has its bars, and its buckets in words", async () => {
  const buckets = [
    [0, "-Inf", "1", "-2"],
    [0, "1", "2", "NaN"],
    [0, "2", "4", "4"],
    [0, "4", "+Inf", "+Inf"],
  ];
  const result = [{ metric: {}, histogram: [1, { count: "NaN", sum: "1e308", buckets }] }];
  await page
    .context()
    .route(/query\?query=things/, (route) => route.fulfill({ json: { data: { resultType: "vector", result } } }));
  await openQuery("table");
  assert.deepEqual(await page.locator(".bars i").evaluateAll((all) => all.map((bar) => bar.style.height)), [
    "50%",
    "4%",
    "100%",
    "100%",
  ]);
  await page.getByText("4 buckets").press("Enter");
  await runAgain();
  await see("+Inf from 4 to +Inf");
});
