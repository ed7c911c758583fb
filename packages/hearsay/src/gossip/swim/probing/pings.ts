/**
 * Pings that the application requests, to measure the round-trip time to a member.
 *
 *     ping ──▶ waiting ──ack──▶ pinged, with the round-trip time and the ack's payload
 *                 └── probeTimeoutMs is over ──▶ commandFailed, ERR_TIMEOUT
 *
 * These pings never change a member's state; only the prober's pings do.
 * @see memberlist's Ping
 * @module
 */
import { Deadlines, HearsayError, later, LazyMap } from "../../../core/kernel/index.ts";
import type { Instant, ProbeSeq } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { CurrentCall } from "../current-call.ts";
import type { MembershipOutcome } from "../events.ts";
import type { Member } from "../members/member.ts";
import type { Pinger } from "./pinger.ts";

export type PingsConfig = Pick<MembershipConfig, "probeTimeoutMs">;

/**
 * The maximum number of concurrent calls of `ping`. Further calls are refused with
 * `ERR_QUEUE_FULL`. The limit bounds the burst of packets that a program can cause.
 */
export const MAX_PINGS = 256;

interface WaitingPing {
  readonly id: number;
  readonly name: string;
  readonly startedAt: Instant;
}

export class Pings {
  readonly #config: PingsConfig;
  readonly #call: CurrentCall;
  readonly #pinger: Pinger;
  private readonly waiting = new LazyMap<ProbeSeq, WaitingPing>();
  private readonly deadlines = new Deadlines<ProbeSeq>();

  constructor(config: PingsConfig, call: CurrentCall, pinger: Pinger) {
    this.#config = config;
    this.#call = call;
    this.#pinger = pinger;
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.deadlines.next;
  }

  /** @throws HearsayError `ERR_QUEUE_FULL` */
  start(id: number, target: Member, now: Instant): void {
    if (this.waiting.size >= MAX_PINGS) {
      throw new HearsayError("ERR_QUEUE_FULL", `ping: ${MAX_PINGS} calls are already in flight`);
    }
    const seq = this.#pinger.numbers.next("pings");
    this.waiting.set(seq, { id, name: target.name, startedAt: now });
    this.deadlines.set(seq, later(now, this.#config.probeTimeoutMs));
    this.#pinger.ping(target, seq);
  }

  handleAck(seq: ProbeSeq, payload: Uint8Array | undefined, now: Instant): void {
    const ping = this.waiting.get(seq);
    if (ping === undefined) return;
    this.waiting.delete(seq);
    this.deadlines.delete(seq);
    this.#call.effects.notify<MembershipOutcome>({
      type: "pinged",
      id: ping.id,
      rttMs: now - ping.startedAt,
      payload,
    });
  }

  handleTimeout(now: Instant): void {
    for (;;) {
      const seq = this.deadlines.takeDue(now);
      if (seq === undefined) return;
      const { id, name } = this.waiting.get(seq) as WaitingPing;
      this.waiting.delete(seq);
      this.#pinger.numbers.release(seq);
      const message = `ping: no answer from ${name} within ${this.#config.probeTimeoutMs} ms`;
      this.#call.effects.notify<MembershipOutcome>({
        type: "commandFailed",
        id,
        code: "ERR_TIMEOUT",
        message,
      });
    }
  }

  /**
   * Extends all pings by `lateMs`, because this node was delayed and the acks may still be waiting
   * in its socket.
   */
  extendDeadlines(lateMs: number): void {
    for (const seq of this.waiting.keys()) {
      this.deadlines.set(seq, later(this.deadlines.get(seq), lateMs));
    }
  }
}
