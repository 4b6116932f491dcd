// The view of rules, in a real browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { addressed, answer, becomes, click, field, node, open, page, see } from "../browser.mjs";

test("rules and their alerts are there, and an expression opens as a query", async () => {
  const group = (alert) =>
    `{name: g, interval: 1s, rules: [{alert: ${alert}, expr: vector(7), annotations: {text: "<b>hot</b>"}}]}`;
  const put = (body) => fetch(`${node}/config/v1/rules/page`, { method: "PUT", body });
  assert.equal((await put(`groups: [${group("Hot")}]`)).status, 202);
  await open("/#rules");
  await page.getByText("page / g").waitFor();
  await page.getByRole("cell", { name: "Hot text: <b>hot</b>" }).waitFor();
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

const withRule = (rule, group = {}) =>
  answer("rules", () => ({
    data: {
      groups: [{ name: "g", file: "page", interval: 60, lastEvaluation: "2026-01-02T03:10:00Z", rules: [rule], ...group }],
    },
  }));

test("a rule's link opens its query at the time for which the rule asked, by click and by address", async () => {
  await withRule({ type: "recording", name: "r", query: "time()", health: "ok" }, { lastQueryTime: "2026-01-02T03:04:04.500Z" });
  await open("/graph?g0.expr=up&g0.tab=0&g0.end_input=2025-05-05+05:05:05#rules");
  const link = page.getByRole("link", { name: "time()" });
  const href = await link.getAttribute("href");
  for (const follow of [() => link.click(), () => open(`/${href}`)]) {
    await follow();
    await addressed("moment_input=2026-01-02 03:04:05");
    await becomes(() => field("End").inputValue(), "2026-01-02 04:04:05");
  }
});

test("annotations keep their names, only web addresses are links, and any name is a name", async () => {
  const annotations =
    JSON.parse(`{"runbook": "See https://wiki.example/a_(b)?c=1.", "evil": "javascript:alert(1) data:text/html,x",
    "summary": "Too hot", "constructor": "built", "__proto__": "inherited"}`);
  const labels = JSON.parse('{"alertname": "Hot", "constructor": "ann", "__proto__": "bob"}');
  const alert = { state: "firing", activeAt: "2026-01-02T03:04:05Z", value: "1.234567e+03" };
  const alerts = [
    { ...alert, labels, annotations },
    { ...alert, labels: { alertname: "Hot", host: "db1" }, annotations: {} },
  ];
  await withRule({ type: "alerting", name: "Hot", query: "1", health: "ok", state: "firing", alerts });
  await open("/#rules");
  const rows = page.locator("tr", { hasText: "since 2026-01-02 04:04:05" });
  await becomes(() => rows.count(), 2);
  assert.match(
    await rows.first().innerText(),
    /constructor=ann __proto__=bob\s+summary: Too hot\s+runbook: See .*constructor: built\s+__proto__: inherited.*1234\.567/s,
  );
  assert.doesNotMatch(await rows.last().innerText(), /constructor|proto|Object/);
  assert.deepEqual(await rows.getByRole("link").evaluateAll((all) => all.map((a) => a.href)), ["https://wiki.example/a_(b)?c=1"]);
  await page.getByRole("searchbox").fill("__PROTO__=Inherited");
  await becomes(() => rows.count(), 1);
});

test("the problem of a tenant's failing rules leads to them", async () => {
  const overview = await (await fetch(`${node}/api/v1/cluster/overview`)).json();
  const problem = { critical: false, text: "Tenants have rules that fail", advice: "", view: "rules", tenants: ["blog", "shop"] };
  await answer("cluster/overview", () => ({ ...overview, problems: [problem] }));
  await answer("status/tenants", () => ({ label: "team", tenants: [], user: "" }));
  await page.route(/api\/v1\/rules/, (route) => {
    const name = route.request().headers()["x-scope-orgid"];
    const rules = ["ok", "err"].map((health) => ({ type: "recording", name: `${name}:${health}`, query: "1", health }));
    const groups = [{ name: "g", file: "page", interval: 60, lastEvaluation: "2026-01-02T03:10:00Z", rules }];
    return route.fulfill({ json: { data: { groups } } });
  });
  await open("/#overview");
  await page.getByRole("link", { name: "See rules of shop" }).click();
  await see("shop:err");
  assert.equal(await page.getByText("shop:ok").count(), 0);
});
