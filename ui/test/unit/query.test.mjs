// Links, durations, times, and what is drawn of a curve.
import assert from "node:assert/strict";
import { test } from "node:test";
import { sources } from "../sources.mjs";

const page = await sources("lib/format", "lib/labels", "query/link", "query/reduce", "query/quantile", "query/colors");

test("durations are read and written as Prometheus does", () => {
  for (const [text, seconds] of [
    ["1h30m", 5400],
    ["90", 90],
    ["1d", 86_400],
    ["1.5s", 1.5],
    ["250ms", 0.25],
    ["2w", 1_209_600],
  ]) {
    assert.equal(page.parseDuration(text), seconds);
    assert.equal(page.parseDuration(page.duration(seconds)), seconds);
  }
  for (const text of ["", "h", "1x", "-5m", "5m!"]) assert.equal(page.parseDuration(text), null, text);
  assert.equal(page.duration(5400), "1h30m");
});

test("times are read in the chosen zone", () => {
  page.showUtc(true);
  assert.equal(page.parseTime("2026-01-02 03:04:05"), Date.UTC(2026, 0, 2, 3, 4, 5) / 1000);
  assert.equal(page.parseTime("2026-01-02"), Date.UTC(2026, 0, 2) / 1000);
  assert.equal(page.parseTime("2026-01-02T03:04:05+01:00"), Date.UTC(2026, 0, 2, 2, 4, 5) / 1000);
  assert.equal(page.parseTime("1795627000"), 1_795_627_000);
  assert.equal(page.parseTime("yesterday"), null);
  assert.equal(page.time(Date.UTC(2026, 0, 2, 3, 4, 5) / 1000), "2026-01-02 03:04:05");
});

test("numbers are short where they may be", () => {
  const all = { 0: "0", 1234567: "1.235M", 0.5: "0.5", 999: "999", "-1500": "-1.5k", 0.00001: "1e-5" };
  for (const [value, text] of Object.entries(all)) assert.equal(page.short(Number(value)), text);
  assert.equal(page.plain(Infinity), "+Inf");
  assert.equal(page.bytes(1536), "1.5 KiB");
});

test("a link gives back the state that it was made of", () => {
  const state = {
    questions: [
      { expression: 'rate(a{b="&=+"}[5m])', tab: "graph", stacked: true },
      { expression: "up", tab: "table", stacked: false },
    ],
    span: { range: 5400, end: Date.UTC(2026, 0, 2) / 1000, step: 15 },
  };
  assert.deepEqual(page.readLink(page.writeLink(state)), state);
  const earlier = page.readLink("", "#q=up&range=900");
  assert.equal(earlier.questions[0].expression, "up");
  assert.equal(earlier.span.range, 900);
});

test("a series is written so that PromQL reads it", () => {
  assert.equal(page.seriesText({ __name__: "up", job: 'a"b' }), 'up{job="a\\"b"}');
  assert.equal(page.seriesText({ __name__: "http.requests", "a.b": "c" }), '{"http.requests", "a.b"="c"}');
  assert.equal(page.seriesText({}), "{}");
  const { common, names } = page.compare([
    { a: "1", b: "2" },
    { a: "1", b: "3", c: "4" },
  ]);
  assert.deepEqual([common, names], [{ a: "1" }, ["b", "c"]]);
});

test("a curve that is made smaller keeps its peaks, gaps and single samples", () => {
  const size = 11_000;
  const values = new Float64Array(size).fill(1);
  values[5003] = 100;
  values[7001] = -100;
  values.fill(Number.NaN, 8000, 9000);
  values[8500] = 7;
  const { curves, alone, places } = page.reduce([values], size, 500);
  assert.equal(curves[0].length, places.length);
  assert.ok(places.length <= 1000);
  for (const value of [100, -100, 7, null]) assert.ok(curves[0].includes(value), `${value}`);
  assert.deepEqual(
    alone[0].map((place) => curves[0][place]),
    [7],
  );
  const few = page.reduce([Float64Array.of(Number.NaN, 3, Number.NaN, 4, 5)], 5, 500);
  assert.deepEqual([few.curves[0], few.alone[0]], [[null, 3, null, 4, 5], [1]]);
});

test("stacked curves add up, where there are any", () => {
  const none = Number.NaN;
  const [low, high] = page.stack([Float64Array.of(1, none, none), Float64Array.of(2, 3, none)], 3);
  assert.deepEqual([...low], [1, 0, none]);
  assert.deepEqual([...high], [3, 3, none]);
});

test("quantiles of a histogram with custom buckets are linear within a bucket", () => {
  const buckets = [
    [-Infinity, 0.1, 2],
    [0.1, 10, 6],
    [10, Infinity, 2],
  ];
  assert.equal(page.quantile({ count: 10, sum: 50, buckets }, 0.1), 0.05);
  assert.equal(page.quantile({ count: 10, sum: 50, buckets }, 0.5), 5.05);
  assert.equal(page.quantile({ count: 10, sum: 50, buckets }, 0.9), 10);
  assert.equal(page.quantile({ count: 6, sum: 30, buckets: [[1, 3, 6]] }, 0.5), 2);
  assert.equal(page.quantile({ count: 6, sum: 1, buckets: [[0.1, 0.25, 6]] }, 0.5), 0.175);
});

