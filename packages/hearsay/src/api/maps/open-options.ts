/**
 * The options of `node.map`.
 * @module
 */
import { option, optionError, callOptionTable } from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";
import { POLICY_OPTION } from "../rings/ring-options.ts";
import type { Resolved, RingPolicy } from "../rings/ring-options.ts";
import type { TopicEncoding } from "../topics/topic-encoding.ts";
import type { MergeValues } from "./map.ts";

/** Options of one shared map. */
export interface MapOptions<V> {
  /** Two functions between a value and its bytes; the same on every node. @default JSON */
  readonly encoding?: TopicEncoding<V>;
  /**
   * What happens to concurrent writes of a key; the same on every node. `last-writer-wins`: the later write stays, the other one
   * is lost. `observed-remove`: both values stay until a node that has seen them writes the key, and a value survives a
   * deletion by a node that had not seen it. @default the kind of the open map, or else "last-writer-wins"
   */
  readonly conflict?: "last-writer-wins" | "observed-remove";
  /**
   * With `observed-remove`: makes one value of several, for `get`, `entries` and watchers. It runs at every read and writes
   * nothing: the next `set` settles the conflict for all nodes. The result must not depend on the order of the values.
   * @default the latest value
   */
  readonly merge?: MergeValues<V>;
  /**
   * Which side of a partition answers `update`, `add` and `latest`; the same on every node. The replicas vote from the moment when they open
   * the map. @default that of the ring "hearsay.maps"
   */
  readonly policy?: RingPolicy;
  /**
   * Keeps the map in the node's `database`: a write resolves after its commit, and `update`, `add` and `latest` need no `policy`.
   * During the rolling deployment that adds this option, those three calls wait until no replica without the option remains.
   * @default that of the open map, or else false
   */
  readonly durable?: boolean;
  /**
   * During that deployment, those calls do not wait, but go to the leader of the replicas without `durable`. Needs their `policy`.
   * @default false
   */
  readonly forwardUpdates?: boolean;
}

export const MAP_OPTIONS: OptionTable<Resolved<MapOptions<unknown>, "conflict">> = callOptionTable<
  Resolved<MapOptions<unknown>, "conflict">
>(
  {
    encoding: option.rule("an object with functions encode and decode", isEncoding, undefined),
    conflict: option.oneOf(["last-writer-wins", "observed-remove"], "last-writer-wins"),
    merge: option.function(undefined),
    policy: POLICY_OPTION,
    durable: option.boolean(undefined),
    forwardUpdates: option.boolean(undefined),
  },
  {
    group: "map",
    check: ({ conflict, merge, durable, policy, forwardUpdates }) => {
      if (forwardUpdates === true && policy === undefined) {
        throw optionError(
          "policy",
          "the policy of the old replicas, because forwardUpdates is set",
          policy,
        );
      }
      if (durable === true && conflict === "observed-remove") {
        const expected =
          '"last-writer-wins" for a durable map; use update() to merge concurrent writes';
        throw optionError("conflict", expected, conflict);
      }
      if (merge === undefined || conflict === "observed-remove") return;
      throw optionError("merge", 'none, unless conflict is "observed-remove"', "a function");
    },
  },
);

function isEncoding(value: unknown): boolean {
  const { encode, decode } = (value ?? {}) as Partial<TopicEncoding<unknown>>;
  return typeof encode === "function" && typeof decode === "function";
}
