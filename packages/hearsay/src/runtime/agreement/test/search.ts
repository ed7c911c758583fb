/**
 * Searches all states that the production machine can reach within a scope.
 *
 *     ●──●──●──●──▶ settled       ● a moment: a node has changed its term, role, ledger, lease or disk
 *        └─ fault ──●──●──▶ …     at each moment, each instance of the next fault begins a path of its own
 *
 * A path ends where it meets a state that was searched already. States are compared by the SHA-256 of all their data.
 * @see docs/protocols/agreement-model.md
 * @module
 */
import { createHash } from "node:crypto";
import { FAULTS } from "./faults.ts";
import type { FaultKind } from "./faults.ts";
import type { Machine, ModelNode } from "./model-node.ts";
import { Violation } from "./properties.ts";
import type { Milestone, Property } from "./properties.ts";
import { isSettled, settledWorld } from "./stages.ts";
import { World } from "./world.ts";
import type { Setting } from "./world.ts";

export interface Scope extends Setting {
  /** What the first fault can be, what the second, and so on: kinds such as `cut`, or single instances such as `cut a`. */
  readonly faults: readonly (readonly (FaultKind | `${FaultKind} ${string}`)[])[];
  /** Whether parcels on different links arrive in each order. Otherwise the oldest comes first. */
  readonly isAnyOrder?: boolean;
  /** Whether the search begins before the ring is founded. */
  readonly isCold?: boolean;
}

export interface Finding {
  /** States whose properties were checked, counted again where paths pass them between two comparisons. */
  readonly steps: number;
  /** Distinct states that were stored. */
  readonly states: number;
  readonly paths: number;
  /** Paths that ended because a quorum had lost its memory. */
  readonly voidPaths: number;
  readonly reached: ReadonlySet<Milestone>;
  readonly violation?: { readonly property: Property; readonly story: string };
}

/** How long a path goes on after its last fault: all leases end, and all that they held moves. */
const FAULTY_MS = 8000;
/** Within this time, a whole network must settle. */
const SETTLING_MS = 20_000;
/** Steps take no time, so nodes that answer each other for ever would hang the search. */
const MAX_STEPS = 5000;
const MAX_FORKS = 200;

export function search(scope: Scope, machine: Machine): Finding {
  return new Search(scope, machine).run();
}

class Search {
  readonly #scope: Scope;
  readonly #world: World;
  readonly #seen = new Set<string>();
  readonly #story: string[] = [];
  #paths = 0;
  #voidPaths = 0;

  constructor(scope: Scope, machine: Machine) {
    this.#scope = scope;
    this.#world = scope.isCold === true ? new World(scope, machine) : settledWorld(scope, machine);
    if (scope.isCold !== true) return;
    for (let i = 0; i < scope.nodes - (scope.spares ?? 0); i++) this.#world.open(i);
  }

  run(): Finding {
    const world = this.#world;
    let found = {};
    try {
      this.#follow(0, world.around.time, true);
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      const story = [...this.#story, `${world.around.time} ms: ${error.message}`].join("\n");
      found = { violation: { property: error.property, story } };
    }
    const counts = { steps: world.steps, states: this.#seen.size, paths: this.#paths };
    return { ...counts, voidPaths: this.#voidPaths, reached: world.properties.reached, ...found };
  }

  /** Follows one path to its end, and all that branch off. `depth` faults have struck, the last one at `since`. */
  #follow(depth: number, since: number, isAtMoment: boolean): void {
    const world = this.#world;
    const hasFaults = depth < this.#scope.faults.length;
    const isAnyOrder = this.#scope.isAnyOrder === true;
    let isMoment = isAtMoment;
    let hasRested = false;
    this.#paths++;
    for (let step = 0; !world.around.isVoid; step++) {
      if (step > MAX_STEPS || this.#story.length > MAX_FORKS)
        throw new Violation("it comes to rest", "nodes answer each other without end");
      if (isAnyOrder) world.network.sort();
      const { next } = world.network;
      const timer = next === -1 ? world.timer : undefined;
      const isEnd = timer !== undefined && this.#isEnd(since, timer.at);
      const heads = isAnyOrder ? world.network.heads : [];
      const isFork = hasFaults && (isMoment || isEnd);
      // Paths whose faults struck one moment apart have often met when all has arrived.
      const isMeeting: boolean = timer !== undefined && !isEnd && (!hasRested || isAnyOrder);
      hasRested ||= isMeeting;
      if (isFork || isMeeting || heads.length > 1) {
        if (!this.#isNew(`${depth} ${since} ${isFork}`)) return;
        if (isFork) this.#strikeEach(depth, step);
        if (heads.length > 1) this.#deliverEach(heads.slice(1), depth, since);
      }
      if (isEnd) return;
      isMoment = this.#step(next, hasFaults);
    }
    this.#voidPaths++;
  }

  /** Delivers a parcel, or with -1 fires the next timer. Returns whether that makes a moment. */
  #step(index: number, isWatched: boolean): boolean {
    const world = this.#world;
    const timer = index === -1 ? world.timer : undefined;
    const node = world.nodes[timer?.node ?? world.network.parcels[index]!.to];
    const before = isWatched && standingOf(node);
    if (timer === undefined) world.deliver(index);
    else world.wake(timer);
    return isWatched && standingOf(node) !== before;
  }

  #strikeEach(depth: number, step: number): void {
    const world = this.#world;
    const faults = this.#scope.faults[depth]!.flatMap((wanted) => {
      const kind = wanted.split(" ")[0] as FaultKind;
      return FAULTS[kind](world).filter(({ name }) => wanted === kind || wanted === name);
    });
    const ways = faults.map(({ name, strike }) => () => {
      const { time } = world.around;
      this.#story.push(`${time} ms, ${step} steps later: ${name}`);
      strike();
      this.#follow(depth + 1, time, true);
      this.#story.pop();
    });
    this.#tryEach(ways);
  }

