/**
 * The options of `node.map`.
 * @module
 */
import { checkNames, optionError } from "../../kernel/index.ts";
import { KIND_NAMES } from "../../replication/index.ts";
import type { KindNames } from "../../replication/index.ts";
import { resolveRingOptions } from "../ownership/ring-options.ts";
import type { ResolvedRingOptions, RingPolicy } from "../ownership/ring-options.ts";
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
   * Which side of a cut answers `update`, `add` and `latest`; the same on every node. The replicas vote from the moment when they open
   * the map. @default that of the ring "hearsay.maps"
   */
  readonly policy?: RingPolicy;
}

const MAP_OPTIONS: Readonly<Record<keyof MapOptions<unknown>, true>> = {
  encoding: true,
  conflict: true,
  merge: true,
  policy: true,
};

/**
 * Returns the kind of the map, and its own policy.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkMapOptions<V>(options: MapOptions<V>): {
  kind: KindNames;
  own: ResolvedRingOptions | undefined;
} {
  checkNames(options, MAP_OPTIONS, "map");
  const { encoding, conflict, merge, policy } = options;
  const kind = KIND_NAMES[checkConflict(conflict, merge)];
  if (encoding !== undefined) checkEncoding(encoding);
  return { kind, own: policy === undefined ? undefined : resolveRingOptions({ policy }) };
}

/** @throws HearsayError `ERR_OPTION` */
function checkConflict<V>(
  conflict: MapOptions<V>["conflict"] = "last-writer-wins",
  merge: MergeValues<V> | undefined,
): "last-writer-wins" | "observed-remove" {
  if (conflict !== "last-writer-wins" && conflict !== "observed-remove") {
    throw optionError("conflict", '"last-writer-wins" or "observed-remove"', conflict);
  }
  if (merge === undefined) return conflict;
  if (typeof merge !== "function") throw optionError("merge", "a function", merge);
  if (conflict === "observed-remove") return conflict;
  throw optionError("merge", "none where the last writer wins", "a function");
}

function checkEncoding<V>(encoding: TopicEncoding<V>): void {
  if (typeof encoding?.encode === "function" && typeof encoding.decode === "function") return;
  throw optionError("encoding", "an object with functions encode and decode", encoding);
}
