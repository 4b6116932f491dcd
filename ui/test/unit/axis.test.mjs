// Whatever the values are, the graph has a range and ticks that can be drawn and read. SEED=123 repeats a run.
import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { hardCurves, seeded } from "../hard-values.mjs";
import { sources } from "../sources.mjs";

const page = await sources("lib/format", "query/axis");
const POWERS = { k: 3, M: 6, G: 9, T: 12, P: 15, E: 18 };

const axisOf = (...values) => page.layOut([Float64Array.from(values)], values.length, false, 8).axis;
const texts = (axis) => axis.ticks.map(({ text }) => text).join(" ");

/** What a reader takes a text for, divided by a power of ten. */
function read(text, power = 0) {
  const [, digits, exponent, prefix] = /^(-?[\d.]+)(?:e([+-]?\d+)|([kMGTPE]))?$/.exec(text) ?? assert.fail(`no number: ${text}`);
  return Number(`${digits}e${Number(exponent ?? POWERS[prefix] ?? 0) - power}`);
}

function check(curves, stacked, steps) {
  const { tops, axis } = page.layOut(curves, curves[0].length, stacked, steps);
  const { low, high, position, ticks } = axis;
  assert.ok(Number.isFinite(low) && Number.isFinite(high) && low < high, "a finite range");
  assert.ok(position(low) >= -1 && position(high) <= 1 && position(high) - position(low) >= 1, "positions that uPlot can span");
  curves.forEach((values, curve) => {
    values.forEach((value, place) => {
      if (Number.isFinite(value)) assert.ok(tops[curve][place] >= low && tops[curve][place] <= high, `${value} is in the range`);
    });
  });
  assert.ok(ticks.length >= 2 && ticks.length <= steps + 2, `${ticks.length} ticks`);
  assert.equal(new Set(ticks.map(({ text }) => text)).size, ticks.length, "texts that differ");
  const isInThousands = stacked && ticks.some(({ value, text }) => read(text) !== value);
  ticks.forEach(({ value, text }, place) => {
    assert.equal(read(text, isInThousands ? 3 : 0) + 0, value + 0, "a text that is true");
    assert.ok(value >= low && value <= high && text.length <= 23, `${text} fits`);
    if (place > 0) assert.ok(position(value) - position(ticks[place - 1].value) > 0.5 / steps, `${text} has room`);
  });
  const finite = curves.flatMap((values) => [...values]).filter(Number.isFinite);
  const format = page.commonFormat(finite);
  for (const value of finite)
    assert.ok(Math.abs(read(format(value), 1) - value / 10) <= Math.abs(value) * 1e-4 + 1e-323, format(value));
  const [least, greatest] = [Math.min(...finite), Math.max(...finite)];
  if (finite.length > 0 && !page.isFlat(least, greatest)) assert.notEqual(format(least), format(greatest));
}

test("any values get a finite range that holds them, and a few true ticks that differ", (t) => {
  const { seed, random } = seeded(t);
  let shown = "";
  const all = () => {
    for (let round = 0; round < 5000; round++) {
      const curves = hardCurves(random, 4);
      const [stacked, steps] = [random() < 0.4, 6 + Math.floor(random() * 5)];
      shown = `SEED=${seed}, round ${round}, stacked ${stacked}, ${steps} steps: ${curves.join(" | ")}`;
      check(curves, stacked, steps);
    }
  };
  try {
    // A test's own timeout can't end a loop that never yields.
    runInNewContext("all()", { all }, { timeout: 120_000 });
  } catch (cause) {
    throw new Error(shown, { cause });
  }
});

test("a line that differs only by rounding is flat", () => {
  assert.equal(texts(axisOf(1, 1.0000000000000002, 0.9999999999999999)), "0 0.5 1.0 1.5 2.0");
  assert.equal(texts(axisOf(-0.30000000000000004, -0.3)), "-0.6 -0.5 -0.4 -0.3 -0.2 -0.1 0");
});

test("values near two billion that differ a little get ticks that differ", () => {
  assert.equal(
    texts(axisOf(2e9, 2e9 + 30)),
    "2.000000000G 2.000000005G 2.000000010G 2.000000015G 2.000000020G 2.000000025G 2.000000030G",
  );
});

test("the greatest and the smallest numbers have ticks, and so has a stack beyond them", () => {
  assert.equal(texts(axisOf(-Number.MAX_VALUE, Number.MAX_VALUE)), "-1.5e308 -1.0e308 -0.5e308 0 0.5e308 1.0e308 1.5e308");
  assert.equal(texts(axisOf(Number.MIN_VALUE)), "0 0.5e-322 1.0e-322 1.5e-322 2.0e-322");
  const huge = Float64Array.of(1e308);
  assert.equal(texts(page.layOut([huge, huge, huge], 1, true, 6).axis), "0 1e308 2e308 3e308");
});

test("negative curves are stacked downwards", () => {
  const { tops } = page.layOut(
    [5, -1, 2, -3].map((value) => Float64Array.of(value)),
    1,
    true,
    8,
  );
  assert.deepEqual(
    tops.map(([top]) => top),
    [5, -1, 7, -4],
  );
});
