/**
 * The order in which the leader decides on updates: for each key that of their arrival.
 *
 *     a caller gets the values ──▶ it has the turn, others wait ──it writes, passes, or its time is over──▶ the next one
 *
 * Without turns, n callers would run their functions n²/2 times, and the nearest would always win. A turn is no lock: the
 * write is still a compare-and-swap, so a late caller does no harm.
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
  /** A node has one `update` of a key in flight at a time. */
  readonly from: string;
  readonly asked: AskedUpdate;
}

/** The calls of a key that wait. */
interface Line {
  current: string | undefined;
  readonly waiting: Map<number, UpdateCall>;
  /** The write of the caller that had the turn. */
  first: UpdateCall | undefined;
}

/**
 * How long others wait for the caller that has the turn, and for one that was too slow before. Both
 * are well within the 10 s of an update.
 */
const TURN_MS = RESPONSE_MS;
const SLOW_TURN_MS = 4 * RESPONSE_MS;

export class UpdateTurns {
  static {
    stateClass("UpdateTurns", this);
  }

  private readonly lines = new LazyMap<string, Line>();
  /** Keys with waiting calls, in which no caller has the turn. */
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

  /** Whether a call of this key waits, or a caller has its turn. */
  has(key: string): boolean {
    return this.lines.has(key);
  }

  /** A call has arrived. */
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

  /** A caller gives up. */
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

  /** Ends the turns whose time is over, and returns whether a call can be taken. */
  hasNext(now: Instant): boolean {
    for (let key; (key = this.ends.takeDue(now)) !== undefined;) {
      this.release(key, this.lines.get(key) as Line);
    }
    return this.free.size > 0;
  }

  /** The next call to decide. */
  take(): UpdateCall | undefined {
    const [key] = this.free;
    if (key === undefined) return undefined;
    const line = this.lines.get(key) as Line;
    const call = line.first ?? (line.waiting.values().next().value as UpdateCall);
    line.first = undefined;
    line.waiting.delete(call.id);
    // The key goes behind the others.
    this.free.delete(key);
    this.release(key, line);
    return call;
  }

  /** The call that was taken last gets the values, and with them the turn. */
  give({ from, asked }: UpdateCall, now: Instant): void {
    const { key } = asked;
    const line = this.lines.get(key) ?? { current: from, waiting: new Map(), first: undefined };
    line.current = from;
    this.lines.set(key, line);
    this.free.delete(key);
    const isSlow = "before" in asked && asked.isSlow === true;
    this.ends.set(key, later(now, isSlow ? SLOW_TURN_MS : TURN_MS));
  }

  /** Ends all turns: the calls that wait can be taken. */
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
