import type { Histogram } from "./answers";

/** Those by which a native histogram is drawn. */
export const QUANTILES = [0.5, 0.9, 0.99];

/** Below which value this share of the observations is: within a bucket as `histogram_quantile` has it, by its logarithm. */
export function quantile({ count, buckets }: Histogram, share: number): number {
  if (!(count > 0) || buckets.length === 0) return NaN;
  let rest = share * count;
  for (const [low, high, each] of buckets) {
    if (rest <= each && each > 0) {
      const part = rest / each;
      if (low > 0 && Number.isFinite(high)) return low ** (1 - part) * high ** part;
      if (high < 0 && Number.isFinite(low)) return -((-low) ** (1 - part) * (-high) ** part);
      if (!Number.isFinite(high)) return low;
      if (!Number.isFinite(low)) return high;
      // The bucket around zero reaches only to the side on which there are others.
      const from = low < 0 && buckets[0][0] === low && buckets.length > 1 ? 0 : low;
      const to = high > 0 && low < 0 && buckets.at(-1)![1] === high && buckets.length > 1 ? 0 : high;
      return from * (1 - part) + to * part;
    }
    rest -= each;
  }
  return buckets.at(-1)![1];
}
