/**
 * The leader of a map's ring decides all calls for the map.
 *
 *     policy `all`   decide ──▶ write to the store ──▶ answer
 *                    (the rows are published later as records, for the next leader)
 *     other policy   decide ──▶ rows as records ──▶ committed ──▶ all replicas merge ──▶ answer
 *     a read         decide ──▶ answer
 *                    (under a read lease; without a lease, a read also waits for a commit)
 *
 * Invariant: with a policy, no row enters a store before it is committed, and each row has a later
 * stamp than the row that it replaces. So neither a deposed leader nor a wrong clock can undo an
 * answer. Calls that arrive during a commit share the next commit.
 * @module
 */
import { describeThrown, later } from "../../../core/kernel/index.ts";
import type { Thrown } from "../../../core/kernel/index.ts";
import { isStateFull, READ_HEARTBEATS } from "../../agreement/protocol/index.ts";
import type { StateEpoch, ReplicatedRecord } from "../../agreement/protocol/index.ts";
import type { Row } from "../../../gossip/crdt/index.ts";
import { MANY_WRITES, writeAgreedRows } from "../../../gossip/maps/protocol/index.ts";
import type { MapStore } from "../../../gossip/maps/protocol/index.ts";
import { decideUpdate } from "./compare-and-swap.ts";
import type { UpdateOutcome } from "./compare-and-swap.ts";
import { epochToCommit, markedName } from "./epochs.ts";
import type { HostTime, UpdateRefusal, UpdatesEvent, UpdateSettled } from "./events.ts";
import { liveValues, ttlOf } from "./live-values.ts";
import { mutate, UNAWAITED, WRITING } from "./map-state.ts";
import type { Decision, MapStep } from "./map-state.ts";
import type { UpdateCall } from "./update-turns.ts";

/** A write of a key that has been decided but not yet committed. */
interface Draft {
  readonly row: Row<unknown>;
  readonly values: readonly Uint8Array[];
}

/**
 * Under the policy `all`, the interval between two publications of rows. Each publication is sent
 * to all replicas.
 */
const RECORD_MS = 100;
/**
 * No further rows are added to a publication beyond this size, which is a quarter of the capacity
 * of the replicated state.
 */
const BATCH_BYTES: number = 4 << 20;
/**
 * Under the policy `all`, the maximum number of writes in one event-loop iteration. That many
 * writes take about a millisecond.
 */
const WRITES_AT_ONCE = 100;

const DEPOSED = "leadership was lost before the update committed";

export function addCall(step: MapStep, call: UpdateCall): void {
  const { id, from, asked } = call;
  const { parts, map, ring, store, effects } = step;
  if ("before" in asked && asked.turn === "pass") {
    map.turns.pass(from, asked.key);
    effects.notify<UpdateSettled>({ type: "updateSettled", id, answer: null });
  } else if (asked.rule !== map.rule) {
    const reason = `${parts.name} has the policy ${map.rule} for this map, and the caller ${asked.rule}`;
    effects.notify(refusedUpdate(id, reason));
  } else if (map.rule === "all" || !("before" in asked) || asked.turn === undefined)
    map.turns.add(call);
  else {
    const isRenewed = asked.turn === "none" && ring.role.lead?.readHeartbeats !== READ_HEARTBEATS;
    if (isRenewed) effects.command(parts.agreement.name, { type: "read", ring: ring.name });
    // A read must not overtake earlier calls for its key.
    const isFirst = !map.turns.has(asked.key) && map.batch?.keys.has(asked.key) !== true;
    if (store !== undefined && isFirst && mayAnswerAlone(step)) {
      effects.notify(read(step, store, call));
    } else map.turns.add(call);
  }
}

function read(step: MapStep, store: MapStore, call: UpdateCall): UpdateSettled {
  const { id, asked } = call;
  // `time` is set, because the command that delivered this call carried it.
  const { wallMs } = step.map.time as HostTime;
  try {
    return {
      type: "updateSettled",
      id,
      answer: decide(step, call, liveValues(step, store, asked, wallMs)).answer,
    };
  } catch (error) {
    return { type: "updateSettled", id, error: describeThrown(error) };
  }
}

/** Whether the store has every update that any leader can have acknowledged by now. */
function mayAnswerAlone(step: MapStep): boolean {
  const { parts, map, ring, now } = step;
  const isComplete = map.waiting.size === 0 && (map.lacking ?? map.inheritance) === undefined;
  if (!isComplete || map.proven !== tenureOf(step, 0) || objection(step) !== undefined)
    return false;
  return parts.agreement.hasReadLease(ring, now);
}

function tenureOf({ ring }: MapStep, cameAt: number): string {
  return `${ring.term} ${ring.role.lead?.electedAt} ${cameAt}`;
}

/**
 * Sends the batched writes to the other replicas. This is called when the next event-loop iteration
 * has begun.
 */
export function resume(step: MapStep): void {
  const { map } = step;
  if (map.writes > 1)
    mutate(step, UNAWAITED, { type: "spread", isMany: map.writes >= MANY_WRITES });
  map.writes = 0;
  map.isDue = false;
}

