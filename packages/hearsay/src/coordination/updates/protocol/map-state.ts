/**
 * What a node keeps for the updates of one map, as plain data, and the step in which one input changes it.
 * @module
 */
import { NEVER } from "../../../core/kernel/index.ts";
import type { Instant, UpperEffects } from "../../../core/kernel/index.ts";
import type { AgreementProtocol, Checkpoints, RingState } from "../../agreement/protocol/index.ts";
import type { AntiEntropy } from "../../../gossip/anti-entropy/index.ts";
import type { MapMutation, MapStore } from "../../../gossip/maps/protocol/index.ts";
import type { HostTime, UpdateSettled } from "./events.ts";
import { UpdateTurns } from "./update-turns.ts";

/** A decided call, whose outcome waits for a commit. */
export interface Decision {
  readonly outcome: UpdateSettled;
  readonly isWrite: boolean;
}

interface Batch {
  readonly id: number;
  readonly tenure: string;
  readonly calls: Decision[];
  /** The keys that it writes. */
  readonly keys: ReadonlySet<string>;
}

/** Lasts as long as one opening of the map's ring. */
export interface MapState {
  readonly name: string;
  readonly run: number;
  readonly rule: string;

  // As the leader.
  readonly turns: UpdateTurns;
  /** The latest time from the host, and when it came. */
  time: (HostTime & { readonly at: Instant }) | undefined;
  /** Whether `updatesDue` awaits its `resume`. */
  isDue: boolean;
  /** The tenure in which a commit has proved that this node is the leader and has all records. */
  proven: string | undefined;
  /** The publication in flight. */
  batch: Batch | undefined;
  batches: number;
  /** Whether the last batch had a single call. The next call then does not wait for others to share its commit. */
  wasLone: boolean;
  rows: number;
  /** Under `all`: the call whose write is in flight, and the writes since the last `resume`. */
  writing: UpdateSettled | undefined;
  writes: number;
  /** Under `all`: the keys that were written since the last publication, and when the next is due. */
  readonly unrecorded: Set<string>;
  recordAt: Instant;

  // As a replica.
  /** Committed records that the store does not have yet. */
  readonly waiting: Map<string, Uint8Array>;
  /** The records or the checkpoint that the store is taking. */
  storing: ReadonlyMap<string, Uint8Array> | string | undefined;
  /** `undefined` before the first commit. */
  checkpoints: Checkpoints | undefined;
  /** The checkpoint since which this node has received all records, until the store has it. */
  lacking: string | undefined;
  /** The latest checkpoint in the store, and the changes of the store until then. */
  noted: { readonly checkpoint: string; readonly changes: number } | undefined;
  savedChanges: number;
  pauseMs: number;
  retryAt: Instant;
  /** Whether the host waits for `updatesCurrent`. */
  isAwaited: boolean;
  /** The id of the epoch with which the store marks its own writes. */
  markedEpoch: number | undefined;
  /** The id of the last epoch in which this node has reported that `take` refused a value. */
  reportedEpoch: number | undefined;

  // See `inheritance.ts`.
  /** The `mergedIn` of the epoch for which this node has last pulled. */
  mergedIn: number | undefined;
  hasSeenOtherRule: boolean;
  inheritance: Inheritance | undefined;
}

export interface Inheritance {
  /** Whether a leader has merged the rows of all replicas already, so that its store is enough. */
  readonly isMerged: boolean;
  /** The replicas whose rows have not all arrived; `undefined` before they are asked. */
  pending: readonly string[] | undefined;
  /** When all rows have arrived: the changes of the store that its snapshot must have. */
  changes?: number;
  startedAt: Instant;
  askedAt: Instant;
  checkAt: Instant;
}

/** The protocols below this one. Their state is only read. */
export interface UpdatesParts {
  readonly name: string;
  readonly agreement: Pick<
    AgreementProtocol,
    "name" | "cluster" | "ring" | "mayAct" | "hasReadLease"
  >;
  readonly maps: Pick<AntiEntropy, "name" | "store" | "listedHolders" | "wallMs" | "clusterMs">;
}

/** One input at one map. */
export interface MapStep {
  readonly parts: UpdatesParts;
  readonly map: MapState;
  readonly ring: Readonly<RingState>;
  /** `undefined` until the map has its snapshot and has ended its search. */
  readonly store: MapStore | undefined;
  readonly now: Instant;
  readonly effects: UpperEffects;
}

/** Ids of commands to the store. They are negative, because those of the host are positive. */
export const STORING = -1;
export const WRITING = -2;
export const UNAWAITED = -3;

export function newMapState(name: string, { run, rule }: Readonly<RingState>): MapState {
  return {
    name,
    run,
    rule: String(rule),
    turns: new UpdateTurns(),
    time: undefined,
    isDue: false,
    proven: undefined,
    batch: undefined,
    batches: 0,
    wasLone: false,
    rows: 0,
    writing: undefined,
    writes: 0,
    unrecorded: new Set(),
    recordAt: 0 as Instant,
    waiting: new Map(),
    storing: undefined,
    checkpoints: undefined,
    lacking: undefined,
    noted: undefined,
    savedChanges: 0,
    pauseMs: 0,
    retryAt: NEVER,
    isAwaited: false,
    markedEpoch: undefined,
    reportedEpoch: undefined,
    mergedIn: undefined,
    hasSeenOtherRule: false,
    inheritance: undefined,
  };
}

export function mutate(
  { parts: { maps }, map, now, effects }: MapStep,
  id: number,
  mutation: MapMutation,
  wallMs: number = maps.wallMs(now),
): void {
  effects.command(maps.name, { type: "mutate", id, store: map.name, mutation, wallMs });
}
