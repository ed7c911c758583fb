/**
 * The protocol of durable maps. This file dispatches inputs to the parts of the state machine.
 * @module
 */
import { assertNever, earlier, later, NEVER, restoreState } from "../../../core/kernel/index.ts";
import { saveState, wiring } from "../../../core/kernel/index.ts";
import type {
  DatabaseRow,
  DirectoryInput,
  Instant,
  NodeSignal,
} from "../../../core/kernel/index.ts";
import type { PeerId, Rng, RowAnswer, Saved } from "../../../core/kernel/index.ts";
import type { SessionInput, Tenant, TenantInput, TenantWire } from "../../../core/kernel/index.ts";
import type { WriteOutcome } from "../../../core/kernel/index.ts";
import { sendBatches, sendBatchesTo } from "./batches.ts";
import { CALL_TIMEOUT_MS, databaseMs, endCall, noteAnswer, noteFailure } from "./calls.ts";
import { hasOtherRows, namedMembers, reportOtherCluster } from "./cluster-names.ts";
import { DURABLE } from "./events.ts";
import type { DurableCommand } from "./events.ts";
import { fetchMissing, onFetched } from "./fetching.ts";
import { confirm, endConfirmation, MIN_KEEP_MS, onConfirmed, onRows } from "./gossip.ts";
import { reportRemoved } from "./gossip.ts";
import { continueLoad, onPage } from "./loading.ts";
import { describeWait, FAILED_REPLICA_MS, isMigrating, migrate, onMark } from "./migration.ts";
import { onPeerFailed } from "./migration.ts";
import { onRingFound, VOTES_READY_MS } from "./old-votes.ts";
import { holdsPuts, keepsPlainStore } from "./opening.ts";
import { dropUnusedRows, onScanned, scanRows } from "./partial.ts";
import {
  CLEAN_UP_MS,
  cleanUp,
  cleanerName,
  HAS_MAPS,
  onChanges,
  onCleanedUp,
  onPolled,
} from "./polling.ts";
import { poll, POLL_MS, onVerified, pollIfDue, verifyUnpolled } from "./polling.ts";
import type { PollAnswer } from "./polling.ts";
import { declareSchema, reportOtherSchema } from "./schemas.ts";
import { declare, newMap, newState, notify, workAt } from "./state.ts";
import type { DurableMap, DurableParts, DurableState, Pending, Step } from "./state.ts";
import type { DurableTable } from "./table.ts";
import { DURABLE_MESSAGES, MAX_STATEMENT_ROWS } from "./wire.ts";
import type { DurableMessage } from "./wire.ts";
import { endYield, enqueue, flush, onClaim, onRead, onStatementFailed } from "./writes.ts";
import { endReservation, failOperation, onWritten } from "./writes.ts";

type Effects = Step["effects"];

/**
 * The maximum size, in bytes, of committed rows that are queued for one peer. Beyond the limit,
 * further rows are not sent (`peerFull`), and the peer gets them by polling.
 */
const MAX_DURABLE_BACKLOG_BYTES = 16 << 20;
const TWO_32 = 0x1_0000_0000;
const NO_ANSWER = `the database has not answered within ${CALL_TIMEOUT_MS} ms, or this process was paused or overloaded`;

export class DurableProtocol implements Tenant<DurableMessage, DurableCommand> {
  readonly name: string = DURABLE;
  readonly wire: TenantWire<DurableMessage> = wiring({
    messages: DURABLE_MESSAGES,
    sessions: { fullBytes: MAX_DURABLE_BACKLOG_BYTES, acksLate: true },
  });
  readonly #parts: DurableParts;
  private readonly state: DurableState = newState();

  constructor(parts: DurableParts) {
    this.#parts = { ...parts, keepMs: Math.max(parts.keepMs, MIN_KEEP_MS) };
  }

  get deadline(): Instant {
    const { timeouts, callTimeouts, retryAt, tickAt, cleanUpAt, batchesAt } = this.state;
    const timers = Math.min(timeouts.next, callTimeouts.next, batchesAt);
    return Math.min(timers, retryAt, tickAt, cleanUpAt, this.state.workAt) as Instant;
  }

  /** The time at which the maps last caught up with the database. @internal */
  get syncedAt(): number {
    return this.state.polling.syncedAt;
  }

  get holdsMessages(): boolean {
    return this.state.batches.size > 0;
  }

  /** Whether a database statement that performs application operations is in flight. */
  get isBusy(): boolean {
    return this.state.statements > 0;
  }

