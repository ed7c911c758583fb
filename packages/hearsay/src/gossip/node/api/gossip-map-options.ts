/**
 * The options of maps on a gossip node: those of `createNode` that need no member list and no disk.
 * @module
 */
import { checkNames, checkOptions, optionError } from "../../../core/kernel/index.ts";
import type { AntiEntropyConfig } from "../../anti-entropy/index.ts";
import { resolveMaps } from "../../maps/api/map-options.ts";
import type { MapsOptions, ResolvedMaps } from "../../maps/api/map-options.ts";
import type { MapOptions } from "../../maps/api/open-options.ts";

/** Options that apply to all maps of a gossip node. Use the same values on every node. */
export interface GossipMapsOptions extends Pick<
  MapsOptions,
  "maxBytes" | "maxMapBytes" | "limits" | "maxDriftMs" | "forgetAfterMs"
> {
  /** How often neighbours compare their maps, and the maximum size of a comparison message. */
  readonly antiEntropy?: Partial<Pick<AntiEntropyConfig, "intervalMs" | "maxWordsBytes">>;
}

/** Options of `gossip.map`. */
export interface GossipMapOptions<V> extends Pick<MapOptions<V>, "encoding"> {
  /** The later of two concurrent writes wins. A gossip node has no other kind of map. */
  readonly conflict?: "last-writer-wins";
}

const IN_MEMORY = "keeps its maps only in memory";
const HOLDS_ALL = "always holds every map";
const ONE_KIND = "has only last-writer-wins maps";
const NO_LEADER = "has no member list from which to elect a leader";

/** @throws HearsayError `ERR_OPTION` */
export function resolveGossipMaps(maps: GossipMapsOptions = {}): ResolvedMaps {
  const { snapshots, snapshotEveryMs, holdAll, closeUnused, antiEntropy }: MapsOptions = maps;
  refuse("maps.snapshots", snapshots, IN_MEMORY);
  refuse("maps.snapshotEveryMs", snapshotEveryMs, IN_MEMORY);
  refuse("maps.holdAll", holdAll, HOLDS_ALL);
  refuse("maps.closeUnused", closeUnused, HOLDS_ALL);
  const resolved = resolveMaps(maps) as ResolvedMaps;
  checkNames(antiEntropy ?? {}, { intervalMs: true, maxWordsBytes: true }, "maps.antiEntropy");
  return resolved;
}

/** @throws HearsayError `ERR_OPTION` */
export function checkGossipMapOptions<V>(options: MapOptions<V>): void {
  const { conflict, merge, policy, durable, forwardUpdates } = checkOptions(options);
  if (conflict !== "last-writer-wins") refuse("conflict", conflict, ONE_KIND);
  if (durable !== false) refuse("durable", durable, IN_MEMORY);
  if (forwardUpdates !== false) refuse("forwardUpdates", forwardUpdates, NO_LEADER);
  refuse("merge", merge, ONE_KIND);
  refuse("policy", policy, NO_LEADER);
}

function refuse(option: string, value: unknown, reason: string): void {
  if (value === undefined) return;
  throw optionError(option, `none, because a gossip node ${reason} (see createNode)`, value);
}
