/**
 * The state that a node keeps for the updates of one map, as plain data, and `MapStep`, the context
 * in which one input changes that state.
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
  readonly keys: ReadonlySet<string>;
}

/**
 * The state of one map. It is created when the map's ring is opened, and discarded when the ring is
 * closed.
 */
export interface MapState {
  readonly name: string;
  readonly run: number;
  readonly rule: string;

  // The following fields are used while this node is the leader.
  readonly turns: UpdateTurns;
  /** The latest time information from the host, and when it arrived. */
  time: (HostTime & { readonly at: Instant }) | undefined;
  /** Whether `updatesDue` has been emitted, and its `resume` has not arrived yet. */
  isDue: boolean;
  /** The tenure in which a commit has proved that this node is the leader and has all records. */
  proven: string | undefined;
  /** The publication in flight. */
  batch: Batch | undefined;
  batches: number;
  /**
   * Whether the last batch had a single call. The next call then does not wait for others to share
   * its commit.
   */
  wasLone: boolean;
  rows: number;
  /**
   * Under the policy `all`, the outcome of the call whose write is in flight. `writes` counts the
   * writes since the last `resume`.
   */
  writing: UpdateSettled | undefined;
  writes: number;
  /**
   * Under the policy `all`, the keys that were written since the last publication. `recordAt` is
   * the time at which the next publication is due.
   */
  readonly unrecorded: Set<string>;
  recordAt: Instant;

  // The following fields are used on every replica.
  /** Committed records that the store does not have yet. */
  readonly waiting: Map<string, Uint8Array>;
  /** The records or the checkpoint that the store is currently applying. */
  storing: readonly Uint8Array[] | string | undefined;
  /** The ring's checkpoints, or `undefined` before the first commit. */
  checkpoints: Checkpoints | undefined;
  /**
   * The checkpoint that the store must still reach by synchronizing with other replicas, because
   * the ring has sent this node only the records after it. It is `undefined` if the store lacks
   * nothing.
   */
  lacking: string | undefined;
  /** The latest checkpoint in the store, and the store's change count at that point. */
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

  // The following fields belong to `inheritance.ts`.
  /**
   * The leader's term for which this node last pulled rows from other replicas: the current term
   * before `StateEpoch.mergedIn` is committed, and that value afterwards.
   */
  mergedIn: number | undefined;
  hasSeenOtherRule: boolean;
  inheritance: Inheritance | undefined;
}

export interface Inheritance {
  /**
   * Whether a leader has already merged the rows of all replicas, so that pulling from the leader
   * is enough.
   */
  readonly isMerged: boolean;
  /** The replicas whose rows have not all arrived, or `undefined` before the replicas are asked. */
  pending: readonly string[] | undefined;
  /**
   * The store's change count when the last pulled row arrived. The pull is complete when a snapshot
   * contains that many changes.
   */
  changes?: number;
  startedAt: Instant;
  askedAt: Instant;
  checkAt: Instant;
}

/** The protocols on which this protocol is built. It only reads their state. */
export interface UpdatesParts {
  readonly name: string;
  readonly agreement: Pick<
    AgreementProtocol,
    "name" | "cluster" | "ring" | "mayAct" | "hasReadLease"
  >;
  readonly maps: Pick<AntiEntropy, "name" | "store" | "listedReplicas" | "wallMs" | "clusterMs">;
}

/** The context in which one input is processed for one map. */
export interface MapStep {
  readonly parts: UpdatesParts;
  readonly map: MapState;
  readonly ring: Readonly<RingState>;
  /**
   * The map's store. It is `undefined` until the map has loaded its snapshot, and has finished
   * asking the other replicas for its contents.
   */
  readonly store: MapStore | undefined;
  readonly now: Instant;
  readonly effects: UpperEffects;
}

/**
 * The ids of commands to the store. They are negative so that they cannot collide with the host's
 * ids, which are positive.
 */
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
