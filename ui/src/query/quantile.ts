import type { Bucket, Histogram } from "./answers";

/** Those by which a native histogram is drawn. */
export const QUANTILES = [0.5, 0.9, 0.99];

/** The finest schema has so many buckets from one power of two to the next. */
const STEPS = 256;

/**
 * The API does not name a histogram's schema, but the bounds of exponential buckets are whole numbers of steps, except at the
 * bucket around zero. Custom buckets whose bounds are all like that, such as 0.5 and 1, can't be told from them.
 */
function areCustom(buckets: Bucket[]): boolean {
  const zeroBound = buckets.find(([low, high]) => low === -high)?.[1];
  const isOffSteps = (bound: number) => {
    const steps = STEPS * Math.log2(Math.abs(bound));
    return Math.abs(bound) !== zeroBound && Math.abs(steps - Math.round(steps)) > 1e-6;
  };
  return buckets.some(([low, high]) => low === -Infinity || isOffSteps(low) || isOffSteps(high));
}

/** Below which value this share of the observations is. Within a bucket it is interpolated as by `histogram_quantile`. */
export function quantile({ count, buckets }: Histogram, share: number): number {
  if (!(count > 0) || buckets.length === 0) return NaN;
  let rest = share * count;
  for (const [low, high, each] of buckets) {
    if (rest <= each && each > 0) {
      const part = rest / each;
      if (high === Infinity) return low;
      if (low === -Infinity) return high > 0 ? high * part : high;
      if (areCustom(buckets)) return low * (1 - part) + high * part;
      if (low > 0) return low ** (1 - part) * high ** part;
      if (high < 0) return -((-low) ** (1 - part) * (-high) ** part);
      // The bucket around zero reaches only to the side on which there are others.
      const from = low < 0 && buckets[0][0] === low && buckets.length > 1 ? 0 : low;
      const to = high > 0 && low < 0 && buckets.at(-1)![1] === high && buckets.length > 1 ? 0 : high;
      return from * (1 - part) + to * part;
    }
    rest -= each;
  }
  return buckets.at(-1)![1];
}
