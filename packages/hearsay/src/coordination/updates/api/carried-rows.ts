/**
 * `set` and `delete` take effect on the caller, and updates on the leader. Gossip is too slow to
 * order them, so an update carries the rows of its key in both directions.
 *
 *     caller ── the call, and the rows that the leader did not write ──▶ merge, decide
 *     merge  ◀───────────── the answer, and the key's rows ───────────── leader
 *
 * Invariant: the node that performs a call has the rows of the caller's earlier calls for that key.
 * Its write therefore gets a later stamp, and replaces those rows in every kind of map. A leader of
 * 0.9 ignores the rows, and answers without any.
 * @module
 */
import { encodeBase64 } from "../../../core/codec/index.ts";
import type { Row } from "../../../gossip/crdt/index.ts";
import { mutationOf, writeAgreedRows } from "../../../gossip/maps/protocol/index.ts";
import type { MapHost } from "../../../gossip/maps/protocol/index.ts";
import { noop } from "../../../runtime/noop.ts";
import { updatedBytes } from "../protocol/index.ts";
import type { AskedUpdate, UpdateSettled } from "../protocol/index.ts";

type Answer = UpdateSettled["answer"];

/** Whether an answer carries the rows of its key, because it confirms a write of another node. */
export function carriesRows(asked: AskedUpdate, answer: Answer): boolean {
  if (asked.rows === undefined || ("turn" in asked && asked.turn !== undefined)) return false;
  return typeof answer === "number" || answer?.isDone === true;
}

/** The caller knows the values of a successful swap. */
export function withoutValues(answer: Answer): Answer {
  return typeof answer === "number" ? answer : { isDone: true, values: [] };
}

/** Rows are base64, and empty if there are none. */
export class CarriedRows {
  readonly #host: MapHost;
  readonly #store: string;
  /** The writer name in the leader's latest answer. */
  #leader: string | undefined;

  constructor(host: MapHost, store: string) {
    this.#host = host;
    this.#store = store;
  }

  /** Returns the rows of a key, unless the leader has written them all. */
  ofCall(key: string): string {
    const rows = this.at(key);
    return rows.every(({ replica }) => replica === this.#leader) ? "" : this.encode(rows);
  }

  at(key: string): readonly Row<unknown>[] {
    return this.#host.store(this.#store)?.map.rowsAt(key) ?? [];
  }

  /** The number of bytes of rows, before base64. */
  sizeOf(rows: readonly Row<unknown>[]): number {
    return this.#host.store(this.#store)?.codec.rows.sizeOf(rows) ?? 0;
  }

  encode(rows: readonly Row<unknown>[]): string {
    const store = this.#host.store(this.#store);
    return store && rows.length > 0 ? encodeBase64(writeAgreedRows(store, rows)) : "";
  }

  /** A store without room refuses the rows. It has reported that, and deletions must still work. */
  merge(rows: string): void {
    const host = this.#host;
    if (rows === "" || host.store(this.#store) === undefined) return;
    const records = [updatedBytes(rows)];
    host.command(mutationOf(host, this.#store, { type: "agreed", records }), noop);
  }

  mergeAnswer(key: string, rows: string): void {
    this.merge(rows);
    const map = this.#host.store(this.#store)?.map;
    const writer = map?.rowsAt(key)[0]?.replica;
    if (writer !== map?.writer) this.#leader = writer;
  }
}
