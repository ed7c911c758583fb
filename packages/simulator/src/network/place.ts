/**
 * The links that a network fault affects.
 * @module
 */

export type Place =
  | { readonly kind: "everywhere" }
  /** All links to and from these nodes. */
  | { readonly kind: "nodes"; readonly names: readonly string[] }
  /**
   * The links from one group of nodes to another: `a b -> c`. With `both`, also the reverse
   * direction: `a b <-> c`.
   */
  | {
      readonly kind: "way";
      readonly from: readonly string[];
      readonly to: readonly string[];
      readonly both: boolean;
    };

/** The protocols that a firewall distinguishes. */
export type Protocol = "udp" | "tcp";

/** How a firewall answers a packet that it rejects: with a TCP reset, or with an ICMP error. */
export type Rejection = "reset" | "icmp";

/** All links between all nodes. */
export const EVERYWHERE: Place = { kind: "everywhere" };

/** The links from one group of nodes to another, in that direction only. */
export function way(from: readonly string[], to: readonly string[]): Place {
  return { kind: "way", from, to, both: false };
}

/** The links between two groups of nodes, in both directions. */
export function between(names: readonly string[], others: readonly string[]): Place {
  return { kind: "way", from: names, to: others, both: true };
}

/** All links to and from these nodes. */
export function around(...names: readonly string[]): Place {
  return { kind: "nodes", names };
}
