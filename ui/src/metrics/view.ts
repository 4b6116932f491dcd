/** All metrics: what they are, how many series each has, which of them grow; and the labels that make so many. */
import type { Tenants } from "../diagnosis/tenants";
import { ask, askData, type Labels, values } from "../lib/api";
import { button, growing, h, put } from "../lib/dom";
import { bytes, count, duration, many } from "../lib/format";
import { tenant } from "../lib/tenant";
import type { Consistency } from "../query/asker";
import { type Families, families, familyOf, usualQuery } from "./families";
import { remedies } from "./remedies";

interface Entry {
  name: string;
  value: number;
}

interface Cardinality {
  headStats: { numSeries: number; chunkCount: number; minTime: number };
  seriesCountByMetricName: Entry[];
  labelValueCountByLabelName: Entry[];
  memoryInBytesByLabelName: Entry[];
  seriesCountByLabelValuePair: Entry[];
}

interface Metric {
  name: string;
  type: string;
  help: string;
  /** Null until a tenant's are counted. */
  series: number | null;
  /** Series that the Head holds, although all their samples are deleted. */
  deleted: number;
  /** Those with a recent sample, once they are counted. */
  live: number | null;
  grown: number | null;
}

export interface Listener {
  /** Shows the answer to a query. */
  ask(expression: string): void;
  consistency(): Consistency;
}

type Column = "name" | "type" | "series" | "grown";

const LISTED = 10_000; // metrics
const LABELS = 12; // in a list of the greatest
const SERIES_MAX = 10_000; // read to tell the labels of a metric
const VALUES = 8; // of a label
const COMPARED_MAX = 200_000; // series in the Head that are counted anew without being asked to
const HOUR = 3600;

/** How far back growth is counted: an hour, or half the time that there is data of. */
const growthSeconds = ({ minTime }: Cardinality["headStats"]): number => {
  const age = Math.max(0, Date.now() - minTime) / 1000;
  return Math.max(60, age > 2 * HOUR ? HOUR : Math.min(HOUR, Math.round(age / 120) * 60));
};

/** The Head's statistics are of all tenants. One's own report has its largest metrics; `compare` counts the rest. */
async function ofTenant(): Promise<Cardinality> {
  const [own] = (await ask<Tenants>("cluster/tenants", { consistency: "stale" })).tenants;
  return {
    headStats: { numSeries: own?.series ?? 0, chunkCount: 0, minTime: 0 },
    seriesCountByMetricName: (own?.largestMetrics ?? []).map(({ name, series }) => ({ name, value: series })),
    labelValueCountByLabelName: [],
    memoryInBytesByLabelName: [],
    seriesCountByLabelValuePair: [],
  };
}

export class MetricsView {
  readonly element = h("div", { class: "metrics" });
  private metrics: Metric[] = [];
  private sorted: { by: Column; isDown: boolean } = { by: "series", isDown: true };
  private readonly body = h("tbody");
  private readonly found = h("p", { class: "quiet", role: "status" });
  private readonly detail = h("aside", { class: "detail", hidden: true, "aria-label": "Metric details" });
  private readonly search = h("input", {
    type: "search",
    placeholder: "Search names and help",
    "aria-label": "Search metrics",
    oninput: () => this.fill(),
  });
  private readonly heads = new Map<Column, HTMLElement>();

  constructor(private readonly listener: Listener) {}

  async open(metric: string | undefined): Promise<void> {
    if (this.metrics.length === 0) put(this.element, h("p", { class: "quiet", role: "status" }, "Counting series…"));
    try {
      // The names first: the node has applied everything by then, and its own numbers fit to them.
      const names = await askData<string[]>("label/__name__/values", { limit: LISTED, consistency: this.listener.consistency() });
      const [tsdb, known] = await Promise.all([
        tenant ? ofTenant() : askData<Cardinality>("status/tsdb", { limit: LISTED }),
        families().catch((): Families => new Map()),
      ]);
      this.take(tsdb, names, known);
      if (metric) await this.showOne(metric);
      else this.detail.hidden = true;
      if (tsdb.headStats.numSeries <= COMPARED_MAX) await this.compare(growthSeconds(tsdb.headStats));
    } catch (failure) {
      put(this.element, h("p", { class: "bad", role: "alert" }, (failure as Error).message));
    }
  }

