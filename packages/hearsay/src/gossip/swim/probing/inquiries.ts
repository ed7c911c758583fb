/**
 * An _inquiry_ asks whether a node with a given name runs at an address. It pings the address
 * several times, and also dials it, because a kernel answers a dial even if the process is paused.
 *
 *     an ack arrives                                   answered
 *     a connection stays open, but nothing answers     listening
 *     a dial is refused, or reaches another node       refused
 *     the dials hang, or are reset                     silent
 *     this node could not dial                         unknown
 *
 * A refusal shortens the pauses between the remaining pings, but does not replace them: proxies
 * and firewalls refuse connections to running nodes too.
 * @see docs/protocols/crashes.md#inquiries
 * @module
 */
import { Deadlines, later, LazyMap } from "../../../core/kernel/index.ts";
import type { Address, Instant, ProbeSeq } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { CurrentCall } from "../current-call.ts";
import type { PingNumbers } from "./ping-numbers.ts";
import type { TcpPinger, TcpPingResult } from "./tcp-pinger.ts";

export type Finding = "answered" | "listening" | "refused" | "silent" | "unknown";

/** The component that receives the finding. */
export type Inquirer = "takeovers" | "witness" | "watches";

export interface Question {
  readonly inquirer: Inquirer;
  readonly name: string;
  readonly address: Address;
  readonly pings: number;
  /** The maximum number of dials. The next ping repeats a dial that has failed. */
  readonly dials: number;
  /** How long each ping waits for its ack. */
  readonly pauseMs: number;
  /** The pause after a refusal. @default the time that the refusal took */
  readonly shortPauseMs?: number;
  /** Whether an open connection ends the inquiry before the last ping. @default false */
  readonly acceptsListener?: boolean;
}

/** `elapsedMs` is the time since the first ping. */
export type FindingListener = (name: string, finding: Finding, elapsedMs: number) => void;

export interface InquiriesPinger {
  readonly numbers: PingNumbers;
  readonly tcpPinger: Pick<TcpPinger, "isOpen" | "isPending">;
  pingAt(address: Address, name: string, seq: ProbeSeq): void;
  pingByStream(address: Address, name: string, seq: ProbeSeq): void;
  endTcpPing(seq: ProbeSeq): void;
}

interface Inquiry {
  readonly question: Question;
  readonly seq: ProbeSeq;
  readonly startedAt: Instant;
  dialedAt: Instant;
  pingsLeft: number;
  dialsLeft: number;
  pauseMs: number;
  /** What the dials have shown so far. */
  finding: Finding;
}

/** The shortest wait for an ack from an address that refuses connections. */
const MIN_PAUSE_MS = 5;
/** A new connection needs up to two round trips for its handshake and its ping. */
const ANSWER_ROUND_TRIPS = 2.5;

export class Inquiries {
  readonly #config: Pick<MembershipConfig, "probeTimeoutMs">;
  readonly #call: CurrentCall;
  readonly #pinger: InquiriesPinger;
  readonly #listeners: Partial<Record<Inquirer, FindingListener>> = {};
  private readonly open = new LazyMap<ProbeSeq, Inquiry>();
  private readonly deadlines = new Deadlines<ProbeSeq>();

  constructor(
    config: Pick<MembershipConfig, "probeTimeoutMs">,
    call: CurrentCall,
    pinger: InquiriesPinger,
  ) {
    this.#config = config;
    this.#call = call;
    this.#pinger = pinger;
  }

  /** The time at which `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.deadlines.next;
  }

  listen(inquirer: Inquirer, listener: FindingListener): void {
    this.#listeners[inquirer] = listener;
  }

  /** Starts an inquiry. Its listener is called exactly once, and never from inside this method. */
  start(question: Question): void {
    const { pings: pingsLeft, dials: dialsLeft, pauseMs } = question;
    const seq = this.#pinger.numbers.next("inquiries");
    const { now } = this.#call;
    const times = { startedAt: now, dialedAt: now, pauseMs };
    const inquiry: Inquiry = { question, seq, ...times, pingsLeft, dialsLeft, finding: "unknown" };
    this.open.set(seq, inquiry);
    this.#ping(inquiry);
  }

