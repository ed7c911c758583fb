/**
 * This node as the owner of a map's keys: decides on the calls in their turns, and passes the new rows to the map's group.
 *
 *     all        decide ──▶ write to the map ──▶ answer        the rows follow as records, for the next owner
 *     a policy   decide ──▶ rows as records ──▶ committed ──▶ all replicas merge them ──▶ answer
 *
 * With a policy, no row enters a map before it is committed, and each has a later stamp than the one that it replaces. So neither
 * a deposed owner nor a wrong clock can undo an answer. Calls that come during a commit share the next one.
 * @module
 */
import { isLedgerFull } from "../../protocols/locks/agreement/index.ts";
import type { LedgerRecord } from "../../protocols/locks/agreement/index.ts";
import type { Row } from "../../protocols/maps/crdt/index.ts";
import { earlier, later, NEVER } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import {
  decideUpdate,
  UpdateTurns,
  writeAgreedRows,
} from "../../protocols/maps/replication/index.ts";
import type {
  MapStore,
  UpdateCall,
  UpdateOutcome,
} from "../../protocols/maps/replication/index.ts";
import type { Rings } from "../rings/rings.ts";
import { HandlerRefusal } from "../requests/handlers.ts";
import { noop } from "../noop.ts";
import type { MapGroup } from "./map-group.ts";
import type { UpdatedMap } from "./update-ports.ts";

export interface OwnedCall extends UpdateCall {
  /** Whether the caller has given up. */
  isCancelled(): boolean;
  resolve(answer: unknown): void;
  reject(error: unknown): void;
}

/** A key that is decided and not committed yet. */
interface Draft {
  readonly row: Row<unknown>;
  readonly values: readonly Uint8Array[];
}

/**
 * Under `all`, the time between two publications of rows: each goes to all replicas. Ten commits a
 * second at most.
 */
const RECORD_MS = 100;
/** One publication takes no further rows beyond this size. A quarter of what the ledger holds. */
const BATCH_BYTES: number = 4 << 20;

export class UpdateOwner {
  readonly #map: UpdatedMap;
  readonly #replicas: MapGroup;
  readonly #rings: Rings;
  readonly #turns = new UpdateTurns<OwnedCall>();
  /** The term of leadership in which a commit has shown that this node is the owner, and has all that was agreed. */
  #proven: { readonly lead: unknown; readonly cameAt: number } | undefined;
  /** Whether calls wait for a commit, or for the next turn of the event loop. */
  #isBusy = false;
  /** Under `all`: keys that were written since the last publication, and when the next is due. */
  readonly #unrecorded = new Set<string>();
  #recordAt: Instant = 0 as Instant;
  #replica: string | undefined;
  #rows = 0;
  #wakesAt: Instant = NEVER;
  #cancel: () => void = noop;

