/** Range, end and step of all queries. */
import { button, h, put } from "../lib/dom";
import { duration, exactTime, parseTime, roughly } from "../lib/format";
import { icon } from "../lib/icons";
import type { Grid } from "./answers";
import { parseRange, parseStep, type Span } from "./link";

const RANGES = [
  60, 300, 900, 1800, 3600, 7200, 21_600, 43_200, 86_400, 172_800, 604_800, 1_209_600, 2_592_000, 7_776_000, 31_536_000,
];
const STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200, 86_400];
const POINTS = 300; // of a curve, at most, where no step is given
const POINTS_MAX = 11_000; // that a node computes
const ALIGNED_STEP_MAX = 15; // at which nobody misses what is left out at the end
const REFRESHES = [0, 5, 15, 60];

export const stepOf = ({ range, step }: Span): number =>
  Math.max(
    step ?? STEPS.find((each) => range / each <= POINTS) ?? Math.ceil(range / POINTS),
    Math.ceil((range / (POINTS_MAX - 1)) * 1000) / 1000,
  );

/** At which a table is asked for. */
export const momentOf = ({ end }: Span): number => end ?? Math.floor(Date.now() / 1000);

/** With short steps at round times, so that curves do not change their shape as time goes on. */
export function gridOf(span: Span): Grid {
  const step = stepOf(span);
  const last = momentOf(span);
  const end = span.end === null && step <= ALIGNED_STEP_MAX ? Math.floor(last / step) * step : last;
  const size = Math.floor(span.range / step + 1e-6) + 1;
  return { start: Math.round((end - (size - 1) * step) * 1000) / 1000, step, size };
}

const ADVICE = {
  range: "is no range. Write one like 1h30m, from 1s to 100y.",
  end: "is no time that exists. Write one like 2026-12-31 23:59:59, or seconds since 1970, or nothing for now.",
  step: "is no step. Write one like 15s, from 1ms on, or nothing for an automatic one.",
};

export interface Listener {
  chosen(span: Span): void;
  again(): void;
}

export class Times {
  readonly element: HTMLElement;
  private span: Span = { range: 3600, end: null, step: null };
  private timer = 0;
  private readonly range = field("Range", "range", "How far back, such as 1h30m");
  private readonly end = field("End", "end", "Such as 2026-12-31 23:59:59; empty: now");
  private readonly step = field("Step", "step", "Time between two points, such as 15s; empty: automatic");
  private readonly advice = h("p", { class: "bad", role: "alert", id: "time-advice" });
  private readonly now = button("Now", () => this.choose({ end: null }), { title: "Up to now" });

  constructor(private readonly listener: Listener) {
    this.end.placeholder = "now";
    this.onEntered("range", parseRange);
    this.onEntered("end", parseTime);
    this.onEntered("step", parseStep);
    const refresh = h(
      "select",
      { "aria-label": "Refresh", title: "Refresh automatically" },
      ...REFRESHES.map((seconds) =>
        h("option", { value: seconds }, seconds === 0 ? "Refresh: off" : `every ${duration(seconds)}`),
      ),
    );
    refresh.addEventListener("change", () => {
      clearInterval(this.timer);
      const seconds = Number(refresh.value);
      if (seconds > 0) this.timer = window.setInterval(() => !document.hidden && this.listener.again(), seconds * 1000);
    });
    this.element = h(
      "div",
      { class: "times", role: "group", "aria-label": "Time" },
      h(
        "span",
        { class: "joined" },
        sign("minus", "Shorter range", () => this.widen(-1)),
        this.range,
        sign("plus", "Longer range", () => this.widen(1)),
      ),
      h(
        "span",
        { class: "joined" },
        sign("left", "Earlier", () => this.shift(-0.5)),
        this.end,
        sign("right", "Later", () => this.shift(0.5)),
        this.now,
      ),
      h("label", { class: "joined" }, h("span", {}, "Step"), this.step),
      refresh,
      this.advice,
    );
  }

  /** Shows what is asked for. */
  show(span: Span): void {
    this.span = span;
    this.range.value = duration(span.range);
    this.end.value = span.end === null ? "" : exactTime(span.end);
    this.step.value = span.step === null ? "" : duration(span.step);
    this.step.placeholder = `auto, ${roughly(stepOf(span))}`;
    this.now.ariaDisabled = String(span.end === null); // a button that is really disabled loses the keyboard's focus
    put(this.advice);
    for (const each of [this.range, this.end, this.step]) each.removeAttribute("aria-invalid");
  }

  /** Says that a text is not used, and how to write it. */
  refuse(name: keyof Span, text: string): void {
    this.show(this.span);
    this[name].value = text;
    this[name].setAttribute("aria-invalid", "true");
    put(this.advice, `Not used: "${text}" ${ADVICE[name]}`);
  }

  /** To the next longer or shorter of the usual ranges. */
  widen(by: 1 | -1): void {
    const { range } = this.span;
    const next = by > 0 ? RANGES.find((each) => each > range * 1.01) : RANGES.findLast((each) => each < range * 0.99);
    if (next) this.choose({ range: next });
  }

  private shift(ranges: number): void {
    const now = Date.now() / 1000;
    const end = Math.round((this.span.end ?? now) + ranges * this.span.range);
    this.choose({ end: end >= now ? null : end });
  }

  private choose(change: Partial<Span>): void {
    this.listener.chosen({ ...this.span, ...change });
  }

  private onEntered(name: keyof Span, parse: (text: string) => number | null): void {
    this[name].addEventListener("change", () => {
      const text = this[name].value.trim();
      const value = parse(text);
      if (value !== null || (text === "" && name !== "range")) this.choose({ [name]: value });
      else this.refuse(name, text);
    });
  }
}

const field = (label: string, name: string, title: string) =>
  h("input", {
    class: name,
    "aria-label": label,
    "aria-errormessage": "time-advice",
    title,
    autocomplete: "off",
    spellcheck: "false",
  });

const sign = (name: Parameters<typeof icon>[0], label: string, onclick: () => void) =>
  button(icon(name), onclick, { class: "sign", "aria-label": label, title: label });
