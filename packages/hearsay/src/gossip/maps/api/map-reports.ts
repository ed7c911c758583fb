/**
 * The errors of maps, and the translation of protocol events that may mean data loss into `trouble`
 * events.
 * @module
 */
import {
  HearsayError,
  later,
  LazyMap,
  LazySet,
  REPORT_INTERVAL_MS,
} from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { IncompleteReason } from "../../anti-entropy/index.ts";
import { adviceFor, readStoreName, storeNameOf } from "../protocol/index.ts";
import type { KindNames, MapEvent, Shortage } from "../protocol/index.ts";

const NAMED_MEMBERS = 5;

export class MapReports {
  /** The offset of this node's clock when the skew was detected, or 0 if the clock is correct. */
  clockOffMs = 0;
  readonly #trouble: (error: HearsayError) => void;
  readonly #now: () => Instant;
  readonly #hasSnapshotFailed: ((store: string) => boolean) | undefined;
  readonly #reportedKinds = new LazySet<string>();
  /** The end of the pause after each recent report of `#oncePerMinute`. */
  readonly #pausedUntil = new LazyMap<string, Instant>();
  #quietUntil = 0 as Instant;

  constructor(
    trouble: (error: HearsayError) => void,
    now: () => Instant,
    hasSnapshotFailed?: (store: string) => boolean,
  ) {
    this.#hasSnapshotFailed = hasSnapshotFailed;
    this.#trouble = trouble;
    this.#now = now;
  }

  /** Returns false for an event of another protocol. */
  report(event: MapEvent): boolean {
    const trouble = this.#trouble;
    if (event.type === "mapClockOff") this.#clockOff(event.offMs);
    else if (event.type === "mapClockSkewed") this.#reportWrongClock(() => skewError(event));
    else if (event.type === "mapSeparated") trouble(separatedError(event.map, event.addedAgain));
    else if (event.type === "mapUnjudged")
      this.#oncePerMinute(`unjudged ${event.map}`, () => unjudgedError(event.map));
    else if (event.type === "mapPartial") this.#partial(event);
    else if (event.type === "mapWaits") trouble(waitingError(event.map, event.members));
    else if (event.type === "mapFromFuture") {
      this.#reportWrongClock(() => fromFutureError(event));
    } else if (event.type !== "mapFull") return false;
    else if (event.isFull) trouble(fullError(event.map, event.shortage));
    return true;
  }

  /** An unreadable local snapshot has already been reported, and is not reported twice. */
  #partial({ map, gap, lostRows }: Extract<MapEvent, { type: "mapPartial" }>): void {
    if (gap === "unread" && this.#hasSnapshotFailed?.(map)) return;
    this.#trouble(partialError(shownName(map), gap, lostRows));
  }

  inDoubt(store: string, missed: readonly string[]): void {
    this.#oncePerMinute(`doubt ${store}`, () => doubtError(store, missed));
  }

  /** A map can be opened for each request, and its old values arrive in many messages. */
  #oncePerMinute(key: string, makeError: () => HearsayError): void {
    const now = this.#now();
    for (const [other, until] of this.#pausedUntil) {
      if (now < until) break;
      this.#pausedUntil.delete(other);
    }
    if (this.#pausedUntil.has(key)) return;
    this.#pausedUntil.set(key, later(now, REPORT_INTERVAL_MS));
    this.#trouble(makeError());
  }

  /** Reports clock skew once, although every open map detects it. */
  #clockOff(offMs: number): void {
    if ((offMs === 0) === (this.clockOffMs === 0)) return;
    this.clockOffMs = offMs;
    if (offMs === 0) return;
    const message = `this machine's clock is ${describeOffset(offMs)} the other nodes, so its maps use their time from now on. Writes before map.ready() may carry the wrong time: they can expire too early or too late, and lose against older values. Synchronize the clocks`;
    this.#trouble(new HearsayError("ERR_CLOCK", message, { received: offMs }));
  }

  /** Reports once a minute, because one wrong clock affects many maps and writes. */
  #reportWrongClock(makeError: () => HearsayError): void {
    const now = this.#now();
    if (now < this.#quietUntil) return;
    this.#quietUntil = later(now, REPORT_INTERVAL_MS);
    this.#trouble(makeError());
  }

  /**
   * Reports that another node uses the name for a different kind of map. Each combination of name
   * and kind is reported once.
   */
  kindDiffers(name: string, ours: KindNames, theirs: KindNames): void {
    const what = storeNameOf(theirs, name);
    if (this.#reportedKinds.has(what)) return;
    this.#reportedKinds.add(what);
    const quoted = JSON.stringify(name);
    const message = `another node shares ${quoted} as ${describeKind(theirs)}, this one as ${describeKind(ours)}: open it as the same kind on all nodes`;
    this.#trouble(
      new HearsayError("ERR_KIND", message, { expected: ours.label, received: theirs.label }),
    );
  }
}

/** Describes a kind for an error message, such as "a counter" or "a map, observed-remove". */
export function describeKind({ label }: KindNames): string {
  return label === "set" || label === "counter" ? `a ${label}` : `a map, ${label}`;
}

export function fullError(store: string, shortage?: Shortage): HearsayError {
  if (shortage !== undefined) {
    const { option, limit, used } = shortage;
    const message = `map ${shownName(store)} is incomplete on this node, which has no room for the writes of others: expected at most twice ${option} (${limit} bytes), got ${used} and more. ${adviceFor(shortage)}`;
    return new HearsayError("ERR_QUEUE_FULL", message, { option, received: used });
  }
  const message = `map ${shownName(store)} has twice as many keys as maps.limits.maxEntries allows: this node accepts no new keys from other nodes until some are deleted`;
  return new HearsayError("ERR_QUEUE_FULL", message, { option: "limits.maxEntries" });
}

