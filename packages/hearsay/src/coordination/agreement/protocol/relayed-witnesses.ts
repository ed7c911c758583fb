/**
 * The unreachable witnesses of a ring that a node knows only from the answers of other members. The
 * node passes them on, so that the knowledge outlives the members that heard the announcement.
 * @see docs/protocols/recovery.md
 * @module
 */
import { CONVERGENCE_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { keepRecent } from "./recent-entries.ts";
import type { RingStatus } from "./wire.ts";

export type KnownWitnesses = Pick<RingStatus, "witnesses" | "processes" | "announcedIn">;

interface Mention {
  readonly process: string;
  readonly announcedIn: RingStatus["announcedIn"];
  readonly firstAt: Instant;
  /** A witness that has just left is named only until the gossip about its leave has spread. */
  readonly isConfirmed: boolean;
  /** Whether an answer has reported the witness as a lost seed, or among a lost majority. */
  readonly isOfMajority: boolean;
}

/** The number of witnesses that a node relays for one ring, which is as many as an announcement names. */
const MAX_RELAYED = 5;

export class RelayedWitnesses {
  private readonly mentions = new Map<string, Mention>();

  /** Records the witnesses of an answer that this node cannot reach. */
  note(answer: RingStatus, isAway: (name: string) => boolean, now: Instant): void {
    const failed = new Set([...(answer.lostSeeds ?? []), ...(answer.lostMajority ?? [])]);
    for (const [i, name] of answer.witnesses.entries()) {
      if (!isAway(name)) continue;
      const known = this.mentions.get(name);
      const firstAt = known?.firstAt ?? now;
      const isConfirmed =
        known?.isConfirmed === true || failed.has(name) || now - firstAt >= CONVERGENCE_MS;
      const process = answer.processes[i] ?? "";
      const { announcedIn } = answer;
      const isOfMajority = known?.isOfMajority === true || failed.has(name);
      keepRecent(this.mentions, name, { process, announcedIn, firstAt, isConfirmed, isOfMajority });
    }
  }

  /**
   * The witnesses whose side of a partition may be the majority, and so may bootstrap other rings
   * too.
   */
  get ofMajority(): string[] {
    return [...this.mentions].filter(([, one]) => one.isOfMajority).map(([name]) => name);
  }

  has(name: string): boolean {
    return this.mentions.has(name);
  }

  forget(name: string): void {
    this.mentions.delete(name);
  }

  known(hasEnded: (name: string) => boolean): KnownWitnesses {
    const kept = [...this.mentions]
      .filter(([name, { isConfirmed }]) => isConfirmed && !hasEnded(name))
      .slice(-MAX_RELAYED);
    const known = {
      witnesses: kept.map(([name]) => name),
      processes: kept.map(([, { process }]) => process),
    };
    const announcedIn = kept[0]?.[1].announcedIn;
    if (announcedIn === undefined) return known;
    const isShared = kept.every(
      ([, { announcedIn: other }]) =>
        other?.historyId === announcedIn.historyId && other.term === announcedIn.term,
    );
    return isShared ? { ...known, announcedIn } : known;
  }
}
