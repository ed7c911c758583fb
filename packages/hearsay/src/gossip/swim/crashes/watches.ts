/**
 * A _watch_ is a silent TCP connection to a member, which the member's kernel closes when the
 * process exits. Each node watches its two successors on a ring of hashed names.
 *
 *     closed ──dial, request──▶ opening ──answer──▶ held ──request──▶ renewing
 *        ▲                         │                 │ ▲────answer──────┘ │
 *        └─────────────────────────┴─────────────────┴────────────────────┘
 *                     declined, unanswered, or ended without notice
 *
 * A watch has a connection of its own, because a firewall that rejects packets can reset only a
 * connection that sends some. For the same reason, a reset counts only on a watch that has been
 * silent for a while, whereas a FIN always counts.
 *
 * A restarting proxy also closes connections and refuses new ones, and only datagrams tell it from
 * a crash. A watch therefore counts only after the member has answered a datagram, and again after
 * either side has found UDP blocked. That ping also measures the round trip.
 * @see JGroups' FD_SOCK; docs/protocols/crashes.md#watches
 * @module
 */
import { StreamReader } from "../../../core/codec/index.ts";
import { DecodeError, earlier, encode, later, NEVER } from "../../../core/kernel/index.ts";
import type {
  ExchangeId,
  ExchangeInput,
  Instant,
  PeerId,
  RouteEffects,
} from "../../../core/kernel/index.ts";
import { nameHash } from "../addressee.ts";
import { isGone } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import { RENEW_MS } from "./context.ts";
import type { CrashContext } from "./context.ts";
import {
  readWatchMessages,
  WATCH_ANSWER,
  WATCH_BUFFER_BYTES,
  WATCH_OPENER,
  WATCH_REQUEST,
  WATCH_STATUS,
} from "./wire.ts";
import type { WatchAnswer } from "./wire.ts";

/** With two watchers, a crash is noticed although one watcher is paused or has crashed too. */
const WATCHED = 2;
/** The exchange ids of watches lie above those of TCP pings. */
const FIRST_EXCHANGE = 0x200_0000_0000;
/** The longest pause between two attempts to open a watch, in probe intervals. */
const MAX_RETRY_INTERVALS = 8;

/** A watch that has ended in a way that suggests a crash. */
export interface BrokenWatch {
  readonly member: Member;
  /** Whether the connection was closed, rather than reset. */
  readonly isFin: boolean;
  /** The process that has held the watch, or an empty string if it has not named itself. */
  readonly process: string;
  readonly rttMs: number;
}

export interface WatchesListener {
  broken(watch: BrokenWatch): void;
  /** Called when the member holds a watch again, possibly in a new process. */
  restored(member: Member): void;
}

interface Connection {
  readonly exchange: ExchangeId;
  readonly stream: StreamReader;
  state: "opening" | "held" | "renewing";
  /** The time of the member's latest answer. */
  answeredAt: Instant;
  process: string;
}

interface Watch {
  readonly member: Member;
  /** The member's peer id, which changes when the member moves. */
  readonly peer: PeerId;
  connection: Connection | undefined;
  /** The time of the next dial or renewal, or the time by which an answer must arrive. */
  dueAt: Instant;
  retryMs: number;
  wasBroken: boolean;
  /** The shortest round trip of a datagram, or `Infinity` until a ping is answered. */
  rttMs: number;
  pingAt: Instant;
  pingPauseMs: number;
}

export class Watches {
  readonly #context: CrashContext;
  readonly #listener: WatchesListener;
  readonly #place: number;
  /** The watches, ordered by their distance on the ring. */
  private watches: Watch[] = [];
  private reviewAt: Instant = NEVER;
  private dialed = FIRST_EXCHANGE;

  constructor(context: CrashContext, listener: WatchesListener) {
    this.#context = context;
    this.#listener = listener;
    this.#place = ringPlace(context.self.name);
    context.pinger.inquiries.listen("watches", (name, finding, elapsedMs) => {
      this.#handleMeasured(name, finding === "answered" ? elapsedMs : Infinity);
    });
  }

  /** The time at which `handleTimeout` must next be called. */
  get deadline(): Instant {
    let deadline = this.reviewAt;
    for (const { dueAt, pingAt } of this.watches) {
      deadline = earlier(deadline, earlier(dueAt, pingAt));
    }
    return deadline;
  }

  owns(exchange: ExchangeId): boolean {
    return exchange > FIRST_EXCHANGE;
  }

  has(member: Member): boolean {
    return this.watches.some((watch) => watch.member === member);
  }

