import { askChoice } from "../chooser";
import { values } from "../lib/api";
import { h, put } from "../lib/dom";
import { many } from "../lib/format";
import { tenant } from "../lib/tenant";
import { deleteCommand, dropCommand, selector } from "./commands";
import { STALE } from "./inventory";

function commands(name: string, label: string, owner: string): HTMLElement[] {
  const target = { name, label, owner };
  const cluster = location.origin + location.pathname.replace(/\/[^/]*$/, "");
  const needsLogin = location.protocol === "https:";
  return [
    h("p", {}, "Drop it on arrival. This adds one relabeling rule to those that exist:"),
    h("pre", {}, dropCommand(target, cluster)),
    h("p", {}, "Then delete what is stored. The command shows it, and asks:"),
    h("pre", {}, deleteCommand(target, cluster)),
    h(
      "p",
      { class: "quiet" },
      needsLogin && "Both need an administrator's secret and the CA, as admin.env sets them. ",
      "To accept the metric again, repeat the first with remove in place of add.",
    ),
  ];
}

/** Many teams have a metric of the same name, and it explodes for one: the largest is offered first. */
async function ofOneOwner(name: string, label: string): Promise<HTMLElement[]> {
  const query = `sort_desc(count by (${JSON.stringify(label)}) (${selector({ name, label: "", owner: "" })}))`;
  const found = await values(query, STALE).catch(() => []);
  const owners = found.map(({ metric, value }) => ({ owner: Object.values(metric)[0] ?? "", series: value }));
  if (owners.length === 0)
    return [h("p", {}, "First choose the tenant at the top of the page, so that the others keep this metric.")];
  const shown = h("div");
  const show = () => put(shown, ...commands(name, label, select.value));
  const select = h(
    "select",
    { onchange: show },
    ...owners.map(({ owner, series }) =>
      h("option", { value: owner }, `${owner || "no tenant"} (${many(series, "series", "series")})`),
    ),
  );
  show();
  return [h("p", {}, h("label", {}, "Only for ", select)), shown];
}

/** The commands that stop and delete a metric. */
export function remedies(name: string): HTMLElement {
  const body = h("div");
  const fill = async (): Promise<void> => {
    const label = (await askChoice())?.label;
    if (label === undefined)
      put(body, h("p", { class: "bad" }, "This node can't tell whether the cluster has tenants. Load the page again."));
    else if (label && !tenant) put(body, ...(await ofOneOwner(name, label)));
    else put(body, ...commands(name, label, tenant));
  };
  const details = h("details", { class: "remedies" }, h("summary", {}, "Stop or delete it"), body);
  details.addEventListener("toggle", fill, { once: true });
  return details;
}
