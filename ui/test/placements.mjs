// Answers of cluster/placement?details=true, for clusters too large to start in a test.

/** Shards are numbered from 1, and have three copies on consecutive nodes. */
export function healthy(nodeCount, shardCount) {
  const name = (i) => `node${(i % nodeCount) + 1}`;
  const shards = Array.from({ length: shardCount }, (_, i) => ({
    shard: i + 1,
    piece: i,
    of: shardCount,
    series: 250_000,
    blockBytes: 2 ** 33,
    leader: name(i),
    paused: false,
    copies: 3,
    wantedCopies: 3,
    whyMissing: "",
    replicas: [0, 1, 2].map((k) => ({ node: name(i + k), state: k === 0 ? "leader" : "follower", leaving: false, problem: "" })),
  }));
  const nodes = Array.from({ length: nodeCount }, (_, i) => {
    const held = shards.filter(({ replicas }) => replicas.some(({ node }) => node === name(i))).map(({ shard }) => shard);
    return {
      name: name(i),
      http: `${name(i)}:9090`,
      role: i < 5 ? "voter" : "listener",
      zone: `eu-${"abc"[i % 3]}`,
      draining: false,
      up: true,
      lag: 0,
      shards: held,
      series: held.length * 250_000,
      blockBytes: held.length * 2 ** 33,
    };
  });
  const voters = nodes.filter(({ role }) => role === "voter").length;
  const state = (i) => (i === 0 ? "leader" : i < voters ? "follower" : "listener");
  const replicas = nodes.map((_, i) => ({ node: name(i), state: state(i), leaving: false, problem: "" }));
  const home = { ...shards[0], shard: 0, series: 0, blockBytes: 0, copies: voters, wantedCopies: voters, replicas };
  return { replicas: "3", leader: "node1", nodes, home, shards, scaleOut: null, moves: [] };
}

/** node5 is down, and shard 1 moves from the draining node2 to node4. */
export function troubled(nodeCount, shardCount) {
  const placement = healthy(nodeCount, shardCount);
  const { nodes, shards, moves } = placement;
  Object.assign(nodes[4], { up: false, lag: undefined });
  for (const shard of shards.filter(({ shard }) => nodes[4].shards.includes(shard))) {
    const leader = shard.replicas.find(({ node }) => node !== "node5");
    leader.state = "leader";
    shard.replicas.find(({ node }) => node === "node5").state = "down";
    Object.assign(shard, { leader: leader.node, copies: 2, whyMissing: "node5 is down" });
  }
  placement.home.replicas[4].state = "down";
  Object.assign(placement.home, { copies: 4, whyMissing: "node5 is down" });
  nodes[1].draining = true;
  nodes[3].shards.push(1);
  shards[0].replicas[1].leaving = true;
  shards[0].replicas.push({ node: "node4", state: "copying", leaving: false, problem: "" });
  moves.push({
    shard: 1,
    from: ["node2"],
    to: "node4",
    step: "copying",
    copiedBytes: 2 ** 31,
    totalBytes: 2 ** 33,
    secondsLeft: 96,
    problem: "",
  });
  return placement;
}
