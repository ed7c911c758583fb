/**
 * What a seed decides about a history of the gossip campaign: the options, the age and the steps.
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import type { GossipOptions } from "../../../../hearsay/src/entry/gossip.ts";
import type { SlowLine } from "../line-transfer.ts";

const PROTOCOLS = ["plumtree", "push", "pull", "pushpull"] as const;
const TRAFFIC = ["publish", "burst", "large message", "quiet publisher"] as const;
const CHURN = ["job", "jobs end together", "join", "close together", "restart"] as const;
const FAULTS = ["kill", "pause", "partition", "loss", "slow link", "step clock"] as const;
const AGED_SCENE = ["publish", "burst", "job", "jobs end together", "partition"] as const;
/** Sequences that chance would seldom produce. Only wide plans have them. */
export const SCENES = [
  "rollout",
  "scale down",
  "last copy",
  "seed returns",
  "crash after copies",
] as const;
/** Scenes of wide plans with `hasWrongClocks`. */
export const CLOCK_SCENES = ["wrong host", "wrong clock"] as const;
/** Scenes of full plans. */
export const FULL_SCENES = ["busy map", "lasting split", "seeds close"] as const;
export const STEP_KINDS: readonly StepKind[] = [
  ...TRAFFIC,
  ...CHURN,
  ...FAULTS,
  ...SCENES,
  ...CLOCK_SCENES,
  ...FULL_SCENES,
];
const SECRET = "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja";
/** In this random stream, the seeds that once failed with topics draw neither maps nor aggregates. */
const STATE_STREAM = 105_978;
/** In this stream, the seeds that once failed without zones draw none. */
const ZONE_STREAM = 92;
const ZONES = [["a", "b"], ["a", "b", "c"], ["a", "a", "b", undefined], [..."abcdefgh"]];

export type StepKind = (
  | typeof TRAFFIC
  | typeof CHURN
  | typeof FAULTS
  | typeof SCENES
  | typeof CLOCK_SCENES
  | typeof FULL_SCENES
)[number];
export type Protocol = (typeof PROTOCOLS)[number];
type Draw = <T>(items: readonly T[]) => T;

export interface GossipStep {
  readonly kind: StepKind;
  /** The time since the previous step. Only a scene delays the next step until it has finished. */
  readonly afterMs: number;
  /** The number of messages in a burst, or of nodes that exit together. */
  readonly count: number;
  /** The size of a large message. */
  readonly bytes: number;
  /** The length of a fault or of a publisher's silence. */
  readonly forMs: number;
}

export interface PlannedLine extends SlowLine {
  /** The bulk data that crosses the line before the first step. */
  readonly transfer: "topic" | "first copy" | "writes" | "none";
}

export interface GossipPlan {
  readonly seed: number;
  readonly api: "createGossip" | "createNode";
  /** `createNode` gets only `secret` and `repair`. */
  readonly options: GossipOptions<[]>;
  readonly latencyMs: readonly [number, number];
  /** The number of long-lived nodes at the start. */
  readonly size: number;
  /** The number of short jobs that run, one after the other, before the first step. */
  readonly pastRuns: number;
  /** Whether the last seed node may exit. */
  readonly mayLoseSeeds: boolean;
  /** Whether the steps that publish also write to maps. */
  readonly usesMaps: boolean;
  readonly usesAggregates: boolean;
  /** Whether keys also have long lives. Such a plan has `CLOCK_SCENES`, and corrects all clocks in the end. */
  readonly hasWrongClocks?: boolean;
  /** Each process takes the next of these zones, so a restart can change the zone. */
  readonly zones?: readonly (string | undefined)[] | undefined;
  readonly isNamed: boolean;
  /** Whether some writes wait for `copies`. */
  readonly usesCopies: boolean;
  /** The first so many long-lived machines are seeds. With `discovery`, all of them are. */
  readonly seedCount: number;
  readonly discovery?: { readonly pageSize: number; readonly lagMs: number } | undefined;
  /** The number of further listed addresses, at which no node runs any more. */
  readonly staleEntries: number;
  /** What a connection to a former node meets. With "unreachable", partitions answer in that way too. */
  readonly formerAddresses: "refusing" | "silent" | "unreachable";
  readonly hasOneWayPartitions: boolean;
  /** The length of a partition in which the first nodes start, or 0. */
  readonly splitStartMs: number;
  /** With a line, a "slow link" is one queue for all traffic of its node. */
  readonly line?: PlannedLine | undefined;
  readonly steps: readonly GossipStep[];
}

/** Consecutive seeds use the protocols in turn. */
export function protocolOf(seed: number): Protocol {
  return PROTOCOLS[seed % PROTOCOLS.length] as Protocol;
}

