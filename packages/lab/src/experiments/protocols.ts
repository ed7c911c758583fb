/**
 * The protocols that have experiments. This list is a separate module, because loading the
 * experiments would slow down `--help`.
 * @module
 */

/** Each protocol with its default experiment. */
export const PROTOCOLS = {
  swim: "crash",
  hyparview: "views",
  broadcast: "compare",
  plumtree: "spread",
  flood: "spread",
  sampling: "views",
  rumor: "spread",
  mail: "spread",
  aggregate: "averaging",
  "anti-entropy": "spread",
  reconcile: "reconcile",
  scuttlebutt: "load",
  phi: "arrivals",
  detection: "rounds",
} as const;

const ABOUT: Readonly<Record<Protocol, string>> = {
  swim: "members probe each other to detect crashes",
  hyparview: "each node keeps a few links, which together connect the cluster",
  broadcast: "all broadcast protocols, with the same measures",
  plumtree: "broadcasts build a tree, and repair it",
  flood: "broadcasts are sent over all links",
  sampling: "nodes exchange lists of peers",
  rumor: "rumor mongering: nodes forward an update until they lose interest",
  mail: "the origin sends to all nodes, directly or through a coordinator or a tree",
  aggregate: "all nodes compute an average, or a sum",
  "anti-entropy": "replicas compare their contents, and repair the differences",
  reconcile: "two replicas find the differences among many keys",
  scuttlebutt: "nodes write keys, and send each peer only what it lacks",
  phi: "phi accrual: a silence is judged by the history of heartbeats",
  detection: "failure detectors that gossip heartbeats",
};

export type Protocol = keyof typeof PROTOCOLS;

export function isProtocol(name: string): name is Protocol {
  return Object.hasOwn(PROTOCOLS, name);
}

export function descriptionOf(protocol: Protocol): string {
  return `${ABOUT[protocol]} (default: ${PROTOCOLS[protocol]})`;
}
