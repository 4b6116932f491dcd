/** HA pairs: Prometheus servers that scrape the same targets and all write here. */
import { ask } from "../lib/api";
import { h } from "../lib/dom";
import { count, roughly } from "../lib/format";

interface Replica {
  replica: string;
  /** Null: no node that runs has heard it. */
  lastSeenMs: number | null;
  ownedSeries: number;
  deduplicated: number;
  takeovers: Record<string, number>;
  preferredForMs: number | null;
}

export interface Pair {
  cluster: string;
  replicas: Replica[];
}

/** A series has no value any more when it has had no sample for so long. */
const SILENT_MS = 5 * 60_000;

export const pairs = async (): Promise<Pair[]> => (await ask<{ clusters: Pair[] }>("cluster/ha")).clusters;

export function drawPairs(all: Pair[]): HTMLElement {
  const head = ["Cluster", "Replica", "Last seen", "Owned series", "Deduplicated samples", "Failovers"];
  return h(
    "table",
    {},
    h(
      "thead",
      {},
      h("tr", {}, ...head.map((name, column) => h("th", { class: column === 3 || column === 4 ? "number" : null }, name))),
    ),
    h("tbody", {}, ...all.flatMap(({ cluster, replicas }) => replicas.map((replica) => row(cluster, replica)))),
  );
}

function row(
  cluster: string,
  { replica, lastSeenMs, ownedSeries, deduplicated, takeovers, preferredForMs }: Replica,
): HTMLElement {
  const isSilent = lastSeenMs === null || lastSeenMs > SILENT_MS;
  return h(
    "tr",
    { "data-key": JSON.stringify([cluster, replica]) },
    h("td", {}, cluster),
    h(
      "td",
      {},
      replica,
      preferredForMs !== null && h("span", { class: "quiet" }, ` preferred for ${roughly(preferredForMs / 1000)}`),
    ),
    h("td", { class: isSilent ? "bad" : null }, lastSeenMs === null ? "not known" : `${roughly(lastSeenMs / 1000)} ago`),
    h("td", { class: "number" }, count(ownedSeries)),
    h("td", { class: "number" }, count(deduplicated)),
    h(
      "td",
      {},
      Object.entries(takeovers)
        .map(([reason, times]) => `${count(times)} ${reason}`)
        .join(", "),
    ),
  );
}
