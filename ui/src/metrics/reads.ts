/** Puts into words who reads a metric, and how far that is known. */
import { h } from "../lib/dom";
import { many, roughly, time } from "../lib/format";
import type { Inventory, Use } from "./inventory";

const DAY_MS = 86_400_000;

/** A monthly report reads its metrics less often than this. */
const SHORT_RECORD_MS = 35 * DAY_MS;

const since = (ms: number): string => roughly(Math.max(1000, Date.now() - ms) / 1000);

/** Only the node may call a metric unread: a missing time alone can also mean a missing record. */
export function lastRead(use: Use | null): string {
  if (use?.unread) return "unread";
  return use?.lastReadMs ? `${since(use.lastReadMs)} ago${use.readBy === "rule" ? ", by a rule" : ""}` : "not known";
}

export function coverage({ reads, metrics }: Inventory): HTMLElement {
  if (reads instanceof Error) return h("p", { class: "warning" }, `Who reads these metrics is not known: ${reads.message}`);
  if (reads.knownSinceMs === null) {
    const nodes = reads.silentNodes.join(", ");
    return h("p", { class: "warning" }, `No metric counts as unread while the record of reads is missing from ${nodes}.`);
  }
  const unread = metrics.filter(({ use }) => use?.unread);
  const series = unread.reduce((sum, each) => sum + (each.series ?? 0), 0);
  const found =
    unread.length === 0
      ? "Every listed metric with active series was read."
      : `Nobody read ${reads.omitted > 0 ? "at least " : ""}${many(unread.length, "metric")} with ${many(series, "series", "series")}.`;
  const isShort = unread.length > 0 && Date.now() - reads.knownSinceMs < SHORT_RECORD_MS;
  return h(
    "p",
    { class: "quiet" },
    `Reads are known since ${time(reads.knownSinceMs / 1000)}, ${since(reads.knownSinceMs)} ago. ${found}`,
    isShort && " A query that runs only now and then may still need them.",
  );
}
