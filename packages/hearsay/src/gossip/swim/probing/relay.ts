/**
 * The relay's side of an indirect probe.
 *
 *     requester ──ask #7──▶ relay ──ping #41──▶ target
 *               ◀──ack #7── relay ◀──ack #41──
 *               ◀──nack #7─ relay    … no ack within 80 % of the timeout
 *
 * A nack shows the requester that the relay is reachable, and only the target is silent. The nack
 * must arrive before the requester's round ends, so it is sent after 80 % of the probe timeout, or
 * of the rest of the interval if that is shorter. An ack that arrives after the nack is still
 * forwarded until the timeout.
 * @see SWIM §3.1, Lifeguard §III.A
 * @module
 */
import { Deadlines, later, LazyMap } from "../../../core/kernel/index.ts";
import type { Address, Instant, ProbeSeq } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { PingNumbers } from "./ping-numbers.ts";

export type RelayConfig = Pick<
  MembershipConfig,
  "probeIntervalMs" | "probeTimeoutMs" | "maxRelays"
>;

/**
 * The fraction of the requester's timeout after which a nack is sent. The remainder leaves time for
 * the nack to arrive.
 */
const NACK_AFTER = 0.8;

export interface RelayRequest {
  /** The requester's sequence number. */
  readonly seq: ProbeSeq;
  readonly target: Address;
  readonly targetName: string;
  /** The address to which the ack or nack is sent. */
  readonly replyTo: Address;
  readonly wantsNack: boolean;
}

export interface RelayEffects {
  /**
   * Pings the target. `isForItself` means that the requester is itself the target, and wants to
   * know whether a datagram reaches it.
   */
  relayPing(target: Address, targetName: string, seq: ProbeSeq, isForItself: boolean): void;
  relayAck(to: Address, seq: ProbeSeq): void;
  relayNack(to: Address, seq: ProbeSeq): void;
  drop(reason: string): void;
}

interface IndirectProbe {
  readonly request: RelayRequest;
  endsAt: Instant;
  nackIsDue: boolean;
}

export class Relay {
  readonly #config: RelayConfig;
  readonly #numbers: PingNumbers;
  /** The indirect probes in flight, keyed by the sequence number of this node's ping. */
  private readonly probes = new LazyMap<ProbeSeq, IndirectProbe>();
  private readonly deadlines = new Deadlines<ProbeSeq>();

  constructor(config: RelayConfig, numbers: PingNumbers) {
    this.#config = config;
    this.#numbers = numbers;
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.deadlines.next;
  }

  /** The number of indirect probes in flight. */
  get size(): number {
    return this.probes.size;
  }

  handleRequest(request: RelayRequest, now: Instant, effects: RelayEffects): void {
    if (this.probes.size >= this.#config.maxRelays) return effects.drop("tooManyRelays");
    const seq = this.#numbers.next("relay");
    const { probeTimeoutMs } = this.#config;
    const firstMs = request.wantsNack ? this.#nackMs : probeTimeoutMs;
    const endsAt = later(now, probeTimeoutMs);
    this.probes.set(seq, { request, endsAt, nackIsDue: request.wantsNack });
    this.deadlines.set(seq, later(now, firstMs));
    const isForItself = request.target === request.replyTo;
    effects.relayPing(request.target, request.targetName, seq, isForItself);
  }

  handleAck(seq: ProbeSeq, effects: RelayEffects): void {
    const probe = this.probes.get(seq);
    if (probe === undefined) return;
    this.#end(seq);
    effects.relayAck(probe.request.replyTo, probe.request.seq);
  }

  handleTimeout(now: Instant, effects: RelayEffects): void {
    for (;;) {
      const seq = this.deadlines.takeDue(now);
      if (seq === undefined) return;
      const probe = this.probes.get(seq) as IndirectProbe;
      if (probe.nackIsDue) {
        probe.nackIsDue = false;
        effects.relayNack(probe.request.replyTo, probe.request.seq);
      }
      if (probe.endsAt > now) this.deadlines.set(seq, probe.endsAt);
      else this.#end(seq);
    }
  }

  /**
   * Extends all probes by `lateMs`, because this node was delayed and the acks may still be waiting
   * in its socket.
   */
  extendDeadlines(lateMs: number): void {
    for (const [seq, probe] of this.probes) {
      probe.endsAt = later(probe.endsAt, lateMs);
      this.deadlines.set(seq, later(this.deadlines.get(seq), lateMs));
    }
  }

  #end(seq: ProbeSeq): void {
    this.probes.delete(seq);
    this.deadlines.delete(seq);
    this.#numbers.release(seq);
  }

  get #nackMs(): number {
    const { probeIntervalMs, probeTimeoutMs } = this.#config;
    return Math.min(probeTimeoutMs, probeIntervalMs - probeTimeoutMs) * NACK_AFTER;
  }
}
