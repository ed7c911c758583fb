/**
 * Writes that go out together: a program that writes a thousand keys at once sends few packets, not a thousand.
 *
 *     set a ──▶ sent at once
 *     set b, set c, set b again ──▶ gathered ── spread ──▶ one change with b and c
 *
 * Only keys are kept. What goes out is what the map has at that moment.
 * @module
 */
import type { Field } from "../codec/index.ts";
import type { Row } from "../crdt/index.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";

/** Bytes of a change beside its rows, at most: half of them are for the name of the map. From the wire format. */
const HEAD_BYTES = 144;
/** Bytes that each further writer adds to the context of a change, at most. From the wire format. */
const WRITER_BYTES = 12;

/** What fits into one packet. */
interface Part {
  readonly rows: Row<unknown>[];
  /** Of the writes that wait for copies. */
  readonly tickets: number[];
}

export type SavedGatheredWrites = readonly (readonly [key: string, tickets: readonly number[]])[];

export class GatheredWrites {
  /** By key: the tickets of its writes that wait for copies. */
  readonly #keys = new Map<string, number[] | undefined>();

  add(key: string, ticket: number | undefined): void {
    const tickets = this.#keys.get(key);
    if (ticket === undefined) this.#keys.set(key, tickets);
    else if (tickets === undefined) this.#keys.set(key, [ticket]);
    else tickets.push(ticket);
  }

  /** All of them, in parts that fit into a packet if their rows do. */
  take(
    map: SharedCrdt,
    field: Field<readonly Row<unknown>[]>,
    packetBytes: number,
  ): readonly Part[] {
    const parts: Part[] = [];
    let left = 0;
    let writer = "";
    for (const [key, tickets] of this.#keys) {
      const rows = map.rowsAt(key);
      let bytes = field.sizeOf(rows);
      for (const { replica } of rows) {
        if (replica !== writer) bytes += WRITER_BYTES;
        writer = replica;
      }
      let part = parts.at(-1);
      if (part === undefined || bytes > left) {
        part = { rows: [], tickets: [] };
        parts.push(part);
        left = packetBytes - HEAD_BYTES;
      }
      part.rows.push(...rows);
      if (tickets !== undefined) part.tickets.push(...tickets);
      left -= bytes;
    }
    this.#keys.clear();
    return parts;
  }

  save(): SavedGatheredWrites {
    return Array.from(this.#keys, ([key, tickets = []]) => [key, [...tickets]]);
  }

  restore(saved: SavedGatheredWrites): void {
    for (const [key, tickets] of saved) {
      this.#keys.set(key, tickets.length === 0 ? undefined : [...tickets]);
    }
  }
}
