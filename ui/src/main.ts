/** The page of a node: by the same API that everybody has. */

import { askChoice, offer } from "./chooser";
import { configuration } from "./cluster/configuration";
import { type Cluster, cluster, isBlank, leaderless, summary } from "./cluster/state";
import { ClusterView } from "./cluster/view";
import { countProblems, overviewView } from "./diagnosis/overview";
import { queriesView } from "./diagnosis/queries";
import { sendersView } from "./diagnosis/senders";
import { tenantsView } from "./diagnosis/tenants";
import { byId, h, put } from "./lib/dom";
import { clock, showUtc } from "./lib/format";
import { tenant, withTenant } from "./lib/tenant";
import { MetricsView } from "./metrics/view";
import { QueryView } from "./query/view";
import { RulesView } from "./rules/view";

const NODES_PAUSE_MS = 5_000;
const PROBLEMS_PAUSE_MS = 60_000;
const BLOCKS_PAUSE_MS = 30_000;
const reports = new Map(
  Object.entries({ overview: overviewView(), senders: sendersView(), queries: queriesView(), tenants: tenantsView() }),
);
const CLUSTER_VIEWS = ["overview", "cluster", "configuration"];
const VIEWS = [...reports.keys(), "query", "metrics", "rules", "cluster", "configuration"].filter(
  (view) => !tenant || !CLUSTER_VIEWS.includes(view),
);

const tenants = await askChoice();

const queries = new QueryView();
const nodes = new ClusterView();
const asked = (expression: string): void => {
  queries.ask(expression);
  location.hash = "query";
};
const rules = new RulesView(asked, Boolean(tenants?.label));
const metrics = new MetricsView({
  ask: asked,
  consistency: () => queries.consistency(),
});

// --- what is kept of the looks

function stored(key: string): string | null {
  try {
    return localStorage.getItem(`raft-tsdb.${key}`);
  } catch {
    return null; // a browser that keeps nothing
  }
}

function store(key: string, value: string): void {
  try {
    localStorage.setItem(`raft-tsdb.${key}`, value);
  } catch {
    // as above
  }
}

function choice(id: string, key: string, apply: (value: string) => void): void {
  const select = byId(id) as HTMLSelectElement;
  select.value = stored(key) ?? select.options[0].value;
  apply(select.value);
  select.addEventListener("change", () => {
    store(key, select.value);
    apply(select.value);
    queries.redraw();
    nodes.redraw();
  });
}

// --- views

let shown = "";

async function open(): Promise<void> {
  const [wanted, metric] = location.hash.slice(1).split("/");
  const view = VIEWS.includes(wanted) ? wanted : "query";
  for (const link of document.querySelectorAll("nav a")) {
    if (link.getAttribute("href") === `#${view}`) link.setAttribute("aria-current", "page");
    else link.removeAttribute("aria-current");
  }
  document.title = `${view === "query" ? "" : `${view} · `}${tenant && `${tenant} · `}raft-tsdb`;
  const place = byId("view");
  const report = reports.get(view);
  if (report) {
    put(place, report.element);
    report.show();
  } else if (view === "query") {
    if (shown !== view) put(place, queries.element);
    queries.follow();
    queries.redraw();
  } else if (view === "metrics") {
    if (shown !== view) put(place, metrics.element);
    metrics.open(metric ? decodeURIComponent(metric) : undefined);
  } else if (view === "rules") {
    put(place, rules.element);
    rules.show();
  } else if (view === "cluster") {
    put(place, nodes.element);
    look();
    nodes.showBlocks();
  } else {
    put(place, h("p", { class: "quiet", role: "status" }, "Loading…"));
    const found = await configuration().catch((failure: Error) => h("p", { class: "bad", role: "alert" }, failure.message));
    if (location.hash === "#configuration") put(place, found);
  }
  shown = view;
}

// --- how the cluster stands

let answeredAt = 0;

async function look(): Promise<void> {
  const line = byId("summary");
  const link = line.firstElementChild!;
  let state: Cluster | null = null;
  try {
    state = await cluster();
    answeredAt = Date.now() / 1000;
    queries.led(leaderless(state).length === 0);
    queries.stored(isBlank(state));
    const { text, mood } = summary(state);
    link.textContent = text;
    line.className = mood;
  } catch {
    link.textContent = answeredAt > 0 ? `This node has not answered since ${clock(answeredAt)}` : "This node does not answer";
    line.className = "bad";
  }
  nodes.show(state, answeredAt);
}

/** Again and again, but not while nobody looks. */
async function keep(showing: () => Promise<void>, pauseMs: number): Promise<void> {
  if (!document.hidden) await showing();
  setTimeout(() => keep(showing, pauseMs), pauseMs);
}

choice("theme", "theme", (theme) => {
  document.documentElement.dataset.theme = theme;
});
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => queries.redraw());
choice("zone", "zone", (zone) => showUtc(zone === "utc"));

function start(): void {
  addEventListener("popstate", () => {
    if (shown === "query") queries.follow();
  });
  addEventListener("hashchange", open);
  addEventListener("keydown", (event) => {
    if (event.key !== "/" || event.ctrlKey || event.metaKey || event.altKey) return;
    const target = event.composedPath()[0] as HTMLElement;
    if (target.isContentEditable || ["INPUT", "TEXTAREA", "SELECT"].includes(target.tagName)) return;
    event.preventDefault();
    if (shown !== "query") location.hash = "query";
    queries.focus();
  });
  open();
  keep(async () => reports.get(shown)?.refresh(), NODES_PAUSE_MS);
  keep(() => (shown === "rules" ? rules.show() : Promise.resolve()), NODES_PAUSE_MS);
}

function watchCluster(): void {
  document.addEventListener("visibilitychange", () => {
    if (!document.hidden) look(); // what is there may be hours old
  });
  keep(look, NODES_PAUSE_MS);
  keep(countProblems, PROBLEMS_PAUSE_MS);
  keep(() => (shown === "cluster" ? nodes.showBlocks() : Promise.resolve()), BLOCKS_PAUSE_MS);
}

/** A node tells a tenant nothing about the whole cluster. */
function hideCluster(): void {
  for (const view of CLUSTER_VIEWS) document.querySelector(`nav a[href="#${view}"]`)?.remove();
  byId("summary").style.visibility = "hidden";
  document.querySelector("h1 a")?.setAttribute("href", `./${withTenant("")}`);
}

const instead = offer(tenants);
if (instead) put(byId("view"), instead);
else start();
if (instead || tenant) hideCluster();
else watchCluster();
