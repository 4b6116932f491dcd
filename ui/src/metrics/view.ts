/** All metrics: what they are, how many series each has, which of them grow, and which nobody reads. */
import { button, h, put, update } from "../lib/dom";
import { clock } from "../lib/format";
import { explain } from "../lib/trouble";
import { greatest } from "./bars";
import { MetricDetails } from "./details";
import { countGrowth, type Inventory, inventory, isSmall } from "./inventory";
import { MetricList } from "./list";

export class MetricsView {
  readonly element: HTMLElement;
  private readonly notes = h("div", { class: "counted" });
  private readonly list = new MetricList(() => this.enter());
  private readonly details: MetricDetails;
  private readonly cardinality = h("div", { class: "cardinality", hidden: true });
  private inventory: Inventory | null = null;
  private countedAt = 0;
  private turn = 0;
  private opened: string | undefined;

  /** `graph` opens an expression as a query. */
  constructor(graph: (expression: string) => void) {
    this.details = new MetricDetails(graph);
    this.list.element.hidden = true;
    const beside = h("div", { class: "beside" }, this.details.element, this.cardinality);
    this.element = h("div", {}, this.notes, h("div", { class: "metrics" }, this.list.element, beside));
  }

  /** Counts the metrics. That is costly in a large cluster, so the view does not repeat it by itself. */
  async enter(): Promise<void> {
    const turn = ++this.turn;
    if (!this.inventory) put(this.notes, h("p", { class: "quiet", role: "status" }, "Counting series…"));
    this.list.element.classList.add("old");
    try {
      const counted = await inventory();
      if (turn !== this.turn) return;
      this.take(counted);
      if (!isSmall(counted)) return;
      await countGrowth(counted);
      this.list.draw();
      this.describe();
    } catch (failure) {
      if (turn !== this.turn) return;
      const old = this.inventory && `Showing the metrics of ${clock(this.countedAt)}. `;
      put(
        this.notes,
        explain(failure as Error),
        h(
          "p",
          {},
          old,
          button("Try again", () => this.enter(), { class: "link" }),
        ),
      );
    }
  }

  /** Opens the details of a metric, or closes them. */
  open(metric: string | undefined): void {
    this.opened = metric;
    if (metric === undefined) this.details.close();
    else this.details.open(metric);
    this.list.mark(metric);
    this.describe();
  }

  redraw(): void {
    this.list.draw();
  }

  private take(counted: Inventory): void {
    this.inventory = counted;
    this.countedAt = Date.now() / 1000;
    put(this.notes, ...counted.warnings.map((text) => h("p", { class: "warning" }, text)));
    this.list.element.hidden = false;
    this.list.element.classList.remove("old");
    this.list.show(counted);
    this.cardinality.hidden = counted.cardinality === null;
    update(this.cardinality, ...(counted.cardinality ? greatest(counted.cardinality) : []));
    this.describe();
  }

  private describe(): void {
    const { opened } = this;
    if (opened !== undefined)
      this.details.describe(
        opened,
        this.inventory?.metrics.find(({ name }) => name === opened),
      );
  }
}
