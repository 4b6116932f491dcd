/** One query with its answer. */
import { askData, NoAnswer, Refusal } from "../lib/api";
import { button, h, put } from "../lib/dom";
import { clock, duration, many } from "../lib/format";
import { icon } from "../lib/icons";
import { compare } from "../lib/labels";
import type { Answer, Curves } from "./answers";
import { askInstant, askRange, type Consistency } from "./asker";
import { Colors } from "./colors";
import { Graph, type Listener as GraphListener, valuesOf } from "./graph";
import { historyButton, remember } from "./history";
import { Input } from "./input";
import { Legend } from "./legend";
import type { Question, Span } from "./link";
import { Table } from "./table";
import { gridOf, momentOf } from "./times";
import { trace } from "./trace";

const CURVES_MAX = 200; // that one can still tell apart, if at all
const AGE_WARNING = "this answer may be"; // of a node without a leader

export interface Listener extends Pick<GraphListener, "span" | "wider"> {
  span(from: number, to: number): void;
  /** Something that the address has to tell. */
  changed(): void;
  removed(panel: Panel): void;
  current(): Span;
  /** What can be had now. */
  consistency(): Consistency;
}

export class Panel {
  readonly element: HTMLElement;
  private readonly input: Input;
  private readonly told = h("p", { class: "told", role: "status" });
  private readonly notes = h("ul", { class: "notes" });
  private readonly traced = h("div");
  private readonly place = h("div", { class: "answer" });
  private readonly runButton = button("Run", () => this.submit(), { class: "main", title: "Run the query (Enter)" });
  private readonly tabs: Record<Question["tab"], HTMLButtonElement>;
  private readonly stacked: HTMLButtonElement;
  private readonly graph: Graph;
  private readonly legend: Legend;
  private readonly table = new Table();
  private readonly colors = new Colors();
  private control: AbortController | null = null;
  private answer: Answer | null = null;
  private answered = ""; // the expression of what is shown
  private answeredAt = 0;
  private took = 0; // milliseconds
  private asked: Consistency | null = null;
  private shownColors: string[] = [];
  private drawn: number[] = [];
  private shown: number[] = [];

  constructor(
    private question: Question,
    place: number,
    private readonly listener: Listener,
  ) {
    this.graph = new Graph({
      span: listener.span,
      wider: listener.wider,
      pointed: (at) => this.legend.at(at),
    });
    this.legend = new Legend({
      chosen: (hidden) => {
        this.shown = this.drawn.filter((curve) => !hidden.has(curve));
        this.draw();
      },
      stressed: (curve) => this.graph.stress(curve),
    });
    this.input = new Input(question.expression, `Expression ${place + 1}`, {
      run: () => this.submit(),
      changed: () => this.typed(),
    });
    const tab = (name: Question["tab"], text: string) => button(text, () => this.turnTo({ tab: name }), { class: "toggle" });
    this.tabs = { graph: tab("graph", "Graph"), table: tab("table", "Table") };
    this.stacked = button("Stacked", () => this.turnTo({ stacked: !this.question.stacked }), { class: "toggle" });
    this.element = h(
      "section",
      { class: "panel", tabindex: -1, "aria-label": `Query ${place + 1}` },
      h(
        "div",
        { class: "ask" },
        this.input.element,
        historyButton((expression) => {
          this.input.text = expression;
          this.submit();
        }),
        button(icon("tidy"), () => this.format(), {
          class: "sign",
          "aria-label": "Format the expression",
          title: "Format the expression",
        }),
        button(icon("close"), () => listener.removed(this), {
          class: "sign remove",
          "aria-label": "Remove this query",
          title: "Remove this query",
        }),
        this.runButton,
      ),
      h(
        "div",
        { class: "tools" },
        h("div", { class: "joined", role: "group", "aria-label": "Show as" }, this.tabs.graph, this.tabs.table),
        this.stacked,
        button("Trace", () => this.trace(), { title: "Run it again, and show where its time goes" }),
        this.told,
      ),
      this.notes,
      this.traced,
      this.place,
    );
    this.showTools();
  }

  get state(): Question {
    return this.question;
  }

