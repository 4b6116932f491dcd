import { askChoice } from "../chooser";
import { askData } from "../lib/api";
import { h, put } from "../lib/dom";
import { many } from "../lib/format";
import { tenant } from "../lib/tenant";
import type { Group } from "../rules/groups";
import { deleteCommand, dropCommand, type Target } from "./commands";
import { type Counts, owners } from "./counts";
import { STALE } from "./inventory";

const cluster = (): string => location.origin + location.pathname.replace(/\/[^/]*$/, "");

const deleting = (target: Target): HTMLElement[] => [
  h("p", {}, "Then delete what is stored. The command shows it, and asks:"),
  h("pre", {}, deleteCommand(target, cluster())),
  h(
    "p",
    { class: "quiet", hidden: location.protocol !== "https:" },
    "You need an administrator's secret and the CA, as admin.env sets them.",
  ),
];

function commands(name: string, label: string, owner: string): HTMLElement[] {
  const target = { name, label, owner };
  return [
    h(
      "p",
      {},
      "Drop what senders write of it. This adds one relabeling rule, and the same with remove for add takes it out again:",
    ),
    h("pre", {}, dropCommand(target, cluster())),
    ...deleting(target),
  ];
}

/** A user's label is set after the relabeling unless it is a tenant's, so any rule would drop the other users' series too. */
const ofOneUser = (target: Target): HTMLElement[] => [
  h("p", {}, "First stop it at its sender. A relabeling rule can't tell your series from those of other users."),
  ...deleting(target),
];

/** Many teams have a metric of the same name. None is chosen beforehand, since the largest may be innocent once another is gone. */
function ofOneOwner(name: string, label: string, counts: Counts | null): HTMLElement[] {
  const all = counts ? owners(counts, label) : [];
  if (all.length === 0)
    return [h("p", {}, "First choose the tenant at the top of the page, so that the others keep this metric.")];
  const shown = h("div");
  const select: HTMLSelectElement = h(
    "select",
    { onchange: () => put(shown, ...commands(name, label, select.value)) },
    h("option", { selected: true, disabled: true }, "Choose whose"),
    ...all.map(({ value, series }) => h("option", { value }, `${value || "no tenant"} (${many(series, "series", "series")})`)),
  );
  return [h("p", {}, h("label", {}, "Only for ", select)), shown];
}

/** Relabeling does not apply to the results of rules, so dropping them would do nothing. */
async function recorders(name: string): Promise<HTMLElement[]> {
  const asking = askData<{ groups: Group[] }>("rules", { type: "record", "rule_name[]": name, ...STALE });
  const { groups } = await asking.catch(() => ({ groups: [] }));
  return groups
    .filter(({ rules }) => rules.length > 0)
    .map(({ file, name: group }) =>
      h("p", { class: "warning" }, `A recording rule of ${file} / ${group} writes it. Remove that rule to stop it.`),
    );
}

/** The commands reach no more series than this page shows. */
async function forThisUser(name: string, counts: Promise<Counts>): Promise<HTMLElement[]> {
  const choice = await askChoice();
  if (!choice) return [h("p", { class: "bad" }, "This node can't tell whether the cluster has tenants. Load the page again.")];
  const own = /^([^=]+)=(.*)$/s.exec(choice.userLabel ?? "");
  if (own) return ofOneUser({ name, label: own[1], owner: own[2] });
  return choice.label && !tenant
    ? ofOneOwner(name, choice.label, await counts.catch(() => null))
    : commands(name, choice.label, tenant);
}

/** The commands that stop and delete a metric. */
export function remedies(name: string, counts: Promise<Counts>): HTMLElement {
  const body = h("div");
  const fill = async () => put(body, ...(await Promise.all([recorders(name), forThisUser(name, counts)])).flat());
  const isOwn = name.startsWith("raft_tsdb_");
  const own = isOwn && h("p", { class: "warning" }, "The nodes write this themselves. Their alerts and dashboard may need it.");
  const details = h("details", { class: "remedies" }, h("summary", {}, "Stop or delete it"), own, body);
  details.addEventListener("toggle", fill, { once: true });
  return details;
}
