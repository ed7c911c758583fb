/**
 * State exchanges: from time to time, two members send each other everything that they know.
 *
 * Gossip spreads news fast and forgets it; this repairs what gossip has missed. It is also how a
 * node joins: it asks a member for its state. Every interval, longer in large clusters, one alive
 * member at random is asked; others ask us at times of their choosing.
 * @see docs/protocols/swim.md, state exchange
 * @module
 */
import { assertNever, Deadlines, earlier, later, NEVER } from "../../kernel/index.ts";
import type {
  Address,
  ExchangeId,
  ExchangeInput,
  Instant,
  Rng,
  TenantEffects,
} from "../../kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import { pushPullScale } from "../formulas.ts";
import { PushPullSession } from "./push-pull-session.ts";
import type {
  SavedPushPullSession,
  PushPullSessionEffects,
  SessionNeeds,
} from "./push-pull-session.ts";
import { NODE_STATE } from "../wire.ts";
import type { PushNodeState } from "../wire.ts";
import type { ExchangeFailure } from "./state-check.ts";
import type { RemoteState } from "./state-stream.ts";

export type PushPullConfig = Pick<
  MembershipConfig,
  | "pushPullIntervalMs"
  | "probeIntervalMs"
  | "gossipIntervalMs"
  | "streamTimeoutMs"
  | "maxInboundExchanges"
  | "maxInboundBytes"
  | "stateRowsPerWrite"
>;

// News in seconds instead of half a minute, for ten times the traffic.
/** How much more frequent exchanges are while gossip cannot reach some members. */
const STREAMS_ONLY_SPEEDUP = 10;
// An earlier exchange would repeat what gossip is about to bring.
/** Rounds of gossip between a join and the exchange that follows it up: by then the news has spread. */
const FOLLOW_UP_GOSSIPS = 8;

export interface PushPullNeeds extends SessionNeeds {
  /** Whether some of them get news only by state exchanges. */
  isStreamsOnly(): boolean;
  /** Where an alive member is, chosen at random. */
  exchangeTarget(rng: Rng): Address | undefined;
}

export interface PushPullEffects extends Pick<
  TenantEffects,
  "dial" | "write" | "writePart" | "finish" | "abort" | "drop"
> {
  merge(rows: readonly PushNodeState[], from: Address): void;
  merged(state: RemoteState, from: Address, joining: boolean): void;
  /** An exchange that we opened is over. */
  exchanged(exchange: ExchangeId, failure: ExchangeFailure | undefined, address: Address): void;
}

export interface SavedPushPull {
  readonly sessions: readonly SavedPushPullSession[];
  readonly deadlines: readonly (readonly [exchange: ExchangeId, at: Instant])[];
  readonly next: Instant;
  readonly followUpMs: number;
  readonly lastLiving: number;
  readonly hastenAt: Instant;
  readonly dialed: number;
}

export class PushPull {
  readonly #config: PushPullConfig;
  readonly #needs: PushPullNeeds;
  readonly #sessions = new Map<ExchangeId, PushPullSession>();
  readonly #deadlines = new Deadlines<ExchangeId>();
  #next: Instant = NEVER;
  /** Delay of the next follow-up exchange after a join; 0 if none is planned. */
  #followUpMs = 0;
  /** Living members after that exchange. */
  #lastLiving = 0;
  /** When an exchange may be hastened again. */
  #hastenAt = -Infinity as Instant;
  /** Living members that the other side of the latest exchange knew before it. */
  #theirLiving = 0;
  #inbound = 0;
  /** Received on all streams that others have opened and that are under way. */
  #inboundBytes = 0;
  #dialed = 0;

