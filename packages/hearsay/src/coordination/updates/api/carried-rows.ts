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
import { mutationOf, writeAgreedRows } from "../../../gossip/maps/protocol/index.ts";
import type { MapHost } from "../../../gossip/maps/protocol/index.ts";
import { noop } from "../../../runtime/noop.ts";
import { updatedBytes } from "../protocol/index.ts";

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
    const rows = this.#host.store(this.#store)?.map.rowsAt(key) ?? [];
    return rows.every(({ replica }) => replica === this.#leader) ? "" : this.ofAnswer(key);
  }

  ofAnswer(key: string): string {
    const store = this.#host.store(this.#store);
    const rows = store?.map.rowsAt(key) ?? [];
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
