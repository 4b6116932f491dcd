// The cluster's summary, and the tenant in an address.
import assert from "node:assert/strict";
import { test } from "node:test";
import { healthy, troubled } from "../placements.mjs";
import { sources } from "../sources.mjs";

const page = await sources("cluster/state", "lib/tenant");

test("the summary of a scaled-out cluster does not depend on this node's own shards", () => {
  const state = (placement) => ({
    status: { node: "node6", ready: true, series: 0, blocks: 0, shards: [{ leader: null, piece: null }] },
    members: placement.nodes.map((node) => ({ ...node, lag: node.lag ?? null })),
    change: "",
    placement,
  });
  const withShard = (fields) => {
    const placement = healthy(6, 6);
    Object.assign(placement.shards[2], fields);
    return placement;
  };
  for (const [placement, mood, text] of [
    [healthy(6, 6), "good", "All 6 nodes answer"],
    [troubled(6, 6), "bad", "node5 does not answer"],
    [withShard({ leader: null }), "bad", "No leader of shard 3, so no writes there"],
    [withShard({ leader: null, paused: true }), "warn", "Writes are paused while a shard is split"],
    [withShard({ copies: 2 }), "warn", "Too few copies of shard 3"],
    [{ ...healthy(6, 6), leader: null }, "bad", "No leader of shard 0, so no rules or moves"],
  ]) {
    assert.deepEqual(page.summary(state(placement)), { text, mood });
    assert.equal(page.isBlank(state(placement)), false);
  }
});

test("a node that has not read its log yet is not taken for a new cluster", () => {
  const state = (ready) => ({ status: { ready, series: 0, blocks: 0 }, placement: null });
  assert.equal(page.isBlank(state(true)), true);
  assert.equal(page.isBlank(state(false)), false);
});

test("an address keeps its queries when the tenant changes", () => {
  assert.equal(page.withTenant("?g0.expr=up&tenant=blog", "shop"), "?g0.expr=up&tenant=shop");
  assert.equal(page.withTenant("?tenant=blog", ""), "");
});