/** Does as much of the leader's pending work as is currently possible. */
export function lead(step: MapStep, isResumed: boolean): void {
  const { map, ring, store, now } = step;
  if (ring.role.lead === undefined || ring.wanted.isClosing) map.proven = undefined;
  const mustFlush = isResigning(ring) && map.writing === undefined;
  if (now >= map.recordAt || mustFlush) recordWrites(step);
  // The followers wait for this commit before they pull rows, so the leader commits even if no call
  // is waiting.
  const mustCommit = ring.role.lead !== undefined && ring.replicated?.epoch?.mergedIn === 0;
  if (map.turns.isEmpty && !mustCommit) return;
  const reason = objection(step);
  if (reason !== undefined) return refuseAll(step, reason);
  const isBusy = (map.batch ?? map.writing ?? map.storing ?? map.inheritance) !== undefined;
  if (!(map.turns.hasNext(now) || mustCommit) || isBusy || store === undefined) return;
  const { time } = map;
  const hasPolicy = map.rule !== "all";
  const mayBegin = hasPolicy
    ? isResumed || (map.wasLone && !map.isDue)
    : map.writes < WRITES_AT_ONCE;
  if (time?.at !== now || !mayBegin) return askToResume(step);
  // Without a policy there is no lease, and a node that was paused may have been replaced.
  const cameAt = hasPolicy ? 0 : time.cameAt;
  if (cameAt === undefined) return refuseAll(step, `${step.parts.name} was paused`);
  const tenure = tenureOf(step, cameAt);
  if (map.proven !== tenure) publish(step, tenure, [], [], new Set(), epochToCommit(step, store));
  else if (map.lacking !== undefined || map.waiting.size > 0) {
    refuseAll(step, "the leader has not received all earlier updates from the other replicas yet");
  } else if (hasPolicy) commit(step, store, time, tenure);
  else write(step, store, time);
}

/** Called when the publication in flight has committed or has failed. */
export function onRecorded(step: MapStep, isCommitted: boolean): void {
  const { map, now } = step;
  // A commit that completed synchronously does not count, because a loop of updates would then
  // never yield, and would block the process.
  map.wasLone = map.batch?.calls.length === 1 && map.time?.at !== now;
  endBatch(step, isCommitted);
}

/**
 * Answers the calls of the publication in flight. Reads and errors also wait for the commit,
 * because they may be based on uncommitted drafts, or this node may no longer be the leader.
 */
export function endBatch(
  { map, effects }: Pick<MapStep, "map" | "effects">,
  isCommitted: boolean,
): void {
  const { batch } = map;
  if (batch === undefined) return;
  map.batch = undefined;
  if (isCommitted) map.proven = batch.tenure;
  for (const { outcome, isWrite } of batch.calls) {
    effects.notify(isCommitted ? outcome : refusedUpdate(outcome.id, DEPOSED, isWrite));
  }
}

/**
 * Under the policy `all`, answers a call once the store has accepted its write, or has rejected it
 * with `error`.
 */
export function endWrite({ map, effects }: MapStep, error: Thrown | undefined): void {
  const { writing } = map;
  if (writing === undefined) return;
  map.writing = undefined;
  effects.notify<UpdateSettled>(error ? { type: "updateSettled", id: writing.id, error } : writing);
}

/** Under the policy `all`, publishes the current rows of the keys that were written. */
export function recordWrites({ parts, map, ring, store, now, effects }: MapStep): void {
  if (map.unrecorded.size === 0) return;
  const keys = [...map.unrecorded];
  map.unrecorded.clear();
  map.recordAt = later(now, RECORD_MS);
  if (store === undefined || ring.role.lead === undefined || ring.replicated === undefined) return;
  // The rows are still replicated, like those of any other write.
  if (isStateFull(ring.replicated)) return;
  const records: ReplicatedRecord[] = [];
  let bytes = 0;
  for (const key of keys.toReversed()) {
    const record = recordOf(store, key, store.map.rowsAt(key));
    records.push(record);
    if ((bytes += record.value.length) > BATCH_BYTES) break;
  }
  effects.command(parts.agreement.name, { type: "record", ring: ring.name, id: 0, records });
}

export function refuseAll(
  { map, effects }: Pick<MapStep, "map" | "effects">,
  reason: string,
): void {
  map.turns.releaseAll();
  for (let call; (call = map.turns.take()) !== undefined;) {
    effects.notify(refusedUpdate(call.id, reason));
  }
}

export function refusedUpdate(id: number, message: string, hasRun = false): UpdateSettled {
  const code: UpdateRefusal["code"] = hasRun ? "ERR_UNANSWERED" : "ERR_NO_OWNER";
  return { type: "updateSettled", id, refusal: { code, message, hasRun } };
}

function objection({ parts: { name, agreement }, ring, now }: MapStep): string | undefined {
  const isLeader =
    ring.role.lead !== undefined && ring.reported.isEligible && !ring.wanted.isClosing;
  const mayAct = agreement.mayAct(ring.name, now);
  return isLeader && mayAct && !isResigning(ring)
    ? undefined
    : `${name} is not the leader of this map now`;
}

