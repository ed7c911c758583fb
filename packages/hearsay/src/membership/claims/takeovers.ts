/**
 * Takeovers: a name is claimed from another address, under a newer incarnation.
 *
 *     claim ──▶ ping the old address, by name, up to three times ──ack──▶ two nodes have one name: a conflict
 *                                                                └─silence─▶ the member has moved
 *
 * A process that returns at another address is an ordinary restart. Waiting until its old entry is
 * dead and forgotten would keep it out for minutes. But a second process with the same name must
 * not replace the first. A ping to the old address distinguishes the two cases.
 *
 * For this node's own name, the claimed address is pinged. If its clock was set back while it was
 * down, others report its old address with a higher incarnation.
 * @see docs/protocols/healing.md, moves and conflicts
 * @module
 */
import { Deadlines, later, Throttle } from "../../kernel/index.ts";
import type { Address, Instant, ProbeSeq } from "../../kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { Alive } from "../wire.ts";
import type { Teller } from "./transitions.ts";

export type TakeoversConfig = Pick<MembershipConfig, "probeTimeoutMs" | "probeIntervalMs">;

/**
 * Pings to the old address. Our choice: more make a wrong move rarer, but each delays a restart by
 * a probe timeout.
 */
const PINGS = 3;
/**
 * Members with a claimed new address that are checked at the same time. Others wait for the next
 * claim (`takeoverWaits`). Our choice: it limits the pings that forged claims can cause.
 */
const MAX_TAKEOVERS = 64;
/**
 * Probe intervals between two verifications of one claim. Our choice: gossip repeats a claim for a
 * few intervals.
 */
const QUIET_INTERVALS = 5;

export interface Takeover {
  readonly claim: Alive;
  /** The address in the claim. */
  readonly claimed: Address;
  /** The address that is pinged. */
  readonly asked: Address;
  readonly teller: Teller;
}

interface Examination extends Takeover {
  readonly seq: ProbeSeq;
  pingsLeft: number;
}

export interface SavedTakeovers {
  readonly examinations: readonly Examination[];
  readonly deadlines: readonly (readonly [seq: ProbeSeq, at: Instant])[];
  readonly begun: ReadonlyMap<string, Instant>;
}

export interface TakeoversEffects {
  /** A ping to the node at the address, which answers only if it has that name. */
  pingAt(address: Address, name: string, seq: ProbeSeq): void;
  /** The result: whether a node with this name has answered. */
  examined(takeover: Takeover, answered: boolean): void;
  drop(reason: string): void;
}

export class Takeovers {
  readonly #config: TakeoversConfig;
  readonly #nextSeq: () => ProbeSeq;
  readonly #bySeq = new Map<ProbeSeq, Examination>();
  readonly #seqByName = new Map<string, ProbeSeq>();
  readonly #deadlines = new Deadlines<ProbeSeq>();
  readonly #begun: Throttle;

  constructor(config: TakeoversConfig, numbers: { nextSeq(): ProbeSeq }) {
    this.#config = config;
    this.#nextSeq = () => numbers.nextSeq();
    this.#begun = new Throttle(QUIET_INTERVALS * config.probeIntervalMs, MAX_TAKEOVERS);
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.#deadlines.next;
  }

  /**
   * Starts a verification, unless one for this claim is running or was recent. `verified` follows.
   */
  examine(takeover: Takeover, now: Instant, effects: Omit<TakeoversEffects, "examined">): void {
    const { claim, claimed } = takeover;
    if (this.#seqByName.has(claim.node)) return;
    const isNew = this.#begun.passes(`${claim.node} ${claimed}`, now);
    if (!isNew) return effects.drop("takeoverWaits");
    const examination = { ...takeover, seq: this.#nextSeq(), pingsLeft: PINGS };
    this.#bySeq.set(examination.seq, examination);
    this.#seqByName.set(claim.node, examination.seq);
    this.#ping(examination, now, effects);
  }

  /** Returns whether the ack answers a ping of this part. */
  handleAck(seq: ProbeSeq, effects: TakeoversEffects): boolean {
    const examination = this.#bySeq.get(seq);
    if (examination === undefined) return false;
    this.#end(examination);
    effects.examined(examination, true);
    return true;
  }

  handleTimeout(now: Instant, effects: TakeoversEffects): void {
    for (;;) {
      const seq = this.#deadlines.takeDue(now);
      if (seq === undefined) return;
      const examination = this.#bySeq.get(seq) as Examination;
      if (examination.pingsLeft > 0) this.#ping(examination, now, effects);
      else {
        this.#end(examination);
        effects.examined(examination, false);
      }
    }
  }

  /** This node was `lateMs` late, so the answers may still wait in its socket. */
  excuse(lateMs: number, now: Instant): void {
    const { probeTimeoutMs } = this.#config;
    for (const seq of this.#bySeq.keys()) {
      const due = this.#deadlines.get(seq);
      const moved = later(due, lateMs);
      const least = later(now, probeTimeoutMs);
      this.#deadlines.set(seq, moved < least ? least : moved);
    }
  }

  save(): SavedTakeovers {
    return {
      examinations: [...this.#bySeq.values()].map(copyOf),
      deadlines: this.#deadlines.entries(),
      begun: this.#begun.save(),
    };
  }

  restore({ examinations, deadlines, begun }: SavedTakeovers): void {
    for (const examination of examinations) {
      this.#bySeq.set(examination.seq, { ...examination });
      this.#seqByName.set(examination.claim.node, examination.seq);
    }
    for (const [seq, at] of deadlines) this.#deadlines.set(seq, at);
    this.#begun.restore(begun);
  }

  #ping(examination: Examination, now: Instant, effects: Pick<TakeoversEffects, "pingAt">): void {
    examination.pingsLeft--;
    this.#deadlines.set(examination.seq, later(now, this.#config.probeTimeoutMs));
    effects.pingAt(examination.asked, examination.claim.node, examination.seq);
  }

  #end({ seq, claim }: Examination): void {
    this.#bySeq.delete(seq);
    this.#seqByName.delete(claim.node);
    this.#deadlines.delete(seq);
  }
}

function copyOf(examination: Examination): Examination {
  return { ...examination };
}