  /** Schedules a review if this change of a member affects whom this node watches. */
  handleMember(member: Member): void {
    const { call, config, self } = this.#context;
    const soon = later(call.now, config.probeIntervalMs / 20);
    if (member === self) return isGone(self) ? this.#review() : undefined;
    const watch = this.watches.find((one) => one.member === member);
    // The member may have restarted with settings that allow a watch.
    if (watch !== undefined && watch.connection === undefined) {
      watch.dueAt = earlier(watch.dueAt, soon);
    }
    const last = this.watches[WATCHED - 1]?.member;
    const isNearer = last === undefined || this.#distanceTo(member) < this.#distanceTo(last);
    if (watch !== undefined || isNearer) this.reviewAt = earlier(this.reviewAt, soon);
  }

  /** Sends this node's process id, which has just become known, on the open watches. */
  introduce(): void {
    for (const watch of this.watches)
      if (watch.connection !== undefined) this.#request(watch, true);
  }

  /** Tests again whether datagrams reach the watched members. */
  retest(): void {
    for (const watch of this.watches) if (watch.connection !== undefined) this.#retest(watch);
  }

  /** Starts the tests that could not run while UDP was blocked. */
  resumeTests(): void {
    for (const watch of this.watches)
      if (watch.connection !== undefined && watch.rttMs === Infinity) this.#retest(watch);
  }

  handleTimeout(now: Instant): void {
    if (this.reviewAt <= now) this.#review();
    for (const watch of this.watches) {
      if (watch.pingAt <= now) this.#measure(watch);
      if (now < watch.dueAt) continue;
      if (watch.connection === undefined) this.#dial(watch);
      else if (watch.connection.state === "held") this.#request(watch, false);
      else this.#retry(watch);
    }
  }

  handleExchange(input: ExchangeInput): void {
    const watch = this.watches.find(({ connection }) => connection?.exchange === input.exchange);
    if (watch === undefined) return;
    if (input.type === "chunk") this.#read(watch, input.bytes);
    else if (input.type === "ended") this.#handleEnd(watch, "fin");
    else if (input.type === "failed") {
      this.#handleEnd(watch, input.isTruncated === true ? "fin" : input.reason);
    }
  }

  #review(): void {
    const { table, self, call, config } = this.#context;
    this.reviewAt = NEVER;
    const successors: Member[] = [];
    let farthest = Infinity;
    for (const member of isGone(self) ? [] : table.all()) {
      if (member === self || this.#distanceTo(member) >= farthest) continue;
      if (!this.#isWatchable(member)) continue;
      successors.push(member);
      successors.sort((a, b) => this.#distanceTo(a) - this.#distanceTo(b));
      if (successors.length > WATCHED) farthest = this.#distanceTo(successors.pop() as Member);
    }
    const former = this.watches;
    this.watches = successors.map(
      (member) =>
        former.find(({ peer }) => peer === member.peer) ??
        newWatch(member, call.now, config.probeIntervalMs),
    );
    for (const watch of former) if (!this.watches.includes(watch)) this.#close(watch);
  }

  #isWatchable(member: Member): boolean {
    const context = this.#context;
    return !isGone(member) && context.isReader(member) && !context.pinger.areStreamsOnly(member);
  }

  #distanceTo({ name }: Member): number {
    return (ringPlace(name) - this.#place) >>> 0;
  }

  #dial(watch: Watch): void {
    const { effects } = this.#context.call;
    const exchange = ++this.dialed as ExchangeId;
    const stream = new StreamReader(WATCH_BUFFER_BYTES);
    watch.connection = { exchange, stream, state: "opening", answeredAt: NEVER, process: "" };
    effects.dial(exchange, watch.member.address);
    (effects as RouteEffects).keepOpen?.(exchange);
    effects.write(exchange, WATCH_OPENER);
    this.#request(watch, true);
  }