  handleAck(seq: ProbeSeq): void {
    const inquiry = this.open.get(seq);
    if (inquiry !== undefined) this.#end(inquiry, "answered");
  }

  /**
   * Handles a TCP ping that has connected. The connection counts only if it stays open, because
   * the kernel may close the listening socket of a killed process last.
   */
  handleOpened(seq: ProbeSeq): void {
    const inquiry = this.open.get(seq);
    if (inquiry?.question.acceptsListener !== true) return;
    const { now } = this.#call;
    const answerMs = ANSWER_ROUND_TRIPS * (now - inquiry.dialedAt);
    const waitMs = Math.max(inquiry.question.shortPauseMs ?? MIN_PAUSE_MS, answerMs);
    this.deadlines.set(seq, later(now, waitMs));
  }

  /** Handles a TCP ping that has ended without an ack. */
  handleTcpPinged(seq: ProbeSeq, result: TcpPingResult): void {
    const inquiry = this.open.get(seq);
    if (inquiry === undefined || result === "reset" || result === "timedOut") return;
    if (result !== "refused") inquiry.dialsLeft = 0;
    inquiry.finding = result === "refused" || result === "closed" ? "refused" : "unknown";
    if (inquiry.finding !== "refused") return;
    const { now } = this.#call;
    const { shortPauseMs = Math.max(MIN_PAUSE_MS, now - inquiry.dialedAt) } = inquiry.question;
    if (shortPauseMs >= inquiry.pauseMs) return;
    inquiry.pauseMs = shortPauseMs;
    this.deadlines.set(seq, now);
  }

  handleTimeout(now: Instant): void {
    for (;;) {
      const seq = this.deadlines.takeDue(now);
      if (seq === undefined) return;
      const inquiry = this.open.get(seq) as Inquiry;
      const isListening = this.#pinger.tcpPinger.isOpen(seq);
      if (inquiry.pingsLeft === 0 || (isListening && inquiry.question.acceptsListener === true)) {
        this.#end(inquiry, isListening ? "listening" : inquiry.finding);
      } else this.#ping(inquiry);
    }
  }

  /**
   * Extends the deadlines after this node was delayed by `lateMs`, because the acks may still be
   * waiting in its socket.
   */
  extendDeadlines(lateMs: number, now: Instant): void {
    for (const [seq, due] of this.deadlines.entries()) {
      const leftMs = Math.max(due + lateMs - now, this.#config.probeTimeoutMs);
      this.deadlines.set(seq, later(now, leftMs));
    }
  }

  #ping(inquiry: Inquiry): void {
    const { seq, question } = inquiry;
    const { now } = this.#call;
    const pinger = this.#pinger;
    inquiry.pingsLeft--;
    this.deadlines.set(seq, later(now, inquiry.pauseMs));
    pinger.pingAt(question.address, question.name, seq);
    if (inquiry.dialsLeft === 0 || pinger.tcpPinger.isPending(seq)) return;
    inquiry.dialsLeft--;
    inquiry.dialedAt = now;
    pinger.pingByStream(question.address, question.name, seq);
    const isFirstDial = inquiry.finding === "unknown" && pinger.tcpPinger.isPending(seq);
    if (isFirstDial) inquiry.finding = "silent";
  }

  #end({ seq, question, startedAt }: Inquiry, finding: Finding): void {
    this.open.delete(seq);
    this.deadlines.delete(seq);
    this.#pinger.numbers.release(seq);
    this.#pinger.endTcpPing(seq);
    this.#listeners[question.inquirer]?.(question.name, finding, this.#call.now - startedAt);
  }
}
