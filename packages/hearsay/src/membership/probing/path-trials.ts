/**
 * Path trials: tests of which packets and streams reach a member, for `hearsay doctor`.
 *
 *     trying      small pings, large pings, a ping over TCP ──all answered, or time is up──▶ listening or done
 *     listening   does any datagram of the member arrive? If there is a link, it is asked for a ping
 *
 * A probe tests whether a member lives, by any route. A trial tests the direct path: it sends
 * datagrams, and uses no relays. It never changes the member's state. But if only TCP reaches the
 * member, UDP counts as blocked from then on, as after a probe.
 *
 * A large ping is a ping and a padding ack, which fills the packet. A member that is asked to ping
 * this node uses a datagram. That tests the reverse direction when the forward one is blocked.
 * @see docs/doctor.md
 * @module
 */
import { Deadlines, HearsayError, later } from "../../kernel/index.ts";
import type { Address, Instant, PeerId, ProbeSeq } from "../../kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { Member } from "../members/member.ts";
import type { TcpPingResult } from "./tcp-pinger.ts";

export type PathTrialsConfig = Pick<MembershipConfig, "probeTimeoutMs" | "probeIntervalMs">;

// Each trial sends 20 packets at once, and opens a connection.
/** Running trials of connections to members. More are refused with `ERR_QUEUE_FULL`. */
export const MAX_TRIALS = 64;
/** Pings of each size. Enough to distinguish a blocked path from random loss. */
const PINGS = 10;
/** Probe timeouts until pings count as lost. A trial should report loss, not delay. */
const TIMEOUT_MULT = 2;
/**
 * Ms until a TCP ping counts as lost. It covers TCP's retransmissions after one and three seconds
 * (RFC 6298).
 */
const TCP_TIMEOUT_MS = 4000;
/** Shortest wait for a requested ping. Time to dial a link first. */
const MIN_LISTEN_MS = 1000;
/**
 * Longest wait for a member's own probe. It keeps `hearsay doctor` quick, but misses probes in
 * larger clusters.
 */
const MAX_LISTEN_MS = 5000;

export interface TriedCount {
  readonly sent: number;
  readonly answered: number;
}

/** The result of a trial. Outcome of the command `tryPath`. */
export interface PathTried {
  readonly type: "pathTried";
  readonly id: number;
  readonly name: string;
  readonly address: Address;
  /** None are sent if one side is `streamsOnly`. */
  readonly packets: TriedCount;
  readonly largePackets: TriedCount;
  readonly rttMs: number | undefined;
  /** `taken`: the connection was accepted, but no data came. */
  readonly stream: TcpPingResult | "taken";
  /** Whether a datagram of the member has arrived meanwhile. */
  readonly heard: boolean;
}

export interface PathTrialsNeeds {
  nextSeq(): ProbeSeq;
  /** Living members with this node. */
  living(): number;
  /** The member of this name: it may be forgotten while a trial is under way. */
  member(name: string): Member | undefined;
  /** Whether this node or the member uses no datagrams. */
  areStreamsOnly(member: Member): boolean;
}

export interface PathTrialsEffects {
  /** Sends a ping as a datagram. With `large`, the packet is padded to the largest size. */
  tryPing(target: Member, seq: ProbeSeq, large: boolean, lessBytes?: number): void;
  tcpPing(target: Member, seq: ProbeSeq): void;
  /** Ends the TCP ping, and returns whether it had connected. */
  endTrialStream(seq: ProbeSeq): boolean;
  /** Only TCP has reached the member, so packets to it use a link from now on. */
  foundBlocked(target: Member): void;
  /** Asks the member, on a link, to send a datagram to this node. */
  requestPingBack(target: Member): void;
  notify(event: PathTried): void;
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
  heard: boolean;
  isListening: boolean;
}

interface SavedTrial extends Omit<Trial, "small" | "large"> {
  readonly small: readonly ProbeSeq[];
  readonly large: readonly ProbeSeq[];
  readonly endsAt: Instant;
}

export interface SavedPathTrials {
  readonly trials: readonly SavedTrial[];
}

export class PathTrials {
  readonly #config: PathTrialsConfig;
  readonly #needs: PathTrialsNeeds;
  readonly #trials = new Map<number, Trial>();
  readonly #deadlines = new Deadlines<number>();
  /** Running trials. A field, because every input reads it. */
  size = 0;

  constructor(config: PathTrialsConfig, needs: PathTrialsNeeds) {
    this.#config = config;
    this.#needs = needs;
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.#deadlines.next;
  }

