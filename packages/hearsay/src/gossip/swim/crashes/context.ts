/**
 * What the components of crash detection share: the parts of `Membership` that they use, their
 * timing, and the way in which they spread a message.
 * @module
 */
import { retransmitLimit } from "../../../core/kernel/index.ts";
import type { InternalSignal, Peers, ProcessIdentity } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { CurrentCall } from "../current-call.ts";
import type { Member } from "../members/member.ts";
import type { MemberTable } from "../members/member-table.ts";
import type { Pinger } from "../probing/pinger.ts";
import type { Alive, Dead } from "../wire.ts";
import { readsCrashMessages } from "./wire.ts";
import type { CrashMessage } from "./wire.ts";

export interface CrashParts {
  readonly config: MembershipConfig;
  readonly peers: Peers;
  readonly call: CurrentCall;
  readonly table: MemberTable;
  readonly pinger: Pinger;
  readonly self: Member;
}

/**
 * A flood reaches this many members more than gossip would. A member then misses a flood with a
 * probability of about e^-8 / n^1.7.
 */
const EXTRA_RECEIVERS = 8;

/** Watches are renewed before a NAT forgets them, which cloud providers do after 4 to 10 minutes. */
export const RENEW_MS = 100_000;

export class CrashContext implements CrashParts {
  /** The parts are wiring, which must not be saved, so they are exposed only by getters. */
  readonly #parts: CrashParts;
  /** The id of this node's process, or an empty string until it is known. */
  process = "";

  constructor(parts: CrashParts) {
    this.#parts = parts;
  }

  get config(): MembershipConfig {
    return this.#parts.config;
  }

  get peers(): Peers {
    return this.#parts.peers;
  }

  get call(): CurrentCall {
    return this.#parts.call;
  }

  get table(): MemberTable {
    return this.#parts.table;
  }

  get pinger(): Pinger {
    return this.#parts.pinger;
  }

  get self(): Member {
    return this.#parts.self;
  }

  /** This node's identity for a message on a watch. Renewals omit the process id. */
  identity(isIntroduction: boolean): ProcessIdentity {
    return { process: isIntroduction ? this.process : "", incarnation: this.self.incarnation };
  }

  /** Reports the identity that a member has sent on a watch to the other tenants. */
  introduce({ peer }: Member, { process, incarnation }: ProcessIdentity): void {
    if (process !== "") this.signal({ type: "watchIntroduced", peer, process, incarnation });
  }

  signal(signal: InternalSignal): void {
    const effects: { signal(signal: InternalSignal): void } = this.call.effects;
    effects.signal(signal);
  }

  /** How long pings to a member remain unanswered before they count: two round trips or more. */
  patienceMs(rttMs: number): number {
    return Math.max(this.config.probeIntervalMs / 5, 2 * rttMs);
  }

  isReader({ peer }: Member): boolean {
    return readsCrashMessages(this.peers, peer);
  }

  /**
   * Sends a message about `subject` to random members at once. If each receiver does the same, the
   * message reaches all members within a few one-way latencies.
   */
  flood(message: CrashMessage | Alive | Dead, subject: Member): void {
    const { table, config, call } = this;
    const count = retransmitLimit(config.retransmitMult, table.liveCount) + EXTRA_RECEIVERS;
    const receivers = table.choose(count, call.rng, (one) => one !== subject && this.isReader(one));
    for (const { peer } of receivers) call.effects.send(peer, message);
  }
}
