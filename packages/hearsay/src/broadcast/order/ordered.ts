/**
 * Order per sender: what a node publishes is delivered everywhere in the order in which it was
 * published.
 *
 *     comes      1  2     4  5        3
 *     delivered  1  2  .  .  .  3 4 5           the gap is waited for
 *     or         1  2  .  .  .  skipped 3, 4 5      … for `waitMs`, or until too much is held back
 *
 * Either all topics are ordered, or those that a command `order` has named. Messages on other
 * topics are not held back.
 *
 * Guarantee: ordered for each sender. Within one run of one origin, a publication is never
 * delivered after a later one. Publications that were given up are reported by the event `skipped`,
 * and dropped if they come later. There is no order between origins. What the machine inside loses
 * stays lost, after a wait: put `Repaired` in between.
 *
 * It works around any broadcast machine and sends no messages. Without the need for an order, use
 * the machine inside directly.
 * @module
 */
import { Deadlines, earlier, later, NEVER, ORIGIN_SILENT_MS } from "../../kernel/index.ts";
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
} from "../../kernel/index.ts";
import type { Broadcaster } from "../broadcaster.ts";
import { DivertedEffects } from "../diverted-effects.ts";
import { storedSizeOf } from "../publication.ts";
import type { Delivered, FetchedPublication, PublishCommand } from "../publication.ts";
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

/** Messages of an origin are missing, and the node no longer waits for them. */
export interface Skipped extends NodeEvent {
  readonly type: "skipped";
  readonly origin: string;
  readonly epoch: number;
  readonly from: number;
  readonly to: number;
  /** The topic, and how many of these numbers were on it. Beside nodes of 9fb040c, both are unknown. */
  readonly topic?: string;
  readonly count?: number;
}

interface SavedOrdered {
  readonly inner: Saved;
  readonly lines: readonly {
    readonly origin: string;
    readonly epoch: number;
    readonly next: number;
    readonly at: Instant;
    readonly held: readonly (readonly [number: number, event: Delivered | undefined])[];
  }[];
  readonly named: ReadonlyMap<string, boolean>;
  readonly deadlines: readonly (readonly [origin: string, at: Instant])[];
}

/** What waits of one origin. */
interface Line {
  readonly epoch: number;
  /** The number that is delivered next. */
  next: number;
  /** Time of its latest message. */
  at: Instant;
  /** By number; `undefined` for what has been delivered already, because its topic is not ordered. */
  readonly held: Map<number, Delivered | undefined>;
}

/**
 * How long to wait for the first gap of an origin that is new here, if topics are named: neighbours
 * only keep the latest publications. With history, until a comparison with a neighbour.
 */
const FIRST_WAIT_MS = 250;
const HISTORY_WAIT_MS = 2500;
export class Ordered<M extends Message> implements Broadcaster<M> {
  readonly name: string;
  readonly wire: TenantWire<M>;
  readonly #inner: Broadcaster<M>;
  readonly #options: Required<OrderOptions>;
  /** The origin that has been silent longest first. */
  readonly #lines = new Map<string, Line>();
  /** The topics that are ordered, if not all are, and whether their history is wanted. */
  readonly #named = new Map<string, boolean>();
  /** When the gap of an origin is given up, the longest waited for first. */
  readonly #gaps = new Deadlines<string>();
  readonly #diverted: DivertedEffects<M>;
  #held = 0;
  #heldBytes = 0;
  /** Those of the turn at hand. */
  #now = 0 as Instant;
  #effects: TenantEffects<M> | undefined;

  constructor(inner: Broadcaster<M>, options: OrderOptions = {}) {
    this.name = inner.name;
    this.wire = inner.wire;
    this.#inner = inner;
    this.#options = resolveOrderOptions(options);
    this.#diverted = new DivertedEffects<M>((event) => this.#onEvent(event));
  }

  get deadline(): Instant {
    return earlier(this.#inner.deadline, this.#gaps.next);
  }

  /** Publications that wait for others before them. */
  get held(): number {
    return this.#held;
  }

  save(): SavedOrdered {
    const lines = [...this.#lines].map(([origin, { epoch, next, at, held }]) => {
      return { origin, epoch, next, at, held: [...held] };
    });
    const named = new Map(this.#named);
    return { inner: this.#inner.save?.(), lines, deadlines: this.#gaps.entries(), named };
  }

  restore(saved: Saved): void {
    const { inner, lines, deadlines, named } = saved as SavedOrdered;
    for (const [topic, history] of named) this.#named.set(topic, history);
    this.#inner.restore?.(inner);
    for (const { origin, epoch, next, at, held } of lines) {
      const line: Line = { epoch, next, at, held: new Map() };
      this.#lines.set(origin, line);
      for (const [number, event] of held) this.#hold(line, number, event);
    }
    for (const [origin, at] of deadlines) this.#gaps.set(origin, at);
  }

  takeUp(
    publication: FetchedPublication,
    hops: number,
    now: Instant,
    effects: TenantEffects<M>,
  ): boolean {
    return this.#inner.takeUp(publication, hops, now, this.#divert(now, effects));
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
    this.#inner.handle(
      input as TenantInput<M, PublishCommand>,
      now,
      rng,
      this.#divert(now, effects),
    );
    if (input.type !== "timeout") return;
    for (;;) {
      const origin = this.#gaps.takeDue(now);
      const line = origin === undefined ? undefined : this.#lines.get(origin);
      if (origin === undefined || line === undefined) return;
      this.#skip(origin, line);
    }
  }

  #divert(now: Instant, effects: TenantEffects<M>): TenantEffects<M> {
    this.#now = now;
    this.#effects = effects;
    return this.#diverted.to(effects);
  }

