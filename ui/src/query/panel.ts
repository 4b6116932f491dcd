/** One query: its controls, its running, and whether the result that is shown still belongs to it. */
import { askData } from "../lib/api";
import { button, h, put, update } from "../lib/dom";
import { clock, duration, many, time } from "../lib/format";
import { icon } from "../lib/icons";
import { steadily } from "../lib/steady";
import { explain, troubleOf } from "../lib/trouble";
import type { Answer } from "./answers";
import { askInstant, askRange, type Consistency } from "./asker";
import type { Zoom } from "./gestures";
import { historyButton, remember } from "./history";
import { Input } from "./input";
import type { Question, Span } from "./link";
import { Result } from "./result";
import { gridOf, momentOf } from "./times";
import { trace } from "./trace";

const AGE_WARNING = "this answer may be"; // of a node without a leader

export interface Listener extends Zoom {
  /** Something that the address has to tell. */
  changed(): void;
  removed(panel: Panel): void;
  current(): Span;
  /** What can be had now. */
  consistency(): Consistency;
}

/** What a query was run with. */
interface Run {
  expression: string;
  tab: Question["tab"];
  span: Span;
  consistency: Consistency;
}

interface Answered extends Run {
  answer: Answer;
  at: number;
  tookMs: number;
}

const isSameSpan = (a: Span, b: Span) => a.range === b.range && a.end === b.end && a.step === b.step;

export class Panel {
  readonly element: HTMLElement;
  private readonly input: Input;
  private readonly told = h("p", { class: "told", role: "status" });
  private readonly trouble = h("div", { class: "failure" });
  private readonly traced = h("div");
  private readonly runButton = button("Run", () => this.submit(), { class: "main", title: "Run the query (Enter)" });
  private readonly tabs: Record<Question["tab"], HTMLButtonElement>;
  private readonly stacked: HTMLButtonElement;
  private readonly result: Result;
  private last: Run | null = null;
  private underway: { control: AbortController; began: number } | null = null;
  private answered: Answered | null = null;
  /** How the last run ended, if it was not with an answer. */
  private mishap: Error | "stopped" | null = null;

  constructor(
    private question: Question,
    place: number,
    private readonly listener: Listener,
  ) {
    this.result = new Result(listener);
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
      this.trouble,
      this.traced,
      this.result.element,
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
    const answer = this.answered?.answer;
    return answer?.kind === "curves" && (answer.curves.length === 0 || Number.isNaN(answer.values[0]));
  }

