// Values that are hard to draw, made from a seed.

const { MAX_VALUE, MIN_VALUE, EPSILON } = Number;
const EDGES = [0, MIN_VALUE, 1e-320, 2.2250738585072014e-308, 1e-7, 0.1, 1, 999.9999, 2e9, 2 ** 53, 1e21, 1e308, MAX_VALUE];

/** Random numbers from SEED, or from a new seed. The test prints it. */
export function seeded(t) {
  const seed = Number(process.env.SEED ?? Math.floor(Math.random() * 2 ** 32));
  t.diagnostic(`SEED=${seed}`);
  let state = seed;
  const random = () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
  return { seed, random };
}

/** One to three curves, mostly close around one value of any size. */
export function hardCurves(random, size) {
  const pick = (all) => all[Math.floor(random() * all.length)];
  const any = () => pick([1, -1]) * pick([pick(EDGES), 10 ** (random() * 632 - 324), 10 ** (random() * 30 - 8)]);
  const center = any();
  const spread = pick([0, EPSILON, 8 * EPSILON, 1.2e-13, 10 ** (-16 * random()), 4]);
  const near = () => center * (1 + spread * (random() - 0.5));
  const odd = pick([
    near,
    near,
    any,
    () => pick([NaN, Infinity, -Infinity]),
    () => center + MIN_VALUE * Math.floor(random() * 90),
  ]);
  const share = pick([0.3, 1]);
  return Array.from({ length: pick([1, 2, 3]) }, () =>
    Float64Array.from({ length: size }, () => (random() < share ? odd() : near())),
  );
}
