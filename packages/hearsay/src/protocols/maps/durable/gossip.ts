/**
 * Committed rows enter the tables here, and go from their writer to the other replicas. Gossip is only for speed: polling finds
 * every row that it misses.
 * @module
 */
import {
  CONTROL_FLOW,
  later,
  MAIN_FLOW,
  MINUTE_MS,
  ROUND_TRIP_MS,
} from "../../../core/kernel/index.ts";
import type { DatabaseRow, PeerId } from "../../../core/kernel/index.ts";
import { databaseMs } from "./calls.ts";
import { notify, workAt } from "./state.ts";
import type { DurableMap, OpenCall, Step } from "./state.ts";
import type { DurableMessage, Rows, SentRow } from "./wire.ts";

/** The shortest time for which deletions are kept, whatever `maps.forgetAfterMs` is. */
export const MIN_KEEP_MS: number = MINUTE_MS;
/** Older gossip is dropped: its writer was paused, and the deletion of its key may be forgotten. */
const GOSSIP_AGE_MS = MIN_KEEP_MS / 4;
/** How long `copies: "all"` waits for a replica, as for other maps. */
const CONFIRM_MS = 3 * ROUND_TRIP_MS;

/** Merges the rows of an answer of the database, which may belong to any maps. */
export function mergeAnswer(
  step: Step,
  call: OpenCall,
  rows: readonly DatabaseRow[],
  nowMs: number,
): void {
  const { state } = step;
  const isFresh = call.generation === state.generation;
  if (!isFresh && nowMs < state.restoredMs) return;
  const own = `${state.run}.`;
  for (const [name, group] of byMap(rows)) {
    const map = state.maps.get(name);
    if (map === undefined) continue;
    const isOwn = ({ writer }: DatabaseRow): boolean => writer.startsWith(own);
    const others = group.filter((row) => !isOwn(row));
    if (call.purpose.type === "write" || call.purpose.type === "read")
      noteUnpolled(step, map, group);
    merge(step, map, others, isFresh, false);
    if (others.length < group.length) merge(step, map, group.filter(isOwn), isFresh, true);
  }
}

/** Sends rows that this node has committed. */
export function spreadRows(step: Step, committed: readonly DatabaseRow[], nowMs: number): void {
  for (const [map, rows] of byMap(committed))
    postToAll(step, map, { type: "rows", map, nowMs, rows });
}

export function onRows(step: Step, { map: name, nowMs, rows }: Rows): void {
  const { state } = step;
  const map = state.maps.get(name);
  // Without a cursor, the load is still to come.
  if (map === undefined || state.polling.cursor === undefined) return;
  if (nowMs >= Math.max(state.restoredMs, databaseMs(step) - GOSSIP_AGE_MS)) {
    noteUnpolled(step, map, rows);
    merge(step, map, rows, false, false);
  } else step.effects.drop("staleRows");
}

/** Posts to the members that have declared this name. */
export function postToAll(step: Step, name: string, message: DurableMessage): void {
  const { parts, state, effects } = step;
  // Messages of the main flow may wait for each other.
  const flow = message.type === "claim" ? CONTROL_FLOW : MAIN_FLOW;
  for (const peer of parts.directory.membersWith("durable", name)) {
    if (state.full.has(peer)) effects.drop("peerFull");
    else effects.post(peer, message, flow);
  }
}

/** Tells the watchers, and a migration, about changed keys. */
export function reportChanges(
  step: Step,
  map: DurableMap,
  keys: readonly string[],
  isLocal: boolean,
): void {
  if (keys.length === 0) return;
  const changes = keys.map((key) => ({ key, values: map.table.values(key) }));
  notify(step, { type: "durableChanged", map: map.name, changes, isLocal });
  if (map.migration?.phase !== "comparing") return;
  for (const key of keys) map.migration[isLocal ? "changed" : "delayed"].add(key);
  if (isLocal) workAt(step, step.now);
}

/** Waits until the other replicas have read all that this node has sent them. */
export function confirm(step: Step, id: number, map: DurableMap): void {
  const { parts, state, now, effects } = step;
  const awaited = new Map<PeerId, string>();
  const unconfirmed = [...map.plain.values()];
  for (const peer of parts.directory.membersWith("durable", map.name)) {
    if (state.full.has(peer)) unconfirmed.push(parts.peers.nameOf(peer));
    else awaited.set(peer, parts.peers.nameOf(peer));
  }
  state.confirmations.set(id, { awaited, unconfirmed, copies: 0 });
  state.timeouts.set(id, later(now, CONFIRM_MS));
  for (const peer of awaited.keys()) effects.flush(peer, id);
  if (awaited.size === 0) endConfirmation(step, id);
}

export function onConfirmed(step: Step, id: number, peer: PeerId): void {
  const confirmation = step.state.confirmations.get(id);
  if (confirmation?.awaited.delete(peer) !== true) return;
  confirmation.copies++;
  if (confirmation.awaited.size === 0) endConfirmation(step, id);
}

export function endConfirmation(step: Step, id: number): void {
  const { confirmations, timeouts } = step.state;
  const confirmation = confirmations.get(id);
  if (confirmation === undefined) return;
  confirmations.delete(id);
  timeouts.delete(id);
  const unconfirmed = [...confirmation.unconfirmed, ...confirmation.awaited.values()];
  notify(step, {
    type: "durableSettled",
    id,
    result: { copies: confirmation.copies, unconfirmed },
  });
}

function noteUnpolled({ now }: Step, map: DurableMap, rows: readonly SentRow[]): void {
  for (const { key, stamp } of rows) {
    if (stamp > (map.table.row(key)?.stamp ?? 0)) map.unpolled.set(key, now);
  }
}

function merge(
  step: Step,
  map: DurableMap,
  rows: readonly SentRow[],
  isFresh: boolean,
  isLocal: boolean,
): void {
  const { table } = map;
  const nowMs = databaseMs(step);
  const keys: string[] = [];
  for (const row of rows) {
    if (table.merge(row, step.state.generation, isFresh, nowMs)) keys.push(row.key);
  }
  reportChanges(step, map, keys, isLocal);
  workAt(step, step.now + Math.ceil(table.nextExpiryMs - nowMs));
}

function byMap(rows: readonly DatabaseRow[]): Map<string, DatabaseRow[]> {
  const groups = new Map<string, DatabaseRow[]>();
  for (const row of rows) {
    const group = groups.get(row.map);
    if (group === undefined) groups.set(row.map, [row]);
    else group.push(row);
  }
  return groups;
}
