/** Type and help of metrics, as the cluster has stored them. */
import { askData } from "../lib/api";

export interface Family {
  type: string;
  help: string;
}

export type Families = Map<string, Family>;

let asked: Promise<Families> | null = null;

export function families(): Promise<Families> {
  asked ??= load().catch((failure) => {
    asked = null;
    throw failure;
  });
  return asked;
}

async function load(): Promise<Families> {
  const told = await askData<Record<string, Family[]>>("metadata", { consistency: "stale" });
  return new Map(Object.entries(told).map(([name, [family]]) => [name, family]));
}

const PARTS = /_(bucket|sum|count|total|created|info)$/;

/** That of a metric, which may be a part of its family. */
export const familyOf = (all: Families, metric: string): Family | undefined =>
  all.get(metric) ?? all.get(metric.replace(PARTS, ""));

/** What one mostly wants to see of a metric of this type. */
export function usualQuery(metric: string, type: string | undefined): string {
  const name = /^[a-zA-Z_:][a-zA-Z0-9_:]*$/.test(metric) ? metric : `{${JSON.stringify(metric)}}`;
  if (metric.endsWith("_bucket")) return `histogram_quantile(0.9, sum by (le) (rate(${name}[5m])))`;
  if (type === "counter" || /_(total|count|sum)$/.test(metric)) return `rate(${name}[5m])`;
  if (type === "histogram" || type === "gaugehistogram") return `histogram_quantile(0.9, sum(rate(${name}[5m])))`;
  return name;
}
