// The queries and commands that are offered for a metric, and the words for its reads.
import assert from "node:assert/strict";
import { test } from "node:test";
import { sources } from "../sources.mjs";

const page = await sources("metrics/commands", "metrics/families", "metrics/reads");

test("a metric is asked for by its type", () => {
  assert.equal(page.usualQuery("requests_total", "counter"), "rate(requests_total[5m])");
  assert.equal(page.usualQuery("queue", "gauge"), "queue");
  assert.equal(page.usualQuery("a.b", "gauge"), '{"a.b"}');
});

test("a metric's remedies add one rule to this cluster, and reach one tenant, or the series of none", () => {
  assert.equal(
    page.dropCommand({ name: "m", label: "team", owner: "a.b" }, "https://b1:9090/tsdb"),
    String.raw`raft-tsdb relabel add --url 'https://b1:9090/tsdb' '{source_labels: ["team", __name__], regex: "a\\.b;m", action: drop}'`,
  );
  assert.equal(page.selector({ name: "m", label: "team", owner: "a.b" }), '{__name__="m", team="a.b"}');
  assert.equal(page.selector({ name: "m", label: "the.team", owner: "" }), '{__name__="m", "the.team"=""}');
  assert.equal(page.selector({ name: "m", label: "", owner: "" }), '{__name__="m"}');
});

test("a command has only visible characters, whatever a sender calls its metric", () => {
  const target = { name: "it's\n\u001b[2J\u202e\u{1F600}", label: "", owner: "" };
  assert.equal(
    page.deleteCommand(target, "http://b1"),
    String.raw`raft-tsdb delete --url 'http://b1' '{__name__="it'\''s\u000a\u001b[2J\u202e\U0001f600"}'`,
  );
  assert.match(page.dropCommand(target, "http://b1"), /^[ -~]+$/);
});

test("a metric without a time of reading is unread only if the node says so", () => {
  assert.equal(page.lastRead({ lastReadMs: null, readBy: null, unread: true }), "unread");
  assert.equal(page.lastRead({ lastReadMs: null, readBy: null, unread: false }), "not known");
  assert.equal(page.lastRead(null), "not known");
  assert.equal(page.lastRead({ lastReadMs: Date.now() - 7_200_000, readBy: "rule", unread: false }), "2 h ago, by a rule");
});