  private take(tsdb: Cardinality, names: string[], known: Families): void {
    const series = new Map(tsdb.seriesCountByMetricName.map(({ name, value }) => [name, value]));
    const readable = new Set(names);
    const isDeleted = (name: string) => names.length < LISTED && !readable.has(name);
    const earlier = new Map(this.metrics.map((metric) => [metric.name, metric.grown]));
    this.metrics = [...new Set([...series.keys(), ...names])].map((name) => {
      const family = familyOf(known, name);
      return {
        name,
        type: family?.type ?? "",
        help: family?.help ?? "",
        series: isDeleted(name) ? 0 : (series.get(name) ?? (tenant ? null : 0)),
        deleted: isDeleted(name) ? (series.get(name) ?? 0) : 0,
        live: null,
        grown: earlier.get(name) ?? null,
      };
    });
    const head = (by: Column, text: string, attributes = {}) => {
      const cell = h(
        "th",
        { scope: "col", ...attributes },
        button(text, () => this.sort(by)),
      );
      this.heads.set(by, cell);
      return cell;
    };
    put(
      this.element,
      h(
        "div",
        { class: "listed" },
        h("div", { class: "above" }, this.search, this.found),
        h(
          "div",
          { class: "scrolled" },
          h(
            "table",
            {},
            h(
              "thead",
              {},
              h(
                "tr",
                {},
                head("name", "Metric"),
                head("type", "Type"),
                head("series", "Series", { class: "number" }),
                head("grown", `In ${duration(growthSeconds(tsdb.headStats))}`, {
                  class: "number",
                  title: "Change in the number of series",
                }),
                h("th", { scope: "col", class: "extra" }, "Help"),
              ),
            ),
            this.body,
          ),
        ),
      ),
      h("div", { class: "beside" }, this.detail, !tenant && cardinality(tsdb)),
    );
    this.fill();
  }

  private sort(by: Column): void {
    const isNumber = by === "series" || by === "grown";
    this.sorted = { by, isDown: this.sorted.by === by ? !this.sorted.isDown : isNumber };
    this.fill();
  }

  private fill(): void {
    const words = this.search.value.toLowerCase().split(/\s+/);
    const { by, isDown } = this.sorted;
    const shown = this.metrics.filter(({ name, help }) => words.every((word) => `${name} ${help}`.toLowerCase().includes(word)));
    shown.sort((a, b) => (isDown ? -1 : 1) * (order(a, b, by) || order(b, a, "name") * (isDown ? 1 : -1)));
    for (const [each, cell] of this.heads)
      cell.setAttribute("aria-sort", each === by ? (isDown ? "descending" : "ascending") : "none");
    put(
      this.found,
      shown.length === this.metrics.length
        ? many(shown.length, "metric")
        : `${count(shown.length)} of ${many(this.metrics.length, "metric")}`,
    );
    growing(shown.length, (place) => row(shown[place]), this.body);
  }

  /** How many series each metric had then. */
  private async compare(seconds: number): Promise<void> {
    const query = (offset: string) => `count by (__name__) ({__name__!=""}${offset})`;
    const more = { consistency: this.listener.consistency() };
    const [now, before] = await Promise.all([values(query(""), more), values(query(` offset ${seconds}s`), more)]);
    const earlier = new Map(before.map(({ metric, value }) => [metric.__name__, value]));
    const newer = new Map(now.map(({ metric, value }) => [metric.__name__, value]));
    for (const metric of this.metrics) {
      metric.live = newer.get(metric.name) ?? 0;
      metric.series ??= metric.live;
      metric.grown = metric.live - (earlier.get(metric.name) ?? 0);
    }
    this.fill();
  }

