/** The rules of the cluster, how they fare, and their alerts. */
import { ask, askData } from "../lib/api";
import { button, type Child, h, update } from "../lib/dom";
import { count, duration, many } from "../lib/format";
import { Latest } from "../lib/latest";
import { refresh } from "../lib/steady";
import { tenant, withTenant } from "../lib/tenant";
import { RANGE_FIRST, writeLink } from "../query/link";
import { ago, alertTable, MOODS, table } from "./alerts";
import { filterGroups, type Group, isIn, type Rule, STATES, type State } from "./groups";

/** With more rules than this to show, groups start collapsed. */
const EXPANDED_RULES_MAX = 100;

const idOf = ({ file, name }: Group): string => `${encodeURIComponent(file)}/${encodeURIComponent(name)}`;

interface Listed {
  groups: Group[];
  /** Why they may be old. */
  warnings: string[];
  isUnheard: boolean;
}

/** A stale read needs no majority, and the node says when it may be more than a moment old. */
async function listed(): Promise<Listed> {
  const [{ data, warnings = [] }, known] = await Promise.all([
    ask<{ data: { groups: Group[] }; warnings?: string[] }>("rules", { consistency: "stale" }),
    // The Alertmanagers are the operator's.
    tenant ? null : askData<{ activeAlertmanagers: unknown[] }>("alertmanagers").catch(() => null),
  ]);
  return { groups: data.groups, warnings, isUnheard: known?.activeAlertmanagers.length === 0 };
}

/** In whole seconds, as an address has them. Undefined before the first evaluation. */
function queryTime({ lastQueryTime, lastEvaluation }: Group): number | undefined {
  const seconds = Math.ceil(Date.parse(lastQueryTime ?? lastEvaluation) / 1000);
  return seconds > 0 ? seconds : undefined;
}

export class RulesView {
  readonly element = h("div", { class: "rules" });
  private readonly latest = new Latest(listed, () => this.redraw());
  private search = "";
  private state: State | null = null;
  /** What the user expanded or collapsed, which a refresh must keep. */
  private readonly expanded = new Map<string, boolean>();

  /** `ask` opens an expression as a query, at a time in seconds. */
  constructor(
    private readonly ask: (expression: string, at?: number) => void,
    private readonly hasTenants: () => boolean,
  ) {}

  /** A link may name a state, to show only the rules that are in it. */
  open(state?: string): Promise<void> {
    this.state = STATES.find((each) => each === state) ?? this.state;
    this.redraw(update);
    return this.latest.load();
  }

  refresh(): Promise<void> {
    return this.latest.refresh();
  }

  redraw(paint = refresh): void {
    paint(
      this.element,
      this.hasTenants() &&
        !tenant &&
        h("p", { class: "quiet" }, "These are the operator's rules. For a tenant's, choose it at the top of the page."),
      ...this.latest.drawn((found) => [
        ...found.warnings.map((text) => h("p", { class: "warning", role: "status" }, `Showing what this node has; ${text}.`)),
        ...(found.groups.length === 0 ? this.none() : this.draw(found)),
      ]),
    );
  }

  private filter(search: string, state: State | null): void {
    this.search = search;
    this.state = state;
    this.expanded.clear(); // or a collapsed group would hide what was found
    this.redraw(update);
  }

  private expand(groups: Group[], isExpanded: boolean): void {
    for (const group of groups) this.expanded.set(idOf(group), isExpanded);
    this.redraw(update);
  }

  private none(): Child[] {
    return [
      h("h2", {}, "Rules"),
      h(
        "p",
        {},
        `${tenant ? "This tenant" : "The cluster"} has no rules${this.hasTenants() && !tenant ? " of its own" : ""}. To load a Prometheus rule file: `,
        h("code", {}, `raft-tsdb rules load FILE${tenant && ` --tenant ${tenant}`}`),
      ),
    ];
  }

