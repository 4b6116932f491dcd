/** Who is signed in, and the choice of a tenant, in the page's header. */
import { byId, h, put } from "./lib/dom";
import { tenant, withTenant } from "./lib/tenant";

/** What the user may choose from. */
export interface Choice {
  /** The setting tenant_label; empty if the cluster has no tenants. */
  label: string;
  /** Empty for an unrestricted user. */
  tenants: string[];
  /** Empty if the cluster has no users. */
  user?: string;
  /** As `NAME=VALUE`, if the user is restricted to a label that is no tenant's. */
  userLabel?: string;
}

const ANY = "*";
const LISTED_MAX = 1000;
const PATIENCE_MS = 5_000;

/** Without the tenant's header, which would hide the others. Null if there is no answer. */
async function askForAll<T>(path: string): Promise<T | null> {
  try {
    const answer = await fetch(`api/v1/${path}`, { signal: AbortSignal.timeout(PATIENCE_MS) });
    return answer.ok ? await answer.json() : null;
  } catch {
    return null;
  }
}

/** Null if the node can't tell. */
export const askChoice = (): Promise<Choice | null> => askForAll("status/tenants");

const addressOf = (name: string): string => location.pathname + withTenant(location.search, name) + location.hash;

/** Shows the chooser, and may be called again once the node can tell. Returns what the page must show instead of its views, if anything. */
export function offer(choice: Choice | null): HTMLElement | null {
  put(byId("user"), choice?.user && `Signed in as ${choice.user}`);
  byId("user").hidden = !choice?.user;
  if (choice?.label === "") {
    return tenant === ""
      ? null
      : h(
          "p",
          { class: "warning", role: "alert" },
          `This cluster has no tenants, so it can't show ${tenant} alone. `,
          h("a", { href: addressOf("") }, "Show all series"),
        );
  }
  if (choice === null && tenant === "") return null;
  const { label, tenants } = choice ?? { label: "", tenants: [] };
  const isRestricted = tenants.length > 0;
  const mayNameAny = !isRestricted || tenants.includes(ANY);
  const own = tenants.filter((name) => name !== ANY);
  const select = byId("tenant") as HTMLSelectElement;
  const fill = (names: string[]): void => {
    put(
      select,
      isRestricted ? tenant === "" && h("option", { value: "" }, "Choose a tenant") : h("option", { value: "" }, "All tenants"),
      ...[...new Set([...names, tenant])].filter(Boolean).map((name) => h("option", { value: name }, name)),
      mayNameAny && h("option", { value: ANY }, "Another tenant…"),
    );
    select.value = tenant;
  };
  fill(own);
  select.hidden = false;
  select.onchange = () => {
    const name = select.value === ANY ? prompt("The tenant's name")?.trim() || tenant : select.value;
    select.value = tenant; // which is what the browser's Back returns to
    if (name !== tenant) location.assign(addressOf(name));
  };
  if (!isRestricted && label !== "") {
    askForAll<{ data: string[] }>(`label/${encodeURIComponent(label)}/values?consistency=stale&limit=${LISTED_MAX}`).then(
      (found) => fill(found?.data ?? []),
    );
  }
  if (!isRestricted || tenant !== "") return null;
  if (own.length > 0) location.replace(addressOf(own[0]));
  return h("p", { role: "status" }, own.length > 0 ? "Loading…" : "Choose a tenant at the top of the page.");
}
