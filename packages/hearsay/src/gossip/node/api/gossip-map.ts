/**
 * The type of a gossip node's map. It marks the methods that always reject as deprecated, so that
 * editors warn about them while programs that use them still compile.
 * @module
 */
import type { ReplicatedMap } from "../../maps/api/map.ts";

/** A map of a gossip node. It has no leader, and therefore does not support atomic updates. */
export type GossipMap<V = unknown, Input = any> = Rejecting<V, Input> & ReplicatedMap<V, Input>;

// The methods that always reject. `GossipMap` adds them by intersection because, unlike a subtype,
// an intersection is assignable wherever a `ReplicatedMap` is.
interface Rejecting<V, Input> {
  /** @deprecated Always rejects on a gossip node. Use `set`, or `createNode`. */
  update(...args: Parameters<ReplicatedMap<V, Input>["update"]>): Promise<V | undefined>;
  /** @deprecated Always rejects on a gossip node. Use an aggregate, or `createNode`. */
  add(this: ReplicatedMap<number>, ...args: Parameters<ReplicatedMap["add"]>): Promise<number>;
  /** @deprecated Always rejects on a gossip node. Use `createNode`. */
  take(...args: Parameters<ReplicatedMap["take"]>): Promise<V | undefined>;
  /** @deprecated Always rejects on a gossip node. Use `get`, or `createNode`. */
  latest(...args: Parameters<ReplicatedMap["latest"]>): Promise<V | undefined>;
}
