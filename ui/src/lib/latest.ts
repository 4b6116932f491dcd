/** The latest answer to a question that is asked again and again, and why there is no newer one. */
import { type Child, h } from "./dom";
import { clock } from "./format";
import { explain, troubleOf } from "./trouble";

export class Latest<T> {
  /** It outlasts a failure, since an old answer is better than none. */
  value: T | null = null;
  failure: Error | null = null;
  /** In seconds since 1970; 0 without an answer. */
  answeredAt = 0;
  private asked = 0;
  private settled = 0;

  constructor(
    private readonly ask: () => Promise<T>,
    private readonly changed: () => void,
  ) {}

  /** For the user. An earlier question that is still open no longer counts. */
  async load(): Promise<void> {
    const turn = ++this.asked;
    const [outcome] = await Promise.allSettled([this.ask()]);
    if (turn !== this.asked) return;
    this.settled = turn;
    this.failure = outcome.status === "rejected" ? outcome.reason : null;
    if (outcome.status === "fulfilled") {
      this.value = outcome.value;
      this.answeredAt = Date.now() / 1000;
    }
    this.changed();
  }

  /** For a timer. It does not repeat a refused login, since the node counts each, and an alert reports them. */
  async refresh(): Promise<void> {
    const isRefused = this.failure !== null && ["signed out", "forbidden"].includes(troubleOf(this.failure));
    if (!isRefused && this.settled === this.asked) await this.load();
  }

  /** The answer as a view draws it, below the reason if it is old. */
  drawn(draw: (value: T) => Child[]): Child[] {
    const { value, failure } = this;
    if (value === null) return [failure ? explain(failure) : h("p", { class: "quiet", role: "status" }, "Loading…")];
    return [
      failure && explain(failure),
      failure && h("p", { class: "warning" }, `Showing the state at ${clock(this.answeredAt)}.`),
      h("section", { class: failure ? "answer outdated" : "answer" }, ...draw(value)),
    ];
  }
}
