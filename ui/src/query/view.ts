/** All queries of the page, with one time for all, so that their graphs can be compared. */
import { button, h, put } from "../lib/dom";
import { tenant, withTenant } from "../lib/tenant";
import type { Consistency } from "./asker";
import { past } from "./history";
import { type Question, readLink, type Span, unreadEnd, writeLink } from "./link";
import { Panel } from "./panel";
import { Times } from "./times";

/** Worth a look on every node: it writes these itself. The first needs one sample only, and differs between nodes. */
const NODE_EXAMPLES: [string, string][] = [
  ["Memory usage", "sum by (instance) (jvm_memory_used_bytes)"],
  ["Samples stored per second", "sum by (instance) (rate(raft_tsdb_samples_stored_total[1m]))"],
  ["CPU usage", "rate(process_cpu_seconds_total[1m])"],
  ["HTTP requests per second", "topk(10, sum by (handler, code) (rate(raft_tsdb_http_requests_total[1m])))"],
  ["Free disk space", "raft_tsdb_disk_free_bytes"],
  // Without a majority nobody can write a 0, so a node whose samples have stopped counts as down too.
  ["Is everything up?", '0 * (up{job="raft-tsdb"} unless last_over_time(up{job="raft-tsdb"}[1m])) or up'],
];

/** A tenant does not see the nodes' series. */
const TENANT_EXAMPLES: [string, string][] = [
  ["Targets that are up", "sum by (job) (up)"],
  ["Samples per scrape", "sum by (job) (scrape_samples_scraped)"],
];

const EXAMPLES = tenant ? TENANT_EXAMPLES : NODE_EXAMPLES;

const HELP =
  "In a graph: drag to zoom in, double click to zoom out, drag the time axis to move. Arrow keys read its values, + and - zoom. " +
  "Press / to edit the query.";

const FIRST_PAUSE_MS = 2000;
const FIRST_RANGE = 300; // a new cluster has something to show there, too

const blank = (): Question => ({ expression: "", tab: "graph", stacked: false });

export class QueryView {
  readonly element = h("div", { class: "queries" });
  private panels: Panel[] = [];
  private sought: Panel | null = null; // is yet to be scrolled to
  private isLed = true;
  private address: string | null = null; // of what is shown
  private readonly list = h("div");
  private readonly examples = h("p", { class: "examples" });
  private readonly hint = h("p", { class: "panel", hidden: true });
  private span: Span = readLink("").span;
  private readonly times = new Times({ chosen: (span) => this.choose(span), again: () => this.refresh() });

  constructor() {
    put(
      this.element,
      this.times.element,
      this.examples,
      this.hint,
      this.list,
      h(
        "p",
        { class: "below" },
        button("Add a query", () => this.add().focus()),
        h("span", { class: "quiet" }, HELP),
      ),
    );
  }

  /** Shows what the address says, if it says something else by now. */
  follow(): void {
    if (location.search !== this.address) this.open();
  }

  /** Shows what the address says; without anything, something to begin with. */
  private open(): void {
    this.address = location.search;
    const { questions, span } = readLink(location.search, location.hash);
    const isFirst = questions.length === 0;
    this.span = isFirst ? { ...span, range: FIRST_RANGE } : span;
    this.showTimes();
    const wanted = isFirst ? [{ ...blank(), expression: EXAMPLES[0][1] }] : questions;
    if (wanted.length !== this.panels.length) {
      for (const panel of this.panels) panel.stop();
      this.panels = wanted.map((question, place) => this.panel(question, place));
      put(this.list, ...this.panels.map((panel) => panel.element));
    } else {
      wanted.forEach((question, place) => void this.panels[place].show(question));
    }
    put(
      this.examples,
      ...(isFirst || past().length === 0
        ? [h("span", { class: "quiet" }, "Try"), ...EXAMPLES.map(([name, query]) => this.example(name, query))]
        : []),
    );
    if (isFirst) this.runFirst();
    else this.runAll();
  }

  /**
   * Shows a graph of the expression beside the queries that are open, and scrolls to it. With `at`, in seconds since 1970, it shows
   * the table for that time, which becomes the time of all queries.
   */
  ask(expression: string, at?: number): void {
    this.follow();
    const isFirstVisit = readLink(location.search).questions.length === 0;
    const spare = this.panels.find(({ text }) => text === "" || (isFirstVisit && text === EXAMPLES[0][1]));
    this.place(expression.trim(), spare, at);
  }

