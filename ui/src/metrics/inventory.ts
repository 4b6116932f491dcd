/**
 * What the cluster knows of its metrics. Every read here is a stale one: it is as good for counting, it works without a
 * majority, and the node warns if its answer may be old.
 */
import { ask, askData, values } from "../lib/api";
import { tenant } from "../lib/tenant";
import { type Families, families, familyOf } from "./families";

export interface Entry {
  name: string;
  value: number;
}

/** Of the whole Head, so only for users who may see all series. */
export interface Cardinality {
  headStats: { numSeries: number; chunkCount: number; minTime: number };
  labelValueCountByLabelName: Entry[];
  memoryInBytesByLabelName: Entry[];
  seriesCountByLabelValuePair: Entry[];
}

export interface Use {
  name: string;
  series: number;
  lastReadMs: number | null;
  readBy: "query" | "rule" | null;
  unread: boolean;
}

/** Who reads which metric. */
export interface Reads {
  /** Null while a node's record is missing. */
  knownSinceMs: number | null;
  silentNodes: string[];
  metrics: Use[];
  omitted: number;
}

export interface Metric {
  name: string;
  type: string;
  help: string;
  /** In the Head; null if the node does not tell this user. */
  series: number | null;
  /** Whether all its samples are deleted. */
  isDeleted: boolean;
  use: Use | null;
  /** Those with a recent sample, once they are counted. */
  live: number | null;
  grown: number | null;
}

export interface Inventory {
  metrics: Metric[];
  /** Whether there are more metrics than these. */
  isPartial: boolean;
  reads: Reads | Error;
  cardinality: Cardinality | null;
  /** How far back growth is counted. */
  growthSeconds: number;
  warnings: string[];
}

export const STALE = { consistency: "stale" };

const METRICS_MAX = 10_000;
const GREATEST = 12; // in a list of the cardinality
const COMPARED_MAX = 200_000; // series that are counted anew to find what has grown
const HOUR = 3600;

export async function inventory(): Promise<Inventory> {
  const [reads, cardinality, known] = await Promise.all([
    ask<Reads>("cluster/metrics", { limit: METRICS_MAX }).catch((failure: Error) => failure),
    tenant ? null : askData<Cardinality>("status/tsdb", { limit: GREATEST, ...STALE }).catch(() => null),
    families().catch((): Families => new Map()),
  ]);
  // The names come last, or a metric that is born in between would seem to be deleted.
  const names = await ask<{ data: string[]; warnings?: string[] }>("label/__name__/values", { limit: METRICS_MAX, ...STALE });
  const uses = new Map(reads instanceof Error ? [] : reads.metrics.map((use) => [use.name, use]));
  const isCounted = !(reads instanceof Error) && reads.omitted === 0;
  const readable = new Set(names.data);
  const isPartial = readable.size >= METRICS_MAX;
  const metrics = [...new Set([...uses.keys(), ...readable])].map((name): Metric => {
    const { type = "", help = "" } = familyOf(known, name) ?? {};
    const use = uses.get(name) ?? null;
    const series = use?.series ?? (isCounted ? 0 : null);
    return { name, type, help, series, isDeleted: !isPartial && !readable.has(name), use, live: null, grown: null };
  });
  const warnings = (names.warnings ?? []).filter((text) => !text.includes("truncated"));
  return { metrics, isPartial, reads, cardinality, growthSeconds: growthSeconds(cardinality), warnings };
}

/** An hour, or half the time that there is data of. */
function growthSeconds(cardinality: Cardinality | null): number {
  const age = Math.max(0, Date.now() - (cardinality?.headStats.minTime ?? 0)) / 1000;
  return Math.max(60, Math.min(HOUR, Math.round(age / 120) * 60));
}

/** Whether counting all series twice is cheap enough to do it unasked. */
export const isSmall = ({ metrics }: Inventory): boolean =>
  metrics.reduce((sum, { series }) => sum + (series ?? 0), 0) <= COMPARED_MAX;

/** Fills in how many series of each metric are live, and by how many that has grown. */
export async function countGrowth({ metrics, growthSeconds: seconds }: Inventory): Promise<void> {
  const counts = async (offset: string) => {
    const found = await values(`count by (__name__) ({__name__!=""}${offset})`, STALE);
    return new Map(found.map(({ metric, value }) => [metric.__name__, value]));
  };
  const [now, before] = await Promise.all([counts(""), counts(` offset ${seconds}s`)]);
  for (const metric of metrics) {
    metric.live = now.get(metric.name) ?? 0;
    metric.series ??= metric.live;
    metric.grown = metric.live - (before.get(metric.name) ?? 0);
  }
}
