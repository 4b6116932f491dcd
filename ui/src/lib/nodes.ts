/** The other nodes, which serve the same page when this one does not. */
import { type Child, h } from "./dom";

export interface Nodes {
  /** The name of the node that serves this page. */
  self: string;
  hasTls: boolean;
  /** `http` is a host and a port. */
  members: { name: string; http: string }[];
}

const LISTED_MAX = 5;

let known: Nodes | null = null;

export function rememberNodes(nodes: Nodes): void {
  known = nodes;
}

/** Sentences with links to the same view on other nodes, as far as they are known. */
export function otherNodes(): Child[] {
  if (!known) return ["Every node of a cluster serves this page."];
  const { self, hasTls, members } = known;
  const others = members.filter(({ name }) => name !== self).slice(0, LISTED_MAX);
  if (others.length === 0) return [];
  // A proxy may add TLS or a path prefix, so neither is taken from the page's own address.
  const link = (http: string) =>
    h("a", { href: `${hasTls ? "https" : "http"}://${http}/${location.search}${location.hash}` }, http);
  const isDirect = members.some(({ http }) => http === location.host);
  return [
    "The other nodes serve this page too: ",
    ...others.flatMap(({ name, http }, place) => [place > 0 && ", ", `${name} at `, link(http)]),
    ".",
    !isDirect &&
      " If you came through a proxy or a tunnel, these addresses may be closed to you; a load balancer soon chooses another node.",
  ];
}