export function tooLargeError(store: string, detail: string): HearsayError {
  const message = `map ${shownName(store)} is incomplete on this node, which refuses a value or key of another node as too large (${detail}). Delete that key, or use the same maps.limits.maxValueBytes and maxKeyBytes on every node; agents have the default limits`;
  return new HearsayError("ERR_MESSAGE_TOO_LARGE", message, { option: "limits.maxValueBytes" });
}

function fromFutureError({
  map,
  rows,
}: Extract<MapEvent, { type: "mapFromFuture" }>): HearsayError {
  const message = `${rows} writes of map ${shownName(map)} have a time in the future: the clock of another machine is or was ahead, or this one is behind`;
  return new HearsayError("ERR_CLOCK", message);
}

function skewError({
  map,
  node,
  offMs,
}: Extract<MapEvent, { type: "mapClockSkewed" }>): HearsayError {
  const message = `this machine's clock is ${describeOffset(offMs)} the clock of node ${JSON.stringify(node)}, so keys of map ${JSON.stringify(shownName(map))} can expire too early or too late. Synchronize the clocks`;
  return new HearsayError("ERR_CLOCK", message, { received: Math.round(offMs) });
}

function describeOffset(offMs: number): string {
  return `${Math.round(Math.abs(offMs) / 1000)} s ${offMs > 0 ? "ahead of" : "behind"}`;
}

function unjudgedError(store: string): HearsayError {
  const message = `deleted keys of ${JSON.stringify(shownName(store))} may have returned: a replica or snapshot that was away for a long time has brought old values, and the map no longer remembers their writers. The values were kept, because they may be the only copy. Check the map, and delete such keys again. To prevent this, start long-stopped instances without their snapshots, or raise maps.forgetAfterMs`;
  return new HearsayError("ERR_SEPARATED", message);
}

function separatedError(store: string, addedAgain: number): HearsayError {
  const what = `counter ${shownName(store)}: this node or its snapshot was separated from the others for so long that they have compacted its entries`;
  const kept =
    addedAgain === 0
      ? ""
      : ` The node has reapplied its own additions from that time (${addedAgain}).`;
  const message = `${what}.${kept} Additions that only one side has seen may be lost: check the value`;
  return new HearsayError("ERR_SEPARATED", message);
}

/**
 * The error for a hand-over that no replica has confirmed. `part` comes from `untransferredPart`.
 */
export function noSuccessorError(part: string): HearsayError {
  const message = `a map was closed before another replica confirmed ${part}, so keys may be lost. Check that another replica is reachable and has room`;
  return new HearsayError("ERR_TIMEOUT", message);
}

export function unclaimedVotesError(store: string): HearsayError {
  const message = `this node shuts down while its vote file has updates of map ${JSON.stringify(shownName(store))} that the database may lack. The durable replicas continue without them, so numbers can repeat. Start the old voters with their disks, and open the map there`;
  return new HearsayError("ERR_MEMORY_LOST", message, { received: "restarted" });
}

/** Describes, for an error message, the data that a failed hand-over has not transferred. */
export function untransferredPart(store: string, hasRecentWrite: boolean): string {
  const name = JSON.stringify(shownName(store));
  return hasRecentWrite ? `the latest writes to ${name}` : `the hand-over of ${name}`;
}

/** The error for a map that is ready although its copy may be incomplete. */
export function partialError(
  name: string,
  gap: IncompleteReason = "lost",
  lostRows = 0,
): HearsayError {
  const quoted = JSON.stringify(name);
  if (gap === "full") {
    const message = `${quoted} is incomplete because this node had no room for all of it. Delete keys, or raise maps.maxBytes, maps.maxMapBytes or maps.limits.maxEntries`;
    return new HearsayError("ERR_QUEUE_FULL", message);
  }
  if (gap === "unread") {
    const message = `${quoted} may be incomplete because a member cannot read its snapshot, and no member has a complete copy. That member reports the cause with ERR_SNAPSHOT. Missing keys arrive when the snapshot becomes readable`;
    return new HearsayError("ERR_SNAPSHOT", message);
  }
  const what = lostRows > 0 ? `is ready without about ${lostRows} keys` : "may be incomplete";
  const why =
    gap === "lost"
      ? "a member that may have been its last complete replica was lost before this node had copied it, or the replicas are full"
      : "this node has not reached its seeds or the instances that discovery lists";
  const message = `${quoted} ${what}: ${why}. Missing keys arrive if a replica becomes reachable`;
  return new HearsayError("ERR_SEPARATED", message);
}

export function doubtError(store: string, missed: readonly string[]): HearsayError {
  const named = missed.slice(0, NAMED_MEMBERS).join(", ");
  const message = `${JSON.stringify(shownName(store))} may be incomplete: the last members that had it open (${named}) are unreachable, and may still be writing. Missing keys arrive when they return. If they have stopped for good, remove them with forceLeave()`;
  return new HearsayError("ERR_SEPARATED", message, { received: missed });
}

export function leftError(store: string): HearsayError {
  const message = `${JSON.stringify(shownName(store))} cannot become ready, because this node has left the cluster. Await ready() before you call leave()`;
  return new HearsayError("ERR_STATE", message);
}

function waitingError(store: string, members: readonly string[]): HearsayError {
  const named = members.slice(0, NAMED_MEMBERS).join(", ");
  const message = `ready() of ${JSON.stringify(shownName(store))} has waited a minute for live members that may have the data (${named}), and keeps waiting. Check that they are not blocked, and that TCP and UDP reach them`;
  return new HearsayError("ERR_TIMEOUT", message, { received: members });
}

/** The name under which the application has opened a store, without the kind. */
export function shownName(store: string): string {
  return readStoreName(store)?.name ?? store;
}