  #onEvent(event: NodeEvent): void {
    if (event.type === "delivered") this.#onDelivered(event as Delivered);
    else this.#effects?.notify(event);
  }

  #order({ topic, isOrdered, history }: OrderCommand): void {
    if (isOrdered) this.#named.set(topic, history);
    else this.#named.delete(topic);
  }

  #onDelivered(event: Delivered): void {
    const isNamed = this.#options.topics === "named";
    if (isNamed && this.#named.size === 0) return this.#effects?.notify(event);
    const isOrdered = !isNamed || this.#named.has(event.topic);
    if (!isOrdered) this.#effects?.notify(event);
    this.#take(event, isOrdered);
  }

  /** Numbers count an origin's publications on all topics: each takes its place, also one that was not held back. */
  #take(event: Delivered, isOrdered: boolean): void {
    const { origin, epoch, number } = event;
    const refuse = (reason: string): void => {
      if (isOrdered) this.#effects?.drop(reason);
    };
    if (epoch < (this.#lines.get(origin)?.epoch ?? 0)) return refuse("tooLate");
    const line = this.#lineOf(origin, epoch);
    if (line === undefined) return refuse("tooManyOrigins");
    if (number < line.next) return refuse("tooLate");
    if (number > line.next) {
      this.#hold(line, number, isOrdered ? event : undefined);
      if (line.held.size === 1) this.#wait(origin, line);
      return this.#makeRoom();
    }
    line.next++;
    if (isOrdered) this.#effects?.notify(event);
    this.#release(origin, line);
  }

  /** The line of an origin's boot, which ends that of an earlier one. */
  #lineOf(origin: string, epoch: number): Line | undefined {
    const known = this.#lines.get(origin);
    if (known?.epoch === epoch) {
      known.at = this.#now;
      this.#lines.delete(origin);
      this.#lines.set(origin, known);
      return known;
    }
    if (known !== undefined) this.#end(origin, known);
    else if (!this.#makePlace()) return undefined;
    const line: Line = { epoch, next: 1, at: this.#now, held: new Map() };
    this.#lines.set(origin, line);
    return line;
  }

  /** Gives up the origin that has been silent longest, if it has been so for long enough and nothing waits. */
  #makePlace(): boolean {
    if (this.#lines.size < this.#options.maxOrigins) return true;
    for (const [origin, { at, held }] of this.#lines) {
      if (this.#now - at < ORIGIN_SILENT_MS || held.size > 0) return false;
      this.#lines.delete(origin);
      return true;
    }
    return false;
  }

  /**
   * Waiting publications of an origin that has started again: in order, with their gaps reported.
   */
  #end(origin: string, line: Line): void {
    while (line.held.size > 0) this.#skip(origin, line);
    this.#lines.delete(origin);
  }

  #hold(line: Line, number: number, event: Delivered | undefined): void {
    line.held.set(number, event);
    this.#held++;
    this.#heldBytes += storedSizeOf(event?.payload);
  }

  #makeRoom(): void {
    const { maxHeld, maxHeldBytes } = this.#options;
    while (this.#held > maxHeld || this.#heldBytes > maxHeldBytes) {
      const origin = this.#gaps.takeDue(NEVER);
      const line = origin === undefined ? undefined : this.#lines.get(origin);
      if (origin === undefined || line === undefined) return;
      this.#skip(origin, line);
    }
  }

  /** Goes on behind the first gap. */
  #skip(origin: string, line: Line): void {
    let first = Infinity;
    for (const number of line.held.keys()) first = Math.min(first, number);
    if (first === Infinity) return;
    const { epoch, next } = line;
    line.next = first;
    const skipped: Skipped = { type: "skipped", origin, epoch, from: next, to: first - 1 };
    this.#effects?.notify(skipped);
    this.#release(origin, line);
  }

  /** Delivers what follows without a gap, and waits for the next. */
  #release(origin: string, line: Line): void {
    if (line.held.size === 0) return;
    const { next } = line;
    while (line.held.has(line.next)) {
      const event = line.held.get(line.next);
      line.held.delete(line.next++);
      this.#held--;
      this.#heldBytes -= storedSizeOf(event?.payload);
      if (event !== undefined) this.#effects?.notify(event);
    }
    if (line.held.size === 0) this.#gaps.delete(origin);
    else if (line.next > next || this.#gaps.get(origin) === NEVER) this.#wait(origin, line);
  }

  #wait(origin: string, line: Line): void {
    const { waitMs, topics } = this.#options;
    const isFirst = topics === "named" && line.next === 1;
    const first = [...this.#named.values()].includes(true) ? HISTORY_WAIT_MS : FIRST_WAIT_MS;
    this.#gaps.set(origin, later(this.#now, isFirst ? Math.min(first, waitMs) : waitMs));
  }
}
