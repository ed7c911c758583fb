/**
 * Turns the events of stores that may mean a loss into `trouble`.
 * @module
 */
import type { HearsayError, Instant } from "../../kernel/index.ts";
import type { MapEvent } from "../../replication/index.ts";
import { ClockReports } from "./clock-reports.ts";
import { fullError, partialError, separatedError, shownName } from "./map-troubles.ts";

export class MapReports {
  readonly clocks: ClockReports;
  readonly #trouble: (error: HearsayError) => void;
  readonly #now: () => Instant;

  constructor(trouble: (error: HearsayError) => void, now: () => Instant) {
    this.clocks = new ClockReports(trouble);
    this.#trouble = trouble;
    this.#now = now;
  }

  /** Returns false for an event of another protocol. */
  report(event: MapEvent): boolean {
    const trouble = this.#trouble;
    if (event.type === "mapClockOff") this.clocks.off(event.offMs);
    else if (event.type === "mapSeparated") trouble(separatedError(event.map, event.addedAgain));
    else if (event.type === "mapPartial") trouble(partialError(event.map, event.lostRows));
    else if (event.type === "mapFromFuture") {
      this.clocks.fromFuture(shownName(event.map), event.rows, this.#now());
    } else if (event.type !== "mapFull") return false;
    else if (event.isFull) trouble(fullError(event.map, event.shortage));
    return true;
  }
}