  private controls(groups: Group[]): HTMLElement {
    const toggle = (state: State | null) => {
      const found = filterGroups(groups, this.search, state).flatMap(({ rules }) => rules);
      return button(`${state ?? "all"} ${count(found.length)}`, () => this.filter(this.search, state), {
        class: "toggle",
        "aria-pressed": String(state === this.state),
      });
    };
    return h(
      "div",
      { class: "above controls" },
      h("input", {
        type: "search",
        value: this.search,
        placeholder: "Search names, expressions and labels",
        "aria-label": "Search rules",
        oninput: (event: Event) => this.filter((event.target as HTMLInputElement).value, this.state),
      }),
      ...[null, ...STATES].map(toggle),
      button("Expand all", () => this.expand(groups, true), { class: "link" }),
      button("Collapse all", () => this.expand(groups, false), { class: "link" }),
    );
  }

  private draw({ groups: all, isUnheard }: Listed): Child[] {
    const groups = filterGroups(all, this.search, this.state);
    const rules = groups.flatMap((group) => group.rules);
    const alerts = rules.flatMap((rule) => rule.alerts ?? []);
    const isExpanded = (group: Group) => this.expanded.get(idOf(group)) ?? rules.length <= EXPANDED_RULES_MAX;
    return [
      this.controls(all),
      isUnheard &&
        h("p", { class: "warn" }, "No Alertmanager is set, so nobody is notified of alerts. See the setting alertmanagers."),
      h("h2", {}, "Alerts"),
      h("div", {}, ...all.filter(({ lastError }) => lastError).map((group) => trouble(group, `${group.file} / ${group.name}`))),
      alerts.length === 0
        ? h("p", { class: "quiet" }, groups === all ? "No active alerts." : "No active alerts match.")
        : alertTable(alerts),
      h("h2", {}, "Rules"),
      groups.length === 0 && h("p", { class: "quiet" }, "No rules match."),
      h("div", { class: "groups" }, ...groups.map((group) => this.group(group, isExpanded(group)))),
    ];
  }

  private group(group: Group, isExpanded: boolean): HTMLElement {
    const { file, name, interval, lastEvaluation, lastError, rules } = group;
    const isNew = Date.parse(lastEvaluation) < 0;
    const told = `${many(rules.length, "rule")} every ${duration(interval)}, ${isNew ? "not evaluated yet" : `evaluated ${ago(lastEvaluation)} ago`}`;
    const counts = STATES.filter((state) => state in MOODS).map((state) => {
      const found = rules.filter((rule) => isIn(rule, state)).length;
      return found > 0 && h("span", { class: MOODS[state] }, `${count(found)} ${state}`);
    });
    const toggle = button(`${file} / ${name}`, () => this.expand([group], !isExpanded), {
      "aria-expanded": String(isExpanded),
    });
    return h(
      "section",
      { class: "group", "data-key": idOf(group) },
      h("div", { class: "above" }, h("h3", {}, toggle), ...counts, h("span", { class: "quiet" }, told)),
      lastError && trouble(group, "This group"),
      isExpanded &&
        table(
          ["State", "Rule", "Expression"],
          rules.map((rule) =>
            this.rule(rule.lastError === lastError ? { ...rule, lastError: undefined } : rule, queryTime(group)),
          ),
        ),
    );
  }

  private rule({ name, query, health, lastError, lastSeriesFetched, state, duration: held }: Rule, at?: number): HTMLElement {
    const word = health === "ok" ? (state ?? "recording") : health === "unknown" ? "not evaluated yet" : "failing";
    const open = (event: MouseEvent) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return; // for another tab or window
      event.preventDefault();
      this.ask(query, at);
    };
    const link = writeLink({
      questions: [{ expression: query, tab: "table", stacked: false }],
      span: { range: RANGE_FIRST, end: at ?? null, step: null },
    });
    return h(
      "tr",
      { "data-key": `${name} ${query}` },
      h("td", { class: `${MOODS[word] ?? ""} word` }, word),
      h(
        "td",
        {},
        h("b", {}, name),
        held ? h("span", { class: "quiet word" }, ` for ${duration(held)}`) : null,
        lastError !== undefined && h("div", { class: "bad" }, lastError),
        lastSeriesFetched === 0 && h("div", { class: "warn" }, "No matching series"),
      ),
      h("td", {}, h("a", { href: `graph${withTenant(link)}`, onclick: open }, h("code", {}, query))),
    );
  }
}

function trouble({ health, lastError }: Group, subject: string): HTMLElement {
  const isLate = health === "late";
  return h("p", { class: isLate ? "warn" : "bad" }, h("b", {}, `${subject} ${isLate ? "is late" : "fails"}: `), lastError);
}
