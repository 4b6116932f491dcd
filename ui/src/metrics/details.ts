/** One metric: what it is, which labels make its series so many, and how to get rid of it. */
import { button, h, put, update } from "../lib/dom";
import { count, many } from "../lib/format";
import { explain } from "../lib/trouble";
import { bars } from "./bars";
import { countLabels, type Label } from "./counts";
import { usualQuery } from "./families";
import type { Metric } from "./inventory";
import { lastRead } from "./reads";
import { remedies } from "./remedies";

export class MetricDetails {
  readonly element = h("aside", { class: "detail", hidden: true, tabindex: -1, "aria-label": "Metric details" });
  private about = h("div");
  private counting: AbortController | null = null;

  /** `graph` opens an expression as a query. */
  constructor(private readonly graph: (expression: string) => void) {}

  close(): void {
    this.counting?.abort();
    this.element.hidden = true;
  }

  async open(name: string): Promise<void> {
    this.close();
    this.counting = new AbortController();
    const { signal } = this.counting;
    const counts = countLabels(name, signal);
    const labels = h("div", {}, h("p", { class: "quiet", role: "status" }, "Counting its labels…"));
    const title = h("div", { class: "title" }, h("h2", {}, name), h("a", { href: "#metrics" }, "Close"));
    this.about = h("div");
    put(this.element, title, this.about, remedies(name, counts), labels);
    this.element.hidden = false;
    this.element.focus({ preventScroll: true });
    title.scrollIntoView({ block: "nearest" });
    try {
      const data = await counts;
      put(labels, h("p", { class: "quiet" }, `${many(data.series, "series", "series")} in the Head`), ...data.labels.map(label));
    } catch (failure) {
      if (!signal.aborted) put(labels, explain(failure as Error));
    }
  }

  /** Adds what the list knows of the metric, which may arrive later than its labels. */
  describe(name: string, metric: Metric | undefined): void {
    const query = usualQuery(name, metric?.type);
    const ended = metric?.series && metric.live !== null ? metric.series - metric.live : 0;
    update(
      this.about,
      h("p", {}, h("span", { class: "type" }, metric?.type || "unknown type"), " ", metric?.help),
      h(
        "p",
        {},
        `Last read: ${lastRead(metric?.use ?? null)}.`,
        ended > 0 && ` ${count(ended)} of its series have ended or are deleted.`,
      ),
      h(
        "p",
        {},
        button("Graph", () => this.graph(query), { class: "main" }),
        " ",
        h("code", {}, query),
      ),
    );
  }
}

const label = ({ name, values, largest }: Label): HTMLElement =>
  h(
    "details",
    { open: values > 1 },
    h("summary", {}, h("b", {}, name), ` ${many(values, "value")}`),
    bars(largest.map(({ value, series }) => ({ name: value, value: series }))),
  );
