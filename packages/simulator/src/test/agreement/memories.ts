/**
 * Whether the condition of the guarantee still holds for a ring: that no quorum has lost its memory, and that it has one history.
 *
 * The nodes are asked only which views they hold. Which voter has lost its memory follows from the faults, and quorums are counted here.
 * @module
 */
import type {
  RingState,
  ViewMember,
} from "../../../../hearsay/src/protocols/locks/agreement/index.ts";
import { viewsOf } from "../../../../hearsay/src/protocols/locks/agreement/ledger.ts";
import type { Fleet, Memory, Process } from "./fleet.ts";
import type { Setup } from "./setup.ts";

/** Why a history is outside the guarantee. */
export type Excuse =
  | "quorumForgot"
  | "strangersMet"
  | "foundingMissed"
  | "noMembers"
  | "keepersLeft"
  | "listedSeatsLost"
  | "quorumDismissed";

export class Memories {
  /** From the moment at which the condition has failed. */
  excuse: Excuse | undefined;
  readonly #ring: string;
  readonly #setup: Setup;
  readonly #fleet: Fleet;
  readonly #seats = new Map<number, Memory>();
  readonly #states = new Map<Process, () => Readonly<RingState> | undefined>();
  /** Memories that have known the ring, or a member that has. */
  readonly #told = new Set<Memory>();
  /** Memories that have had a ledger. */
  readonly #keepers = new Set<Memory>();
  /** Memories whose process has left the ring and ended. It has deleted its file, so the next one on that disk knows nothing. */
  readonly #erased = new Set<Memory>();
  /** Processes that ran when the ring was founded, and have had no ledger of it. */
  readonly #unaware = new Set<Process>();
  /** Those that the nodes hold, or have held last. */
  #views: readonly (readonly ViewMember[])[] = [];
  #listed: readonly number[] = [];

  constructor(ring: string, setup: Setup, fleet: Fleet) {
    this.#ring = ring;
    this.#setup = setup;
    this.#fleet = fleet;
  }

  follow(process: Process, state: () => Readonly<RingState> | undefined): void {
    // A node without seeds has founded the ring already, and would count as told.
    this.review();
    this.#states.set(process, state);
  }

  /** Called before each judgement, and when a process has ended. */
  review(): void {
    if (this.excuse === undefined) this.excuse = this.#findExcuse();
    for (const [process, state] of this.#states) {
      if (!process.isOver) continue;
      if (state()?.hasLeft !== false) this.#erased.add(process.memory);
      this.#states.delete(process);
    }
  }

  /** Whether the nodes that run have a quorum of the latest view that they know, by their memory, or all by their names. */
  get hasSurvived(): boolean {
    const { running } = this.#fleet;
    const present = new Set([...running.values()].map(({ memory }) => memory));
    const remembers = ({ seat }: ViewMember) => present.has(this.#seats.get(seat) as Memory);
    const isBack = (one: ViewMember) => !one.isVoter || running.has(one.name) || remembers(one);
    const ledgers = [...this.#states.values()].flatMap((state) => state()?.ledger ?? []);
    const [latest] = ledgers.toSorted(({ position: a }, { position: b }) => {
      return a.lineage - b.lineage || b.term - a.term || b.version - a.version;
    });
    if (latest === undefined) return this.#fleet.retired.size === 0;
    return [latest.members, latest.prior ?? latest.members].every((view) => {
      return this.#isQuorum(view, remembers) || view.every(isBack);
    });
  }

  #findExcuse(): Excuse | undefined {
    const states = [...this.#states].map(([process, state]) => ({ process, state: state() }));
    for (const { process, state } of states) {
      if (state !== undefined) this.#seats.set(state.seat, process.memory);
      if (state?.ledger === undefined) continue;
      this.#tell(process.memory);
      this.#keepers.add(process.memory);
      this.#unaware.delete(process);
    }
    if (this.#told.size === 0) {
      for (const { process } of states) this.#unaware.add(process);
      return undefined;
    }
    const isKept = this.#ring.startsWith("hearsay.maps")
      ? () => true
      : (one: Process) => one.isWorker;
    if (!this.#fleet.staying.some(isKept) && !this.#fleet.hasKilled) return "noMembers";
    // The network can keep the last members from handing the ledger on in the time that they have.
    const isKeptByNone = [...this.#keepers].every((memory) => this.#erased.has(memory));
    if (isKeptByNone && !this.#fleet.isOrderly) return "keepersLeft";
    if (this.#setup.policy === "arbiter") return this.#arbitersExcuse();
    // Its founders are a quorum of the cluster. With a node that has missed it, one that forgets can be another.
    const isMissed = [...this.#unaware].some(({ isOver }) => !isOver);
    if (isMissed && [...this.#told].some((memory) => memory.isLost)) return "foundingMissed";
    const isLost = ({ seat }: ViewMember): boolean => this.#seats.get(seat)?.isLost === true;
    const ledgers = states.flatMap(({ state }) => state?.ledger ?? []);
    if (ledgers.length > 0) this.#views = ledgers.flatMap(viewsOf);
    if (this.#views.some((view) => this.#isQuorum(view, isLost))) return "quorumForgot";
    return this.#fleet.staying.some((process) => this.#isStranger(process))
      ? "strangersMet"
      : undefined;
  }

  /** Whether it has joined a cluster in which no member can know of the ring. */
  #isStranger({ node, memory }: Process): boolean {
    if (this.#knows(memory)) return false;
    const others = node.members().filter(({ name }) => name !== node.name);
    const isTold = others.some(({ name }) => {
      const other = this.#fleet.running.get(name);
      return other !== undefined && this.#knows(other.memory);
    });
    if (isTold) this.#tell(memory);
    return !isTold && (others.length > 0 || this.#fleet.staying.length === 1);
  }

  #tell(memory: Memory): void {
    this.#told.add(memory);
    this.#erased.delete(memory);
  }

  #knows(memory: Memory): boolean {
    return this.#told.has(memory) && !this.#erased.has(memory);
  }

  /** Each seat that the arbiter lists has all that is agreed. Any other may take the record if these do not. */
  #arbitersExcuse(): Excuse | undefined {
    const value = this.#fleet.arbiter.record(this.#ring)?.value ?? '{"seats":[]}';
    const { seats } = JSON.parse(value) as { seats: number[] };
    const before = this.#listed;
    this.#listed = seats;
    const isKept = before.length === 0 || seats.some((seat) => before.includes(seat));
    return isKept ? undefined : "listedSeatsLost";
  }

  #isQuorum(view: readonly ViewMember[], passes: (voter: ViewMember) => boolean): boolean {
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
