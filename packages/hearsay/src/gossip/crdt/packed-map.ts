/**
 * The `LWWMap` of a node, whose values are bytes and whose rows are packed.
 * @module
 */
import { LWWMap } from "./lww-map.ts";
import { PackedRows } from "./packed-rows.ts";
import type { RowTable } from "./row-table.ts";

export class PackedMap extends LWWMap<Uint8Array> {
  protected override createTable(): RowTable<Uint8Array> {
    return new PackedRows(this.replica);
  }
}
