/**
 * Path trials test which packets and streams reach a member, for `hearsay doctor`. A trial has two
 * phases:
 *
 *     trying      send small pings, large pings and a TCP ping, and wait for answers or a timeout
 *     listening   only if no UDP ping was answered: wait for any datagram from the member
 *
 * A probe tests whether a member is alive, by any route. A trial tests the direct path: it sends
 * datagrams, and uses no relays. It never changes the member's state. But if only TCP reaches the
 * member, UDP counts as blocked from then on, as after a probe.
 *
 * A large ping consists of a ping and a padding ack that fills the packet. In the listening phase,
 * a member to which there is a link is asked to ping this node. The member sends that ping as a
 * datagram, which tests the reverse direction when the forward direction is blocked.
 * @see docs/troubleshooting.md#doctor
 * @module
 */
import {
  Deadlines,
  HearsayError,
  later,
  LazyMap,
  RESPONSE_MS,
} from "../../../core/kernel/index.ts";
import type { Address, Instant, PeerId, ProbeSeq } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { CurrentCall } from "../current-call.ts";
import type { Member } from "../members/member.ts";
import type { MemberTable } from "../members/member-table.ts";
import { MAX_ACK_PAYLOAD_BYTES, PING } from "../wire.ts";
import { UNUSED_SEQ } from "./ping-numbers.ts";
import type { Pinger } from "./pinger.ts";
import type { TcpPingResult } from "./tcp-pinger.ts";

export type PathTrialsConfig = Pick<MembershipConfig, "probeTimeoutMs" | "probeIntervalMs">;

/**
 * The maximum number of concurrent tests of the path to a member. More are refused with
 * `ERR_QUEUE_FULL`. Each test sends 20 packets at once, and opens a connection.
 */
export const MAX_TRIALS = 64;
/**
 * The number of pings of each size, which is enough to distinguish a blocked path from random loss.
 */
const PINGS = 10;
/**
 * Pings count as lost after this many probe timeouts, so that a trial does not mistake delay for
 * loss.
 */
const TIMEOUT_MULT = 2;
/**
 * The time after which a TCP ping counts as lost. It covers TCP's retransmissions after one and
 * three seconds (RFC 6298).
 */
const TCP_TIMEOUT_MS = 4000;
/** The minimum wait for a requested ping, which allows time to dial a link first. */
const MIN_LISTEN_MS = RESPONSE_MS;
/**
 * The maximum wait for the member's own periodic probe. The limit keeps `hearsay doctor` quick, at
 * the cost of missing the probe in larger clusters.
 */
const MAX_LISTEN_MS = 5000;

/** memberlist's `UDPBufferSize` of 1400, minus a margin of 16 bytes. */
const DEFAULT_PACKET_BYTES = 1384;

/**
 * The bytes that a large ping leaves free for the headers of the compound message and the ack. By
 * default it leaves another 26 bytes, which makes a margin of 40, so that the ping always fits.
 */
const LARGE_PING_MARGIN_BYTES = 14;
const USUAL_LESS_BYTES = 26;

export interface TriedCount {
  readonly sent: number;
  readonly answered: number;
}

/** The outcome of the `tryPath` command, with the results of the test. */
export interface PathTried {
  readonly type: "pathTried";
  readonly id: number;
  readonly name: string;
  readonly address: Address;
  /**
   * The number of small pings that were sent and answered. None are sent if either side is
   * `streamsOnly`.
   */
  readonly packets: TriedCount;
  readonly largePackets: TriedCount;
  readonly rttMs: number | undefined;
  /**
   * The result of the TCP ping. `taken` means that the connection was accepted, but no data
   * arrived.
   */
  readonly stream: TcpPingResult | "taken";
  /** Whether a datagram from the member arrived during the test. */
  readonly heard: boolean;
}

interface Trial {
  readonly id: number;
  readonly name: string;
  readonly address: Address;
  readonly peer: PeerId;
  readonly startedAt: Instant;
  readonly isDatagramTried: boolean;
  readonly small: Set<ProbeSeq>;
  readonly large: Set<ProbeSeq>;
  readonly streamSeq: ProbeSeq;
  stream: TcpPingResult | "taken";
  rttMs: number | undefined;
  received: boolean;
  isListening: boolean;
}

