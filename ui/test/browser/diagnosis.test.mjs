// The overview, senders, running queries and tenants, in a real browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { answer, MARKUP, node, page } from "../browser.mjs";

test("a refused sender is in the overview and among the senders, as text", async () => {
  const body = `early{a="${MARKUP}"} 1 ${Date.now() + 3_600_000}\n`;
  await fetch(`${node}/api/v1/import/prometheus`, { method: "POST", headers: { "User-Agent": MARKUP }, body });
  await page.goto(`${node}/#overview`);
  await page.getByText(`(${MARKUP}) were refused`).waitFor();
  assert.equal(await page.locator(".trend svg").count(), 6);
  assert.equal(await page.locator("main img").count(), 0);
  await page.getByRole("link", { name: "See senders" }).first().click();
  await page.getByLabel("Search senders").fill("onerror");
  assert.match(await page.locator("tr", { hasText: `a="${MARKUP}` }).innerText(), /ahead.*too new.*is after.*a="<img.*clock/s);
  assert.equal(await page.locator("main img").count(), 0);
});

test("a warning about resources is in the overview and among the senders, as text", async () => {
  const resourceMetrics = ["mail", "orders"].map((queue) => ({
    resource: { attributes: [{ key: `os.${MARKUP}`, value: { stringValue: queue } }] },
    scopeMetrics: [{ metrics: [{ name: "waiting", gauge: { dataPoints: [{ asInt: 1 }] } }] }],
  }));
  const headers = { "Content-Type": "application/json", "User-Agent": "broker" };
  await fetch(`${node}/v1/metrics`, { method: "POST", headers, body: JSON.stringify({ resourceMetrics }) });
  await page.goto(`${node}/#overview`);
  await page.getByText(`differ in "os.${MARKUP}"`).waitFor();
  await page.goto(`${node}/#senders`);
  const row = page.locator("tr", { hasText: "broker" });
  assert.match(await row.innerText(), /shared series.*"os\.<img.*service\.instance\.id/s);
  assert.equal(await page.locator("main img").count(), 0);
});

test("tenants are shown with their largest metrics, as text", async () => {
  await page.goto(`${node}/#tenants`);
  await page.getByText("This cluster has no tenants").waitFor();
  const requests = { samplesPerSecond: 2, refusedSamples: 7, refusedWrites: 0, queries: 3, failedQueries: 0, querySeconds: 1 };
  await page.route(/cluster\/tenants/, (route) => {
    const largestMetrics = route.request().url().endsWith("=shop") ? [{ name: MARKUP, series: 90 }] : [];
    const tenants = [{ name: "shop", series: 90, seriesLimit: 100, largestMetrics, requests }];
    return route.fulfill({ json: { label: "tenant", tenants, omitted: 0, silentNodes: [] } });
  });
  await page.reload();
  await page.getByRole("link", { name: "shop" }).click();
  await page.getByText(MARKUP).waitFor();
  assert.match(await page.locator("tr", { hasText: "shop" }).innerText(), /90 series, near the limit\s+100\s+2\s+7/);
  assert.equal(await page.locator("main img").count(), 0);
});

test("a running query is shown as text, and can be canceled", async () => {
  const query = `stddev_over_time(vector(time())[20d:1s]) # ${MARKUP}`;
  const running = fetch(`${node}/api/v1/query_range?${new URLSearchParams({ query, start: 1e6, end: 1e6 + 1e4, step: 1 })}`, {
    headers: { "X-Dashboard-Uid": MARKUP },
  });
  await page.goto(`${node}/#queries`);
  await page
    .locator("tr", { hasText: `dashboard ${MARKUP}` })
    .getByRole("button", { name: "Cancel" })
    .click();
  assert.match(await (await running).text(), /canceled by an administrator/);
  await page.locator("tr", { hasText: query }).getByText("1 failed").waitFor();
  assert.equal(await page.locator("main img").count(), 0);
});

test("just after a start, the overview has no figures and no zeros; it says how to ask for help", async () => {
  const graph = (title, unit, values) => ({ title, unit, stepSeconds: 10, lines: { node1: values } });
  const graphs = [graph("Series", "count", []), graph("Mean time", "seconds", [0.5, 0]), graph("Refused", "count", [0])];
  await answer("cluster/overview", () => ({ problems: [], graphs, disks: {}, facts: {}, events: [], silentNodes: [] }));
  await page.goto(`${node}/#overview`);
  await page.getByText("raft-tsdb report").waitFor();
  assert.deepEqual(await page.locator(".trend b").allTextContents(), ["none", "none", "0"]);
  assert.equal(await page.locator(".trend").first().locator(".quiet").textContent(), "Nothing measured yet");
});
