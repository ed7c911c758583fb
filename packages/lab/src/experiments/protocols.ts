/**
 * The protocols that have experiments. This list is separate, because loading the experiments would
 * delay the help.
 * @module
 */

/** Each protocol with its default experiment. */
export const PROTOCOLS = {
  swim: "crash",
  hyparview: "views",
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
  swim: "members probe each other, and find those that crash",
  hyparview: "nodes keep a few links each, which connect all",
  plumtree: "broadcasts build a tree, and repair it",
  flood: "broadcasts go over all links",
  sampling: "nodes exchange lists of peers",
  rumor: "rumor mongering: nodes pass news on until they lose interest",
  mail: "the origin sends to all, directly or through a coordinator or a tree",
  aggregate: "all nodes compute an average, or a sum",
  "anti-entropy": "replicas compare themselves, and repair what differs",
  reconcile: "two replicas find what differs in many keys",
  scuttlebutt: "nodes write keys, and send others only what they lack",
  phi: "phi accrual: silence is judged by earlier heartbeats",
  detection: "failure detectors that gossip heartbeats",
};

export type Protocol = keyof typeof PROTOCOLS;

export function isProtocol(name: string): name is Protocol {
  return Object.hasOwn(PROTOCOLS, name);
}

export function descriptionOf(protocol: Protocol): string {
  return `${ABOUT[protocol]} (default: ${PROTOCOLS[protocol]})`;
}
