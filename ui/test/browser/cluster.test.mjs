// The views of the cluster and its configuration, in a real browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { node, open, page, see, until } from "../browser.mjs";
import { troubled } from "../placements.mjs";

test("the cluster, its blocks and the configuration", async () => {
  await open("/#cluster");
  await until("three nodes", async () => (await page.locator(".node").count()) === 3);
  await until("what each tells", async () => (await page.locator(".node", { hasText: "series" }).count()) === 3);
  await see(/None yet: all samples are in the Head/);
  const hours = (from, to, here) => {
    const now = Date.now();
    const size = {
      sizeBytes: 2_000_000,
      series: 500,
      samples: 360_000,
      chunks: 4000,
      encoding: from > 5 ? "dense" : "prometheus",
    };
    return { ulid: `${from}-${to}`, minTimeMs: now - from * 3_600_000, maxTimeMs: now - to * 3_600_000, level: 1, here, ...size };
  };
  await page.route(/cluster\/blocks/, (route) =>
    route.fulfill({ json: { blocks: [hours(9, 5, true), hours(5, 3, true), hours(3, 1, false)] } }),
  );
  await page.reload();
  await until("three blocks", async () => (await page.locator(".blocks .block").count()) === 3);
  assert.match(
    await page.locator(".blocks .absent title").textContent(),
    /360,000 samples of 500 series, 1.91 MiB.*not on this node yet/s,
  );
  await see("3 blocks with 1,080,000 samples, 5.72 MiB in total. 5.56 bytes per sample. Retention: 15d.");
  assert.equal(await page.getByRole("cell", { name: "dense" }).count(), 1);
  assert.equal(await page.getByRole("cell", { name: "5.56" }).count(), 3);
  assert.equal(await page.getByRole("cell", { name: "1.91 MiB" }).count(), 3);
  await page.getByRole("link", { name: "Configuration" }).click();
  await page.getByRole("row", { name: "retention_time 15d" }).waitFor();
  await page.locator("pre", { hasText: "http-address" }).waitFor();
  await see("web.enable-admin-api");
});

test("HA pairs have a table where there are any", async () => {
  let clusters = [];
  await page.route(/cluster\/ha/, (route) => route.fulfill({ json: { clusters } }));
  await open("/#cluster");
  await page.waitForResponse(/cluster\/ha/);
  assert.equal(await page.locator(".pairs:visible").count(), 0);
  const seen = { replica: "a", lastSeenMs: 4200, ownedSeries: 51_230, deduplicated: 912_345 };
  const replicas = [
    { ...seen, takeovers: { late: 2, stale: 1017 }, preferredForMs: 3_600_000 },
    { replica: "<b>", lastSeenMs: null, ownedSeries: 0, deduplicated: 0, takeovers: {}, preferredForMs: null },
  ];
  clusters = [{ cluster: "eu", replicas }];
  const cells = (row) => page.locator(".pairs tbody tr").nth(row).locator("td").allTextContents();
  await until("both", async () => (await page.locator(".pairs tbody tr").count()) === 2);
  assert.deepEqual(await cells(0), ["eu", "a preferred for 1 h", "4 s ago", "51,230", "912,345", "2 late, 1,017 stale"]);
  assert.deepEqual(await cells(1), ["eu", "<b>", "not known", "0", "0", ""]);
});

test("a dead node's card says when it was last seen and what to do", async () => {
  const json = await (await fetch(`${node}/api/v1/cluster/members`)).json();
  json.members[1].lag = null;
  Object.assign(json.members[2], { lag: null, http: "without-samples" });
  await page.route(/cluster\/members$/, (route) => route.fulfill({ json }));
  await open("/#cluster");
  await page.locator(".silent", { hasText: /Last seen\d{4}-.* ago/ }).waitFor();
  await page.locator(".silent", { hasText: /without-samplesLast seenbefore \d{4}-/ }).waitFor();
  await see(`raft-tsdb replace-node ${json.members[1].name}`);
});

test("a scaled-out cluster shows its grid and moves, and counts an inherited block once", async () => {
  const placement = troubled(12, 4);
  const shards = [null, "0/4", "1/4", "2/4", "3/4"].map((piece) => ({ leader: null, piece }));
  const status = { ...(await (await fetch(`${node}/api/v1/cluster/status`)).json()), node: "node1", scaledOut: true, shards };
  const block = { ulid: "A", minTimeMs: 0, maxTimeMs: 1000, level: 1, here: true, sizeBytes: 4096, samples: 800, sharedBy: 4 };
  const asked = [];
  page.on("request", (request) => asked.push(request.url()));
  await page.route(/cluster\/(.*\/)?status/, (route) => route.fulfill({ json: status }));
  await page.route(/cluster\/placement/, (route) => route.fulfill({ json: placement }));
  await page.route(/cluster\/blocks/, (route) => route.fulfill({ json: { blocks: [block] } }));
  await open("/#cluster");
  await see("shards 3, 4: 2 of 3 copies, because node5 is down.");
  await see("shard 0: 4 of 5 copies, because node5 is down.");
  await page.getByRole("cell", { name: "shard 0 on node6: listener" }).waitFor();
  await see("2 GiB of 8 GiB, about 2 m left");
  await page.getByRole("cell", { name: "shard 1 on node4: copying, 25%" }).waitFor();
  await see("1 block with 800 samples, 4 KiB in total.");
  assert.deepEqual(
    asked.filter((url) => /cluster\/members|shard=0/.test(url)),
    [],
  );
  await page.getByRole("button", { name: "node6" }).click();
  await page.locator(".node", { hasText: "node6 follows" }).waitFor();
});