  consistency(): Consistency {
    return this.isLed ? "linearizable" : "stale";
  }

  /** Without a leader no read is sure to have everything, so this node's own data has to do until there is one. */
  led(isLed: boolean): void {
    if (this.isLed === isLed) return;
    this.isLed = isLed;
    for (const panel of this.panels) panel.settle();
  }

  /** Tells who has a new cluster how samples get into it. */
  stored(isBlank: boolean): void {
    if (isBlank === !this.hint.hidden) return;
    const address = new URL("api/v1/write", location.href).href;
    put(this.hint, "Nothing is stored yet. Point Prometheus's remote_write at: ", h("code", {}, address));
    this.hint.hidden = !isBlank;
    if (!isBlank) this.runAll();
  }

  redraw(): void {
    this.showTimes();
    for (const panel of this.panels) panel.draw();
    this.reveal();
  }

  focus(): void {
    this.panels[0]?.focus();
  }

  private showTimes(): void {
    this.times.show(this.span);
    const unread = unreadEnd(location.search);
    if (unread) this.times.refuse("end", unread);
  }

  /** One example takes the place of another. */
  private example(name: string, query: string): HTMLElement {
    const isSpare = ({ text }: Panel) => text === "" || EXAMPLES.some(([, each]) => each === text);
    return button(name, () => this.place(query, this.panels.find(isSpare)), { title: query });
  }

  private async place(expression: string, spare: Panel | undefined, at?: number): Promise<void> {
    const panel = this.panels.find(({ text }) => text === expression) ?? spare ?? this.add();
    panel.show({ ...panel.state, expression, tab: at === undefined ? "graph" : "table" });
    const running = this.choose({ ...this.span, end: at ?? this.span.end });
    this.sought = panel;
    this.reveal();
    await running;
    if (document.activeElement === panel.element) panel.reveal(); // the results have made the page longer
  }

  /** Another view asks while this one is not on the page, so this may have to wait for the next `redraw`. */
  private reveal(): void {
    if (!this.sought?.element.isConnected) return;
    this.sought.reveal();
    this.sought = null;
  }

  private panel(question: Question, place: number): Panel {
    return new Panel(question, place, {
      current: () => this.span,
      consistency: () => this.consistency(),
      changed: () => this.write(),
      span: (from, to) => this.between(from, to),
      wider: () => this.times.widen(1),
      removed: (panel) => this.remove(panel),
    });
  }

  private add(): Panel {
    const panel = this.panel(blank(), this.panels.length);
    this.panels.push(panel);
    this.list.append(panel.element);
    return panel;
  }

  private remove(panel: Panel): void {
    const place = this.panels.indexOf(panel);
    this.panels.splice(place, 1);
    panel.stop();
    panel.element.remove();
    this.write();
    if (this.panels.length === 0) this.add().focus();
    else this.panels[Math.max(0, place - 1)].reveal();
  }

  private between(from: number, to: number): void {
    const range = Math.max(1, Math.round(to - from));
    const now = Date.now() / 1000;
    this.choose({ ...this.span, range, end: to >= now ? null : Math.round(to) });
  }

  private choose(span: Span): Promise<void> {
    this.span = span;
    this.times.show(span);
    this.write();
    return this.runAll();
  }

  private async runAll(): Promise<void> {
    await Promise.all(this.panels.map((panel) => panel.run()));
  }

  /** A query that takes longer than the pause would never end if each refresh began it anew. */
  private refresh(): void {
    for (const panel of this.panels) if (!panel.isUnderway) panel.run();
  }

  /** In its first minutes a cluster has little to show of itself: asks until the graph is full, or somebody else does. */
  private async runFirst(): Promise<void> {
    await this.runAll();
    if (this.address !== "" || !this.panels[0]?.isGrowing) return;
    setTimeout(() => {
      if (this.address === "") this.runFirst();
    }, FIRST_PAUSE_MS);
  }

  private write(): void {
    const state = { questions: this.panels.map((panel) => panel.state), span: this.span };
    const address = location.pathname + withTenant(writeLink(state));
    if (address !== location.pathname + location.search) history.pushState(null, "", address + location.hash);
    this.address = location.search;
  }
}
