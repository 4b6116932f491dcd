/** The rules of the cluster, how they fare, and their alerts. */
import { askData, type Labels } from "../lib/api";
import { h, put } from "../lib/dom";
import { duration, many, roughly, time } from "../lib/format";
import { seriesElement } from "../lib/labels";

interface Alert {
  labels: Labels;
  annotations: Labels;
  state: string;
  activeAt: string;
  value: string;
}

interface Rule {
  type: "alerting" | "recording";
  name: string;
  query: string;
  health: string;
  lastError?: string;
  /** By its selectors; absent where it has none. */
  lastSeriesFetched?: number;
  /** Of alerting ones only, as the next two. */
  state?: string;
  duration?: number;
  alerts?: Alert[];
}

interface Group {
  name: string;
  /** Its namespace. */
  file: string;
  interval: number;
  lastEvaluation: string;
  /** Nodes of earlier releases leave it out. */
  health?: "unknown" | "ok" | "late" | "err";
  /** Why it is late or fails. */
  lastError?: string;
  rules: Rule[];
}

const MOODS: Record<string, string> = { firing: "bad", pending: "warn", err: "bad" };

const ago = (at: string): string => roughly(Math.max(0, Date.now() - Date.parse(at)) / 1000);

export class RulesView {
  readonly element = h("div", {});

  /** `ask` opens an expression as a query. */
  constructor(private readonly ask: (expression: string) => void) {}

  async show(): Promise<void> {
    try {
      const { groups } = await askData<{ groups: Group[] }>("rules");
      this.draw(groups);
    } catch (failure) {
      put(this.element, h("p", { class: "bad", role: "alert" }, (failure as Error).message));
    }
  }

  private draw(groups: Group[]): void {
    if (groups.length === 0) {
      put(
        this.element,
        h("h2", {}, "Rules"),
        h(
          "p",
          {},
          "The cluster has no rules. To bring in those that a Prometheus reads: ",
          h("code", {}, "raft-tsdb rules load FILE"),
        ),
      );
      return;
    }
    const alerts = groups.flatMap(({ rules }) => rules.flatMap((rule) => rule.alerts ?? []));
    alerts.sort((a, b) => a.state.localeCompare(b.state) || Date.parse(b.activeAt) - Date.parse(a.activeAt));
    put(
      this.element,
      h("h2", {}, "Alerts"),
      ...groups.filter(({ lastError }) => lastError).map((group) => trouble(group, `${group.file} / ${group.name}`)),
      alerts.length === 0
        ? h("p", { class: "quiet" }, "None is active.")
        : scrolled(["State", "Alert", "For", "Value"], alerts.map(alertRow)),
      ...groups.flatMap((group) => this.group(group)),
    );
  }

  private group(group: Group): HTMLElement[] {
    const { file, name, interval, lastEvaluation, lastError, rules } = group;
    const isNew = Date.parse(lastEvaluation) < 0;
    const told = `${many(rules.length, "rule")} every ${duration(interval)}, ${isNew ? "not evaluated yet" : `evaluated ${ago(lastEvaluation)} ago`}`;
    return [
      h("h2", {}, `${file} / ${name} `, h("span", { class: "quiet" }, told)),
      ...(lastError ? [trouble(group, "This group")] : []),
      scrolled(
        ["State", "Rule", "Expression"],
        rules.map((rule) => this.rule(rule.lastError === lastError ? { ...rule, lastError: undefined } : rule)),
      ),
    ];
  }

  private rule({ type, name, query, health, lastError, lastSeriesFetched, state, duration: held }: Rule): HTMLElement {
    const word = health === "ok" ? (state ?? "ok") : health === "unknown" ? "not evaluated yet" : "fails";
    const open = (event: MouseEvent) => {
      event.preventDefault();
      this.ask(query);
    };
    return h(
      "tr",
      {},
      h("td", { class: `${MOODS[health === "ok" ? (state ?? "") : health] ?? ""} word` }, word),
      h(
        "td",
        {},
        h("span", { class: "word" }, name),
        type === "alerting" && h("span", { class: "quiet" }, held ? ` alert after ${duration(held)}` : " alert"),
        lastError !== undefined && h("div", { class: "bad" }, lastError),
        lastSeriesFetched === 0 && h("div", { class: "warn" }, "its selectors find no series"),
      ),
      h(
        "td",
        { class: "long" },
        h("a", { href: `graph?g0.expr=${encodeURIComponent(query)}&g0.tab=1`, onclick: open }, h("code", {}, query)),
      ),
    );
  }
}

function trouble({ health, lastError }: Group, subject: string): HTMLElement {
  const isLate = health === "late";
  return h("p", { class: isLate ? "warn" : "bad" }, h("b", {}, `${subject} ${isLate ? "is late" : "fails"}: `), lastError);
}

function alertRow({ labels, annotations, state, activeAt, value }: Alert): HTMLElement {
  const { alertname, ...others } = labels;
  const { summary, ...details } = annotations;
  return h(
    "tr",
    {},
    h("td", { class: MOODS[state] ?? null }, state),
    h(
      "td",
      {},
      h("b", {}, alertname),
      " ",
      Object.keys(others).length > 0 && seriesElement(others),
      summary !== undefined && h("div", {}, summary),
      ...Object.values(details).map((text) => h("div", { class: "quiet" }, text)),
    ),
    h("td", { title: time(Date.parse(activeAt) / 1000) }, ago(activeAt)),
    h("td", {}, String(Number(value))),
  );
}

function scrolled(head: string[], rows: HTMLElement[]): HTMLElement {
  return h(
    "div",
    { class: "scrolled" },
    h("table", {}, h("thead", {}, h("tr", {}, ...head.map((name) => h("th", {}, name)))), h("tbody", {}, ...rows)),
  );
}
