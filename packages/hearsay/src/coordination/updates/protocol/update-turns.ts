/**
 * The order in which the leader decides updates, which for each key is the order of their arrival.
 *
 * A caller that reads the values of a key gets the _turn_ on that key, and other callers wait. The
 * turn passes to the next caller when its holder writes, gives it up, or times out.
 *
 * Without turns, n callers would run their functions n²/2 times, and the caller nearest to the
 * leader would always win. A turn is not a lock: the write is still a compare-and-swap, so a late
 * caller does no harm.
 * @module
 */
import {
  Deadlines,
  later,
  LazyMap,
  LazySet,
  RESPONSE_MS,
  stateClass,
} from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { AskedUpdate } from "./compare-and-swap.ts";

export interface UpdateCall {
  readonly id: number;
  /**
   * The name of the calling node. It identifies the caller, because a node has at most one `update`
   * of a key in flight.
   */
  readonly from: string;
  readonly asked: AskedUpdate;
}

/** The queue of waiting calls for one key. */
interface Line {
  current: string | undefined;
  readonly waiting: Map<number, UpdateCall>;
  /** The write of the caller that had the turn. It is decided before the waiting calls. */
  first: UpdateCall | undefined;
}

/**
 * How long other callers wait for the caller that has the turn, and how long if that caller has
 * been too slow before. Both times are well within the 10 s timeout of an update.
 */
const TURN_MS = RESPONSE_MS;
const SLOW_TURN_MS = 4 * RESPONSE_MS;

export class UpdateTurns {
  static {
    stateClass("UpdateTurns", this);
  }

  private readonly lines = new LazyMap<string, Line>();
  /** The keys that have waiting calls, and on which no caller has the turn. */
  private readonly free = new LazySet<string>();
  private readonly ends = new Deadlines<string>();

  /** When the next turn ends. */
  get deadline(): Instant {
    return this.ends.next;
  }

  /** Whether no call waits and no caller has a turn. */
  get isEmpty(): boolean {
    return this.lines.size === 0;
  }

  /** Whether a call for this key is waiting, or a caller has the turn on this key. */
  has(key: string): boolean {
    return this.lines.has(key);
  }

  /** Queues a call that has just arrived. */
  add(call: UpdateCall): void {
    const { from, asked } = call;
    let line = this.lines.get(asked.key);
    if (line === undefined) {
      line = { current: undefined, waiting: new Map(), first: undefined };
      this.lines.set(asked.key, line);
    }
    const endsTurn = line.current === from && "before" in asked && asked.turn !== "none";
    if (endsTurn && asked.turn === undefined) line.first = call;
    else line.waiting.set(call.id, call);
    if (endsTurn || line.current === undefined) this.release(asked.key, line);
  }

  /** Ends the turn of a caller that has given up. */
  pass(from: string, key: string): void {
    const line = this.lines.get(key);
    if (line?.current === from) this.release(key, line);
  }

  cancel(key: string, id: number): void {
    const line = this.lines.get(key);
    if (line === undefined) return;
    line.waiting.delete(id);
    if (line.first?.id === id) line.first = undefined;
    if (line.current === undefined) this.release(key, line);
  }

  /** Ends the turns that have timed out, and returns whether `take` has a call to return. */
  hasNext(now: Instant): boolean {
    for (let key; (key = this.ends.takeDue(now)) !== undefined;) {
      this.release(key, this.lines.get(key) as Line);
    }
    return this.free.size > 0;
  }

  /** Removes and returns the next call to decide. */
  take(): UpdateCall | undefined {
    const [key] = this.free;
    if (key === undefined) return undefined;
    const line = this.lines.get(key) as Line;
    const call = line.first ?? (line.waiting.values().next().value as UpdateCall);
    line.first = undefined;
    line.waiting.delete(call.id);
    // Move the key to the end, so that the keys are served round-robin.
    this.free.delete(key);
    this.release(key, line);
    return call;
  }

  /**
   * Gives the turn to the caller of the call that was taken last, because that caller receives the
   * key's values.
   */
  give({ from, asked }: UpdateCall, now: Instant): void {
    const { key } = asked;
    const line = this.lines.get(key) ?? { current: from, waiting: new Map(), first: undefined };
    line.current = from;
    this.lines.set(key, line);
    this.free.delete(key);
    const isSlow = "before" in asked && asked.isSlow === true;
    this.ends.set(key, later(now, isSlow ? SLOW_TURN_MS : TURN_MS));
  }

  /** Ends all turns, so that `take` returns all waiting calls. */
  releaseAll(): void {
    for (const [key, line] of this.lines) this.release(key, line);
  }

  private release(key: string, line: Line): void {
    if (line.current !== undefined) this.ends.delete(key);
    line.current = undefined;
    if (line.first !== undefined || line.waiting.size > 0) this.free.add(key);
    else {
      this.free.delete(key);
      this.lines.delete(key);
    }
  }
}
