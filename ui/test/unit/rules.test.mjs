// The search in rules, and the addresses in annotations.
import assert from "node:assert/strict";
import { test } from "node:test";
import { sources } from "../sources.mjs";

const page = await sources("rules/groups", "rules/alerts");

test("the search ignores case in every part of a rule, and in every script", () => {
  const alert = { state: "firing", labels: { Host: "DB1" }, annotations: { runBook: "Straße ΟΔΟΣΤΡΩΜΑ" } };
  const rule = { name: "HighLoad", query: "Node_Load1 > 2", labels: { Team: "Ops" }, alerts: [alert] };
  const groups = [{ file: "Prod", name: "Hosts", rules: [rule] }];
  for (const search of [
    "highload",
    "HIGHLOAD",
    "node_LOAD1",
    "team=OPS",
    "host=db1",
    "pROD / hOSTS",
    "RUNBOOK",
    "STRASSE",
    "ΟΔΟΣ",
  ]) {
    assert.equal(page.filterGroups(groups, search, null).length, 1, search);
  }
  assert.deepEqual(page.filterGroups(groups, "lowload", null), []);
});

test("an address ends where its sentence goes on", () => {
  for (const [text, ...addresses] of [
    ["see https://a.example/b.", "https://a.example/b"],
    ["(http://a.example/b), or HTTPS://c.example/d_(e)!", "http://a.example/b", "HTTPS://c.example/d_(e)"],
    ["[runbook](https://a.example/b?c[]=1#d)", "https://a.example/b?c[]=1#d"],
    ['<a href="http://[::1]:9090/">', "http://[::1]:9090/"],
    ["javascript:alert(1) data:text/html,x file:///etc //a.example https:// xhttp://a"],
  ]) {
    const parts = page.splitAtAddresses(text);
    assert.equal(parts.join(""), text);
    assert.deepEqual(
      parts.filter((_, place) => place % 2),
      addresses,
    );
  }
});
