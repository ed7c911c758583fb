/**
 * The place of a network fault.
 * @module
 */

export type Place =
  | { readonly kind: "everywhere" }
  /** Everything that these nodes send and receive. */
  | { readonly kind: "nodes"; readonly names: readonly string[] }
  /** From each of some nodes to each of others: `a b -> c`. With `both` also back: `a b <-> c`. */
  | {
      readonly kind: "way";
      readonly from: readonly string[];
      readonly to: readonly string[];
      readonly both: boolean;
    };

/** The protocols that a firewall distinguishes. */
export type Protocol = "udp" | "tcp";

/** All links between all nodes. */
export const EVERYWHERE: Place = { kind: "everywhere" };

/** From each of some nodes to each of others. */
export function way(from: readonly string[], to: readonly string[]): Place {
  return { kind: "way", from, to, both: false };
}

/** Between each of some nodes and each of others. */
export function between(names: readonly string[], others: readonly string[]): Place {
  return { kind: "way", from: names, to: others, both: true };
}

/** Everything that these nodes send and receive. */
export function around(...names: readonly string[]): Place {
  return { kind: "nodes", names };
}
