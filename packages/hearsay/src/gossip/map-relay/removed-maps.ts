/**
 * Remembers which writes a node had seen in the maps that it has removed. A removed map had no
 * values, so all these writes are deleted. If a node that was away brings the map back, the new
 * replica starts with this record, and deletes those writes again.
 * @see docs/protocols/map-relay.md#the-first-copy
 * @module
 */
import type { DotRuns } from "../crdt/index.ts";
import type { MapStore } from "../maps/protocol/index.ts";

/** The limit of all records together, in writers and runs of sequence numbers. */
const TOTAL_WEIGHT = 32_768;
/** This encoded size fits about 700 writers, so that one map cannot displace all other records. */
const RECORD_BYTES = 16_384;

export class RemovedMaps {
  /** The records by the name of the map, oldest first. */
  private readonly records = new Map<string, DotRuns>();
  private weight = 0;

  /** Called when a replica without values is removed. */
  remember({ name, unjudged }: MapStore): void {
    const seen = unjudged.contextWithin(RECORD_BYTES);
    if (seen.length === 0) return;
    this.records.set(name, seen);
    this.weight += weightOf(seen);
    for (const oldest of this.records.keys()) {
      if (this.weight <= TOTAL_WEIGHT) break;
      this.#take(oldest);
    }
  }

  /** Moves the record of a map, if there is one, into the map's new replica. */
  restore({ name, map }: MapStore): void {
    map.noteSeen(this.#take(name));
  }

  #take(name: string): DotRuns {
    const seen = this.records.get(name) ?? [];
    this.records.delete(name);
    this.weight -= weightOf(seen);
    return seen;
  }
}

function weightOf(seen: DotRuns): number {
  return seen.reduce((sum, [, runs]) => sum + 1 + runs.length / 2, 0);
}