  #deliverEach(indexes: readonly number[], depth: number, since: number): void {
    const ways = indexes.map((index) => () => {
      const { from, to, body } = this.#world.network.parcels[index]!;
      this.#story.push(`first from ${from} to ${to}: ${body.type}`);
      this.#follow(depth, since, this.#step(index, depth < this.#scope.faults.length));
      this.#story.pop();
    });
    this.#tryEach(ways);
  }

  #tryEach(ways: readonly (() => void)[]): void {
    if (ways.length === 0) return;
    const snapshot = this.#world.save();
    for (const way of ways) {
      way();
      this.#world.restore(snapshot);
    }
  }

  /** Nothing can arrive, and the next timer is at `dueAt`. */
  #isEnd(since: number, dueAt: number): boolean {
    const world = this.#world;
    const { rule } = this.#scope;
    if (world.network.isWhole && isSettled(world)) return true;
    if (dueAt <= since + FAULTY_MS) return false;
    const wanting = world.nodes.filter(
      ({ ring }) => ring?.wanted.isEligible && !ring.wanted.isClosing,
    );
    const isAble = wanting.length >= (typeof rule === "number" ? rule : 1);
    const hasDead = world.around.hosts.some(({ state }) => state === "dead");
    if (!world.network.isWhole || hasDead || !isAble) return true;
    if (dueAt <= since + SETTLING_MS) return false;
    throw new Violation("a whole network settles", `not in ${SETTLING_MS} ms`);
  }

  #isNew(progress: string): boolean {
    const { nodes, network, around } = this.#world;
    const machines = nodes.map(({ openings, ring, protocol }) => {
      return [openings, ring, protocol.roster.save()];
    });
    const text = progress + textOf([machines, network, around]);
    const { size } = this.#seen;
    return this.#seen.add(createHash("sha256").update(text).digest("binary")).size > size;
  }
}

/** What a step must change to make a moment. Beats, polls and the renewal of a lease do not. */
function standingOf(node: ModelNode | undefined): string {
  const ring = node?.ring;
  if (ring === undefined) return "";
  const { term, coordinator, ledger, isCommitted, leaseUntil, election, disk } = ring;
  const { call, leader } = ring.arbitration;
  const swap = call?.leader;
  const isRoutine = swap?.term === leader?.term && swap?.seats.length === leader?.seats.length;
  return (
    `${term} ${coordinator} ${election?.term ?? 0} ${ledger?.position.id} ${isCommitted} ` +
    `${leaseUntil === undefined} ${disk.saved} ${swap !== undefined && !isRoutine}`
  );
}

function textOf(value: unknown): string {
  if (typeof value !== "object" || value === null) return `${value as string},`;
  if (value instanceof Uint8Array) return `${Buffer.from(value).toString("base64")},`;
  let text = "(";
  const parts = Symbol.iterator in value ? (value as Iterable<unknown>) : Object.values(value);
  for (const part of parts) text += textOf(part);
  return `${text})`;
}