  #request(watch: Watch, isIntroduction: boolean): void {
    const { call, config, self } = this.#context;
    const connection = watch.connection as Connection;
    const names = { node: watch.member.name, watcher: self.name, source: self.address };
    const identity = this.#context.identity(isIntroduction);
    const request = { type: "watchRequest", ...names, ...identity } as const;
    if (connection.state === "held") connection.state = "renewing";
    watch.dueAt = later(call.now, config.streamTimeoutMs);
    call.effects.write(connection.exchange, encode(WATCH_REQUEST, request));
  }

  #read(watch: Watch, bytes: Uint8Array): void {
    const connection = watch.connection as Connection;
    try {
      for (const answer of readWatchMessages(WATCH_ANSWER, connection.stream, bytes)) {
        if (watch.connection === connection) this.#handleAnswer(watch, connection, answer);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#context.call.effects.drop(error.reason);
      this.#retry(watch);
    }
  }

  #handleAnswer(watch: Watch, connection: Connection, answer: WatchAnswer): void {
    const { call, config } = this.#context;
    this.#context.introduce(watch.member, answer);
    connection.process ||= answer.process;
    if (answer.status === WATCH_STATUS.retest) this.#retest(watch);
    else if (answer.status !== WATCH_STATUS.held) {
      this.#retry(watch);
      if (answer.status === WATCH_STATUS.never) watch.dueAt = watch.pingAt = NEVER;
      return;
    }
    if (watch.rttMs === Infinity) watch.pingAt = earlier(watch.pingAt, call.now);
    connection.state = "held";
    connection.answeredAt = call.now;
    watch.dueAt = later(call.now, RENEW_MS);
    if (watch.wasBroken) this.#listener.restored(watch.member);
    watch.wasBroken = false;
    watch.retryMs = Math.min(watch.retryMs, config.probeIntervalMs / 4);
  }

  #handleEnd(watch: Watch, how: string): void {
    const { call, config, pinger } = this.#context;
    const { member, rttMs } = watch;
    const { state, answeredAt, process } = watch.connection as Connection;
    this.#retry(watch);
    if (state === "opening") return;
    watch.wasBroken = true;
    this.#context.signal({ type: "watchEnded", peer: watch.peer });
    const wasSilent = state === "held" && call.now - answeredAt >= config.probeIntervalMs;
    const isFin = how === "fin";
    if (!isFin && !(how === "reset" && wasSilent)) return;
    const isCurrent = member.peer === watch.peer && !isGone(member);
    const hasDatagrams = rttMs < Infinity && !pinger.udpWatch.isBlocked(member);
    if (isCurrent && hasDatagrams) this.#listener.broken({ member, isFin, process, rttMs });
  }

  #retry(watch: Watch): void {
    const { call, config } = this.#context;
    this.#close(watch);
    watch.dueAt = later(call.now, watch.retryMs);
    watch.retryMs = Math.min(2 * watch.retryMs, MAX_RETRY_INTERVALS * config.probeIntervalMs);
  }

  #close(watch: Watch): void {
    if (watch.connection !== undefined) this.#context.call.effects.abort(watch.connection.exchange);
    watch.connection = undefined;
  }

  #retest(watch: Watch): void {
    const { call, config } = this.#context;
    Object.assign(watch, untested(call.now, config.probeIntervalMs));
  }

  #measure(watch: Watch): void {
    const { pinger, config } = this.#context;
    const { name, address } = watch.member;
    watch.pingAt = NEVER;
    // The ping would travel on a link.
    if (pinger.udpWatch.isBlocked(watch.member)) return;
    const pauseMs = config.probeIntervalMs;
    pinger.inquiries.start({ inquirer: "watches", name, address, pings: 1, dials: 0, pauseMs });
  }

  /**
   * Repeats a ping that was lost or slow, at growing intervals, because a member that has just
   * started is often busy. In steady state, only a renewal repeats a ping that was never answered.
   */
  #handleMeasured(name: string, rttMs: number): void {
    const context = this.#context;
    const watch = this.watches.find(({ member }) => member.name === name);
    if (watch === undefined) return;
    watch.rttMs = Math.min(watch.rttMs, rttMs);
    const isQuick = context.patienceMs(watch.rttMs) === context.patienceMs(0);
    if (isQuick || watch.pingPauseMs > RENEW_MS / 4) return;
    watch.pingAt = later(context.call.now, watch.pingPauseMs);
    watch.pingPauseMs *= 2;
  }
}

function newWatch(member: Member, now: Instant, probeIntervalMs: number): Watch {
  const retryMs = probeIntervalMs / 4;
  const stream = { connection: undefined, dueAt: now, retryMs, wasBroken: false };
  return { member, peer: member.peer, ...stream, ...untested(now, probeIntervalMs) };
}

function untested(
  now: Instant,
  probeIntervalMs: number,
): Pick<Watch, "rttMs" | "pingAt" | "pingPauseMs"> {
  return { rttMs: Infinity, pingAt: now, pingPauseMs: probeIntervalMs / 4 };
}

/** The multiplication separates names that differ only in their last character. */
function ringPlace(name: string): number {
  return Math.imul(nameHash(name), 0x9e37_79b1) >>> 0;
}
