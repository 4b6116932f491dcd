/** When members that do not answer were last seen. */
import { values } from "../lib/api";
import { roughly, time } from "../lib/format";
import type { Member } from "./state";

export class Outages {
  private readonly lastSeen = new Map<string, number>();
  private readonly noticed = new Map<string, number>();
  private readonly lookedUp = new Set<string>();

  observe(members: Member[], now: number): void {
    for (const { name, lag } of members) {
      if (lag !== null) {
        this.lastSeen.set(name, now);
        this.noticed.delete(name);
        this.lookedUp.delete(name);
      } else if (!this.noticed.has(name)) this.noticed.set(name, now);
    }
  }

  /** The outage may be older than this page, so the member's last sample of itself is looked up, once. */
  async lookUp({ name, http }: Member): Promise<void> {
    if (this.lookedUp.has(name)) return;
    this.lookedUp.add(name);
    // Not `up` or `raft_tsdb_ready`: the cluster keeps writing those for a dead member.
    const sampled = `timestamp(raft_tsdb_disk_size_bytes{instance=${JSON.stringify(http)}})`;
    // The series is marked stale a second after that sample, which only fine steps find.
    const query = `max(max_over_time(${sampled}[1h:1s]) or max_over_time(${sampled}[7d:1m]))`;
    try {
      // A stale read, since the outage may have cost the majority.
      const [last] = await values(query, { consistency: "stale" });
      if (last) this.lastSeen.set(name, Math.max(last.value, this.lastSeen.get(name) ?? 0));
    } catch {
      this.lookedUp.delete(name); // the next refresh tries again
    }
  }

  describe(name: string, now: number): string {
    const seen = this.lastSeen.get(name);
    if (seen === undefined) return `before ${time(this.noticed.get(name) ?? now)}`;
    return `${time(seen)} (${roughly(Math.max(1, now - seen))} ago)`;
  }
}
