import { askData } from "../lib/api";
import { h } from "../lib/dom";
import { bytes, count, elapsed } from "../lib/format";
import { listing } from "../lib/listing";

interface Trace {
  totalNanos: number;
  waitingNanos: number;
  memoryBytes: number;
  parts: { selector: string; shard: number; series: number; findingNanos: number; decodingNanos: number }[];
}

const took = (nanos: number): string => elapsed(nanos / 1e9);

/** Runs a query again, and shows where its time goes. */
export async function trace(parameters: Record<string, string | number>): Promise<HTMLElement> {
  const { totalNanos, waitingNanos, memoryBytes, parts } = await askData<Trace>("query_trace", parameters);
  parts.sort((a, b) => b.findingNanos + b.decodingNanos - a.findingNanos - a.decodingNanos);
  return h(
    "div",
    { class: "trace" },
    h(
      "p",
      { class: "quiet" },
      `Run again without the cache, it took ${took(totalNanos)} and ${bytes(memoryBytes)} on the node: ${took(waitingNanos)} before it could start, the reading below, and the rest for computing.`,
    ),
    listing(
      parts,
      {
        Selector: (each) => h("code", {}, each.selector),
        Shard: (each) => String(each.shard),
        Series: (each) => count(each.series),
        Finding: (each) => took(each.findingNanos),
        Decoding: (each) => took(each.decodingNanos),
      },
      "It reads no series.",
    ),
  );
}
