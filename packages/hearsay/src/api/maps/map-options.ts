/**
 * The options of maps, sets and counters.
 * @module
 */
import { resolveAntiEntropyConfig } from "../../protocols/maps/anti-entropy/index.ts";
import type { AntiEntropyConfig } from "../../protocols/maps/anti-entropy/index.ts";
import { resolveCrdtLimits } from "../../protocols/maps/crdt/index.ts";
import type { CrdtLimits } from "../../protocols/maps/crdt/index.ts";
import {
  DAY_MS,
  HOUR_MS,
  MINUTE_MS,
  option,
  optionError,
  optionTable,
  SECOND_MS,
} from "../../core/kernel/index.ts";
import type { OptionRow, OptionTable } from "../../core/kernel/index.ts";
import type { MapsConfig, SnapshotStore } from "../../protocols/maps/replication/index.ts";
import type { Resolved } from "../rings/ring-options.ts";

export interface MapsOptions {
  /**
   * Where the node stores snapshots of its maps: a directory, or an object of your own. @default no
   * snapshots: a node that restarts gets the maps from the others
   */
  readonly snapshots?: string | SnapshotStore;
  /**
   * Ms between two snapshots of a changing map; `stop` writes a last one.
   * @default 5000
   */
  readonly snapshotEveryMs?: number;
  /** Whether this node opens every map that other nodes have open. @default false */
  readonly holdAll?: boolean;
  /**
   * Bytes of memory for all maps, sets and counters of this node. Beyond them, its writes that need more are refused with
   * `ERR_QUEUE_FULL`. It accepts those of other nodes, and snapshots, up to twice as much. @default a quarter of the
   * heap; 512 MiB in the simulator and in browsers
   */
  readonly maxBytes?: number;
  /** The same for each map, set or counter. @default `maxBytes` */
  readonly maxMapBytes?: number;
  /** Limits of each map; the same on every node. */
  readonly limits?: Partial<CrdtLimits>;
  /** Ms by which clocks may differ; the same on every node. @default 60000 */
  readonly maxDriftMs?: number;
  /**
   * Ms for which a deletion is remembered. Later, a node recognises deleted keys by the writes that
   * it has seen. A counter keeps the sums of all processes of this time apart. The same on every node.
   * @default 86400000, a day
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

/** Room for one small row, as `row-weights.ts` counts it. */
const MIN_BYTES = 1024;
/** The heap of a platform that does not report its own. 2 GiB is common for Node. */
const DEFAULT_HEAP_BYTES = 0x8000_0000;

/** @internal */
export const LONGEST_FORGET_MS: number = 365 * DAY_MS;

type CheckedMaps = Resolved<
  MapsOptions,
  Exclude<keyof MapsOptions, "snapshots" | "maxBytes" | "maxMapBytes">
>;

export const MAPS_OPTIONS: OptionTable<CheckedMaps> = optionTable<CheckedMaps>(
  {
    snapshots: option.rule(
      "a directory, or an object with methods read, write and maps",
      isSnapshotPlace,
      undefined,
    ),
    // A crash of all nodes loses the writes of this time.
    snapshotEveryMs: option.integer(10, HOUR_MS, 5 * SECOND_MS),
    holdAll: option.boolean(false),
    maxBytes: option.integer(MIN_BYTES, Number.MAX_SAFE_INTEGER, undefined),
    maxMapBytes: option.integer(MIN_BYTES, Number.MAX_SAFE_INTEGER, undefined),
    limits: checkedBy(resolveCrdtLimits),
    // Clocks with NTP differ by far less than a minute.
    maxDriftMs: option.integer(1, DAY_MS, MINUTE_MS),
    // Most outages end within a day.
    forgetAfterMs: option.integer(SECOND_MS, LONGEST_FORGET_MS, DAY_MS),
    antiEntropy: checkedBy(resolveAntiEntropyConfig),
  },
  { group: "maps", isQualified: true },
);

/** @throws HearsayError `ERR_OPTION` */
export function resolveMaps(maps: MapsOptions | false): ResolvedMaps | undefined {
  if (maps === false) return undefined;
  if (typeof maps !== "object" || maps === null) {
    throw optionError("maps", "an object, or false for none", maps);
  }
  const { snapshots, snapshotEveryMs, holdAll, maxBytes, maxMapBytes, ...rest } =
    MAPS_OPTIONS.resolve(maps);
  const { limits, antiEntropy } = rest;
  const resolved = resolveAntiEntropyConfig(antiEntropy);
  const { maxValueBytes } = resolveCrdtLimits(limits);
  // A value that fits no message would never reach another node.
  const most = resolved.maxWordsBytes >> 1;
  if (maxValueBytes > most) {
    const expected = `at most ${most}, half of antiEntropy.maxWordsBytes`;
    throw optionError("maps.limits.maxValueBytes", expected, maxValueBytes);
  }
  const config = {
    ...rest,
    ...(maxBytes !== undefined && { maxBytes }),
    ...(maxMapBytes !== undefined && { maxMapBytes }),
  };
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

/** Options that are checked here, and whose defaults the machine fills in. */
function checkedBy<T>(resolve: (given: Partial<T>) => T): OptionRow<Partial<T>> {
  return option.parsed<Partial<T>>(
    "an object",
    (_, given) => (resolve(given as Partial<T>), given as Partial<T>),
    {},
  );
}

function isSnapshotPlace(value: unknown): boolean {
  if (typeof value === "string") return value !== "";
  const { read, write, maps } = (value ?? {}) as Partial<SnapshotStore>;
  return [read, write, maps].every((method) => typeof method === "function");
}