  /** @throws HearsayError `ERR_QUEUE_FULL` */
  start(
    id: number,
    member: Member,
    now: Instant,
    effects: PathTrialsEffects,
    lessBytes?: number,
  ): void {
    if (this.size >= MAX_TRIALS) {
      throw new HearsayError("ERR_QUEUE_FULL", `tryPath: ${MAX_TRIALS} are under way already`);
    }
    const isDatagramTried = !this.#needs.areStreamsOnly(member);
    const seqs = Array.from({ length: isDatagramTried ? PINGS : 0 }, () => {
      return [this.#needs.nextSeq(), this.#needs.nextSeq()] as const;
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
      streamSeq: this.#needs.nextSeq(),
      stream: "notTried",
      rttMs: undefined,
      heard: false,
      isListening: false,
    };
    this.#trials.set(id, trial);
    this.size = this.#trials.size;
    this.#deadlines.set(id, this.#packetsDue(trial));
    for (const [small, large] of seqs) {
      effects.tryPing(member, small, false);
      effects.tryPing(member, large, true, lessBytes);
    }
    effects.tcpPing(member, trial.streamSeq);
  }

  /** Returns whether the ack answers a ping of this part. */
  handleAck(seq: ProbeSeq, now: Instant, effects: PathTrialsEffects): boolean {
    for (const trial of this.#trials.values()) {
      const isSmall = trial.small.delete(seq);
      if (!isSmall && !trial.large.delete(seq)) continue;
      trial.heard = true;
      if (isSmall) trial.rttMs ??= now - trial.startedAt;
      this.#settle(trial, effects);
      return true;
    }
    return false;
  }

  /** Returns whether the TCP ping belongs to a trial. */
  handleTcpPinged(seq: ProbeSeq, result: TcpPingResult, effects: PathTrialsEffects): boolean {
    for (const trial of this.#trials.values()) {
      if (trial.streamSeq !== seq) continue;
      trial.stream = result;
      // The timeout for packets may have passed while the trial waited for TCP.
      if (!trial.isListening) this.#deadlines.set(trial.id, this.#packetsDue(trial));
      this.#settle(trial, effects);
      return true;
    }
    return false;
  }

  /** A datagram of a peer has arrived. */
  handleDatagram(peer: PeerId, effects: PathTrialsEffects): void {
    for (const trial of this.#trials.values()) {
      if (trial.peer !== peer) continue;
      trial.heard = true;
      this.#settle(trial, effects);
    }
  }

  handleTimeout(now: Instant, effects: PathTrialsEffects): void {
    for (;;) {
      const id = this.#deadlines.takeDue(now);
      if (id === undefined) return;
      const trial = this.#trials.get(id) as Trial;
      const { isListening, small, large } = trial;
      const streamDue = later(trial.startedAt, TCP_TIMEOUT_MS);
      if (!isListening && trial.stream === "notTried" && now < streamDue) {
        this.#deadlines.set(id, streamDue);
        continue;
      }
      const isSilent = trial.isDatagramTried && small.size + large.size === 2 * PINGS;
      if (isListening || !isSilent) this.#end(trial, effects);
      else this.#listen(trial, now, effects);
    }
  }

  /** This node was `lateMs` late, so the answers may still wait in its socket. */
  extendDeadlines(lateMs: number): void {
    for (const id of this.#trials.keys()) {
      this.#deadlines.set(id, later(this.#deadlines.get(id), lateMs));
    }
  }

  save(): SavedPathTrials {
    const trials: SavedTrial[] = [];
    for (const { small, large, ...trial } of this.#trials.values()) {
      const seqs = { small: [...small], large: [...large] };
      const endsAt = this.#deadlines.get(trial.id);
      trials.push({ ...trial, ...seqs, endsAt });
    }
    return { trials };
  }

  restore({ trials }: SavedPathTrials): void {
    for (const { small, large, endsAt, ...trial } of trials) {
      const sets = { small: new Set(small), large: new Set(large) };
      this.#trials.set(trial.id, { ...trial, ...sets });
      this.#deadlines.set(trial.id, endsAt);
    }
    this.size = trials.length;
  }

  #packetsDue({ startedAt }: Trial): Instant {
    return later(startedAt, TIMEOUT_MULT * this.#config.probeTimeoutMs);
  }

  /** No ping was answered. Finds out whether datagrams arrive in the reverse direction. */
  #listen(trial: Trial, now: Instant, effects: PathTrialsEffects): void {
    const { probeIntervalMs, probeTimeoutMs } = this.#config;
    const member = this.#needs.member(trial.name);
    trial.isListening = true;
    if (trial.stream === "answered" && member !== undefined) effects.foundBlocked(member);
    if (trial.heard || member === undefined) return this.#end(trial, effects);
    if (trial.stream === "answered") {
      effects.requestPingBack(member);
      const timeoutMs = Math.max(TIMEOUT_MULT * probeTimeoutMs, MIN_LISTEN_MS);
      this.#deadlines.set(trial.id, later(now, timeoutMs));
    } else {
      // The member cannot be asked, but it probes each member once a cycle.
      const cycleMs = this.#needs.living() * probeIntervalMs;
      this.#deadlines.set(trial.id, later(now, Math.min(cycleMs, MAX_LISTEN_MS)));
    }
  }

  /** Ends a trial that has nothing more to wait for. */
  #settle(trial: Trial, effects: PathTrialsEffects): void {
    const { small, large, stream, isListening, heard } = trial;
    const isAnswered = small.size === 0 && large.size === 0 && stream !== "notTried";
    if (isAnswered || (isListening && heard)) this.#end(trial, effects);
  }

  #end(trial: Trial, effects: PathTrialsEffects): void {
    this.#trials.delete(trial.id);
    this.size = this.#trials.size;
    this.#deadlines.delete(trial.id);
    const wasTaken = trial.stream === "notTried" && effects.endTrialStream(trial.streamSeq);
    const { id, name, address, small, large, rttMs, heard } = trial;
    const sent = trial.isDatagramTried ? PINGS : 0;
    effects.notify({
      type: "pathTried",
      id,
      name,
      address,
      packets: { sent, answered: sent - small.size },
      largePackets: { sent, answered: sent - large.size },
      rttMs,
      stream: trial.stream !== "notTried" ? trial.stream : wasTaken ? "taken" : "silent",
      heard,
    });
  }
}
