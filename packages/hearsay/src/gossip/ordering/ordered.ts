/**
 * FIFO order for each sender: all nodes deliver a node's publications in the order in which it
 * published them.
 *
 *     received   1  2     4  5  3
 *     delivered  1  2  .  .  .  3 4 5            if 3 arrives in time
 *     or         1  2  .  .  .  skipped 3, 4 5   after `waitMs`, or if too much is held back
 *
 * Either all topics are ordered, or only the topics that an `order` command has named. Messages on
 * other topics are not held back.
 *
 * Guarantee: within one process of one origin, a publication is never delivered after a later
 * publication. If the node stops waiting for a publication, it emits the event `skipped`, and drops
 * the publication if it arrives later. There is no order between origins. `Ordered` does not
 * recover lost messages; to recover them, put `Repaired` between `Ordered` and the inner protocol.
 *
 * `Ordered` wraps any broadcast protocol, and sends no messages of its own.
 * @module
 */
import {
  Deadlines,
  earlier,
  later,
  LazyMap,
  NEVER,
  ORIGIN_SILENT_MS,
  restoreState,
  saveState,
  wiring,
} from "../../core/kernel/index.ts";
import type {
  Command,
  Instant,
  Message,
  NodeEvent,
  Rng,
  Saved,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import type { Broadcaster } from "../broadcast/broadcaster.ts";
import { InterceptedEffects } from "../broadcast/intercepted-effects.ts";
import { storedSizeOf } from "../broadcast/publication.ts";
import type { Delivered, FetchedPublication, PublishCommand } from "../broadcast/publication.ts";
import { resolveOrderOptions } from "./config.ts";
import type { OrderOptions } from "./config.ts";

/** A command that sets whether messages on a topic are delivered in order. */
export interface OrderCommand extends Command {
  readonly type: "order";
  readonly topic: string;
  readonly isOrdered: boolean;
  /** Whether the topic's subscribers also want earlier publications. */
  readonly history: boolean;
}

/** Messages from a publisher are missing, and the node has stopped waiting for them. */
export interface Skipped extends NodeEvent {
  readonly type: "skipped";
  readonly origin: string;
  readonly epoch: number;
  readonly from: number;
  readonly to: number;
  /**
   * The topic of the missing messages. It is set when a node's topic emits the event, but not when
   * the `Ordered` protocol does, because `Ordered` does not know the topic.
   */
  readonly topic?: string;
  readonly count?: number;
}

/** The publications of one origin that are held until an earlier publication arrives. */
interface OriginBuffer {
  readonly epoch: number;
  /** The number of the next publication to deliver. */
  next: number;
  /** The time at which the origin's latest message arrived. */
  at: Instant;
  /**
   * The held publications by number. The value is `undefined` if the publication has already been
   * delivered because its topic is not ordered.
   */
  readonly held: Map<number, Delivered | undefined>;
}

/**
 * The wait at the first gap of a new origin, if only named topics are ordered. The wait is short,
 * because neighbours keep only recent publications. It covers the repair with a new neighbour and,
 * if history is wanted, one regular repair round of 2 s.
 */
const FIRST_WAIT_MS = 250;
const HISTORY_WAIT_MS = 2500;
export class Ordered<M extends Message> implements Broadcaster<M> {
  readonly name: string;
  readonly wire: TenantWire<M>;
  private readonly inner: Broadcaster<M>;
  readonly #options: Required<OrderOptions>;
  /** The buffer of each origin, ordered from the least to the most recently active origin. */
  private readonly buffers = new LazyMap<string, OriginBuffer>();
  /**
   * The ordered topics, if only named topics are ordered. The value says whether the topic's
   * history is wanted.
   */
  private readonly named = new LazyMap<string, boolean>();
  /**
   * For each origin with a gap, the time at which the node stops waiting. The gap with the longest
   * wait comes first.
   */
  private readonly gaps = new Deadlines<string>();
  readonly #intercepted: InterceptedEffects<M>;
  private heldCount = 0;
  private heldBytes = 0;
  /** The time of the current input. */
  #now = 0 as Instant;
  #effects: TenantEffects<M> | undefined;

  constructor(inner: Broadcaster<M>, options: OrderOptions = {}) {
    this.name = inner.name;
    this.wire = wiring(inner.wire);
    this.inner = inner;
    this.#options = resolveOrderOptions(options);
    this.#intercepted = new InterceptedEffects<M>((event) => this.#onEvent(event));
  }

  get deadline(): Instant {
    return earlier(this.inner.deadline, this.gaps.next);
  }

  /** The number of publications that are held until earlier ones arrive. */
  get held(): number {
    return this.heldCount;
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  acceptFetched(
    publication: FetchedPublication,
    hops: number,
    now: Instant,
    effects: TenantEffects<M>,
  ): boolean {
    return this.inner.acceptFetched(publication, hops, now, this.#intercept(now, effects));
  }

  handle(
    input: TenantInput<M, PublishCommand | OrderCommand>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects<M>,
  ): void {
    if (input.type === "command" && input.command.type === "order") {
      return this.#order(input.command);
    }
    this.inner.handle(
      input as TenantInput<M, PublishCommand>,
      now,
      rng,
      this.#intercept(now, effects),
    );
    if (input.type !== "timeout") return;
    for (;;) {
      const origin = this.gaps.takeDue(now);
      const buffer = origin === undefined ? undefined : this.buffers.get(origin);
      if (origin === undefined || buffer === undefined) return;
      this.#skip(origin, buffer);
    }
  }

  #intercept(now: Instant, effects: TenantEffects<M>): TenantEffects<M> {
    this.#now = now;
    this.#effects = effects;
    return this.#intercepted.to(effects);
  }

  #onEvent(event: NodeEvent): void {
    if (event.type === "delivered") this.#onDelivered(event as Delivered);
    else this.#effects?.notify(event);
  }

  #order({ topic, isOrdered, history }: OrderCommand): void {
    if (isOrdered) this.named.set(topic, history);
    else this.named.delete(topic);
  }

  #onDelivered(event: Delivered): void {
    const isNamed = this.#options.topics === "named";
    if (isNamed && this.named.size === 0) return this.#effects?.notify(event);
    const isOrdered = !isNamed || this.named.has(event.topic);
    if (!isOrdered) this.#effects?.notify(event);
    this.#take(event, isOrdered);
  }

  /**
   * Adds a publication to its origin's sequence. An origin numbers its publications across all
   * topics, so a publication on an unordered topic must also fill its place in the sequence.
   */
  #take(event: Delivered, isOrdered: boolean): void {
    const { origin, epoch, number } = event;
    const refuse = (reason: string): void => {
      if (isOrdered) this.#effects?.drop(reason);
    };
    if (epoch < (this.buffers.get(origin)?.epoch ?? 0)) return refuse("tooLate");
    const buffer = this.#bufferOf(origin, epoch);
    if (buffer === undefined) return refuse("tooManyOrigins");
    if (number < buffer.next) return refuse("tooLate");
    if (number > buffer.next) {
      this.#hold(buffer, number, isOrdered ? event : undefined);
      if (buffer.held.size === 1) this.#wait(origin, buffer);
      return this.#enforceCapacity();
    }
    buffer.next++;
    if (isOrdered) this.#effects?.notify(event);
    this.#release(origin, buffer);
  }

  /**
   * Returns the buffer for one process of an origin. A new process ends the buffer of the previous
   * process.
   */
  #bufferOf(origin: string, epoch: number): OriginBuffer | undefined {
    const known = this.buffers.get(origin);
    if (known?.epoch === epoch) {
      known.at = this.#now;
      this.buffers.delete(origin);
      this.buffers.set(origin, known);
      return known;
    }
    if (known !== undefined) this.#end(origin, known);
    else if (!this.#evictOrigin()) return undefined;
    const buffer: OriginBuffer = { epoch, next: 1, at: this.#now, held: new Map() };
    this.buffers.set(origin, buffer);
    return buffer;
  }

  /**
   * Frees capacity for a new origin. The least recently active origin is evicted if it has been
   * silent for long enough and has no held publications. Returns whether there is capacity.
   */
  #evictOrigin(): boolean {
    if (this.buffers.size < this.#options.maxOrigins) return true;
    for (const [origin, { at, held }] of this.buffers) {
      if (this.#now - at < ORIGIN_SILENT_MS || held.size > 0) return false;
      this.buffers.delete(origin);
      return true;
    }
    return false;
  }

  /**
   * Ends the buffer of an origin that has restarted: delivers the held publications in order, and
   * reports the gaps.
   */
  #end(origin: string, buffer: OriginBuffer): void {
    while (buffer.held.size > 0) this.#skip(origin, buffer);
    this.buffers.delete(origin);
  }

  #hold(buffer: OriginBuffer, number: number, event: Delivered | undefined): void {
    buffer.held.set(number, event);
    this.heldCount++;
    this.heldBytes += storedSizeOf(event?.payload);
  }

  #enforceCapacity(): void {
    const { maxHeld, maxHeldBytes } = this.#options;
    while (this.heldCount > maxHeld || this.heldBytes > maxHeldBytes) {
      const origin = this.gaps.takeDue(NEVER);
      const buffer = origin === undefined ? undefined : this.buffers.get(origin);
      if (origin === undefined || buffer === undefined) return;
      this.#skip(origin, buffer);
    }
  }

  #skip(origin: string, buffer: OriginBuffer): void {
    let first = Infinity;
    for (const number of buffer.held.keys()) first = Math.min(first, number);
    if (first === Infinity) return;
    const { epoch, next } = buffer;
    buffer.next = first;
    const skipped: Skipped = { type: "skipped", origin, epoch, from: next, to: first - 1 };
    this.#effects?.notify(skipped);
    this.#release(origin, buffer);
  }

  /** Delivers the held publications up to the next gap, and starts the wait for that gap. */
  #release(origin: string, buffer: OriginBuffer): void {
    if (buffer.held.size === 0) return;
    const { next } = buffer;
    while (buffer.held.has(buffer.next)) {
      const event = buffer.held.get(buffer.next);
      buffer.held.delete(buffer.next++);
      this.heldCount--;
      this.heldBytes -= storedSizeOf(event?.payload);
      if (event !== undefined) this.#effects?.notify(event);
    }
    if (buffer.held.size === 0) this.gaps.delete(origin);
    else if (buffer.next > next || this.gaps.get(origin) === NEVER) this.#wait(origin, buffer);
  }

  #wait(origin: string, buffer: OriginBuffer): void {
    const { waitMs, topics } = this.#options;
    const isFirst = topics === "named" && buffer.next === 1;
    const first = [...this.named.values()].includes(true) ? HISTORY_WAIT_MS : FIRST_WAIT_MS;
    this.gaps.set(origin, later(this.#now, isFirst ? Math.min(first, waitMs) : waitMs));
  }
}
