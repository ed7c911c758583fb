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
interface Queue {
  current: string | undefined;
  readonly waiting: Map<number, UpdateCall>;
  /**
   * The call that is decided before the waiting calls: the write of the caller that had the turn,
   * or the call that has created the queue.
   */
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

  private readonly queues = new LazyMap<string, Queue>();
  /** The keys that have waiting calls, and on which no caller has the turn. */
  private readonly free = new LazySet<string>();
  private readonly ends = new Deadlines<string>();

  /** When the next turn ends. */
  get deadline(): Instant {
    return this.ends.next;
  }

  /** Whether no call waits and no caller has a turn. */
  get isEmpty(): boolean {
    return this.queues.size === 0;
  }

  /** Whether a call for this key is waiting, or a caller has the turn on this key. */
  has(key: string): boolean {
    return this.queues.has(key);
  }

  /** Queues a call that has just arrived. */
  add(call: UpdateCall): void {
    const { from, asked } = call;
    const queue = this.queues.get(asked.key);
    if (queue === undefined) {
      this.queues.set(asked.key, newQueue(call));
      return void this.free.add(asked.key);
    }
    const endsTurn = queue.current === from && "before" in asked && asked.turn !== "none";
    if (endsTurn && asked.turn === undefined) queue.first = call;
    else queue.waiting.set(call.id, call);
    if (endsTurn || queue.current === undefined) this.release(asked.key, queue);
  }

  /** Ends the turn of a caller that has given up. */
  pass(from: string, key: string): void {
    const queue = this.queues.get(key);
    if (queue?.current === from) this.release(key, queue);
  }

  cancel(key: string, id: number): void {
    const queue = this.queues.get(key);
    if (queue === undefined) return;
    queue.waiting.delete(id);
    if (queue.first?.id === id) queue.first = undefined;
    if (queue.current === undefined) this.release(key, queue);
  }

  /** Ends the turns that have timed out, and returns whether `take` has a call to return. */
  hasNext(now: Instant): boolean {
    for (let key; (key = this.ends.takeDue(now)) !== undefined;) {
      this.release(key, this.queues.get(key) as Queue);
    }
    return this.free.size > 0;
  }

  /** Removes and returns the next call to decide. */
  take(): UpdateCall | undefined {
    const [key] = this.free;
    if (key === undefined) return undefined;
    const queue = this.queues.get(key) as Queue;
    const call = queue.first ?? (queue.waiting.values().next().value as UpdateCall);
    queue.first = undefined;
    queue.waiting.delete(call.id);
    // Move the key to the end, so that the keys are served round-robin.
    this.free.delete(key);
    this.release(key, queue);
    return call;
  }

  /**
   * Gives the turn to the caller of the call that was taken last, because that caller receives the
   * key's values.
   */
  give({ from, asked }: UpdateCall, now: Instant): void {
    const { key } = asked;
    const queue = this.queues.get(key) ?? newQueue(undefined);
    queue.current = from;
    this.queues.set(key, queue);
    this.free.delete(key);
    const isSlow = "before" in asked && asked.isSlow === true;
    this.ends.set(key, later(now, isSlow ? SLOW_TURN_MS : TURN_MS));
  }

  /** Ends all turns, so that `take` returns all waiting calls. */
  releaseAll(): void {
    for (const [key, queue] of this.queues) this.release(key, queue);
  }

  private release(key: string, queue: Queue): void {
    if (queue.current !== undefined) this.ends.delete(key);
    queue.current = undefined;
    if (queue.first !== undefined || queue.waiting.size > 0) this.free.add(key);
    else {
      this.free.delete(key);
      this.queues.delete(key);
    }
  }
}

/** Most queues never have a second call, and so need no hash table. */
function newQueue(first: UpdateCall | undefined): Queue {
  return { current: undefined, waiting: new LazyMap(), first };
}
