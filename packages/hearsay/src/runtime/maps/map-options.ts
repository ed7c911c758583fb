/**
 * The options of maps, sets and counters.
 * @module
 */
import { resolveAntiEntropyConfig } from "../../anti-entropy/index.ts";
import type { AntiEntropyConfig } from "../../anti-entropy/index.ts";
import { resolveCrdtLimits } from "../../crdt/index.ts";
import type { CrdtLimits } from "../../crdt/index.ts";
import { checkInteger, optionError } from "../../kernel/index.ts";
import type { MapsConfig, SnapshotStore } from "../../replication/index.ts";

export interface MapsOptions {
  /**
   * Where the node stores snapshots of its maps: a directory, or an object of your own. @default no
   * snapshots: a node that restarts gets the maps from the others
   */
  readonly snapshots?: string | SnapshotStore;
  /**
   * Ms between two snapshots of a changing map; `stop` writes a last one. Range 10..3,600,000.
   * @default 5000
   */
  readonly snapshotEveryMs?: number;
  /** Whether this node opens every map that other nodes have open. @default false */
  readonly holdAll?: boolean;
  /**
   * Bytes of memory for all maps, sets and counters of this node. Beyond them, its writes that need more are refused with
   * `ERR_QUEUE_FULL`. It accepts those of other nodes, and snapshots, up to twice as much. At least 1024. @default a quarter of the
   * heap; 512 MiB in the simulator and in browsers
   */
  readonly maxBytes?: number;
  /** The same for each map, set or counter. At least 1024. @default `maxBytes` */
  readonly maxMapBytes?: number;
  /** Limits of each map; the same on every node. */
  readonly limits?: Partial<CrdtLimits>;
  /** Ms by which clocks may differ; the same on every node. Range 1..86,400,000. @default 60000 */
  readonly maxDriftMs?: number;
  /**
   * Ms for which a deletion is remembered. Later, a node recognises deleted keys by the writes that
   * it has seen. A counter keeps the sums of all processes of this time apart. The same on every node.
   * Range 1000..31,536,000,000. @default 86400000, a day
   */
  readonly forgetAfterMs?: number;
  /** How often nodes compare their maps, and how much at a time. */
  readonly antiEntropy?: Partial<AntiEntropyConfig>;
}

/** @internal */
export interface ResolvedMaps {
  readonly config: MapsConfig;
  readonly snapshots: string | SnapshotStore | undefined;
  readonly snapshotEveryMs: number;
  readonly holdAll: boolean;
}

const YEAR_MS = 31_536_000_000;
/** Room for one small row, as `row-weights.ts` counts it. */
const MIN_BYTES = 1024;
/** The heap of a platform that does not report its own. 2 GiB is common for Node. */
const DEFAULT_HEAP_BYTES = 0x8000_0000;

/** @throws HearsayError `ERR_OPTION` */
export function resolveMaps(maps: MapsOptions | false): ResolvedMaps | undefined {
  if (maps === false) return undefined;
  if (typeof maps !== "object" || maps === null) {
    throw optionError("maps", "an object, or false for none", maps);
  }
  // A crash of all nodes loses 5 s of writes. Clocks with NTP differ by far less than a minute.
  // Most outages end within a day.
  const { snapshots, snapshotEveryMs = 5000, holdAll = false, limits = {} } = maps;
  const { maxDriftMs = 60_000, forgetAfterMs = 86_400_000, antiEntropy = {} } = maps;
  if (snapshots !== undefined) checkSnapshots(snapshots);
  checkInteger("maps.snapshotEveryMs", snapshotEveryMs, 10, 3_600_000);
  checkInteger("maps.maxDriftMs", maxDriftMs, 1, 86_400_000);
  checkInteger("maps.forgetAfterMs", forgetAfterMs, 1000, YEAR_MS);
  if (typeof holdAll !== "boolean") throw optionError("maps.holdAll", "true or false", holdAll);
  const resolved = resolveAntiEntropyConfig(antiEntropy);
  const { maxValueBytes } = resolveCrdtLimits(limits);
  // A value that fits no message would never reach another node.
  const most = resolved.maxWordsBytes >> 1;
  if (maxValueBytes > most) {
    const expected = `at most ${most}, half of antiEntropy.maxWordsBytes`;
    throw optionError("maps.limits.maxValueBytes", expected, maxValueBytes);
  }
  const config = { limits, maxDriftMs, forgetAfterMs, antiEntropy, ...checkBytes(maps) };
  return { config, snapshots, snapshotEveryMs, holdAll };
}

/** Fills in the default of `maxBytes`. With the writes of other nodes, maps then take up to half of the heap. */
export function withinHeap(
  maps: ResolvedMaps,
  heapBytes: (() => number) | undefined,
): ResolvedMaps {
  if (maps.config.maxBytes !== undefined) return maps;
  const heap = heapBytes?.() ?? Infinity;
  const maxBytes = Math.floor((Number.isFinite(heap) ? heap : DEFAULT_HEAP_BYTES) / 4);
  return { ...maps, config: { ...maps.config, maxBytes } };
}

function checkBytes(maps: MapsOptions): Pick<MapsOptions, "maxBytes" | "maxMapBytes"> {
  const given: { maxBytes?: number; maxMapBytes?: number } = {};
  for (const name of ["maxBytes", "maxMapBytes"] as const) {
    const bytes = maps[name];
    if (bytes === undefined) continue;
    checkInteger(`maps.${name}`, bytes, MIN_BYTES, Number.MAX_SAFE_INTEGER);
    given[name] = bytes;
  }
  return given;
}

function checkSnapshots(snapshots: string | SnapshotStore): void {
  if (typeof snapshots === "string" && snapshots !== "") return;
  const { read, write, maps } = snapshots as SnapshotStore;
  if ([read, write, maps].every((method) => typeof method === "function")) return;
  throw optionError(
    "maps.snapshots",
    "a directory, or an object with methods read, write and maps",
    snapshots,
  );
}
