import { addressed } from "../lib/address";
import { h } from "../lib/dom";
import { count, elapsed, short } from "../lib/format";
import { listing } from "../lib/listing";
import { withTenant } from "../lib/tenant";
import { advice, ReportView } from "./report";

interface Tenant {
  name: string;
  series: number;
  seriesLimit: number;
  largestMetrics: { name: string; series: number }[];
  requests: {
    samplesPerSecond: number;
    refusedSamples: number;
    refusedWrites: number;
    queries: number;
    failedQueries: number;
    querySeconds: number;
  };
}

export interface Tenants {
  label: string;
  tenants: Tenant[];
  omitted: number;
  silentNodes: string[];
}

/** As in the alert. */
const NEAR_LIMIT = 0.8;

const chosen = (): string => addressed().detail ?? "";

export const tenantsView = (): ReportView<Tenants> =>
  new ReportView(() => `cluster/tenants?consistency=stale&tenant=${encodeURIComponent(chosen())}`, draw);

function draw({ label, tenants, omitted }: Tenants): HTMLElement[] {
  if (label === "") {
    return [
      h(
        "section",
        {},
        h("h2", {}, "Tenants"),
        advice("This cluster has no tenants. The setting `tenant_label` turns them on; see docs/tenants.md."),
      ),
    ];
  }
  const table = listing(
    tenants,
    {
      Tenant: ({ name }) => h("a", { href: `#tenants/${encodeURIComponent(name)}` }, name),
      Series: ({ series, seriesLimit }) =>
        seriesLimit > 0 && series > NEAR_LIMIT * seriesLimit
          ? h("span", { class: "bad" }, `${count(series)} series, near the limit`)
          : count(series),
      Limit: ({ seriesLimit }) => (seriesLimit > 0 ? count(seriesLimit) : "none"),
      "Accepted/s": ({ requests }) => short(Number(requests.samplesPerSecond.toFixed(2)), 3),
      "Refused samples": ({ requests }) => count(requests.refusedSamples),
      "Refused writes": ({ requests }) => count(requests.refusedWrites),
      Queries: ({ requests }) => count(requests.queries),
      Failed: ({ requests }) => count(requests.failedQueries),
      "Query time": ({ requests }) => elapsed(requests.querySeconds),
      Views: ({ name }) => h("span", {}, viewOf(name, "Metrics"), " ", viewOf(name, "Rules")),
    },
    "No tenant has active series or has sent a request yet. Series in blocks are not counted.",
    ({ name }) => name,
  );
  const usage = h(
    "section",
    {},
    h("h2", {}, "Tenants"),
    table,
    omitted > 0 && h("p", { class: "quiet" }, `And ${count(omitted)} more.`),
    h(
      "p",
      { class: "quiet" },
      "Refusals and queries count from each node's start. ",
      h("a", { href: "#senders" }, "Senders"),
      " has the reasons.",
    ),
  );
  return [usage, ...tenants.filter((each) => each.largestMetrics.length > 0).map(largest)];
}

const viewOf = (name: string, view: string): HTMLElement =>
  h("a", { href: `${withTenant("", name)}#${view.toLowerCase()}` }, view);

const largest = ({ name, largestMetrics }: Tenant): HTMLElement =>
  h(
    "section",
    {},
    h("h2", {}, `Largest metrics of ${name}`),
    listing(
      largestMetrics,
      { Metric: (each) => h("code", {}, each.name), Series: (each) => count(each.series) },
      "",
      (each) => each.name,
    ),
  );
