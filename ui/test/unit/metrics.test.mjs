// The queries and commands that are offered for a metric.
import assert from "node:assert/strict";
import { test } from "node:test";
import { sources } from "../sources.mjs";

const page = await sources("metrics/remedies", "metrics/families");

test("a metric is asked for by its type", () => {
  assert.equal(page.usualQuery("requests_total", "counter"), "rate(requests_total[5m])");
  assert.equal(page.usualQuery("queue", "gauge"), "queue");
  assert.equal(page.usualQuery("a.b", "gauge"), '{"a.b"}');
});

test("a metric's remedies reach one tenant, or the series of none", () => {
  assert.deepEqual(page.reach("m", "team", "a.b"), {
    rule: String.raw`- {source_labels: ["team", __name__], regex: "a\\.b;m", action: drop}`,
    selector: '{__name__="m", team="a.b"}',
  });
  assert.equal(page.reach("m", "team", "").selector, '{__name__="m", team=""}');
  assert.equal(page.reach("m", "", "").selector, '{__name__="m"}');
});
