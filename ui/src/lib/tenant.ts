/** The tenant that the page shows. Choosing another loads the page again, so nothing of the former stays. */

/** Empty for none. The worker has it in its own address. */
export const tenant: string = new URLSearchParams(globalThis.location?.search).get("tenant") ?? "";

/** Encoding leaves a valid name as it is, and lets the node explain what is wrong with another. */
export const tenantHeader: Record<string, string> = tenant ? { "X-Scope-OrgID": encodeURIComponent(tenant) } : {};

/** The query of an address, with this tenant in place of any other. */
export function withTenant(search: string, name: string = tenant): string {
  const all = new URLSearchParams(search);
  if (name) all.set("tenant", name);
  else all.delete("tenant");
  return all.size > 0 ? `?${all}` : "";
}
