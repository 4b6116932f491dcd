/** The page of a node: by the same API that everybody has. */

import { askChoice, type Choice, offer } from "./chooser";
import { ConfigurationView } from "./cluster/configuration";
import { showStanding } from "./cluster/header";
import { cluster, FEW_NODES, isBlank, leaderless } from "./cluster/state";
import { ClusterView } from "./cluster/view";
import { overviewView } from "./diagnosis/overview";
import { countProblems } from "./diagnosis/problems";
import { queriesView } from "./diagnosis/queries";
import { sendersView } from "./diagnosis/senders";
import { tenantsView } from "./diagnosis/tenants";
import { addressed } from "./lib/address";
import { byId, put } from "./lib/dom";
import { Latest } from "./lib/latest";
import { unpad } from "./lib/steady";
import { tenant, withTenant } from "./lib/tenant";
import { offerLooks } from "./looks";
import { MetricsView } from "./metrics/view";
import { QueryView } from "./query/view";
import { RulesView } from "./rules/view";

interface View {
  element: HTMLElement;
  /** Called before `open` when the user comes from another view. */
  enter?(): unknown;
  /** `detail` is what follows the view's name and a slash in the address. */
  open(detail?: string): unknown;
  /** Asks again by itself, while it is shown. */
  refresh?(): Promise<void>;
  /** Draws what it has, as after a change of the time zone. */
  redraw?(): void;
}

const PAUSE_MS = 5_000;
const PROBLEMS_PAUSE_MS = 60_000;
const BLOCKS_PAUSE_MS = 30_000;
const CLUSTER_VIEWS = ["overview", "cluster", "configuration"];

/** These show trouble as it comes, so the count of problems keeps up with them. The overview counts for itself. */
const LIVE_VIEWS = ["rules", "senders", "queries", "tenants", "cluster"];

let tenants: Choice | null = null;
const state = new Latest(cluster, stateChanged);
const queries = new QueryView();
const nodes = new ClusterView(state);
const asked = (expression: string, at?: number): void => {
  queries.ask(expression, at);
  location.hash = "query";
};
const views = new Map<string, View>(
  Object.entries({
    overview: overviewView(),
    query: {
      element: queries.element,
      open: () => {
        queries.follow();
        queries.redraw();
      },
      redraw: () => queries.redraw(),
    },
    metrics: new MetricsView(asked),
    rules: new RulesView(asked, () => Boolean(tenants?.label)),
    senders: sendersView(),
    queries: queriesView(),
    tenants: tenantsView(),
    cluster: nodes,
    configuration: new ConfigurationView(),
  }).filter(([name]) => !tenant || !CLUSTER_VIEWS.includes(name)),
);

let shown = "";

async function open(): Promise<void> {
  const { view: wanted, detail } = addressed();
  const name = views.has(wanted) ? wanted : "query";
  const view = views.get(name)!;
  for (const link of document.querySelectorAll("nav a")) {
    if (link.getAttribute("href") === `#${name}`) link.setAttribute("aria-current", "page");
    else link.removeAttribute("aria-current");
  }
  document.title = `${name === "query" ? "" : `${name} · `}${tenant && `${tenant} · `}raft-tsdb`;
  if (shown !== name) {
    put(byId("view"), view.element);
    unpad();
    view.enter?.();
  }
  shown = name;
  await view.open(detail);
  keepUpCount();
}

/** A count asks every node, so a large cluster gets one only each minute, and when its state changes. */
function keepUpCount(): void {
  const isLarge = (state.value?.members.length ?? 0) > FEW_NODES;
  if (!tenant && !isLarge && LIVE_VIEWS.includes(shown)) countProblems();
}

let standing = "";

function stateChanged(): void {
  const { value, failure } = state;
  if (value && !failure) {
    queries.led(leaderless(value).length === 0);
    queries.stored(isBlank(value));
  }
  nodes.changed();
  const before = standing;
  standing = showStanding(state);
  if (standing !== before && !failure) countProblems();
}

/** Again and again, but not while nobody looks. */
function keep(showing: () => unknown, pauseMs: number): void {
  setTimeout(async () => {
    try {
      if (!document.hidden) await showing();
    } finally {
      keep(showing, pauseMs);
    }
  }, pauseMs);
}

async function refreshView(): Promise<void> {
  await views.get(shown)?.refresh?.();
  keepUpCount();
}

/** A node that starts can't tell yet who is signed in, or whether there are tenants. */
async function completeChoice(): Promise<void> {
  if (tenants) return;
  tenants = await askChoice();
  if (tenants && offer(tenants)) location.reload();
}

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
  keep(refreshView, PAUSE_MS);
  keep(completeChoice, PAUSE_MS);
}

function watchCluster(): void {
  document.addEventListener("visibilitychange", () => {
    if (!document.hidden) state.refresh(); // what is there may be hours old
  });
  state.refresh();
  keep(() => state.refresh(), PAUSE_MS);
  keep(countProblems, PROBLEMS_PAUSE_MS);
  keep(() => shown === "cluster" && nodes.showBlocks(), BLOCKS_PAUSE_MS);
}

/** A node tells a tenant nothing about the whole cluster. */
function hideCluster(): void {
  for (const view of CLUSTER_VIEWS) document.querySelector(`nav a[href="#${view}"]`)?.remove();
  byId("summary").style.visibility = "hidden";
  document.querySelector("h1 a")?.setAttribute("href", `./${withTenant("")}`);
}

offerLooks(() => views.get(shown)?.redraw?.());
tenants = await askChoice();
const instead = offer(tenants);
if (instead) put(byId("view"), instead);
else start();
if (instead || tenant) hideCluster();
else watchCluster();
