/** The rules of the cluster, how they fare, and their alerts. */
import { askData, toNumber } from "../lib/api";
import { button, h, put } from "../lib/dom";
import { count, duration, many, roughly, short, time } from "../lib/format";
import { seriesElement } from "../lib/labels";
import { tenant, withTenant } from "../lib/tenant";
import { type Alert, filterGroups, type Group, isIn, type Rule, STATES, type State } from "./groups";

const MOODS: Record<string, string> = { firing: "bad", pending: "warn", failing: "bad" };

/** With more rules than this to show, groups start collapsed. */
const EXPANDED_RULES_MAX = 100;

const idOf = ({ file, name }: Group): string => `group:${encodeURIComponent(file)}/${encodeURIComponent(name)}`;

const ago = (at: string): string => roughly(Math.max(0, Date.now() - Date.parse(at)) / 1000);

export class RulesView {
  private groups: Group[] = [];
  private state: State | null = null;
  /** What the user expanded or collapsed, which a refresh must keep. */
  private readonly expanded = new Map<string, boolean>();
  private readonly search = h("input", {
    type: "search",
    placeholder: "Search names, expressions and labels",
    "aria-label": "Search rules",
    oninput: () => this.filter(this.state),
  });
  private readonly filters = [null, ...STATES].map((state) => ({
    state,
    toggle: button("", () => this.filter(state), { class: "toggle" }),
  }));
  private readonly controls = h(
    "div",
    { class: "above", hidden: true },
    this.search,
    ...this.filters.map(({ toggle }) => toggle),
    button("Expand all", () => this.expand(this.groups, true), { class: "link" }),
    button("Collapse all", () => this.expand(this.groups, false), { class: "link" }),
  );
  private readonly failure = h("p", { class: "bad", role: "alert" });
  private readonly unheard = h(
    "p",
    { class: "warning", hidden: true },
    "No Alertmanager is set, so nobody is notified of alerts. See the setting alertmanagers.",
  );
  private readonly list = h("div");
  readonly element = h("div", { class: "rules" }, this.controls, this.failure, this.unheard, this.list);

  /** `ask` opens an expression as a query. */
  constructor(
    private readonly ask: (expression: string) => void,
    private readonly hasTenants: boolean,
  ) {
    if (hasTenants && !tenant) {
      this.element.prepend(
        h("p", { class: "quiet" }, "These are the operator's rules. For a tenant's, choose it at the top of the page."),
      );
    }
  }

  async show(): Promise<void> {
    try {
      const { groups } = await askData<{ groups: Group[] }>("rules");
      this.groups = groups;
      put(this.failure);
      this.list.classList.remove("old");
      this.draw();
      if (tenant) return; // the Alertmanagers are the operator's
      const known = await askData<{ activeAlertmanagers: unknown[] }>("alertmanagers").catch(() => null);
      this.unheard.hidden = groups.length === 0 || known?.activeAlertmanagers.length !== 0;
    } catch (failure) {
      put(this.failure, (failure as Error).message);
      this.list.classList.add("old");
    }
  }

  private filter(state: State | null): void {
    this.state = state;
    this.expanded.clear(); // or a collapsed group would hide what was found
    this.draw();
  }

  private expand(groups: Group[], isExpanded: boolean): void {
    for (const group of groups) this.expanded.set(idOf(group), isExpanded);
    this.draw();
  }

  private drawFilters(): void {
    for (const { state, toggle } of this.filters) {
      const found = filterGroups(this.groups, this.search.value, state).flatMap(({ rules }) => rules);
      toggle.textContent = `${state ?? "all"} ${count(found.length)}`;
      toggle.setAttribute("aria-pressed", String(state === this.state));
    }
  }

  private draw(): void {
    this.controls.hidden = this.groups.length === 0;
    if (this.groups.length === 0) {
      put(
        this.list,
        h("h2", {}, "Rules"),
        h(
          "p",
          {},
          `${tenant ? "This tenant" : "The cluster"} has no rules${this.hasTenants && !tenant ? " of its own" : ""}. To load a Prometheus rule file: `,
          h("code", {}, `raft-tsdb rules load FILE${tenant && ` --tenant ${tenant}`}`),
        ),
      );
      return;
    }
    this.drawFilters();
    const groups = filterGroups(this.groups, this.search.value, this.state);
    const rules = groups.flatMap((group) => group.rules);
    const alerts = rules.flatMap((rule) => rule.alerts ?? []);
    const focused = document.activeElement?.id;
    alerts.sort((a, b) => a.state.localeCompare(b.state) || Date.parse(b.activeAt) - Date.parse(a.activeAt));
    put(
      this.list,
      h("h2", {}, "Alerts"),
      ...this.groups.filter(({ lastError }) => lastError).map((group) => trouble(group, `${group.file} / ${group.name}`)),
      alerts.length === 0
        ? h("p", { class: "quiet" }, groups === this.groups ? "No active alerts." : "No active alerts match.")
        : table(["State", "Alert", "Active for", "Value"], alerts.map(alertRow)),
      h("h2", {}, "Rules"),
      groups.length === 0 && h("p", { class: "quiet" }, "No rules match."),
      ...groups.map((group) => this.group(group, this.expanded.get(idOf(group)) ?? rules.length <= EXPANDED_RULES_MAX)),
    );
    if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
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
      id: idOf(group),
      "aria-expanded": String(isExpanded),
    });
    return h(
      "section",
      { class: "group" },
      h("div", { class: "above" }, h("h3", {}, toggle), ...counts, h("span", { class: "quiet" }, told)),
      lastError && trouble(group, "This group"),
      isExpanded &&
        table(
          ["State", "Rule", "Expression"],
          rules.map((rule) => this.rule(rule.lastError === lastError ? { ...rule, lastError: undefined } : rule)),
        ),
    );
  }

  private rule({ name, query, health, lastError, lastSeriesFetched, state, duration: held }: Rule): HTMLElement {
    const word = health === "ok" ? (state ?? "recording") : health === "unknown" ? "not evaluated yet" : "failing";
    const open = (event: MouseEvent) => {
      event.preventDefault();
      this.ask(query);
    };
    return h(
      "tr",
      {},
      h("td", { class: `${MOODS[word] ?? ""} word` }, word),
      h(
        "td",
        {},
        h("b", {}, name),
        held ? h("span", { class: "quiet word" }, ` for ${duration(held)}`) : null,
        lastError !== undefined && h("div", { class: "bad" }, lastError),
        lastSeriesFetched === 0 && h("div", { class: "warn" }, "No matching series"),
      ),
      h(
        "td",
        {},
        h(
          "a",
          { href: `graph${withTenant(`g0.expr=${encodeURIComponent(query)}&g0.tab=1`)}`, onclick: open },
          h("code", {}, query),
        ),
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
    h("td", { "data-label": "Active for", title: time(Date.parse(activeAt) / 1000) }, ago(activeAt)),
    h("td", { "data-label": "Value", title: value }, short(toNumber(value))),
  );
}

function table(head: string[], rows: HTMLElement[]): HTMLElement {
  return h(
    "div",
    { class: "rows" },
    h("table", {}, h("thead", {}, h("tr", {}, ...head.map((name) => h("th", {}, name)))), h("tbody", {}, ...rows)),
  );
}
