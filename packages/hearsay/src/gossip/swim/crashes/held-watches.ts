/**
 * The watches that other members keep on this node. The node holds their connections open, and
 * announces each end that is not a crash.
 *
 * A connection that does not come from the watcher's address has passed a proxy, such as a
 * sidecar. The node declines that watch, because a restart of the proxy would look like a crash.
 * @see docs/protocols/crashes.md#watches
 * @module
 */
import { StreamReader } from "../../../core/codec/index.ts";
import {
  addressHost,
  Deadlines,
  DecodeError,
  encode,
  later,
  LazyMap,
} from "../../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  ExchangeInput,
  Instant,
  RouteEffects,
} from "../../../core/kernel/index.ts";
import { isGone } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import { RENEW_MS } from "./context.ts";
import type { CrashContext } from "./context.ts";
import {
  readWatchMessages,
  WATCH_ANSWER,
  WATCH_BUFFER_BYTES,
  WATCH_REQUEST,
  WATCH_STATUS,
} from "./wire.ts";
import type { WatchRequest } from "./wire.ts";

/**
 * The maximum number of watches that other members keep on a node. Two are normal, and more occur
 * only while member lists differ. Further watchers try again later (`tooManyWatches`).
 */
const MAX_HELD_WATCHES = 8;

interface Accepted {
  readonly from: Address;
  readonly stream: StreamReader;
  /** The watcher's name, once the watch is held. */
  watcher: string | undefined;
}

export class HeldWatches {
  readonly #context: CrashContext;
  readonly #isEnabled: boolean;
  private readonly accepted = new LazyMap<ExchangeId, Accepted>();
  /** The held watches, and the time by which each must be renewed. */
  private readonly expiries = new Deadlines<ExchangeId>();

  constructor(context: CrashContext, isEnabled: boolean) {
    this.#context = context;
    this.#isEnabled = isEnabled;
  }

  /** The time at which `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.expiries.next;
  }

  owns(exchange: ExchangeId): boolean {
    return this.accepted.has(exchange);
  }

  accept(exchange: ExchangeId, from: Address): void {
    const stream = new StreamReader(WATCH_BUFFER_BYTES);
    this.accepted.set(exchange, { from, stream, watcher: undefined });
  }

  /** Releases all watches when this node leaves, and the watch of any other member that is gone. */
  handleMember(member: Member): void {
    if (!isGone(member)) return;
    const isSelf = member === this.#context.self;
    for (const [exchange, { watcher }] of this.accepted) {
      if (watcher === undefined) continue;
      if (isSelf) this.#release(exchange, WATCH_STATUS.never);
      else if (watcher === member.name) this.#release(exchange, WATCH_STATUS.later);
    }
  }

  /** Sends this node's process id, which has just become known, to the watchers. */
  introduce(): void {
    for (const [exchange] of this.expiries.entries()) {
      this.#answer(exchange, WATCH_STATUS.held, true);
    }
  }

  /** Asks the watchers to test whether datagrams still reach this node. */
  retest(): void {
    for (const [exchange] of this.expiries.entries()) {
      this.#answer(exchange, WATCH_STATUS.retest, false);
    }
  }

  handleTimeout(now: Instant): void {
    for (;;) {
      const exchange = this.expiries.takeDue(now);
      if (exchange === undefined) return;
      this.#release(exchange, WATCH_STATUS.later);
    }
  }

  handleExchange(input: ExchangeInput): void {
    const { exchange } = input;
    if (input.type === "ended" || input.type === "failed") return this.#abort(exchange);
    if (input.type !== "chunk") return;
    const accepted = this.accepted.get(exchange) as Accepted;
    try {
      for (const request of readWatchMessages(WATCH_REQUEST, accepted.stream, input.bytes)) {
        if (this.owns(exchange)) this.#handleRequest(exchange, accepted, request);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#context.call.effects.drop(error.reason);
      this.#abort(exchange);
    }
  }

  #handleRequest(exchange: ExchangeId, accepted: Accepted, request: WatchRequest): void {
    const { call, table, self } = this.#context;
    if (request.node !== self.name) {
      call.effects.drop("pingOfAnother");
      return this.#abort(exchange);
    }
    const watcher = table.get(request.watcher);
    if (watcher?.address === request.source) this.#context.introduce(watcher, request);
    const isFirst = accepted.watcher === undefined;
    const status = isFirst ? this.#admit(accepted.from, request) : WATCH_STATUS.held;
    this.#answer(exchange, status, isFirst);
    if (status !== WATCH_STATUS.held) {
      this.accepted.delete(exchange);
      return call.effects.finish(exchange);
    }
    accepted.watcher = request.watcher;
    (call.effects as RouteEffects).keepOpen?.(exchange);
    this.expiries.set(exchange, later(call.now, 2 * RENEW_MS));
  }

  /** Decides about a new watch, which replaces an earlier watch of the same member. */
  #admit(from: Address, { watcher, source }: WatchRequest): number {
    const { call, self } = this.#context;
    const isDirect = addressHost(from) === addressHost(source);
    if (!this.#isEnabled || isGone(self) || !isDirect) return WATCH_STATUS.never;
    for (const [exchange, earlier] of this.accepted) {
      if (earlier.watcher === watcher) this.#release(exchange, WATCH_STATUS.later);
    }
    if (this.expiries.size < MAX_HELD_WATCHES) return WATCH_STATUS.held;
    call.effects.drop("tooManyWatches");
    return WATCH_STATUS.later;
  }

  #answer(exchange: ExchangeId, status: number, isIntroduction: boolean): void {
    const identity = this.#context.identity(isIntroduction);
    const answer = encode(WATCH_ANSWER, { type: "watchAnswer", status, ...identity });
    this.#context.call.effects.write(exchange, answer);
  }

  /** Ends a held watch with notice. It has no timeout, so it must not wait for the watcher. */
  #release(exchange: ExchangeId, status: number): void {
    this.#answer(exchange, status, false);
    this.#abort(exchange);
  }

  #abort(exchange: ExchangeId): void {
    this.accepted.delete(exchange);
    this.expiries.delete(exchange);
    this.#context.call.effects.abort(exchange);
  }
}