export class PathTrials {
  readonly #config: PathTrialsConfig;
  readonly #packetBytes: number;
  readonly #call: CurrentCall;
  readonly #table: MemberTable;
  readonly #self: Member;
  readonly #pinger: Pinger;
  private readonly trials = new LazyMap<number, Trial>();
  private readonly deadlines = new Deadlines<number>();
  /**
   * The number of running trials. It is a field rather than a getter, because it is read on every
   * input.
   */
  size = 0;

  /** `packetBytes` is the number of bytes available for messages in one packet. */
  constructor(
    config: PathTrialsConfig,
    packetBytes: number | undefined,
    call: CurrentCall,
    table: MemberTable,
    self: Member,
    pinger: Pinger,
  ) {
    this.#config = config;
    this.#packetBytes = packetBytes ?? DEFAULT_PACKET_BYTES;
    this.#call = call;
    this.#table = table;
    this.#self = self;
    this.#pinger = pinger;
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.deadlines.next;
  }

  /** @throws HearsayError `ERR_QUEUE_FULL` */
  start(id: number, member: Member, now: Instant, lessBytes?: number): void {
    if (this.size >= MAX_TRIALS) {
      throw new HearsayError(
        "ERR_QUEUE_FULL",
        `tryPath: ${MAX_TRIALS} calls are already in flight`,
      );
    }
    const isDatagramTried = !this.#pinger.areStreamsOnly(member);
    const { numbers } = this.#pinger;
    const seqs = Array.from({ length: isDatagramTried ? PINGS : 0 }, () => {
      return [numbers.next("pathTrials"), numbers.next("pathTrials")] as const;
    });
    const trial: Trial = {
      id,
      name: member.name,
      address: member.address,
      peer: member.peer,
      startedAt: now,
      isDatagramTried,
      small: new Set(seqs.map(([small]) => small)),
      large: new Set(seqs.map(([, large]) => large)),
      streamSeq: numbers.next(),
      stream: "notTried",
      rttMs: undefined,
      received: false,
      isListening: false,
    };
    this.trials.set(id, trial);
    this.size = this.trials.size;
    this.deadlines.set(id, this.#packetsDue(trial));
    for (const [small, large] of seqs) {
      this.#pinger.pingByDatagram(member.address, member.name, small);
      this.#sendLargePing(member, large, lessBytes);
    }
    this.#pinger.tcpPing(member, trial.streamSeq);
  }

  handleAck(seq: ProbeSeq, now: Instant): void {
    for (const trial of this.trials.values()) {
      const isSmall = trial.small.delete(seq);
      if (!isSmall && !trial.large.delete(seq)) continue;
      trial.received = true;
      if (isSmall) trial.rttMs ??= now - trial.startedAt;
      return this.#settle(trial);
    }
  }

  /** Returns whether the TCP ping belongs to a trial. */
  handleTcpPinged(seq: ProbeSeq, result: TcpPingResult): boolean {
    for (const trial of this.trials.values()) {
      if (trial.streamSeq !== seq) continue;
      trial.stream = result;
      // The timeout for packets may have passed while the trial waited for TCP.
      if (!trial.isListening) this.deadlines.set(trial.id, this.#packetsDue(trial));
      this.#settle(trial);
      return true;
    }
    return false;
  }

  /** Records that a datagram has arrived from `peer`. */
  handleDatagram(peer: PeerId): void {
    for (const trial of this.trials.values()) {
      if (trial.peer !== peer) continue;
      trial.received = true;
      this.#settle(trial);
    }
  }

  handleTimeout(now: Instant): void {
    for (;;) {
      const id = this.deadlines.takeDue(now);
      if (id === undefined) return;
      const trial = this.trials.get(id) as Trial;
      const { isListening, small, large } = trial;
      const streamDue = later(trial.startedAt, TCP_TIMEOUT_MS);
      if (!isListening && trial.stream === "notTried" && now < streamDue) {
        this.deadlines.set(id, streamDue);
        continue;
      }
      const isSilent = trial.isDatagramTried && small.size + large.size === 2 * PINGS;
      if (isListening || !isSilent) this.#end(trial);
      else this.#listen(trial, now);
    }
  }

  /**
   * Extends all trials by `lateMs`, because this node was delayed and the answers may still be
   * waiting in its socket.
   */
  extendDeadlines(lateMs: number): void {
    for (const id of this.trials.keys()) {
      this.deadlines.set(id, later(this.deadlines.get(id), lateMs));
    }
  }

  #sendLargePing(target: Member, seq: ProbeSeq, lessBytes?: number): void {
    const ping = this.#pinger.pingOf(target.name, seq);
    const marginBytes = LARGE_PING_MARGIN_BYTES + (lessBytes ?? USUAL_LESS_BYTES);
    const freeBytes = this.#packetBytes - PING.sizeOf(ping) - marginBytes;
    const payload = new Uint8Array(Math.max(0, Math.min(freeBytes, MAX_ACK_PAYLOAD_BYTES)));
    if (lessBytes !== undefined) fillWithNoise(payload);
    const filler = { type: "ack", seq: UNUSED_SEQ, payload } as const;
    this.#call.effects.sendTo(target.address, ping, filler);
  }

  #packetsDue({ startedAt }: Trial): Instant {
    return later(startedAt, TIMEOUT_MULT * this.#config.probeTimeoutMs);
  }

  /**
   * Starts the listening phase after no ping was answered, to find out whether datagrams arrive in
   * the reverse direction.
   */
  #listen(trial: Trial, now: Instant): void {
    const { probeIntervalMs, probeTimeoutMs } = this.#config;
    const member = this.#table.get(trial.name);
    trial.isListening = true;
    const pinger = this.#pinger;
    if (trial.stream === "answered" && member !== undefined && !pinger.udpWatch.isBlocked(member)) {
      pinger.reachableByTcp(member);
    }
    if (trial.received || member === undefined) return this.#end(trial);
    if (trial.stream === "answered") {
      // Ask the member to send a datagram. The request travels over a link, so only hearsay nodes
      // receive it.
      if (pinger.udpWatch.isBlocked(member))
        pinger.pingRequest(member, this.#self, pinger.numbers.next(), false);
      const timeoutMs = Math.max(TIMEOUT_MULT * probeTimeoutMs, MIN_LISTEN_MS);
      this.deadlines.set(trial.id, later(now, timeoutMs));
    } else {
      // The member cannot be asked for a ping, but it probes each member once per cycle anyway.
      const cycleMs = this.#table.liveCount * probeIntervalMs;
      this.deadlines.set(trial.id, later(now, Math.min(cycleMs, MAX_LISTEN_MS)));
    }
  }

  /** Ends the trial if it has nothing more to wait for. */
  #settle(trial: Trial): void {
    const { small, large, stream, isListening, received } = trial;
    const isAnswered = small.size === 0 && large.size === 0 && stream !== "notTried";
    if (isAnswered || (isListening && received)) this.#end(trial);
  }