  /** The estimated memory use of all rows that have a value, excluding the rows of partial maps. */
  get bytes(): number {
    let bytes = 0;
    for (const { table, isPartial } of this.state.maps.values()) {
      if (!isPartial) bytes += table.bytes - table.deletedBytes;
    }
    return bytes;
  }

  /** Like `bytes`, but including tombstones. */
  get totalBytes(): number {
    let bytes = 0;
    for (const { table, isPartial } of this.state.maps.values())
      if (!isPartial) bytes += table.bytes;
    return bytes;
  }

  table(map: string): DurableTable | undefined {
    return this.state.maps.get(map)?.table;
  }

  /** The time on the database's clock, which determines when values expire. */
  databaseMs(now: Instant): number {
    return databaseMs({ state: this.state, now });
  }

  isPartial(map: string): boolean {
    return this.state.maps.get(map)?.isPartial === true;
  }

  isReady(map: string): boolean {
    return this.state.maps.get(map)?.isReady === true;
  }

  /** Whether the table has all rows that were committed before the latest `poll` command. */
  isCaughtUp(map: string): boolean {
    const { maps, missing, polling } = this.state;
    if (polling.isBusy || polling.isBehind || polling.cursor === undefined) return false;
    return maps.get(map)?.load === undefined && !missing.has(map);
  }

  /**
   * Whether the plain store of this map is still being filled from the table, and must not start
   * its search yet.
   */
  isSeeding(map: string): boolean {
    return this.state.maps.get(map)?.migration?.phase === "seeding";
  }

