/**
 * Finds the rows that gossip has missed, with one query a second for the whole cluster.
 *
 *     poller ── changes ──▶ database
 *        └───── polled: cursor, keys and stamps ──▶ follower
 *
 * A follower that has all the listed rows adopts the cursor. A follower that lacks a row, or has
 * missed a message, polls once itself.
 *
 * The poller is the member with the lowest name among those that have a durable map open. A
 * follower that receives nothing from the poller polls by itself, so correctness never depends on
 * which member is the poller.
 * @module
 */
import { later, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type {
  ChangedKey,
  DatabaseRow,
  PeerId,
  RowAnswer,
  DatabaseChanges,
} from "../../../core/kernel/index.ts";
import { postToAll } from "./batches.ts";
import { callDatabase } from "./calls.ts";
import { hasOtherRows } from "./cluster-names.ts";
import { fetchMissing, noteChangedKey } from "./fetching.ts";
import { mergeAnswer, notePolled } from "./gossip.ts";
import { continueLoad, reloadAll } from "./loading.ts";
import { MAX_STATEMENT_BYTES, nextPageRows } from "./paging.ts";
import { tracksKey } from "./partial.ts";
import { idOf, notify } from "./state.ts";
import type { OpenCall, Step } from "./state.ts";
import { MAX_STATEMENT_ROWS } from "./wire.ts";
import type { Polled, RowHead } from "./wire.ts";

/** The result of a poll. It contains whole rows only if the `RowStore` lacks `changedKeys`. */
export type PollAnswer = DatabaseChanges<ChangedKey | DatabaseRow>;

export const POLL_MS: number = RESPONSE_MS;
/**
 * A follower polls by itself if it has received nothing from the poller for this long. It checks
 * every `POLL_MS`, so its rows are at most 3 s old.
 */
const SILENCE_MS = 2 * POLL_MS;
export const CLEAN_UP_MS: number = 10 * POLL_MS;

// The following names are declared in the directory. No map can have such a name.
/**
 * Declared by the nodes that can clean up the database. Ticks need clean-ups even if no map is
 * durable.
 */
const CLEANS = "~database";
/**
 * Declared instead of `CLEANS` by nodes with `maps: false`. Such a node does not know how long to
 * keep tombstones, so it cleans up only if no other node does.
 */
const CLEANS_TICKS = "~ticks";
/** Declared by each node that has a durable map open. */
export const HAS_MAPS = "~maps";

/** Runs every `POLL_MS` while a map is open. */
export function pollIfDue(step: Step): void {
  const { cursor, isBehind, syncedAt } = step.state.polling;
  const isSilent = step.now - syncedAt >= SILENCE_MS;
  if (cursor === undefined || isBehind || isSilent || firstWith(step, HAS_MAPS) === undefined) {
    poll(step);
  }
}

export function cleanerName({ parts }: Step): string {
  return parts.plain === undefined ? CLEANS_TICKS : CLEANS;
}

export function cleanUp(step: Step): void {
  step.state.cleanUpAt = later(step.now, CLEAN_UP_MS);
  const { directory, plain } = step.parts;
  const cleans = (peer: PeerId): boolean => !hasOtherRows(step, peer);
  if (plain === undefined && directory.membersWith("durable", CLEANS).some(cleans)) return;
  if (firstWith(step, cleanerName(step)) !== undefined) return;
  callDatabase(step, { method: "cleanUp", keepMs: step.parts.keepMs }, { type: "background" });
}

/**
 * If there is a backlog, schedules the next clean-up after a pause as long as the last call took,
 * so that clean-ups occupy one connection for only half of the time.
 */
export function onCleanedUp({ state, now }: Step, call: OpenCall, hasBacklog: boolean): void {
  if (hasBacklog) state.cleanUpAt = later(now, Math.max(1, now - call.sentAt));
}

export function poll(step: Step): void {
  const { polling } = step.state;
  if (polling.isBusy) return;
  polling.isBusy = true;
  polling.isBehind = false;
  const { cursor } = polling;
  const request = { method: "changes", cursor, limit: polling.pageRows } as const;
  callDatabase(step, request, { type: "poll", cursor });
}

/** `answer` is `undefined` if the call has failed. */
export function onChanges(
  step: Step,
  call: OpenCall,
  from: string | undefined,
  answer: PollAnswer | undefined,
): void {
  const { state, parts } = step;
  const { polling } = state;
  polling.isBusy = false;
  polling.pageRows = nextPageRows(polling.pageRows, answer?.items);
  if (state.maps.size === 0) return;
  if (answer === undefined) return void (polling.isBehind = true);
  // The node dropped its cursor while the poll was in flight.
  if (from !== polling.cursor) return poll(step);
  const { cursor, nowMs, items, hasMore, isRestored } = answer;
  if (isRestored) {
    announce(step, from, answer);
    return onRestore(step, nowMs);
  }
  // The cursor is so old that the tombstones of later deletions may have been cleaned up.
  if (from !== undefined && nowMs - polling.syncedMs > parts.keepMs / 2) return startOver(step);
  polling.cursor = cursor;
  if (!hasMore) {
    polling.syncedMs = nowMs;
    polling.syncedAt = step.now;
  }
  const rows: DatabaseRow[] = [];
  for (const item of items) {
    if ("writer" in item) rows.push(item);
    else noteChangedKey(step, item);
  }
  mergeAnswer(step, call, rows, nowMs);
  fetchMissing(step);
  notePolled(step, items);
  announce(step, from, answer);
  if (hasMore || polling.isBehind) poll(step);
  if (from === undefined) for (const map of state.maps.values()) continueLoad(step, map);
}

export function onPolled(step: Step, peer: PeerId, message: Polled): void {
  const { state, now } = step;
  const { polling } = state;
  if (polling.cursor === undefined || peer !== firstWith(step, HAS_MAPS)) return;
  const { run, number, nowMs, heads } = message;
  if (message.isRestored && state.restoredMs < message.syncedMs) return onRestore(step, nowMs);
  const isNext = polling.followed?.run === run && polling.followed.number + 1 === number;
  polling.followed = { run, number };
  notePolled(step, heads);
  polling.isBehind ||=
    !isNext ||
    message.isRestored ||
    heads.some(({ map, key, stamp }) => {
      const open = state.maps.get(map);
      return open !== undefined && tracksKey(open, key) && open.table.stamp(key) < stamp;
    });
  if (polling.isBehind) return poll(step);
  if (polling.isBusy) return;
  polling.cursor = message.cursor;
  polling.syncedMs = message.syncedMs;
  polling.syncedAt = now;
  // The time in the message is only a lower bound for the database's clock. The estimate is lowered
  // by 1 ms per message, in case this node's clock runs fast.
  state.origin = Math.max(nowMs - now, (state.origin ?? -Infinity) - 1);
}

/**
 * Rereads the rows that a poll should have returned by now. This is needed because a failover can
 * lose commits that no poll has seen, in which case the cursor stays valid.
 */
export function verifyUnpolled(step: Step): void {
  const { maps, polling } = step.state;
  const heads: RowHead[] = [];
  let bytes = 0;
  for (const { name, table, unpolled } of maps.values()) {
    for (const [key, at] of unpolled) {
      if (heads.length === MAX_STATEMENT_ROWS || bytes >= MAX_STATEMENT_BYTES) break;
      if (polling.syncedAt - at < SILENCE_MS) continue;
      bytes += table.valueBytes(key);
      heads.push({ map: name, key, stamp: table.stamp(key) });
    }
  }
  if (heads.length === 0) return;
  const keys = heads.map(({ map, key }) => ({ map, key }));
  callDatabase(step, { method: "read", keys }, { type: "verify", heads });
}

export function onVerified(
  step: Step,
  call: OpenCall,
  heads: readonly RowHead[],
  { items, nowMs }: RowAnswer<DatabaseRow>,
): void {
  if (call.generation !== step.state.generation) return;
  const stamps = new Map(items.map((row) => [idOf(row), row.stamp]));
  const isLost = (head: RowHead): boolean => {
    const stamp = stamps.get(idOf(head));
    if (stamp !== undefined) return stamp < head.stamp;
    // A missing tombstone is not a loss, because an imported deletion can be old enough to be
    // cleaned up immediately.
    return step.state.maps.get(head.map)?.table.row(head.key)?.value !== undefined;
  };
  if (heads.some(isLost)) onRestore(step, nowMs);
  else notePolled(step, heads);
}

function onRestore(step: Step, nowMs: number): void {
  step.state.restoredMs = nowMs;
  notify(step, { type: "databaseRestored" });
  startOver(step);
}

function startOver(step: Step): void {
  step.state.polling.cursor = undefined;
  reloadAll(step);
  poll(step);
}

function announce(step: Step, from: string | undefined, answer: PollAnswer): void {
  if (firstWith(step, HAS_MAPS) !== undefined) return;
  const { run, polling } = step.state;
  const { cursor, nowMs, items, isRestored } = answer;
  const number = polling.announced.number + (from === polling.announced.cursor ? 1 : 2);
  polling.announced = { cursor, number };
  const heads = items.map(({ map, key, stamp }) => ({ map, key, stamp }));
  const { syncedMs } = polling;
  const message = { run, number, cursor, nowMs, syncedMs, heads, isRestored };
  postToAll(step, HAS_MAPS, { type: "polled", ...message });
}

/**
 * Returns the member with the lowest name among those that have declared `declared`, or `undefined`
 * if this node has the lowest name.
 */
function firstWith(step: Step, declared: string): PeerId | undefined {
  const { name, directory, peers } = step.parts;
  let first: PeerId | undefined;
  let lowest = name;
  for (const peer of directory.membersWith("durable", declared)) {
    if (peers.nameOf(peer) >= lowest || hasOtherRows(step, peer)) continue;
    [first, lowest] = [peer, peers.nameOf(peer)];
  }
  return first;
}