  /** What is typed, which may not have been run. */
  get text(): string {
    return this.input.text.trim();
  }

  /** Whether the graph has no curve, or its first one begins later than the range. */
  get isGrowing(): boolean {
    return this.answer?.kind === "curves" && (this.answer.curves.length === 0 || Number.isNaN(this.answer.values[0]));
  }

  focus(): void {
    this.input.focus();
  }

  /** The keyboard goes on from here. The editor is not focused, since a phone would cover the result with its keys. */
  reveal(): void {
    this.element.focus({ preventScroll: true });
    this.element.scrollIntoView({ block: "nearest" });
  }

  /** Asks for what an address says. */
  show(question: Question): void {
    this.question = question;
    this.input.text = question.expression;
    this.showTools();
  }

  private async trace(): Promise<void> {
    const span = this.listener.current();
    const { start, step, size } = gridOf(span);
    const times: Record<string, number> =
      this.question.tab === "graph" ? { start, step, end: start + step * (size - 1) } : { time: momentOf(span) };
    const waiting = h("p", { class: "quiet" }, "Tracing…");
    put(this.traced, waiting);
    const asking = trace({ query: this.input.text, consistency: this.listener.consistency(), ...times });
    waiting.replaceWith(await asking.catch((failure: Error) => h("p", { class: "bad" }, failure.message)));
  }

  private submit(): void {
    put(this.traced);
    this.question = { ...this.question, expression: this.input.text.trim() };
    if (this.question.expression !== "") remember(this.question.expression);
    this.listener.changed();
    this.run();
  }

  private turnTo(change: Partial<Question>): void {
    this.question = { ...this.question, ...change };
    this.showTools();
    this.listener.changed();
    if (change.tab) this.run();
    else this.draw();
  }

  private showTools(): void {
    const { tab, stacked } = this.question;
    for (const [name, each] of Object.entries(this.tabs)) each.setAttribute("aria-pressed", String(name === tab));
    this.stacked.hidden = tab !== "graph";
    this.stacked.setAttribute("aria-pressed", String(stacked));
  }

  /** What is shown belongs to another expression from now on. */
  private typed(): void {
    const isOther = this.input.text.trim() !== this.answered;
    this.runButton.classList.toggle("due", isOther);
  }

  async run(consistency = this.listener.consistency()): Promise<void> {
    const { expression, tab } = this.question;
    this.control?.abort();
    if (expression === "") {
      this.clear();
      this.say("");
      return;
    }
    const control = new AbortController();
    this.control = control;
    this.asked = consistency;
    const began = performance.now();
    const showWait = () => {
      const seconds = Math.floor((performance.now() - began) / 1000);
      this.say(seconds > 0 ? `Running for ${seconds} s` : "Running…");
      this.told.append(
        " ",
        button("Stop", () => this.stop(control), { class: "link" }),
      );
    };
    this.element.classList.add("asking");
    this.place.classList.toggle("old", this.answer !== null);
    const timer = setInterval(showWait, 1000);
    const soon = setTimeout(showWait, 150); // a quick answer needs no word before it
    try {
      const span = this.listener.current();
      const moment = momentOf(span);
      const answer = await (tab === "graph"
        ? askRange(expression, gridOf(span), consistency, control.signal)
        : askInstant(expression, moment, consistency, control.signal));
      if (control.signal.aborted) return;
      if (expression !== this.answered) this.legend.forget();
      this.answered = expression;
      this.took = performance.now() - began;
      this.answeredAt = Date.now() / 1000;
      if (consistency === "stale" && !answer.warnings.some((text) => text.startsWith(AGE_WARNING)))
        answer.warnings.unshift("Read from this node alone: recent samples may be missing");
      this.take(answer, moment);
    } catch (failure) {
      if (control.signal.aborted) return;
      this.fail(failure as Error);
    } finally {
      clearInterval(timer);
      clearTimeout(soon);
      if (this.control === control) this.element.classList.remove("asking");
    }
  }

  /** Asks again if it was asked, or answered, for less or more than can be had now. */
  settle(): void {
    const isUnderway = this.element.classList.contains("asking");
    if (this.asked !== null && this.asked !== this.listener.consistency() && (isUnderway || this.answer)) this.run();
  }

