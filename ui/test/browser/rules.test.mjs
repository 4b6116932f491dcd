// The view of rules, in a real browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, click, node, open, page, see } from "../browser.mjs";

test("rules and their alerts are there, and an expression opens as a query", async () => {
  const group = (alert) =>
    `{name: g, interval: 1s, rules: [{alert: ${alert}, expr: vector(7), annotations: {text: "<b>hot</b>"}}]}`;
  const put = (body) => fetch(`${node}/config/v1/rules/page`, { method: "PUT", body });
  assert.equal((await put(`groups: [${group("Hot")}]`)).status, 202);
  await open("/#rules");
  await page.getByText("page / g").waitFor();
  await page.getByRole("cell", { name: "Hot <b>hot</b>" }).waitFor();
  await page.getByRole("link", { name: "vector(7)" }).click();
  await page.waitForURL(/g0.expr=vector/);
  assert.equal((await fetch(`${node}/config/v1/rules/page`, { method: "DELETE" })).status, 202);
});

test("a group that is late or fails says why, above the alerts and at its rules", async () => {
  const group = (name, health, lastError) => ({
    name,
    file: "page",
    interval: 60,
    lastEvaluation: new Date().toISOString(),
    health,
    lastError,
    rules: [{ type: "recording", name: "r", query: "1", health: "ok" }],
  });
  const groups = [group("fine", "ok"), group("slow", "late", "2m behind"), group("full", "err", "<b>refused</b>")];
  await page.route("**/api/v1/rules*", (route) => route.fulfill({ json: { status: "success", data: { groups } } }));
  await open("/#rules");
  await page.getByText("page / slow is late: 2m behind").waitFor();
  await page.getByText("page / full fails: <b>refused</b>").waitFor();
  assert.equal(await page.getByText("This group").count(), 2);
});

test("rules are searched, filtered and collapsed, also on a phone", async () => {
  const now = new Date().toISOString();
  const alert = (state, host) => ({ state, labels: { alertname: "Hot", host }, annotations: {}, activeAt: now, value: "1" });
  const group = (name, rule) => ({ name, file: "page", interval: 60, lastEvaluation: now, rules: [rule] });
  const alerts = [alert("firing", "db1"), alert("pending", "db2")];
  const groups = [
    group("heat", { type: "alerting", name: "Hot", query: "long_".repeat(40), health: "ok", state: "firing", alerts }),
    group("sums", { type: "recording", name: "total", query: "sum(up)", health: "err", lastError: "refused" }),
  ];
  await page.route("**/api/v1/rules*", (route) => route.fulfill({ json: { data: { groups } } }));
  await page.setViewportSize({ width: 360, height: 700 });
  await open("/#rules");
  const listed = async () => (await page.locator(".group td b, .rules .label").allTextContents()).join(" ");
  await becomes(listed, "host=db1 host=db2 Hot total");
  const { x, width } = await page.locator(".group code").first().boundingBox();
  assert.ok(x + width <= 360, "the whole expression is visible");
  await click("pending 1");
  await becomes(listed, "host=db2 Hot");
  await click("failing 1");
  await becomes(listed, "total");
  await click("all 2");
  await click("page / heat");
  groups[1].rules[0].name = "refreshed";
  await becomes(listed, "host=db1 host=db2 refreshed");
  assert.equal(await page.locator(":focus").textContent(), "page / heat");
  await page.getByRole("searchbox").fill("HOT host=db1");
  await becomes(listed, "host=db1 Hot");
  await click("Collapse all");
  await becomes(listed, "host=db1");
  await page.getByRole("searchbox").fill("absent");
  await see("No rules match.");
});