/** The basic plan of a seed. For `createNode`, it has only the aged scenes: past runs, short jobs and partitions. */
export function planGossip(
  seed: number,
  api: GossipPlan["api"] = "createGossip",
  protocol: Protocol = protocolOf(seed),
): GossipPlan {
  const rng = new Sfc32(seed, 84);
  const pick: Draw = (items) => items[rng.below(items.length)] as (typeof items)[number];
  const oneIn = (n: number): boolean => rng.below(n) === 0;
  const isGossip = api === "createGossip";
  // The modulus is odd, so that the old clusters use every protocol in turn.
  const isOld = seed % 45 === 0;
  // A node forgets a publisher only after a minute, so these histories have long pauses between steps.
  const isForgetful = isGossip && !isOld && seed % 7 === 0;
  const options: GossipPlan["options"] = {
    ...(isGossip && { protocol }),
    ...(oneIn(12) && { secret: SECRET }),
    ...(!isOld && !oneIn(3) && tinyLimits(pick, isGossip ? protocol : undefined)),
    ...(isForgetful && { repair: { maxOrigins: 4, ...pick([{ maxCount: 16 }, {}]) } }),
    ...(isGossip && oneIn(3) && smallViews(pick, protocol)),
  };
  // Omitting some kinds makes long sequences of the remaining kinds likely.
  const some = (kinds: readonly StepKind[]): StepKind[] => kinds.filter(() => oneIn(2));
  const kinds: readonly StepKind[] = isGossip
    ? [
        "publish",
        "job",
        ...(isForgetful ? (["join", "jobs end together"] as const) : []),
        ...some(TRAFFIC),
        ...some(CHURN),
        ...(oneIn(4) ? [] : some(FAULTS)),
      ]
    : AGED_SCENE;
  const longestMs = pick([5000, 5000, 15_000, 15_000, 45_000, 45_000, 90_000, 180_000]);
  const steps = Array.from({ length: 6 + rng.below(16) }, (): GossipStep => {
    const kind = pick(kinds);
    return {
      kind,
      afterMs:
        isForgetful && oneIn(3)
          ? 55_000 + rng.below(15_000)
          : rng.below(oneIn(15) ? longestMs : pick([1, 30, 300, 3000])),
      count: kind === "burst" ? pick([10, 30, 100]) : 2 + rng.below(7),
      bytes: Math.min(pick([2000, 20_000, 300_000]), (options.repair?.maxBytes ?? Infinity) / 2),
      forMs: longestMs / pick([1, 1, 3]),
    };
  });
  const state = ["maps", "maps", "both", "aggregates"][new Sfc32(seed, STATE_STREAM).below(8)];
  const zones = ZONES[new Sfc32(seed, ZONE_STREAM).below(2 * ZONES.length)];
  return {
    seed,
    api,
    options,
    latencyMs: [1, pick([1, 10, 40])],
    size: oneIn(12) ? pick([8, 8, 10, 10, 10, 25]) : pick([2, 2, 3, 3, 3, 4, 4, 5]),
    pastRuns: isOld ? 300 : pick(isGossip ? [0, 0, 0, 5, 5, 18] : [10, 30]),
    mayLoseSeeds: oneIn(6),
    usesMaps: isGossip && (state === "maps" || state === "both"),
    usesAggregates: isGossip && (state === "aggregates" || state === "both"),
    zones: options.protocol === "plumtree" ? zones : undefined,
    isNamed: true,
    usesCopies: false,
    seedCount: 2,
    staleEntries: 0,
    formerAddresses: "refusing",
    hasOneWayPartitions: false,
    splitStartMs: 0,
    steps,
  };
}

/** Tiny limits age a cluster within a few runs. */
function tinyLimits(pick: Draw, protocol: string | undefined): GossipPlan["options"] {
  const log = pick([{ maxCount: 16 }, { maxCount: 64 }, { maxBytes: 16_384 }, {}]);
  if (protocol === undefined) return { repair: log };
  const origins = pick([{ maxOrigins: 4 }, { maxOrigins: 16 }, {}]);
  const repair = { ...log, ...origins };
  return protocol === "plumtree"
    ? {
        repair,
        plumtree: { ...pick([origins, {}]), ...pick([{ maxMissing: 4 }, { maxMissing: 8 }, {}]) },
      }
    : { repair, rumor: { ...pick([origins, {}]), ...pick([{ maxHot: 4 }, {}]) } };
}

function smallViews(pick: Draw, protocol: string): GossipPlan["options"] {
  return protocol === "plumtree"
    ? { hyparview: { activeSize: 5, passiveSize: pick([3, 6]) } }
    : { sampling: { viewSize: pick([4, 8]), exchangeSize: 3, healing: 2, swapping: 0 } };
}