test("quantiles of a native histogram lie in their buckets", () => {
  const histogram = {
    count: 10,
    sum: 20,
    buckets: [
      [0.5, 1, 4],
      [1, 2, 5],
      [2, 4, 1],
    ],
  };
  assert.equal(page.quantile(histogram, 0.9), 2);
  assert.ok(Math.abs(page.quantile(histogram, 0.2) - Math.SQRT1_2) < 1e-12);
  assert.ok(Number.isNaN(page.quantile({ count: 0, sum: 0, buckets: [] }, 0.5)));
});

test("numbers shown together have one notation", () => {
  const shown = (...values) => values.map(page.commonFormat(values)).join(" ");
  assert.equal(shown(64_751_824, 36_990_000, 999_999), "64.75M 36.99M 1M");
  assert.equal(shown(0.007998080460689408, -5.13e-4, 0, Infinity, NaN), "0.007998 -0.000513 0 +Inf NaN");
  assert.equal(shown(0.5, 2e-9), "5.000e-1 2.000e-9");
});

test("a time that does not exist is none", () => {
  process.env.TZ = "Europe/Berlin";
  const wrong = [
    "2026-02-30",
    "2026-02-29",
    "2026-13-01",
    "2026-00-10",
    "2026-04-31 10:00",
    "2026-01-01 24:00",
    "2026-01-01 10:60",
  ];
  for (const text of [...wrong, "2026-02-30T00:00:00Z", "2026-02-30T00:00+01:00", "2026-01-01T00:00+25:00", "1795627000000"]) {
    for (const asUtc of [true, false]) assert.equal(page.parseTime(text, asUtc), null, text);
  }
  assert.equal(page.parseTime("2026-03-29 02:30", false), null, "summer time skips it");
  assert.equal(page.parseTime("2028-2-29 3:04", false), Date.UTC(2028, 1, 29, 2, 4) / 1000);
  assert.equal(page.parseTime("2026-01-02Z", false), Date.UTC(2026, 0, 2) / 1000);
  page.showUtc(true);
  assert.equal(page.time(page.parseTime("2026-03-29 02:30")), "2026-03-29 02:30:00", "UTC skips nothing");
});

test("a link keeps milliseconds, and tells of an end that is no time", () => {
  const state = {
    questions: [{ expression: "up", tab: "table", stacked: false }],
    span: { range: 60, end: 1_795_627_000.123, step: null },
  };
  assert.deepEqual(page.readLink(page.writeLink(state)), state);
  assert.equal(page.unreadEnd(page.writeLink(state)), null);
  assert.equal(page.unreadEnd("?g0.expr=up&g0.end_input=2026-02-30"), "2026-02-30");
  assert.deepEqual(page.readLink("?g0.range_input=99999999999y&g0.step_input=0.00001").span, {
    range: 3600,
    end: null,
    step: null,
  });
});

test("a label may have the name of a property of JavaScript", () => {
  for (const name of ["constructor", "__proto__", "toString", "hasOwnProperty"]) {
    const labels = (value) => ({ [name]: value, job: "a" });
    assert.equal(page.labelOf({ job: "a" }, name), undefined);
    assert.deepEqual(page.compare([{ job: "a" }, labels("x")]), { common: { job: "a" }, names: [name] });
    assert.deepEqual(page.compare([labels("x"), labels("x")]), { common: labels("x"), names: [] });
    assert.equal(page.seriesText(labels("x")), `{${name}="x", job="a"}`);
    assert.equal(new Set(new page.Colors().of([labels("x"), labels("y"), { job: "a" }])).size, 3);
  }
});

test("what can't be seen in a label is spelled out, and a keyword is no bare name", () => {
  assert.equal(page.seriesText({ __name__: "NaN" }), '{"NaN"}');
  assert.equal(page.seriesText({ " ": "\u200b\ufffd\ud800\u{e0001}é😀" }), '{" "="\\u200b\\ufffd\\ufffd\\U000e0001é😀"}');
  const shown = ["a b", " ", "a ", "", "a\nb", "\u00a0", "größe"].map(page.legible);
  assert.deepEqual(shown, ["a b", '" "', '"a "', '""', '"a\\nb"', '"\\u00a0"', "größe"]);
});

test("numbers are rounded before they get a prefix, and close ones get more digits", () => {
  assert.deepEqual(
    [999_999, 999.99, Number.MAX_VALUE, -Number.MIN_VALUE].map((each) => page.short(each)),
    ["1M", "1k", "1.8e+308", "-4.94e-324"],
  );
  const close = [2e9 + 1, 2e9 + 30];
  assert.deepEqual(close.map(page.commonFormat(close)), ["2.000000001G", "2.00000003G"]);
  const flat = [0.3, 0.1 + 0.2];
  assert.deepEqual(flat.map(page.commonFormat(flat)), ["0.3", "0.3"]);
});

test("a quantile is found in a bucket of any width, and is not negative if no observation is", () => {
  const of = (...buckets) => page.quantile({ count: 2, sum: 0, buckets }, 0.25);
  assert.ok(Math.abs(of([2 ** 992, 2 ** 1008, 2]) / 2 ** 996 - 1) < 1e-9);
  assert.equal(of([1e-300, 1e300, 2]), 2.5e299);
  assert.equal(of([-1e308, 1e308, 2]), -5e307);
  assert.equal(of([-1, 1, 2], [1, 2, 0]), 0.25);
});
