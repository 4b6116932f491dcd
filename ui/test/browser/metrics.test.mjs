// The view of metrics, in a real browser.
import { test } from "node:test";
import { addressed, click, node, open, page, post, rows, until } from "../browser.mjs";

test("metrics have type, help, series and growth, and the labels that make so many", async () => {
  const name = `fresh_${Date.now()}`;
  const fresh = Array.from({ length: 50 }, (_, i) => `${name}{i="${i}"} 1`);
  await post("import/prometheus", "text/plain", [...fresh, ""].join("\n"));
  await open("/#metrics");
  const first = page.locator(".listed tbody tr").first();
  await until("the greatest first", async () => /^many_things.*10,000/.test(await first.textContent()));
  await until("what grew", async () =>
    (await page.locator(".listed tr", { hasText: name }).first().textContent()).endsWith("50+50"),
  );
  await page.locator(".cardinality", { hasText: "item" }).waitFor();
  await page.getByRole("searchbox", { name: "Search metrics" }).fill("samples stored");
  await page.locator(".listed tr", { hasText: "many_things" }).waitFor({ state: "hidden" });
  await page.locator(".listed tr", { hasText: /^raft_tsdb_samples_stored_total\s*counter/ }).waitFor();
  await page.getByRole("link", { name: "raft_tsdb_samples_stored_total" }).click();
  await page.locator(".detail", { hasText: "instance 3 values" }).waitFor();
  await click("Graph");
  await addressed("rate(raft_tsdb_samples_stored_total[5m])");
  await until("its graph", async () => (await rows().count()) === 3);
});

test("a metric has its remedies", async () => {
  await page.goto(`${node}/#metrics/it's`);
  await page.getByText("Stop or delete it").click();
  await page.getByText(`raft-tsdb delete '{__name__="it'\\''s"}'`).waitFor();
});