  /** Metric details: its labels, with the values that most series have. */
  private async showOne(name: string): Promise<void> {
    const metric = this.metrics.find((each) => each.name === name);
    const type = metric?.type;
    const query = usualQuery(name, type);
    const selector = `{__name__=${JSON.stringify(name)}}`;
    this.detail.hidden = false;
    const labels = h("div", {}, h("p", { class: "quiet" }, "Loading series…"));
    put(
      this.detail,
      h("h2", {}, name),
      h("p", {}, h("span", { class: "type" }, type || "unknown type"), " ", metric?.help),
      h(
        "p",
        {},
        button("Graph", () => this.listener.ask(query), { class: "main" }),
        " ",
        h("code", {}, query),
      ),
      remedies(name),
      labels,
    );
    const series = await askData<Labels[]>("series", {
      "match[]": selector,
      limit: SERIES_MAX,
      consistency: this.listener.consistency(),
      start: Math.floor(Date.now() / 1000) - HOUR,
    });
    const all = new Map<string, Map<string, number>>();
    for (const each of series) {
      for (const [label, value] of Object.entries(each)) {
        if (label === "__name__") continue;
        if (!all.has(label)) all.set(label, new Map());
        const counts = all.get(label)!;
        counts.set(value, (counts.get(value) ?? 0) + 1);
      }
    }
    const byValues = [...all].sort(([, a], [, b]) => b.size - a.size);
    put(
      labels,
      h(
        "p",
        { class: "quiet" },
        series.length === SERIES_MAX ? `Of its first ${count(SERIES_MAX)} series:` : many(series.length, "series", "series"),
      ),
      ...byValues.map(([label, counts]) => {
        const most = [...counts].sort(([, a], [, b]) => b - a);
        const bars = most.slice(0, VALUES).map(([value, each]) => ({ name: value, value: each }));
        return h(
          "details",
          { open: counts.size > 1 },
          h("summary", {}, h("b", {}, label), ` ${many(counts.size, "value")}`),
          list(bars, count),
        );
      }),
    );
  }
}

function order(a: Metric, b: Metric, by: Column): number {
  if (by === "series" || by === "grown") return (a[by] ?? 0) - (b[by] ?? 0);
  return a[by].localeCompare(b[by]);
}

function row({ name, type, help, series, deleted, live, grown }: Metric): HTMLElement {
  const ended = series === null || live === null ? 0 : series - live;
  const note = deleted > 0 ? `${count(deleted)} deleted` : ended > 0 && `${count(ended)} ended or deleted`;
  const change = grown === null ? "" : grown > 0 ? `+${count(grown)}` : grown < 0 ? `−${count(-grown)}` : "0";
  return h(
    "tr",
    {},
    h("td", {}, h("a", { href: `#metrics/${encodeURIComponent(name)}`, title: help }, name)),
    h("td", { class: "type" }, type),
    h("td", { class: "number" }, series !== null && count(series), note && h("small", { class: "quiet" }, note)),
    h("td", { class: `number${grown ? "" : " quiet"}` }, change),
    h("td", { class: "extra", title: help }, help),
  );
}

function cardinality({ headStats, ...lists }: Cardinality): HTMLElement {
  const part = (title: string, entries: Entry[], text: (value: number) => string) =>
    h("section", {}, h("h3", {}, title), list(entries.slice(0, LABELS), text));
  return h(
    "div",
    { class: "cardinality" },
    h("h2", {}, "Cardinality"),
    h(
      "p",
      { class: "quiet" },
      `${many(headStats.numSeries, "series", "series")} and ${many(headStats.chunkCount, "chunk")} in the Head, with those that have ended or are deleted`,
    ),
    part("Labels with the most values", lists.labelValueCountByLabelName, count),
    part("Label pairs with the most series", lists.seriesCountByLabelValuePair, count),
    part("Labels using the most memory", lists.memoryInBytesByLabelName, bytes),
  );
}

/** Entries with a bar for each. */
function list(entries: Entry[], text: (value: number) => string): HTMLElement {
  const most = Math.max(1, ...entries.map((entry) => entry.value));
  return h(
    "ul",
    { class: "bars-list" },
    ...entries.map(({ name, value }) => {
      const bar = h("i");
      bar.style.width = `${(100 * value) / most}%`;
      return h(
        "li",
        {},
        bar,
        h("span", { title: name }, name === "" ? "(empty)" : name),
        h("span", { class: "number" }, text(value)),
      );
    }),
  );
}
