/**
 * Who acts for the keys, jobs, locks and ticks of one ring, seen from outside the nodes.
 * @module
 */
import type { Ring } from "../../../../hearsay/src/coordination/rings/api/ring.ts";
import type { Process } from "./fleet.ts";

/** One run of a job, or one holding of a lock. */
export interface Turn {
  readonly what: string;
  readonly process: Process;
  readonly token: number;
  readonly beganMs: number;
  /** Called when its process ends or stands still. */
  readonly stopped?: () => void;
}

/** What an offence breaks. */
export type Promised = "lease" | "token" | "memory";

/** The time of the earlier tick or token, or the two processes that act at once. */
export type Evidence = number | readonly [Process, Process];

/** Returns whether a second ring explains the offence. */
type Offend = (promised: Promised, description: string, evidence: Evidence) => boolean;

export const KEYS: readonly string[] = Array.from({ length: 12 }, (_, i) => `key-${i}`);

export class Actors {
  /** The turns that have not ended. */
  readonly turns: Set<Turn> = new Set();
  /** By tick, the node that ran it. */
  readonly ticks: Map<number, { readonly name: string; readonly atMs: number }> = new Map();
  readonly #latest = new Map<string, Turn>();
  /** The turns that a turn of another ring has overlapped. */
  readonly #rivalled = new WeakSet<Turn>();
  /** By key, those that owned it when they were last asked. */
  readonly #owners = new Map(KEYS.map((key) => [key, new Map<Process, Ring>()]));
  readonly #offend: Offend;
  readonly #now: () => number;

  constructor(now: () => number, offend: Offend) {
    this.#now = now;
    this.#offend = offend;
  }

  begin(turn: Turn): void {
    const { what, process, token } = turn;
    const before = this.#latest.get(what);
    this.#latest.set(what, turn);
    this.turns.add(turn);
    this.reviewTurns();
    if (before === undefined || token > before.token) return;
    const tokens = `${token} at ${process.node.name} after ${before.token}`;
    this.#offend("token", `the token of ${what} has not grown: ${tokens}`, before.beganMs);
  }

  /** A process that stands still may be overtaken. When it goes on, its turn must have ended. */
  reviewTurns(): void {
    for (const turn of this.turns) {
      const { what, process } = turn;
      const latest = this.#latest.get(what) as Turn;
      if (process.isFinished) this.turns.delete(turn);
      // The later turn has ended, because its ring has yielded.
      else if (this.#rivalled.has(turn) && !this.turns.has(latest)) this.#latest.set(what, turn);
      else if (latest !== turn && process.stalls === 0) {
        const both = `${process.node.name} and ${latest.process.node.name}`;
        const isExcused = this.#offend("lease", `two act for ${what}: ${both}`, [
          process,
          latest.process,
        ]);
        if (isExcused) this.#rivalled.add(turn);
        else this.#rivalled.delete(turn);
      }
    }
  }

  /** Asks a node for its keys, and at the same moment those that had them. A paused one, too, must answer by its clock. */
  ask(process: Process, ring: Ring): void {
    for (const [key, owners] of this.#owners) {
      if (process.isFinished || !ring.isMine(key)) continue;
      for (const [other, its] of owners) {
        if (other === process) continue;
        const both = [other, process] as const;
        if (other.isFinished || !its.isMine(key)) owners.delete(other);
        else this.#offend("lease", `two own ${key}: ${other.name} and ${process.name}`, both);
      }
      owners.set(process, ring);
    }
  }

  ownersOf(key: string): number {
    const owners = [...(this.#owners.get(key) ?? [])];
    return owners.filter(([process, ring]) => !process.isFinished && ring.isMine(key)).length;
  }

  tick(tick: number, name: string): void {
    const first = this.ticks.get(tick);
    this.ticks.set(tick, { name, atMs: this.#now() });
    if (first === undefined) return;
    const both = `${first.name} at ${Math.round(first.atMs)} ms and ${name}`;
    this.#offend("memory", `tick ${tick} ran twice: ${both}`, first.atMs);
  }
}