function isResigning({ role }: MapStep["ring"]): boolean {
  return role.lead?.resignsAt !== undefined;
}

function askToResume({ map, effects }: MapStep): void {
  if (map.isDue) return;
  map.isDue = true;
  effects.notify<UpdatesEvent>({ type: "updatesDue", store: map.name });
}

/**
 * Under the policy `all`, answers calls until one of them requires a write. The next call waits
 * until the store has applied that write.
 */
function write(step: MapStep, store: MapStore, { wallMs }: HostTime): void {
  const { map, effects } = step;
  for (let call; (call = map.turns.take()) !== undefined;) {
    const { id } = call;
    const { key } = call.asked;
    try {
      const { answer, isWrite, value } = decide(
        step,
        call,
        liveValues(step, store, call.asked, wallMs),
      );
      const outcome = { type: "updateSettled", id, answer } as const;
      if (!isWrite) {
        effects.notify(outcome);
        continue;
      }
      const pace = map.writes++ === 0 ? "frequent" : "gathered";
      map.writing = outcome;
      map.unrecorded.add(key);
      if (value === undefined) {
        mutate(step, WRITING, { type: "delete", key, awaited: undefined, pace }, wallMs);
      } else {
        const nowMs = step.parts.maps.clusterMs(wallMs, step.now);
        const ttlMs = ttlOf(call.asked, store.map.rowsAt(key), nowMs);
        mutate(step, WRITING, { type: "set", key, value, ttlMs, awaited: undefined, pace }, wallMs);
      }
      return askToResume(step);
    } catch (error) {
      effects.notify<UpdateSettled>({ type: "updateSettled", id, error: describeThrown(error) });
    }
  }
}

function commit(step: MapStep, store: MapStore, { wallMs }: HostTime, tenure: string): void {
  const { map, ring, now } = step;
  if (ring.replicated !== undefined && isStateFull(ring.replicated)) {
    return refuseAll(step, "too many updates wait until all replicas have stored them");
  }
  map.wasLone = false;
  const drafts = new Map<string, Draft>();
  const calls: Decision[] = [];
  const nowMs = step.parts.maps.clusterMs(wallMs, now);
  for (let bytes = 0, call; bytes < BATCH_BYTES && (call = map.turns.take()) !== undefined;) {
    const { id } = call;
    const { key } = call.asked;
    let draft = drafts.get(key);
    try {
      const known = draft?.values ?? liveValues(step, store, call.asked, wallMs);
      const { answer, isWrite, value } = decide(step, call, known);
      if (isWrite) {
        const ttlMs = ttlOf(call.asked, draft ? [draft.row] : store.map.rowsAt(key), nowMs);
        const row = store.draft({ key, value, ttlMs }, nowMs);
        draft = { row, values: value === undefined ? [] : [value] };
        drafts.set(key, draft);
      }
      calls.push({ outcome: { type: "updateSettled", id, answer }, isWrite });
    } catch (thrown) {
      const error = describeThrown(thrown);
      calls.push({ outcome: { type: "updateSettled", id, error }, isWrite: false });
    }
    bytes += key.length + (draft?.values[0]?.length ?? 0);
  }
  // The id `map.run` serves as a writer name that no other writer has. Only the last row of each
  // key gets a sequence number, because every gap in the numbers would cost memory on all replicas.
  const replica = markedName(map.run.toString(36), ring.replicated?.epoch, store);
  const records = Array.from(drafts, ([key, { row }]) => {
    return recordOf(store, key, [{ ...row, replica, number: ++map.rows }]);
  });
  if (records.length > 0 || !mayAnswerAlone(step))
    return publish(step, tenure, records, calls, new Set(drafts.keys()));
  for (const { outcome } of calls) step.effects.notify(outcome);
  if (map.turns.hasNext(now)) askToResume(step);
}

/**
 * Even without records, the commit proves that this node was still the leader after the calls had
 * arrived.
 */
function publish(
  step: MapStep,
  tenure: string,
  records: ReplicatedRecord[],
  calls: Decision[],
  keys: ReadonlySet<string>,
  epoch?: StateEpoch,
): void {
  const { parts, map, ring, effects } = step;
  const id = ++map.batches;
  map.batch = { id, tenure, calls, keys };
  effects.command(parts.agreement.name, { type: "record", ring: ring.name, id, records, epoch });
}

function decide(
  { map, now }: MapStep,
  call: UpdateCall,
  known: readonly Uint8Array[],
): UpdateOutcome {
  const outcome = decideUpdate(call.asked, known);
  if (typeof outcome.answer !== "number" && !outcome.answer.isDone) map.turns.give(call, now);
  return outcome;
}

/**
 * Encodes the rows of a key as a record. The key is prefixed with "=", because agreement reserves
 * the empty key.
 */
function recordOf(
  store: MapStore,
  key: string,
  rows: readonly Row<unknown>[],
): ReplicatedRecord & { readonly value: Uint8Array } {
  return { key: `=${key}`, value: writeAgreedRows(store, rows) };
}