  get isUnderway(): boolean {
    return this.underway !== null;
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
    waiting.replaceWith(await asking.catch(explain));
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

  private typed(): void {
    put(this.traced);
    this.tell();
  }

  async run(consistency = this.listener.consistency()): Promise<void> {
    const { expression, tab } = this.question;
    const span = this.listener.current();
    const isAgain = this.last?.expression === expression && this.last.tab === tab && isSameSpan(this.last.span, span);
    const run = { expression, tab, span, consistency };
    this.last = run;
    this.underway?.control.abort();
    this.underway = null;
    // A failure stays while the same is asked again, or the page would jump with each refresh.
    if (!isAgain || this.mishap === "stopped") this.mishap = null;
    if (!isAgain) put(this.traced);
    if (expression === "" || tab !== this.answered?.tab) this.answered = null;
    if (!this.answered) this.draw();
    if (expression === "") return;
    const control = new AbortController();
    const began = performance.now();
    this.underway = { control, began };
    this.tell();
    const timer = setInterval(() => this.tell(), 150);
    const outcome = await (tab === "graph"
      ? askRange(expression, gridOf(span), consistency, control.signal)
      : askInstant(expression, momentOf(span), consistency, control.signal)
    ).catch((failure: Error) => failure);
    clearInterval(timer);
    if (control.signal.aborted) return;
    this.underway = null;
    if (outcome instanceof Error) this.fail(outcome, run);
    else this.take({ ...run, answer: outcome, at: Date.now() / 1000, tookMs: performance.now() - began });
    this.draw();
  }

  /** Asks again if it was asked, or answered, for less or more than can be had now. */
  settle(): void {
    if (this.last && this.last.consistency !== this.listener.consistency() && (this.underway || this.answered)) this.run();
  }

  stop(): void {
    if (!this.underway) return;
    this.underway.control.abort();
    this.underway = null;
    this.mishap = "stopped";
    this.tell();
  }

  private take(answered: Answered): void {
    const { warnings } = answered.answer;
    if (answered.consistency === "stale" && !warnings.some((text) => text.startsWith(AGE_WARNING)))
      warnings.unshift("Read from this node alone: recent samples may be missing");
    this.answered = answered;
    this.mishap = null;
  }

  /** The former result of the same expression stays, as an old one, while a node or its majority is gone. */
  private fail(failure: Error, { expression }: Run): void {
    const isPassing = ["no answer", "no majority", "not ready", "unavailable"].includes(troubleOf(failure));
    if (!isPassing || expression !== this.answered?.expression) this.answered = null;
    this.mishap = failure;
  }

  /** Also after a change of the page's colors or time zone. */
  draw(): void {
    steadily(() => {
      if (this.answered) this.result.show(this.answered.expression, this.answered.answer, this.question.stacked);
      else this.result.clear();
      this.tell();
    });
  }

  /** Says how the query stands, and dims a result that is not the answer to what the controls show. */
  private tell(): void {
    const { answered, underway, mishap } = this;
    const isOtherText = this.text !== (answered?.expression ?? "");
    const isOtherTime = answered !== null && !isSameSpan(answered.span, this.listener.current());
    const isOld = isOtherText || isOtherTime || mishap !== null;
    const waitedMs = underway ? performance.now() - underway.began : 0;
    const isSlow = waitedMs > 100; // a quick answer needs no word before it
    const whose = isOtherText ? " of the former query" : isOtherTime ? " for the former time" : "";
    const words = [
      isSlow && (waitedMs < 1000 ? "Running…" : `Running for ${Math.floor(waitedMs / 1000)} s.`),
      !underway &&
        (this.text !== this.question.expression ? "Not run yet." : mishap && (mishap === "stopped" ? "Stopped." : "Failed.")),
      answered && (isOld || isSlow ? `Showing the result${whose} from ${clock(answered.at)}` : summary(answered)),
    ];
    const hadFocus = this.told.contains(document.activeElement) || this.trouble.contains(document.activeElement);
    steadily(() => {
      update(this.told, `${words.filter(Boolean).join(" ")} `, isSlow && button("Stop", () => this.stop(), { class: "link" }));
      update(this.trouble, ...(mishap instanceof Error ? this.explained(mishap) : []));
    });
    if (hadFocus && document.activeElement === document.body) this.runButton.focus({ preventScroll: true });
    this.element.classList.toggle("asking", underway !== null);
    this.result.element.classList.toggle("old", answered !== null && (isOld || underway !== null));
    this.runButton.classList.toggle("due", isOtherText);
  }

  private explained(failure: Error): HTMLElement[] {
    const mayHelp = ["no majority", "unavailable"].includes(troubleOf(failure)) && this.last?.consistency !== "stale";
    return [explain(failure), ...(mayHelp ? [button("Show what this node has", () => this.run("stale"))] : [])];
  }

  private async format(): Promise<void> {
    const before = this.text;
    try {
      const formatted = await askData<string>("format_query", { query: before });
      if (this.text !== before) return;
      this.input.text = formatted;
      // Otherwise its result would count as that of another query.
      if (before === this.answered?.expression && formatted !== before) this.submit();
    } catch (failure) {
      put(this.traced, explain(failure as Error));
    }
  }
}

function summary({ answer, span, at, tookMs }: Answered): string {
  const took = `${Math.round(tookMs)} ms`;
  const parts =
    answer.kind === "curves"
      ? [many(answer.curves.length, "series", "series"), took, `a point every ${duration(answer.grid.step)}`, `at ${clock(at)}`]
      : [
          many(answer.rows.length, "series", "series"),
          took,
          `at ${span.end === null ? clock(at - tookMs / 1000) : time(span.end)}`,
        ];
  return parts.join(" · ");
}
