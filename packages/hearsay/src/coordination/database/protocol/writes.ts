/**
 * Performs the application's operations. Each key has a queue, and the heads of all queues share
 * one statement.
 *
 *     queue ──▶ attempt ──▶ written                     merge, gossip, resolve
 *                  ▲  ├───▶ the key has another stamp   success if the row is from this write;
 *                  │  │                                 otherwise compute the write again
 *                  └──┴───▶ no reply                    retry the write, which cannot apply twice
 *
 * Even `set` and `delete` are compare-and-swaps against the stamp in the table, so that a statement
 * that commits after its timeout cannot undo a later write.
 *
 * The function of an update runs outside the queue. After a failed compare-and-swap, the key is
 * therefore reserved: the node's other writes wait, and the retry goes first.
 * @module
 */
import { encodeUtf8 } from "../../../core/codec/index.ts";
import { describeThrown, later, NEVER, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { DatabaseRow, PeerId, RowAnswer, RowKey } from "../../../core/kernel/index.ts";
import type { WriteOutcome } from "../../../core/kernel/index.ts";
import { sumOf } from "../../../gossip/maps/protocol/index.ts";
import { postToAll, spreadRows } from "./batches.ts";
import { arrivalMs, callDatabase, databaseMs } from "./calls.ts";
import type { DurableFailure, DurableResult, Version } from "./events.ts";
import { mergeAnswer } from "./gossip.ts";
import { MAX_STATEMENT_BYTES } from "./paging.ts";
import { noteUsedKey } from "./partial.ts";
import { idOf, notify, workAt } from "./state.ts";
import type {
  Attempt,
  DurableMap,
  DurableState,
  KeyQueue,
  OpenCall,
  Pending,
  Step,
} from "./state.ts";
import { MAX_STATEMENT_ROWS } from "./wire.ts";
import type { KeyTurnClaim } from "./wire.ts";

/**
 * The maximum number of concurrent statements of one node for operations on durable maps. Further
 * operations wait, and share the next statement.
 */
const MAX_STATEMENTS = 4;
/**
 * How long a key of a durable map is reserved for the retries of one update, in ms. After that
 * time, the node's other writes continue.
 */
const MAX_RESERVATION_MS = 4 * RESPONSE_MS;
/**
 * After this many failed compare-and-swaps, a `set` writes unconditionally, and an update asks the
 * other replicas to yield.
 */
const STARVING_LOSSES = 2;
/**
 * A replica yields for the duration of this many statements of the starving replica, unless that
 * replica's write arrives earlier.
 */
const YIELD_STATEMENTS = 8;

export function enqueue(step: Step, map: DurableMap, pending: Pending): void {
  const { key, operation } = pending;
  const { operations } = queueOf(step, map, key);
  const isRetry = operation.type === "swap" && operation.losses > 0;
  if (isRetry && map.reserved.has(key)) operations.unshift(pending);
  else operations.push(pending);
}

export function endReservation(step: Step, map: DurableMap, key: string): void {
  if (map.reserved.delete(key) && map.queues.get(key) !== undefined) queueOf(step, map, key);
}

/** Returns the queue of a key, creating it if necessary, and marks the key as due. */
export function queueOf({ state }: Step, map: DurableMap, key: string): KeyQueue {
  let queue = map.queues.get(key);
  if (queue === undefined) {
    queue = {
      map: map.name,
      key,
      operations: [],
      imported: undefined,
      attempt: undefined,
      reads: [],
      isDue: false,
      isBusy: false,
      needsRead: false,
      known: undefined,
      losses: 0,
    };
    map.queues.set(key, queue);
  }
  if (!queue.isBusy) markDue(state, queue);
  return queue;
}

function markDue({ due }: DurableState, queue: KeyQueue): void {
  if (!queue.isDue) due.push(queue);
  queue.isDue = true;
}

function settleOperation(step: Step, { id }: Pending, result: DurableResult): void {
  if (endOperation(step, id)) notify(step, { type: "durableSettled", id, result });
}

export function failOperation(step: Step, { id }: Pending, failure: DurableFailure): void {
  if (endOperation(step, id)) notify(step, { type: "durableSettled", id, failure });
}

/** Returns false if the operation has already timed out. */
function endOperation({ state }: Step, id: number): boolean {
  state.timeouts.delete(id);
  return state.pending.take(id) !== undefined;
}

/** Starts statements for the keys that are due. */
export function flush(step: Step): void {
  const { state } = step;
  while (state.due.size > 0 && state.statements < MAX_STATEMENTS && state.retryAt === NEVER) {
    const writing: KeyQueue[] = [];
    const reading: KeyQueue[] = [];
    let bytes = 0;
    for (let queue; (queue = state.due.shift()) !== undefined;) {
      queue.isDue = false;
      const next = prepare(step, queue);
      if (next === undefined) continue;
      queue.isBusy = true;
      (next === "read" ? reading : writing).push(queue);
      if (next === "write") bytes += queue.attempt?.write.value?.length ?? 0;
      else bytes += state.maps.get(queue.map)?.table.valueBytes(queue.key) ?? 0;
      if (writing.length + reading.length >= MAX_STATEMENT_ROWS || bytes >= MAX_STATEMENT_BYTES)
        break;
    }
    if (writing.length > 0) {
      const attempts = writing.map((queue) => queue.attempt as Attempt);
      for (const attempt of attempts) setMayHaveRun(attempt, true);
      const writes = attempts.map(({ write }) => write);
      state.statements++;
      callDatabase(step, { method: "write", writes }, { type: "write", queues: writing });
    }
    if (reading.length > 0) {
      const keys = reading.map(({ map, key }) => ({ map, key }));
      state.statements++;
      callDatabase(step, { method: "read", keys }, { type: "read", queues: reading });
    }
  }
}

export function onWritten(
  step: Step,
  call: OpenCall,
  queues: readonly KeyQueue[],
  { items, nowMs }: RowAnswer<WriteOutcome>,
): void {
  const rows = items.map(({ row }) => row);
  publish(step, call, queues, rows, nowMs);
  queues.forEach((queue, i) => {
    if (rows[i] === undefined) queue.needsRead = true;
    else onRow(step, call, queue, rows[i], nowMs);
  });
  release(step, queues);
}

export function onRead(
  step: Step,
  call: OpenCall,
  queues: readonly KeyQueue[],
  { items, nowMs }: RowAnswer<DatabaseRow>,
): void {
  const found = queues.length === 1 ? undefined : new Map(items.map((row) => [idOf(row), row]));
  const rows = found === undefined ? items : queues.map((queue) => found.get(idOf(queue)));
  publish(step, call, queues, rows, nowMs);
  queues.forEach((queue, i) => {
    queue.needsRead = false;
    const version = versionOf(rows[i], nowMs);
    for (const read of queue.reads) settleOperation(step, read, { version });
    onRow(step, call, queue, rows[i], nowMs);
  });
  release(step, queues);
}

/** `mayHaveRun` is true if the statement contained writes that may have committed. */
export function onStatementFailed(
  step: Step,
  queues: readonly KeyQueue[],
  mayHaveRun: boolean,
): void {
  for (const queue of queues) {
    const { attempt } = queue;
    queue.known = undefined;
    if (attempt === undefined) continue;
    attempt.isUncertain ||= mayHaveRun;
    setMayHaveRun(attempt, attempt.isUncertain);
    if (attempt.write.stamp !== undefined) continue;
    if (!attempt.isUncertain) queue.attempt = undefined;
    // An unconditional write must not be repeated.
    else if (attempt.write.ifStamp === undefined) queue.needsRead = true;
  }
  release(step, queues);
}

/**
 * Yields a key to another replica whose compare-and-swaps keep failing. The replica with the most
 * failures goes first.
 */
export function onClaim(step: Step, peer: PeerId, claim: KeyTurnClaim): void {
  const { state, parts, now } = step;
  const { map, key, losses, holdMs } = claim;
  const own = state.maps.get(map)?.queues.get(key)?.losses ?? 0;
  if (own > losses || (own === losses && parts.name < parts.peers.nameOf(peer))) return;
  const until = later(now, holdMs);
  state.yielded.set(idOf(claim), { map, key, peer, until });
  workAt(step, until);
}

/** Stops yielding a key, if the key was yielded to this peer. */
export function endYield(step: Step, key: RowKey, peer: PeerId): void {
  const { yielded, maps } = step.state;
  if (yielded.get(idOf(key))?.peer !== peer) return;
  yielded.delete(idOf(key));
  const map = maps.get(key.map);
  if (map?.queues.get(key.key) !== undefined) queueOf(step, map, key.key);
}

/**
 * Decides whether a key needs a write or a read next. Removes the key's queue if no operation is
 * left.
 */
function prepare(step: Step, queue: KeyQueue): "write" | "read" | undefined {
  const { state } = step;
  const map = state.maps.get(queue.map);
  if (map?.queues.get(queue.key) !== queue) return undefined;
  const isOpen = ({ id }: Pending): boolean => state.pending.get(id) !== undefined;
  queue.operations = queue.operations.filter(isOpen);
  queue.reads = [];
  const { attempt, imported, known } = queue;
  queue.known = undefined;
  if (attempt !== undefined) {
    if (attempt.write.stamp !== undefined) return queue.needsRead ? "read" : "write";
    if (attempt.operations.some(isOpen)) return queue.needsRead ? "read" : "write";
    queue.attempt = undefined;
  }
  if (imported !== undefined) {
    queue.imported = undefined;
    queue.attempt = { write: imported, operations: [], sums: [], isUncertain: false };
    return "write";
  }
  const type = queue.operations[0]?.operation.type;
  if (type === undefined) {
    map.queues.take(queue.key);
    if (map.drains.size > 0) workAt(step, step.now);
    return undefined;
  }
  const end =
    type === "swap" ? 1 : queue.operations.findIndex((one) => one.operation.type !== type);
  const operations = queue.operations.slice(0, end < 0 ? undefined : end);
  if (type === "read") {
    queue.reads = operations;
    return "read";
  }
  if (type !== "swap" && map.reserved.has(queue.key)) return undefined;
  if (state.yielded.size > 0 && state.yielded.has(idOf(queue))) return undefined;
  const base = known ?? versionOf(map.table.row(queue.key), databaseMs(step));
  queue.attempt = attemptOf(step, queue, operations, base, known !== undefined);
  if (queue.attempt !== undefined) return "write";
  return queue.needsRead ? "read" : prepare(step, queue);
}

/**
 * Combines consecutive operations of one type into one write. `isCurrent` is true if `base` has
 * just been read from the database.
 */
function attemptOf(
  step: Step,
  queue: KeyQueue,
  all: readonly Pending[],
  base: Version,
  isCurrent: boolean,
): Attempt | undefined {
  const { state } = step;
  const operations: Pending[] = [];
  const sums: number[] = [];
  // An addition keeps the expiry. The database accepts only a time to live, which it counts from
  // the statement's arrival.
  const leftMs = Math.round((base.expiresAt ?? Infinity) - arrivalMs(step));
  let value = leftMs > 0 ? base.value : undefined;
  let ifStamp: number | undefined = base.stamp;
  let ttlMs = leftMs > 0 && leftMs < Infinity ? leftMs : undefined;
  for (const pending of all) {
    const { operation } = pending;
    if (operation.type === "read") continue;
    if (operation.type === "add") {
      try {
        const sum = sumOf(queue.key, value, operation.amount);
        sums.push(sum);
        value = encodeUtf8(String(sum));
      } catch (error) {
        if (!isCurrent) return void (queue.needsRead = true);
        const { message } = describeThrown(error);
        failOperation(step, pending, { code: "ERR_HANDLER", message, mayHaveRun: false });
        continue;
      }
    } else value = operation.value;
    if (operation.type === "swap") [ifStamp, queue.losses] = [operation.ifStamp, operation.losses];
    if (operation.type === "put" && queue.losses >= STARVING_LOSSES) ifStamp = undefined;
    if (operation.type === "add") ttlMs = operation.ttlMs ?? ttlMs;
    else ttlMs = value === undefined ? undefined : operation.ttlMs;
    operations.push(pending);
  }
  if (operations.length === 0) return undefined;
  const { map, key } = queue;
  const writer = `${state.run}.${++state.count}`;
  const write = { map, key, writer, value, ttlMs, ifStamp };
  return { write, operations, sums, isUncertain: false };
}

/**
 * Makes the rows readable on this node, and queues them for the other replicas. This must happen
 * before their writes resolve.
 */
function publish(
  step: Step,
  call: OpenCall,
  queues: readonly KeyQueue[],
  rows: readonly (DatabaseRow | undefined)[],
  nowMs: number,
): void {
  const found: DatabaseRow[] = [];
  const own: DatabaseRow[] = [];
  rows.forEach((row, i) => {
    if (row === undefined) return;
    found.push(row);
    noteUsedKey(step, row);
    if (row.writer === queues[i]?.attempt?.write.writer) own.push(row);
  });
  if (own.length > 0) spreadRows(step, own, nowMs);
  mergeAnswer(step, call, found, nowMs);
}

/** Determines the outcome of a key's attempt from the row that the database has returned. */
function onRow(
  step: Step,
  call: OpenCall,
  queue: KeyQueue,
  row: DatabaseRow | undefined,
  nowMs: number,
): void {
  const { attempt, map, key } = queue;
  const version = versionOf(row, nowMs);
  queue.attempt = undefined;
  if (attempt === undefined) return void (queue.known = version);
  const { write, operations, sums } = attempt;
  if (write.stamp !== undefined) {
    const migration = step.state.maps.get(map)?.migration;
    if (queue.imported === undefined) migration?.importing.delete(key);
    migration?.changed.add(key);
    return workAt(step, step.now);
  }
  if (row?.writer === write.writer) {
    queue.losses = 0;
    step.state.maps.get(map)?.reserved.delete(key);
    operations.forEach((pending, i) => {
      const sum = sums[i];
      settleOperation(step, pending, sum === undefined ? {} : { sum });
    });
  } else if (version.stamp === write.ifStamp) queue.attempt = attempt;
  else if (attempt.isUncertain) {
    const message = `the reply to a write of ${JSON.stringify(key)} in map ${JSON.stringify(map)} was lost, and the key does not have that write now. The write may have happened: read the key before you repeat it`;
    const failure = { code: "ERR_DATABASE", message, mayHaveRun: true } as const;
    for (const pending of operations) failOperation(step, pending, failure);
  } else onLoss(step, call, queue, attempt, version);
}

function onLoss(
  step: Step,
  { sentAt }: OpenCall,
  queue: KeyQueue,
  attempt: Attempt,
  version: Version,
): void {
  const first = attempt.operations[0] as Pending;
  const { map, key } = queue;
  const losses = ++queue.losses;
  queue.known = version;
  setMayHaveRun(attempt, false);
  const computeMs = first.operation.type === "swap" ? first.operation.computeMs : 0;
  if (first.operation.type === "swap") {
    reserve(step, first, computeMs);
    settleOperation(step, first, { version });
  }
  if (first.operation.type === "put" || losses < STARVING_LOSSES) return;
  // A write in flight on another replica can defeat the next attempt, so the function may run
  // twice.
  const ms = Math.ceil(YIELD_STATEMENTS * (step.now - sentAt + 1) * (losses - 1) + 2 * computeMs);
  postToAll(step, map, { type: "claim", map, key, losses, holdMs: Math.min(ms, RESPONSE_MS) });
}

/**
 * Further losses do not extend a reservation, so an update that keeps losing to other replicas
 * cannot starve local writes.
 */
function reserve(step: Step, { id, map, key }: Pending, computeMs: number): void {
  const reserved = step.state.maps.get(map)?.reserved;
  if (reserved?.has(key) !== false || step.state.pending.get(id) === undefined) return;
  const until = later(step.now, Math.min(RESPONSE_MS + 4 * computeMs, MAX_RESERVATION_MS));
  reserved.set(key, until);
  workAt(step, until);
}

function release({ state }: Step, queues: readonly KeyQueue[]): void {
  state.statements--;
  for (const queue of queues) {
    queue.isBusy = false;
    markDue(state, queue);
  }
}

function setMayHaveRun({ operations }: Attempt, mayHaveRun: boolean): void {
  for (const pending of operations) pending.mayHaveRun = mayHaveRun;
}

function versionOf(
  row: Pick<DatabaseRow, "stamp" | "value" | "expiresAt"> | undefined,
  nowMs: number,
): Version {
  const isExpired = (row?.expiresAt ?? Infinity) <= nowMs;
  const value = isExpired ? undefined : row?.value;
  return { stamp: row?.stamp ?? 0, value, expiresAt: value && row?.expiresAt };
}
