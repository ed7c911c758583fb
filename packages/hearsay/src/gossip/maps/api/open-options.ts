/**
 * The options of `node.map`.
 * @module
 */
import { option, optionError, callOptionTable } from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";
import { POLICY_OPTION } from "../../../runtime/options/policy-option.ts";
import type { RingPolicy } from "../../../runtime/options/policy-option.ts";
import type { Resolved } from "../../../runtime/options/option-helpers.ts";
import type { TopicEncoding } from "../../../runtime/encoding/topic-encoding.ts";
import type { MergeValues } from "./map.ts";

/** Options of `node.map`. */
export interface MapOptions<V> {
  /**
   * Functions that convert a value to bytes and back. Use the same encoding on every node.
   * @default JSON
   */
  readonly encoding?: TopicEncoding<V>;
  /**
   * How concurrent writes to one key are resolved. With `last-writer-wins`, the later write wins
   * and the earlier write is lost. With `observed-remove`, both values remain until a node that has
   * seen them writes the key, and a deletion removes only the values that the deleting node has
   * seen. Use the same setting on every node.
   * @default the setting of the open map, or else "last-writer-wins"
   */
  readonly conflict?: "last-writer-wins" | "observed-remove";
  /**
   * Combines the concurrent values of an `observed-remove` map into one value for `get`, `entries`
   * and watchers. The function runs on every read and writes nothing; the next `set` resolves the
   * conflict for all nodes. Its result must not depend on the order of the values.
   * @default the latest value
   */
  readonly merge?: MergeValues<V>;
  /**
   * Which side of a partition serves `update`, `add`, `take` and `latest`. The first three need a
   * policy unless the map is `durable`. Each replica becomes a voter when it opens the map. Use the
   * same policy on every node.
   * @default the policy of the ring "hearsay.maps"
   */
  readonly policy?: RingPolicy;
  /**
   * Stores the map in the node's `database`. A write then resolves after it is committed, and
   * `update`, `add` and `latest` need no `policy`. During the rolling deployment that adds this
   * option, those three calls wait until every replica without the option has exited.
   * @default the setting of the open map, or else false
   */
  readonly durable?: boolean;
  /**
   * While a map is being migrated to `durable`, forwards `update`, `add` and `latest` to the leader
   * of the old replicas instead of waiting. It requires the same `policy` as the old replicas have.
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

/** Whether the options fit a map that is open with either value of `conflict`. */
export function fitsAnyConflict({
  conflict,
  durable,
}: Pick<MapOptions<unknown>, "conflict" | "durable">): boolean {
  return conflict === undefined && durable !== true;
}

function isEncoding(value: unknown): boolean {
  const { encode, decode } = (value ?? {}) as Partial<TopicEncoding<unknown>>;
  return typeof encode === "function" && typeof decode === "function";
}