  /**
   * Whether updates of this map are waiting because of replicas without the `durable` option, or
   * because of an import.
   */
  isMigrating(name: string): boolean {
    const map = this.state.maps.get(name);
    return map?.membership === "listed" && isMigrating(this.#parts, map);
  }

  /** The other live members that have this map open, with or without the `durable` option. */
  replicas(name: string): string[] {
    const { directory, peers } = this.#parts;
    const all = [
      ...directory.membersWith("durable", name),
      ...directory.membersWith("store", name),
    ];
    return Array.from(new Set(all), (peer) => peers.nameOf(peer));
  }

  /** The live members that have this map open without the `durable` option. */
  plainReplicas(name: string): string[] {
    const { directory, peers } = this.#parts;
    const stores = directory.membersWith("store", name);
    if (stores.length === 0) return [];
    const durable = new Set(directory.membersWith("durable", name));
    return stores.filter((peer) => !durable.has(peer)).map((peer) => peers.nameOf(peer));
  }

  /**
   * The live members that write this map to different database rows than this node does, or would
   * do so if they opened the map.
   */
  foreignReplicas(name: string): string[] {
    const step = { parts: this.#parts };
    const { directory, peers } = step.parts;
    const replicas = directory
      .membersWith("durable", name)
      .filter((peer) => hasOtherRows(step, peer));
    return Array.from(new Set([...replicas, ...namedMembers(step)]), (peer) => peers.nameOf(peer));
  }

  /** Whether another live member has this map open with the `durable` option. */
  isListed(name: string): boolean {
    return this.#parts.directory.membersWith("durable", name).length > 0;
  }

  handle(
    input: TenantInput<DurableMessage, DurableCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const { state } = this;
    const step = { parts: this.#parts, state, now, effects };
    if (input.type === "start") {
      state.run = [0, 0, 0].map(() => rng.below(TWO_32).toString(36)).join("");
      state.cleanUpAt = later(now, CLEAN_UP_MS);
      declareSchema(step);
      declare(step, cleanerName(step), true);
    } else if (input.type === "command") onCommand(step, input.command);
    else if (input.type === "timeout") onTimeout(step);
    else if (input.type === "signal") onSignal(step, input.signal);
    else if (input.type !== "message") return;
    else if (input.isPosted === true) onMessage(step, input.peer, input.message);
    else effects.drop("notLinked");
  }

  handleSession(input: SessionInput, now: Instant, _rng: Rng, effects: Effects): void {
    const { state } = this;
    if (input.type === "flushed") {
      onConfirmed({ parts: this.#parts, state, now, effects }, input.ticket, input.peer);
    } else if (input.type === "sessionFull") state.full.add(input.peer);
    else state.full.delete(input.peer);
    if (input.type !== "sessionDown" || input.reason !== "refused") return;
    state.exited.add(input.peer);
    state.failed.delete(input.peer);
  }

  releaseMessages(peer: PeerId, now: Instant, effects: Effects): void {
    sendBatchesTo({ parts: this.#parts, state: this.state, now, effects }, peer);
  }

  handleDirectory(input: DirectoryInput, now: Instant, _rng: Rng, effects: Effects): void {
    const { state } = this;
    const step = { parts: this.#parts, state, now, effects };
    if (input.type !== "changed" && input.type !== "settled") return;
    if (state.maps.size > 0) workAt(step, now);
    if (input.type !== "changed" || !input.isOpen) return;
    for (const map of input.names) {
      const known = state.maps.get(map);
      // The plain store must be open before a new plain replica requests its contents.
      if (known !== undefined && input.kind === "store") migrate(step, known);
      if (known !== undefined || input.kind !== "durable") continue;
      if (map.startsWith("~")) reportOtherSchema(step, input.peer, map);
      else if (!keepsPlainStore(step, input.peer, map))
        notify(step, { type: "durableUnknown", map });
    }
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }
}

function onCommand(step: Step, command: DurableCommand): void {
  const { state, now } = step;
  if (command.type === "flush") return flush(step);
  if (command.type === "poll") {
    state.polling.isBehind = true;
    return poll(step);
  }
  if (command.type === "open") return open(step, command.map, command.isPartial === true);
  if (command.type === "answered") return onAnswer(step, command.call, command.answer);
  if (command.type === "failed") {
    return onFailure(step, command.call, command.message, command.mayHaveRun);
  }
  const map = state.maps.get(command.map);
  if (map === undefined) return;
  switch (command.type) {
    case "operate": {
      const { id, key, operation, timeoutMs } = command;
      const pending = { id, map: map.name, key, operation, timeoutMs, mayHaveRun: false };
      state.pending.set(id, pending);
      state.timeouts.set(id, later(now, timeoutMs));
      const mustWait = map.blocked.size > 0 || isMigrating(step.parts, map);
      if (operation.type === "put" ? holdsPuts(step, map) : mustWait) map.blocked.add(pending);
      else enqueue(step, map, pending);
      return;
    }
    case "abandonUpdate":
      endReservation(step, map, command.key);
      return flush(step);
    case "scan":
      return scanRows(step, command.id, map.name, command.after);
    case "confirm":
      return confirm(step, command.id, map);
    case "close":
      return close(step, map);
    case "drain":
      map.drains.set(command.id, later(now, command.timeoutMs));
      break;
    case "stored": {
      const { hasSnapshot, hasDisk, foundedMs } = command;
      map.disks = hasDisk ? "unknown" : "none";
      map.needsImport = hasSnapshot || foundedMs !== undefined;
      const readyAt = later(now, VOTES_READY_MS);
      if (foundedMs !== undefined)
        map.votes = { foundedMs, readyAt, isDue: true, isConfirmed: false };
      return;
    }
    case "contacted":
    case "joined":
      if (map.membership === "unknown" || map.membership === "contacted")
        map.membership = command.type;
      break;
    case "ringFound":
      onRingFound(step, map);
      break;
    case "votesConfirmed":
      if (map.votes !== undefined) map.votes.isConfirmed = true;
      break;
    case "snapshotSought":
      map.needsImport ||= map.migration === undefined;
      break;
    case "plainReady":
      if (map.migration?.phase !== "searching") break;
      map.migration.phase = "found";
      // If this node is shutting down, the search is inconclusive, because the other instances may
      // have stopped just before it.
      map.migration.isInconclusive ||= command.isNodeEnding;
      break;
    case "plainChanged":
      if (map.migration?.phase !== "comparing") return;
      for (const key of command.keys) map.migration.changed.add(key);
      break;
    default:
      assertNever(command);
  }
  workAt(step, now);
}

function open(step: Step, name: string, isPartial: boolean): void {
  const { state, now } = step;
  if (state.maps.has(name)) return;
  const map = newMap(name, ++state.count, isPartial);
  state.maps.set(name, map);
  declare(step, name, true);
  if (state.maps.size > 1) return continueLoad(step, map);
  declare(step, HAS_MAPS, true);
  state.tickAt = later(now, POLL_MS);
  poll(step);
}

function close(step: Step, { name }: DurableMap): void {
  const { state } = step;
  state.maps.delete(name);
  state.missing.delete(name);
  declare(step, name, false);
  for (const [id, { map }] of state.pending.entries()) {
    if (map !== name) continue;
    state.pending.take(id);
    state.timeouts.delete(id);
  }
  if (state.maps.size > 0) return;
  declare(step, HAS_MAPS, false);
  state.tickAt = NEVER;
  state.polling.cursor = undefined;
}

function onMessage(step: Step, peer: PeerId, message: DurableMessage): void {
  if (hasOtherRows(step, peer)) return step.effects.drop("otherSchema");
  if (message.type === "polled") return onPolled(step, peer, message);
  if (message.type === "claim") return onClaim(step, peer, message);
  onRows(step, message);
  if (step.state.yielded.size === 0) return;
  for (const { key } of message.rows) endYield(step, { map: message.map, key }, peer);
  flush(step);
}

function onAnswer(step: Step, id: number, answer: unknown): void {
  const { state, now } = step;
  // Reject a late response. If this process was paused, the rows may be older than deletions whose
  // tombstones are already gone.
  if (now >= state.callTimeouts.get(id)) return onFailure(step, id, NO_ANSWER, true);
  const call = endCall(step, id);
  if (call === undefined) return;
  if (call.purpose.type === "background") return onCleanedUp(step, call, answer === true);
  const { purpose } = call;
  const rows = answer as RowAnswer<DatabaseRow>;
  noteAnswer(step, call, rows.nowMs);
  if (purpose.type === "poll") onChanges(step, call, purpose.cursor, answer as PollAnswer);
  else if (purpose.type === "fetch") onFetched(step, call, purpose.heads, rows);
  else if (purpose.type === "verify") onVerified(step, call, purpose.heads, rows);
  else if (purpose.type === "scan") onScanned(step, purpose.id, rows);
  else if ("queues" in purpose) {
    if (purpose.type === "read") onRead(step, call, purpose.queues, rows);
    else onWritten(step, call, purpose.queues, answer as RowAnswer<WriteOutcome>);
  } else {
    const map = state.maps.get(purpose.map);
    if (map?.opening !== purpose.opening) return;
    if (purpose.type === "load") onPage(step, map, call, purpose.limit, rows);
    else if (purpose.type === "readMark") onMark(step, map, purpose, rows.items);
    else {
      const outcomes = (answer as RowAnswer<WriteOutcome>).items;
      onMark(
        step,
        map,
        purpose,
        outcomes.flatMap(({ row }) => row ?? []),
      );
    }
    migrate(step, map);
  }
  flush(step);
}

function onFailure(step: Step, id: number, message: string, mayHaveRun: boolean): void {
  const call = endCall(step, id);
  if (call === undefined) return;
  const { purpose } = call;
  if (purpose.type === "background") return notify(step, { type: "databaseFailing", message });
  noteFailure(step, message);
  // A single failure is retried silently. Only a lasting outage is reported.
  if (step.now - (step.state.outage?.since ?? step.now) >= POLL_MS) {
    notify(step, { type: "databaseFailing", message });
  }
  if (purpose.type === "poll") onChanges(step, call, purpose.cursor, undefined);
  else if (purpose.type === "fetch") onFetched(step, call, purpose.heads, undefined);
  else if ("queues" in purpose) {
    onStatementFailed(step, purpose.queues, mayHaveRun && purpose.type === "write");
  } else if (purpose.type === "scan") {
    const failure = { code: "ERR_DATABASE", message, mayHaveRun: false } as const;
    notify(step, { type: "durableSettled", id: purpose.id, failure });
  } else if (purpose.type !== "verify") {
    const map = step.state.maps.get(purpose.map);
    if (map?.opening !== purpose.opening) return;
    if (purpose.type === "load") onPage(step, map, call, purpose.limit, undefined);
    else onMark(step, map, purpose, undefined);
  }
}

function onSignal(step: Step, signal: NodeSignal): void {
  const { failed, exited } = step.state;
  const { type, peer } = signal;
  if (type !== "peerUp" && type !== "peerDown" && type !== "processExited") return;
  if (type === "peerUp") reportOtherCluster(step, [peer]);
  const hasFailed = signal.type === "peerDown" && signal.reason === "failed";
  if (hasFailed && !exited.has(peer)) failed.set(peer, step.now);
  else failed.delete(peer);
  if (type === "processExited") exited.add(peer);
  else exited.delete(peer);
  if (hasFailed) for (const map of step.state.maps.values()) onPeerFailed(step, map, peer);
  if (step.state.maps.size > 0) workAt(step, step.now);
}

function onTimeout(step: Step): void {
  const { state, now } = step;
  for (let call; (call = state.callTimeouts.takeDue(now)) !== undefined;) {
    notify(step, { type: "databaseCallEnded", call });
    onFailure(step, call, NO_ANSWER, true);
  }
  for (let id; (id = state.timeouts.takeDue(now)) !== undefined;) {
    const pending = state.pending.get(id);
    if (pending === undefined) endConfirmation(step, id);
    else timeOut(step, pending);
  }
  if (now >= state.batchesAt) sendBatches(step);
  if (now >= state.cleanUpAt) {
    // Check periodically, because there is no signal when a member restarts with another cluster
    // name.
    reportOtherCluster(step, step.parts.directory.members);
    cleanUp(step);
  }
  if (now < earlier(earlier(state.retryAt, state.tickAt), state.workAt)) return;
  if (now >= state.retryAt) state.retryAt = NEVER;
  if (now >= state.tickAt) tick(step);
  state.workAt = NEVER;
  for (const yielded of state.yielded.values()) {
    if (now >= yielded.until) endYield(step, yielded, yielded.peer);
    else workAt(step, yielded.until);
  }
  for (const map of state.maps.values()) work(step, map);
  fetchMissing(step);
  forgetDeletions(step);
  flush(step);
}

function tick(step: Step): void {
  const { state, now } = step;
  state.tickAt = later(now, POLL_MS);
  pollIfDue(step);
  verifyUnpolled(step);
  for (const [peer, at] of state.failed)
    if (now - at >= FAILED_REPLICA_MS) state.failed.delete(peer);
  for (const { migration, votes } of state.maps.values()) {
    if (votes !== undefined) votes.isDue = true;
    for (const key of migration?.delayed ?? []) migration?.changed.add(key);
    migration?.delayed.clear();
  }
}

/**
 * Removes old tombstones. Safety requires a tombstone only for `MIN_KEEP_MS`, because the database
 * also keeps the deletion. After that time, the tombstone only saves a round trip if its key is
 * written again.
 */
function forgetDeletions(step: Step): void {
  const { state, parts, now } = step;
  const { maxBytes = Infinity, maxMapBytes = Infinity } = parts.limits;
  let total = 0;
  for (const { table } of state.maps.values()) total += table.deletedBytes;
  for (const { table } of state.maps.values()) {
    const lacksCapacity = total > maxBytes / 4 || table.deletedBytes > maxMapBytes / 4;
    const beforeMs = databaseMs(step) - (lacksCapacity ? MIN_KEEP_MS : parts.keepMs);
    if (table.forget(beforeMs, MAX_STATEMENT_ROWS)) workAt(step, now + 1);
  }
}

function work(step: Step, map: DurableMap): void {
  const { now } = step;
  const nowMs = databaseMs(step);
  dropUnusedRows(step, map);
  reportRemoved(step, map, map.table.expire(nowMs, MAX_STATEMENT_ROWS));
  workAt(step, now + Math.max(1, Math.ceil(map.table.nextExpiryMs - nowMs)));
  for (const [key, until] of map.reserved) {
    if (now >= until) endReservation(step, map, key);
    else workAt(step, until);
  }
  continueLoad(step, map);
  migrate(step, map);
  const left = map.queues.size + map.blocked.size + (map.migration?.changed.size ?? 0);
  for (const [id, at] of map.drains) {
    if (left > 0 && now < at) workAt(step, at);
    else {
      map.drains.delete(id);
      sendBatches(step);
      notify(step, { type: "durableSettled", id, result: { isDrained: left === 0 } });
    }
  }
}

function timeOut(step: Step, pending: Pending): void {
  const { key, operation, timeoutMs, mayHaveRun } = pending;
  const map = step.state.maps.get(pending.map) as DurableMap;
  const verb = operation.type === "read" ? "read" : "write";
  const what = `the ${verb} of ${JSON.stringify(key)} in map ${JSON.stringify(map.name)} timed out after ${timeoutMs} ms`;
  // During an outage, report the database as the cause, because without it a node can neither join
  // nor finish a migration.
  if (map.blocked.delete(pending) && step.state.outage === undefined) {
    const message = `${what}, and did not run: ${describeWait(step, map)}`;
    return failOperation(step, pending, { code: "ERR_TIMEOUT", message, mayHaveRun });
  }
  const why = step.state.outage?.message ?? "the database is slow, or the key is contended";
  const advice = mayHaveRun
    ? "The write may have happened: read the key before you repeat it"
    : "Nothing was written, so it is safe to repeat";
  const message = `${what}: ${why}. ${advice}`;
  failOperation(step, pending, { code: "ERR_DATABASE", message, mayHaveRun });
}