  #end(trial: Trial): void {
    this.trials.delete(trial.id);
    this.size = this.trials.size;
    this.deadlines.delete(trial.id);
    const wasTaken = trial.stream === "notTried" && this.#pinger.tcpPinger.isOpen(trial.streamSeq);
    if (trial.stream === "notTried") this.#pinger.endTcpPing(trial.streamSeq);
    const { id, name, address, small, large, rttMs, received } = trial;
    for (const seq of [...small, ...large]) this.#pinger.numbers.release(seq);
    const sent = trial.isDatagramTried ? PINGS : 0;
    this.#call.effects.notify<PathTried>({
      type: "pathTried",
      id,
      name,
      address,
      packets: { sent, answered: sent - small.size },
      largePackets: { sent, answered: sent - large.size },
      rttMs,
      stream: trial.stream !== "notTried" ? trial.stream : wasTaken ? "taken" : "silent",
      heard: received,
    });
  }
}

/**
 * Fills the padding with noise, because zeros would be compressed into a small packet. The
 * generator is the LCG from Numerical Recipes.
 */
function fillWithNoise(bytes: Uint8Array): void {
  for (let i = 0, state = 1; i < bytes.length; i++) {
    state = Math.imul(state, 1_664_525) + 1_013_904_223;
    bytes[i] = state >>> 24;
  }
}
