// What all views share, in a real browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { addressed, becomes, editor, field, link, open, page, see, type, until } from "../browser.mjs";

test("dark or light, by the system or by choice; and times in UTC", async () => {
  await page.emulateMedia({ colorScheme: "dark" });
  await open(link({ "g0.expr": "up", "g0.tab": "table", "g0.end_input": "2026-01-02 03:04:05" }));
  const ground = () => page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
  const dark = await ground();
  await page.getByRole("combobox", { name: "Theme" }).selectOption("light");
  await until("light", async () => (await ground()) !== dark);
  await page.reload();
  assert.notEqual(await ground(), dark, "kept");
  await becomes(() => field("End").inputValue(), "2026-01-02 04:04:05");
  await page.getByRole("combobox", { name: "Time zone" }).selectOption("UTC");
  await becomes(() => field("End").inputValue(), "2026-01-02 03:04:05");
});

test("a narrow window needs no scrolling to the side, and every control has a name", async () => {
  await page.setViewportSize({ width: 360, height: 700 });
  for (const view of ["query", "metrics", "rules", "cluster", "configuration"]) {
    await open(`/#${view}`);
    await page.reload();
    await until(`${view} to be there`, async () => (await page.locator("main tbody tr, main .node").count()) > 2);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${view} fits`);
    const nameless = await page.evaluate(() =>
      [...document.querySelectorAll("button, input, select, a, textarea")]
        .filter((each) => !(each.textContent.trim() || each.ariaLabel || each.labels?.length || each.title))
        .map((each) => each.outerHTML),
    );
    assert.deepEqual(nameless, []);
  }
});

test("a cluster without tenants has no chooser, and shows nothing under a tenant's name", async () => {
  await open("/?tenant=shop");
  await see("so it can't show shop alone");
  await page.getByRole("link", { name: "Show all series" }).click();
  await editor().waitFor();
  assert.ok(await page.locator("#tenant").isHidden());
});

test("the chosen tenant stays in the address, and is in every request and in the remedies", async () => {
  await page.route(/status\/tenants/, (route) => route.fulfill({ json: { label: "team", tenants: ["blog", "shop"] } }));
  await open("/");
  await addressed("tenant=blog");
  await editor().waitFor();
  await page.getByLabel("Tenant", { exact: true }).selectOption("shop");
  await addressed("tenant=shop");
  await page.reload();
  const asked = new Map();
  page.on("request", (request) => {
    const path = new URL(request.url()).pathname;
    if (path.startsWith("/api/") && !path.endsWith("/status/tenants")) asked.set(path, request.headers()["x-scope-orgid"]);
  });
  await type("many_things{");
  await until("the editor's completion", () => asked.has("/api/v1/labels") || asked.has("/api/v1/series"));
  await type("vector(7)");
  await page.keyboard.press("Enter");
  await addressed("vector(7)");
  await addressed("tenant=shop");
  await until("the worker's query", () => asked.has("/api/v1/query_range"));
  await page.getByRole("link", { name: "Metrics", exact: true }).click();
  await page.getByRole("link", { name: "many_things" }).click();
  await page.getByText("Stop or delete it").click();
  await see(`raft-tsdb delete '{__name__="many_things", team="shop"}'`);
  assert.deepEqual(new Set(asked.values()), new Set(["shop"]));
  assert.equal(await page.getByRole("link", { name: "Cluster" }).count(), 0);
});
