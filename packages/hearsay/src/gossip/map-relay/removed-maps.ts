/**
 * Remembers which writes a node had seen in the maps that it has removed. A removed map had no
 * values, so all these writes are deleted. If a node that was away brings the map back, the new
 * replica starts with this record, and deletes those writes again. The record also has the marker of
 * a destroyed map, which deletes the writes that this node has never seen.
 * @see docs/protocols/map-relay.md#the-first-copy
 * @module
 */
import { stampMs } from "../crdt/index.ts";
import type { DotRuns, Row } from "../crdt/index.ts";
import { markersOf } from "../maps/protocol/index.ts";
import type { MapStore } from "../maps/protocol/index.ts";

/** The limit of all records together, in writers and runs of sequence numbers. */
const TOTAL_WEIGHT = 32_768;
/** This encoded size fits about 700 writers, so that one map cannot displace all other records. */
const RECORD_BYTES = 16_384;

interface MapRecord {
  readonly seen: DotRuns;
  readonly markers: readonly Row<unknown>[];
}

const NO_RECORD: MapRecord = { seen: [], markers: [] };

export class RemovedMaps {
  /** The records by the name of the map, oldest first. */
  private readonly records = new Map<string, MapRecord>();
  private weight = 0;

  /** Called when a replica without values is removed. */
  remember({ name, map, unjudged }: MapStore): void {
    const seen = unjudged.contextWithin(RECORD_BYTES);
    if (seen.length === 0) return;
    const record = { seen, markers: markersOf(map) };
    this.records.set(name, record);
    this.weight += weightOf(record);
    for (const oldest of this.records.keys()) {
      if (this.weight <= TOTAL_WEIGHT) break;
      this.#take(oldest);
    }
  }

  /** Moves the record of a map, if there is one, into the map's new replica. */
  restore({ name, map }: MapStore): void {
    const { seen, markers } = this.#take(name);
    // The replica's first sweep removes a marker that has become too old.
    for (const row of markers) map.mergeRows([row], row.arrived ?? stampMs(row.order));
    map.noteSeen(seen);
  }

  #take(name: string): MapRecord {
    const record = this.records.get(name) ?? NO_RECORD;
    this.records.delete(name);
    this.weight -= weightOf(record);
    return record;
  }
}

function weightOf({ seen, markers }: MapRecord): number {
  return seen.reduce((sum, [, runs]) => sum + 1 + runs.length / 2, markers.length);
}