  constructor(map: UpdatedMap, replicas: MapGroup, rings: Rings) {
    this.#map = map;
    this.#replicas = replicas;
    this.#rings = rings;
    replicas.group.beforeRetiring(() => this.#recordWrites());
    replicas.group.watch(() => {
      if (replicas.group.state?.lead !== undefined) return;
      this.#turns.releaseAll();
      void Promise.resolve().then(() => this.proceed());
    });
  }

  add(call: OwnedCall): void {
    const { from, asked } = call;
    if ("before" in asked && asked.turn === "pass") {
      this.#turns.pass(from, asked.key);
      call.resolve(null);
    } else if (!this.#refuses(call)) this.#turns.add(call);
    if (this.#isBusy) return;
    if (!this.#replicas.hasPolicy) return this.proceed();
    // Calls that come together share a commit, and a program that adds in a loop lets its node answer.
    this.#isBusy = true;
    this.#map.host.nextTurn(() => this.#resume());
  }

  /** Does all that is due. */
  proceed(): void {
    const { group, hasPolicy } = this.#replicas;
    const store = this.#map.ready();
    const now = this.#rings.clock.now();
    const isOwner = group.state?.lead !== undefined;
    if (!isOwner || group.isClosed) this.#refuseAll("this node no longer owns the map's keys");
    else if (this.#isBusy || store === undefined) return;
    else if (!this.#isProven) return this.#prove();
    else if (!this.#replicas.records.isComplete) {
      this.#refuseAll("the owner has not got all earlier updates from the other holders yet");
    } else if (hasPolicy) this.#commit(store, now);
    else this.#write(store, now);
    if (now >= this.#recordAt) this.#recordWrites();
    this.#wakeAt(earlier(this.#turns.deadline, this.#unrecorded.size > 0 ? this.#recordAt : NEVER));
  }

  /** Without a policy, a node that was paused may have been replaced. */
  get #tenure(): { readonly lead: unknown; readonly cameAt: number } {
    const { group, hasPolicy } = this.#replicas;
    return { lead: group.state?.lead, cameAt: hasPolicy ? 0 : this.#rings.joinTime.cameAt };
  }

  get #isProven(): boolean {
    const { lead, cameAt } = this.#tenure;
    return (
      this.#proven !== undefined && this.#proven.lead === lead && this.#proven.cameAt === cameAt
    );
  }

  #prove(): void {
    const tenure = this.#tenure;
    this.#isBusy = true;
    void this.#replicas.group.record([]).then((isCommitted) => {
      if (isCommitted) this.#proven = tenure;
      this.#resume();
    });
  }

  #resume(): void {
    this.#isBusy = false;
    this.proceed();
  }

  #write(store: MapStore, now: Instant): void {
    for (let call; (call = this.#next(now)) !== undefined;) {
      const { key, ttlMs } = call.asked;
      try {
        const { answer, isWrite, value } = this.#decide(call, store.values(key), now);
        const written = isWrite ? this.#map.write(key, value, ttlMs) : undefined;
        if (isWrite) this.#unrecorded.add(key);
        call.resolve(written === undefined ? answer : written.then(() => answer));
      } catch (error) {
        call.reject(error);
      }
    }
  }

  #recordWrites(): void {
    if (this.#unrecorded.size === 0) return;
    const { group } = this.#replicas;
    const { lead, ledger } = group.state ?? {};
    const store = this.#map.ready();
    const keys = [...this.#unrecorded];
    this.#unrecorded.clear();
    this.#recordAt = later(this.#rings.clock.now(), RECORD_MS);
    if (store === undefined || lead === undefined || ledger === undefined) return;
    // The rows still spread as any write does.
    if (isLedgerFull(ledger)) return;
    const records: LedgerRecord[] = [];
    let bytes = 0;
    for (const key of keys.toReversed()) {
      const record = recordOf(store, key, store.map.rowsAt(key));
      records.push(record);
      if ((bytes += record.value.length) > BATCH_BYTES) break;
    }
    void group.record(records);
  }

  #commit(store: MapStore, now: Instant): void {
    const { group } = this.#replicas;
    const ledger = group.state?.ledger;
    if (ledger !== undefined && isLedgerFull(ledger)) {
      return this.#refuseAll("too many updates wait until all holders have stored them");
    }
    const drafts = new Map<string, Draft>();
    const settlers: ((isCommitted: boolean) => void)[] = [];
    for (let bytes = 0, call; bytes < BATCH_BYTES && (call = this.#next(now)) !== undefined;) {
      settlers.push(this.#draft(call, store, drafts, now));
      bytes += call.asked.key.length + (drafts.get(call.asked.key)?.values[0]?.length ?? 0);
    }
    if (settlers.length === 0) return;
    // Only the last row of a key gets a number: each gap would cost all replicas memory.
    const replica = (this.#replica ??= this.#map.newReplica());
    const records = Array.from(drafts, ([key, { row }]) => {
      return recordOf(store, key, [{ ...row, replica, number: ++this.#rows }]);
    });
    this.#isBusy = true;
    void group.record(records).then((isCommitted) => {
      for (const settle of settlers) settle(isCommitted);
      this.#map.host.nextTurn(() => this.#resume());
    });
  }

  /** Returns what settles the call. Reads and errors wait for the commit too: they may rest on other drafts, or on a lost leadership. */
  #draft(
    call: OwnedCall,
    store: MapStore,
    drafts: Map<string, Draft>,
    now: Instant,
  ): (isCommitted: boolean) => void {
    const { key, ttlMs } = call.asked;
    try {
      const known = drafts.get(key)?.values ?? store.values(key);
      const { answer, isWrite, value } = this.#decide(call, known, now);
      if (isWrite) {
        const row = store.draft({ key, value, ttlMs }, this.#map.host.wallMs(), now);
        drafts.set(key, { row, values: value === undefined ? [] : [value] });
      }
      return (isCommitted) => (isCommitted ? call.resolve(answer) : call.reject(deposed(isWrite)));
    } catch (error) {
      return (isCommitted) => call.reject(isCommitted ? error : deposed(false));
    }
  }

  #decide(call: OwnedCall, known: readonly Uint8Array[], now: Instant): UpdateOutcome {
    const outcome = decideUpdate(call.asked, known);
    if (typeof outcome.answer !== "number" && !outcome.answer.isDone) this.#turns.give(call, now);
    return outcome;
  }

  #next(now: Instant): OwnedCall | undefined {
    for (let call; (call = this.#turns.take(now)) !== undefined;) {
      if (call.isCancelled()) call.resolve(null);
      else if (!this.#refuses(call)) return call;
    }
    return undefined;
  }

  #refuses(call: OwnedCall): boolean {
    const reason = this.#replicas.objection(call.asked);
    if (reason !== undefined) call.reject(notOwner(reason));
    return reason !== undefined;
  }

  #refuseAll(reason: string): void {
    this.#turns.releaseAll();
    const now = this.#rings.clock.now();
    for (let call; (call = this.#turns.take(now)) !== undefined;) call.reject(notOwner(reason));
  }

  /** A timer that is too early does no harm, but none may outlive the node. */
  #wakeAt(at: Instant): void {
    const isOver = this.#replicas.group.isClosed;
    if (at >= this.#wakesAt && !isOver) return;
    this.#cancel();
    if (isOver) return;
    this.#wakesAt = at;
    this.#cancel = this.#rings.clock.wake(at, () => {
      this.#wakesAt = NEVER;
      this.proceed();
    });
  }
}

/** Nothing has changed, and the caller asks again. */
export function notOwner(reason: string): HandlerRefusal {
  return new HandlerRefusal("ERR_NO_OWNER", reason, false);
}

function deposed(isWrite: boolean): HandlerRefusal {
  const reason = "leadership was lost before the update committed";
  return isWrite ? new HandlerRefusal("ERR_UNANSWERED", reason, true) : notOwner(reason);
}

/** Prefixes keys with "=": agreement reserves the empty key. */
function recordOf(
  store: MapStore,
  key: string,
  rows: readonly Row<unknown>[],
): LedgerRecord & { readonly value: Uint8Array } {
  return { key: `=${key}`, value: writeAgreedRows(store, rows) };
}
