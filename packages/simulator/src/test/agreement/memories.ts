/**
 * Whether a ring has lost its memory in one of the two ways that the guarantee allows.
 *
 * The nodes are asked only which views they hold. Which voter has lost its memory follows from the faults, and quorums are counted here.
 * @see docs/decisions/0063-two-excuses-in-the-agreement-campaign.md
 * @module
 */
import type {
  RingState,
  ViewMember,
} from "../../../../hearsay/src/protocols/locks/agreement/index.ts";
import {
  isAhead,
  viewsOf,
} from "../../../../hearsay/src/protocols/locks/agreement/consensus/ledger.ts";
import type {
  Ledger,
  LedgerPosition,
} from "../../../../hearsay/src/protocols/locks/agreement/consensus/ledger.ts";
import type { Fleet, Memory, Process } from "./fleet.ts";
import type { Setup } from "./setup.ts";

/** Why recent updates and ticks may be forgotten. Neither excuses two actors. */
export type Excuse = "majorityLost" | "allGone";

export interface Loss {
  readonly excuse: Excuse;
  readonly atMs: number;
  /** The processes that held a ledger then. */
  readonly survivors: readonly Process[];
}

type View = readonly ViewMember[];

export class Memories {
  /** The first. */
  loss: Loss | undefined;
  /** Whether any node has reported `ERR_MEMORY_LOST` for this ring. */
  isReported = false;
  /** Whether the loss has had an effect, or a survivor must take it to have had one. */
  isEvident = false;
  readonly #ring: string;
  readonly #setup: Setup;
  readonly #fleet: Fleet;
  readonly #seats = new Map<number, Memory>();
  readonly #states = new Map<Process, () => Readonly<RingState> | undefined>();
  /** Memories that have had a ledger, and have not deleted it in a graceful leave. */
  readonly #keepers = new Set<Memory>();
  /** The latest ledger that any node has held. The voters of an earlier one may be lost one by one. */
  #latest: { readonly position: LedgerPosition; readonly views: readonly View[] } | undefined;
  /** The memories that have held it. */
  readonly #holders = new Set<Memory>();
  #listed: readonly number[] = [];

  constructor(ring: string, setup: Setup, fleet: Fleet) {
    this.#ring = ring;
    this.#setup = setup;
    this.#fleet = fleet;
  }

  follow(process: Process, state: () => Readonly<RingState> | undefined): void {
    // A lone node has bootstrapped the ring already, and would hide that all others were gone.
    this.review();
    this.#states.set(process, state);
  }

  /** Called before each judgement, and when a process has exited. */
  review(): void {
    for (const [process, read] of this.#states) {
      const state = read();
      if (state !== undefined) this.#observe(process, state);
      if (!process.isOver) continue;
      if (state?.hasLeft !== false) this.#keepers.delete(process.memory);
      this.#states.delete(process);
    }
    if (this.loss !== undefined || this.#latest === undefined) return;
    if (this.#areAllGone()) this.lose("allGone");
    else if (this.#setup.policy === "arbiter") this.#reviewRecord();
    else {
      this.#reviewViews(this.#latest.views);
      // A ledger that has died with all its holders was never committed, so the one before it counts.
      const isDead = [...this.#holders].every(({ isLost }) => isLost);
      const isEnd = this.#latest.views.some((view) => view.length === 0);
      const surviving = isDead && !isEnd ? this.#latestRunning : undefined;
      if (surviving !== undefined) this.#reviewViews(viewsOf(surviving));
    }
  }

  lose(excuse: Excuse): void {
    const holders = [...this.#states].filter(([, state]) => state()?.ledger !== undefined);
    const survivors = holders.map(([process]) => process);
    this.loss ??= { excuse, atMs: this.#fleet.cluster.now(), survivors };
  }

  /** A survivor that can know of the loss, if no node has reported it. */
  get silentSurvivor(): Process | undefined {
    if (this.isReported || !this.isEvident || this.#setup.policy === "all") return undefined;
    return this.loss?.survivors.find(({ isEnding }) => !isEnding);
  }

  /** Whether the nodes that run have a quorum of the latest view that they know, by their memory, or all by their names. */
  get hasSurvived(): boolean {
    const { running } = this.#fleet;
    const present = new Set([...running.values()].map(({ memory }) => memory));
    const remembers = ({ seat }: ViewMember) => present.has(this.#seats.get(seat) as Memory);
    const isBack = (one: ViewMember) => !one.isVoter || running.has(one.name) || remembers(one);
    const latest = this.#latestRunning;
    if (latest === undefined) return this.#fleet.retired.size === 0;
    return [latest.members, latest.prior ?? latest.members].every((view) => {
      return this.#isQuorum(view, remembers) || view.every(isBack);
    });
  }

  get #latestRunning(): Ledger | undefined {
    const ledgers = [...this.#states.values()].flatMap((state) => state()?.ledger ?? []);
    return ledgers.toSorted(({ position: a }, { position: b }) => {
      return a.lineage - b.lineage || b.term - a.term || b.version - a.version;
    })[0];
  }

  #observe({ memory }: Process, { seat, ledger }: Readonly<RingState>): void {
    this.#seats.set(seat, memory);
    if (ledger === undefined) return;
    this.#keepers.add(memory);
    const { position } = ledger;
    const before = this.#latest?.position;
    if (before?.lineage === position.lineage && isAhead(before, position)) return;
    if (before?.id !== position.id) this.#holders.clear();
    this.#holders.add(memory);
    this.#latest = { position, views: viewsOf(ledger) };
  }

  /** The disks of the earlier instances do not help a new instance that runs without them. */
  #areAllGone(): boolean {
    const running = [...this.#fleet.running.values()];
    if (running.length > 0) return running.every(({ memory }) => !this.#keepers.has(memory));
    return [...this.#keepers].every(({ isLost }) => isLost);
  }

  #reviewViews(views: readonly View[]): void {
    const isLost = ({ seat }: ViewMember): boolean => this.#seats.get(seat)?.isLost === true;
    const lost = views.filter((view) => this.#isQuorum(view, isLost));
    if (lost.length === 0) return;
    this.lose("majorityLost");
    // Of two voters, the survivor has every commit.
    const isLarge = (view: View): boolean => view.filter(({ isVoter }) => isVoter).length > 2;
    this.isEvident ||= lost.length === views.length && lost.every(isLarge);
  }

  /** With an arbiter, the quorum is the seats that its record lists: each has all that is committed. */
  #reviewRecord(): void {
    const value = this.#fleet.arbiter.record(this.#ring)?.value ?? '{"seats":[]}';
    const { seats } = JSON.parse(value) as { seats: number[] };
    const before = this.#listed;
    this.#listed = seats;
    if (before.length > 0 && !seats.some((seat) => before.includes(seat)))
      this.lose("majorityLost");
  }

  #isQuorum(view: View, passes: (voter: ViewMember) => boolean): boolean {
    const { policy, least } = this.#setup;
    const voters = view.filter(({ isVoter }) => isVoter).map(passes);
    const [count, all, hasOldest] = [voters.filter(Boolean).length, voters.length, voters[0]];
    if (count === 0 || count === all) return count > 0;
    if (policy === "none") return false;
    if (policy === "quorum") return count >= least || 2 * count > all;
    if (policy !== "oldest") return 2 * count > all || (2 * count === all && hasOldest === true);
    return hasOldest === true ? count > 1 || all === 2 : count === all - 1 && count > 1;
  }
}
