/**
 * Each replica copies the committed records of a map's ring into its store, and reports which
 * checkpoint the store has reached.
 *
 *     committed records ──the map is ready──▶ store ──with a disk, its snapshot──▶ kept
 *     records that have left the replicated state ──▶ a comparison with the leader ──┘
 *
 * @see coordination/agreement/protocol/consensus/checkpoints.ts
 * @module
 */
import { later, NEVER, NO_PEER } from "../../../core/kernel/index.ts";
import type { CommittedRecords, ReplicatedRecord } from "../../agreement/protocol/index.ts";
import { hasCheckpoint } from "../../../gossip/maps/protocol/index.ts";
import type { MapStore } from "../../../gossip/maps/protocol/index.ts";
import type { UpdatesEvent } from "./events.ts";
import { mutate, STORING, UNAWAITED } from "./map-state.ts";
import type { MapStep } from "./map-state.ts";

/**
 * The bounds of the delay between two checks whether a comparison or a snapshot has finished. The
 * delay doubles, from a local round trip to more than one anti-entropy round.
 */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 1600;
/**
 * A snapshot is written early only if that removes at least one record from the voters' files per
 * this many keys of the map. This keeps a large map from being rewritten for a few updates.
 */
const KEYS_PER_RECORD = 8;

export function takeRecords({ map }: MapStep, committed: CommittedRecords): void {
  const { records, checkpoints, isWhole } = committed;
  for (const { key, value } of records) if (value !== undefined) map.waiting.set(key, value);
  map.checkpoints = checkpoints;
  if (!isWhole) return;
  map.lacking = checkpoints.base;
  // Reset what is known about the store, because the map may have been reopened with a new store.
  map.noted = undefined;
  map.markedEpoch = undefined;
  map.savedChanges = 0;
}

/**
 * Queues the records of an abandoned replicated state, whose rows are merged like those of any
 * other replica. The `~` prefix keeps a record of the new replicated state from replacing them in
 * the queue before they are merged.
 */
export function takeAbandoned({ map }: MapStep, records: readonly ReplicatedRecord[]): void {
  for (const { key, value } of records) if (value !== undefined) map.waiting.set(`~${key}`, value);
}

/** Stores the waiting records and advances the checkpoint, as far as the store currently allows. */
export function storeRecords(step: MapStep): void {
  const { map, store } = step;
  const { checkpoints } = map;
  if (store === undefined || map.storing !== undefined) return;
  if (map.waiting.size > 0) {
    map.storing = [...map.waiting.values()];
    return mutate(step, STORING, { type: "agreed", records: map.storing });
  }
  if (checkpoints === undefined) return;
  const { base, next } = checkpoints;
  if (map.lacking !== undefined) {
    if (!hasCheckpoint(store, map.lacking) && !hasCheckpoint(store, base)) return catchUp(step);
    map.lacking = undefined;
  }
  keep(step, store, next === "" ? base : next);
}

/**
 * Handles the store's response to a mutation. The store rejects records while it has no capacity
 * for them.
 */
export function endStoring(step: MapStep, isDone: boolean): void {
  const { map, store } = step;
  const { storing, waiting } = map;
  map.storing = undefined;
  if (!isDone || store === undefined) return void retryLater(step);
  if (typeof storing === "string") {
    map.noted = { checkpoint: storing, changes: store.changes };
    askForSnapshot(step, store);
  } else if (storing !== undefined) dropStored(waiting, storing);
  storeRecords(step);
}

/** The stored records are the first in the queue, except those that have been replaced since. */
function dropStored(waiting: Map<string, Uint8Array>, stored: readonly Uint8Array[]): void {
  if (waiting.values().every((value, i) => value === stored[i])) return waiting.clear();
  let i = 0;
  for (const [key, value] of waiting) if (value === stored[i++]) waiting.delete(key);
}

/**
 * Whether the store may lack updates from the ring's history, such as updates from before a
 * restart.
 */
export function isBehind({ map, ring }: MapStep): boolean {
  if (map.checkpoints !== undefined) return map.lacking !== undefined || map.waiting.size > 0;
  return (ring.replicated ?? ring.awaited ?? ring.role.leader) !== undefined;
}

function catchUp(step: MapStep): void {
  const { parts, map, ring, effects } = step;
  report(step, undefined);
  if (!retryLater(step)) return;
  const peer = parts.agreement.cluster.peerOf(ring.role.leader ?? "");
  mutate(step, UNAWAITED, { type: "askSeen" });
  const reconcile = { type: "reconcile", id: UNAWAITED, store: map.name };
  effects.command(parts.maps.name, peer === NO_PEER ? reconcile : { ...reconcile, peer });
}

function keep(step: MapStep, store: MapStore, checkpoint: string): void {
  const { map, ring } = step;
  if (checkpoint === "") return;
  if (map.noted?.checkpoint !== checkpoint) {
    map.storing = checkpoint;
    mutate(step, STORING, { type: "checkpoint", checkpoint });
  } else if (ring.disk.isUsed && map.savedChanges < map.noted.changes) {
    if (retryLater(step)) askForSnapshot(step, store, false);
  } else {
    map.pauseMs = 0;
    report(step, checkpoint);
  }
}

function askForSnapshot({ map, ring, effects }: MapStep, store: MapStore, isNew = true): void {
  const records = ring.replicated?.records.size ?? 0;
  // A replica outside the view needs the snapshot urgently, because its admission requires the
  // checkpoint.
  const awaitsAdmission = ring.replicated?.members.every(({ run }) => run !== ring.run) === true;
  const isWorthIt = awaitsAdmission || records * KEYS_PER_RECORD >= store.size;
  const isUrgent = isNew && ring.disk.isUsed && isWorthIt;
  effects.notify<UpdatesEvent>({ type: "snapshotWanted", store: map.name, isUrgent });
}

function report({ parts, ring, effects }: MapStep, checkpoint: string | undefined): void {
  if (ring.wanted.kept === checkpoint || ring.wanted.isClosing) return;
  effects.command(parts.agreement.name, { type: "keep", ring: ring.name, checkpoint });
}

/** Schedules a retry. Returns false if a retry is already scheduled. */
function retryLater({ map, now }: MapStep): boolean {
  if (map.retryAt !== NEVER) return false;
  map.pauseMs = Math.min(Math.max(2 * map.pauseMs, FIRST_PAUSE_MS), LONGEST_PAUSE_MS);
  map.retryAt = later(now, map.pauseMs);
  return true;
}