  constructor(config: PushPullConfig, needs: PushPullNeeds) {
    this.#config = config;
    this.#needs = needs;
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return earlier(this.#next, this.#deadlines.next);
  }

  /** Sessions under way. */
  get size(): number {
    return this.#sessions.size;
  }

  /** Begins to exchange after a random part of an interval. */
  start(now: Instant, rng: Rng): void {
    this.#next = later(now, rng.below(this.#config.pushPullIntervalMs));
  }

  /** Ends the periodic exchanges. Running ones complete, and inbound ones are still accepted. */
  stop(): void {
    this.#next = NEVER;
  }

  /** Opens an exchange with the node at `address`; `exchanged` follows. */
  open(address: Address, join: boolean, now: Instant, effects: PushPullEffects): ExchangeId {
    const id = ++this.#dialed as ExchangeId;
    this.#remember(new PushPullSession(id, "dialed", address, join, this.#needs), now);
    effects.dial(id, address);
    return id;
  }

  /**
   * Opens an exchange in place of gossip, with members that gossip does not reach: once in a probe
   * interval.
   */
  exchangeEarly(address: Address, now: Instant, effects: PushPullEffects): void {
    if (now < this.#hastenAt) return;
    this.#hastenAt = later(now, this.#config.probeIntervalMs);
    this.open(address, false, now, effects);
  }

  handleTimeout(now: Instant, rng: Rng, effects: PushPullEffects): void {
    for (;;) {
      const id = this.#deadlines.takeDue(now);
      if (id === undefined) break;
      const session = this.#sessions.get(id);
      const isMerging = session?.isMerging;
      session?.handleTimeout(this.#sessionEffects(now, effects));
      // One step of one merge for each input. What else is due gets the next input.
      if (isMerging === true) break;
    }
    if (now < this.#next) return;
    this.#next = later(now, this.#intervalMs);
    const target = this.#needs.exchangeTarget(rng);
    if (target !== undefined) this.open(target, false, now, effects);
  }

  handleExchange(input: ExchangeInput, now: Instant, effects: PushPullEffects): void {
    if (input.type === "accepted") return this.#accept(input.exchange, input.from, now, effects);
    const session = this.#sessions.get(input.exchange);
    if (session === undefined || session.isMerging) return;
    const sessionEffects = this.#sessionEffects(now, effects);
    switch (input.type) {
      case "chunk":
        if (!this.#hasRoomFor(session, input.part?.size ?? input.bytes.length)) {
          effects.drop("tooManyInboundBytes");
          return session.handleOverload(sessionEffects);
        }
        return session.handleChunk(input, sessionEffects);
      case "writable":
        return session.handleWritable(sessionEffects);
      case "opened":
        return session.handleOpened(sessionEffects);
      case "ended":
        return session.handleEnded(sessionEffects);
      case "failed":
        return session.handleFailed(input.reason, sessionEffects);
      default:
        assertNever(input);
    }
  }

  /**
   * This node was `lateMs` late: every exchange gets that time back, and a probe interval at
   * least, because the other side may still wait for our next step.
   */
  extendDeadlines(lateMs: number, now: Instant): void {
    const { probeIntervalMs, streamTimeoutMs } = this.#config;
    const minMs = Math.min(probeIntervalMs, streamTimeoutMs);
    for (const [id, at] of this.#deadlines.entries()) {
      if (this.#sessions.get(id)?.isMerging === true) continue;
      this.#deadlines.set(id, later(now, Math.max(at + lateMs - now, minMs)));
    }
  }

  save(): SavedPushPull {
    return {
      sessions: [...this.#sessions.values()].map((session) => session.save()),
      deadlines: this.#deadlines.entries(),
      next: this.#next,
      followUpMs: this.#followUpMs,
      lastLiving: this.#lastLiving,
      hastenAt: this.#hastenAt,
      dialed: this.#dialed,
    };
  }

  restore(saved: SavedPushPull): void {
    const { sessions, deadlines, next, followUpMs, lastLiving, hastenAt, dialed } = saved;
    for (const one of sessions) {
      const { stateRowsPerWrite } = this.#config;
      const session = PushPullSession.restored(one, this.#needs, stateRowsPerWrite);
      this.#sessions.set(session.id, session);
      if (session.role !== "accepted") continue;
      this.#inbound++;
      this.#inboundBytes += session.receivedBytes;
    }
    for (const [exchange, at] of deadlines) this.#deadlines.set(exchange, at);
    this.#next = next;
    this.#followUpMs = followUpMs;
    this.#lastLiving = lastLiving;
    this.#hastenAt = hastenAt;
    this.#dialed = dialed;
  }

  get #intervalMs(): number {
    const ms = this.#config.pushPullIntervalMs * pushPullScale(this.#needs.living());
    return this.#needs.isStreamsOnly() ? Math.ceil(ms / STREAMS_ONLY_SPEEDUP) : ms;
  }

  /**
   * Brings the next exchange forward. Nodes that join at the same time can miss news of each other;
   * further exchanges with random members repair that, until nobody has joined since the last one and
   * both sides know the same members.
   */
  #followUp({ isJoin }: PushPullSession, hasFailed: boolean, now: Instant): void {
    if (isJoin && hasFailed) return;
    const living = this.#needs.living();
    const isSettled = living === this.#lastLiving && living === this.#theirLiving && !hasFailed;
    this.#lastLiving = living;
    if (isJoin) this.#followUpMs = FOLLOW_UP_GOSSIPS * this.#config.gossipIntervalMs;
    else this.#followUpMs = isSettled ? 0 : 2 * this.#followUpMs;
    if (this.#followUpMs > this.#intervalMs) this.#followUpMs = 0;
    if (this.#next === NEVER || this.#followUpMs === 0) return;
    this.#next = earlier(this.#next, later(now, this.#followUpMs));
  }

  /** Inbound states are buffered until they are whole, so their total size has a limit. */
  #hasRoomFor(session: PushPullSession, bytes: number): boolean {
    session.receivedBytes += bytes;
    if (session.role === "dialed") return true;
    this.#inboundBytes += bytes;
    return this.#inboundBytes <= this.#config.maxInboundBytes;
  }

  #accept(id: ExchangeId, from: Address, now: Instant, effects: PushPullEffects): void {
    if (this.#inbound >= this.#config.maxInboundExchanges) {
      effects.drop("tooManyExchanges");
      return effects.abort(id);
    }
    this.#inbound++;
    this.#remember(new PushPullSession(id, "accepted", from, false, this.#needs), now);
  }

  #remember(session: PushPullSession, now: Instant): void {
    this.#sessions.set(session.id, session);
    this.#deadlines.set(session.id, later(now, this.#config.streamTimeoutMs));
  }

  #sessionEffects(now: Instant, effects: PushPullEffects): PushPullSessionEffects {
    return {
      write: (id, bytes) => effects.write(id, bytes),
      writePart: (id, part) => effects.writePart(id, part),
      finish: (id) => effects.finish(id),
      abort: (id) => effects.abort(id),
      drop: (reason) => effects.drop(reason),
      merge: (rows, from) => effects.merge(rows, from),
      yieldTurn: (id) => this.#deadlines.set(id, now),
      merged: (state, from, joining) => {
        effects.merged(state, from, joining);
        this.#theirLiving = state.rows.filter(isLiving).length;
      },
      done: (session, failure) => this.#finish(session, failure, now, effects),
    };
  }

  #finish(
    session: PushPullSession,
    failure: ExchangeFailure | undefined,
    now: Instant,
    effects: PushPullEffects,
  ): void {
    if (session.role === "dialed") this.#followUp(session, failure !== undefined, now);
    this.#sessions.delete(session.id);
    this.#deadlines.delete(session.id);
    if (session.role === "accepted") {
      this.#inbound--;
      this.#inboundBytes -= session.receivedBytes;
    } else effects.exchanged(session.id, failure, session.address);
  }
}

function isLiving({ state }: PushNodeState): boolean {
  return state === NODE_STATE.alive || state === NODE_STATE.suspect;
}
