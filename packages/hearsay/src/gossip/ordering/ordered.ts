/**
 * FIFO order for each sender: all nodes deliver a node's publications in the order in which it
 * published them.
 *
 *     comes      1  2     4  5        3
 *     delivered  1  2  .  .  .  3 4 5           the gap is waited for
 *     or         1  2  .  .  .  skipped 3, 4 5      … for `waitMs`, or until too much is held back
 *
 * Either all topics are ordered, or those that a command `order` has named. Messages on other
 * topics are not held back.
 *
 * Guarantee: FIFO order for each sender. Within one process of one origin, a publication is never
 * delivered after a later one. Publications that were given up are reported by the event `skipped`,
 * and dropped if they come later. There is no order between origins. It repairs nothing: put
 * `Repaired` between it and the inner protocol.
 *
 * It wraps any broadcast protocol, and sends no messages of its own.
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

/** Whether messages on a topic are delivered in order. */
export interface OrderCommand extends Command {
  readonly type: "order";
  readonly topic: string;
  readonly isOrdered: boolean;
  /** Whether its subscribers also want earlier publications. */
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
   * The topic of the missing messages. A node's topics report it, but the `Ordered` protocol does
   * not know it.
   */
  readonly topic?: string;
  readonly count?: number;
}

/** The publications of one origin that wait for an earlier one. */
interface OriginBuffer {
  readonly epoch: number;
  /** The number that is delivered next. */
  next: number;
  /** Time of its latest message. */
  at: Instant;
  /** By number; `undefined` for what has been delivered already, because its topic is not ordered. */
  readonly held: Map<number, Delivered | undefined>;
}

/**
 * With named topics, the wait at the first gap of a new origin. It is short, because neighbours
 * keep only recent publications. Time for a new neighbour's repair, and with history, for one
 * regular round of 2 s.
 */
const FIRST_WAIT_MS = 250;
const HISTORY_WAIT_MS = 2500;
export class Ordered<M extends Message> implements Broadcaster<M> {
  readonly name: string;
  readonly wire: TenantWire<M>;
  private readonly inner: Broadcaster<M>;
  readonly #options: Required<OrderOptions>;
  /** The origin that has been silent longest first. */
  private readonly buffers = new LazyMap<string, OriginBuffer>();
  /** The topics that are ordered, if not all are, and whether their history is wanted. */
  private readonly named = new LazyMap<string, boolean>();
  /** When the gap of an origin is given up, the longest waited for first. */
  private readonly gaps = new Deadlines<string>();
  readonly #intercepted: InterceptedEffects<M>;
  private heldCount = 0;
  private heldBytes = 0;
  /** Set for the current input. */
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

  takeUp(
    publication: FetchedPublication,
    hops: number,
    now: Instant,
    effects: TenantEffects<M>,
  ): boolean {
    return this.inner.takeUp(publication, hops, now, this.#intercept(now, effects));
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
   * An origin numbers its publications across all topics. So one on an unordered topic must fill
   * its gap, too.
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
      return this.#makeRoom();
    }
    buffer.next++;
    if (isOrdered) this.#effects?.notify(event);
    this.#release(origin, buffer);
  }

  /** The buffer for one run of an origin. A new run ends the buffer of the previous one. */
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
   * Makes room for an origin: evicts the one that has been silent longest, if that is long enough
   * and nothing of it waits.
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

  /** An origin has restarted: delivers its waiting publications in order, and reports the gaps. */
  #end(origin: string, buffer: OriginBuffer): void {
    while (buffer.held.size > 0) this.#skip(origin, buffer);
    this.buffers.delete(origin);
  }

  #hold(buffer: OriginBuffer, number: number, event: Delivered | undefined): void {
    buffer.held.set(number, event);
    this.heldCount++;
    this.heldBytes += storedSizeOf(event?.payload);
  }

  #makeRoom(): void {
    const { maxHeld, maxHeldBytes } = this.#options;
    while (this.heldCount > maxHeld || this.heldBytes > maxHeldBytes) {
      const origin = this.gaps.takeDue(NEVER);
      const buffer = origin === undefined ? undefined : this.buffers.get(origin);
      if (origin === undefined || buffer === undefined) return;
      this.#skip(origin, buffer);
    }
  }

  /** Skips the first gap. */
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

  /** Delivers what follows without a gap, and waits for the next. */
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