  private stop(control: AbortController): void {
    control.abort();
    this.element.classList.remove("asking");
    this.say(this.answer ? `Stopped. Showing the result from ${clock(this.answeredAt)}` : "Stopped");
  }

  private take(answer: Answer, moment: number): void {
    this.answer = answer;
    this.place.classList.remove("old");
    this.runButton.classList.toggle("due", this.input.text.trim() !== this.answered);
    put(
      this.notes,
      ...answer.warnings.map((text) => h("li", { class: "warning" }, text)),
      ...answer.infos.map((text) => h("li", {}, text)),
    );
    const took = `${Math.round(this.took)} ms`;
    if (answer.kind === "rows") {
      this.say([many(answer.rows.length, "series", "series"), took, `at ${clock(moment)}`].join(" · "));
      this.table.show(answer);
      put(this.place, this.table.element);
      return;
    }
    this.takeCurves(answer, took);
  }

  private takeCurves(answer: Curves, took: string): void {
    const { grid, curves, histograms } = answer;
    this.drawn = chosen(answer);
    const colors = this.colors.of(this.drawn.map((curve) => curves[curve].labels));
    this.shownColors = [];
    this.drawn.forEach((curve, place) => {
      this.shownColors[curve] = colors[place];
    });
    if (histograms > 0)
      this.notes.append(h("li", {}, "Native histograms are drawn as their quantiles. The table has their buckets."));
    if (this.drawn.length < curves.length) {
      const left = `The ${this.drawn.length} with the greatest values are drawn, of ${many(curves.length, "series", "series")}. The table has all.`;
      this.notes.append(h("li", {}, left));
    }
    const step = `a point every ${duration(grid.step)}`;
    this.say([many(curves.length, "series", "series"), took, step, `at ${clock(this.answeredAt)}`].join(" · "));
    if (this.graph.element.parentElement !== this.place) put(this.place, this.graph.element, this.legend.element);
    this.shown = this.drawn;
    if (curves.length > 0) this.shown = this.legend.show(answer, this.shownColors, this.drawn);
    else put(this.legend.element, h("p", { class: "nothing" }, "No data in this time range."));
    this.draw();
  }

  /** Also after a change of the page's colors or time zone. */
  draw(): void {
    const { answer } = this;
    if (answer?.kind !== "curves" || this.graph.element.parentElement !== this.place) return;
    const { names } = compare(answer.curves.map((curve) => curve.labels));
    this.graph.show({ answer, shown: this.shown, colors: this.shownColors, names, stacked: this.question.stacked });
  }

  /** An answer from before stays, as old, when a node is gone; not when it refused the query. */
  private fail(failure: Error): void {
    const isOld = failure instanceof NoAnswer && this.answer !== null;
    if (!isOld) this.clear();
    this.say(isOld ? `${failure.message}. Showing the result from ${clock(this.answeredAt)}` : failure.message, true);
    if (failure instanceof Refusal && failure.isUnavailable) {
      this.told.append(
        " ",
        button("Show what this node has", () => this.run("stale"), { class: "link" }),
      );
    }
  }

  private clear(): void {
    this.answer = null;
    this.answered = "";
    this.graph.clear();
    put(this.notes);
    put(this.place);
    this.place.classList.remove("old");
  }

  private say(text: string, isBad = false): void {
    put(this.told, text);
    this.told.classList.toggle("bad", isBad);
  }

  private async format(): Promise<void> {
    try {
      this.input.text = await askData<string>("format_query", { query: this.input.text });
    } catch (failure) {
      this.say((failure as Error).message, true);
    }
  }
}

/** All, or those that rise highest. */
function chosen(answer: Curves): number[] {
  const all = answer.curves.map((_, curve) => curve);
  if (all.length <= CURVES_MAX) return all;
  const heights = all.map((curve) =>
    valuesOf(answer, curve).reduce((most, value) => Math.max(most, Number.isNaN(value) ? most : value), -Infinity),
  );
  const highest = all.toSorted((a, b) => heights[b] - heights[a]).slice(0, CURVES_MAX);
  return highest.sort((a, b) => a - b);
}
