/**
 * Searches all states that the production machine can reach within a scope.
 *
 *     ●──●──●──●──▶ settled       ● a moment: a node has changed its term, role, replicated state, lease or disk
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
import { checkMerged } from "./separate-rings.ts";
import { isSettled, settledState } from "./settled-state.ts";
import { ModelState } from "./model-state.ts";
import type { Setting } from "./model-state.ts";

export interface Scope extends Setting {
  /** What the first fault can be, what the second, and so on: kinds such as `cut`, or single instances such as `cut a`. */
  readonly faults: readonly (readonly (FaultKind | `${FaultKind} ${string}`)[])[];
  /** Whether messages on different links arrive in each order. Otherwise the oldest comes first. */
  readonly isAnyOrder?: boolean;
  /** Whether the search begins before the ring is founded. */
  readonly isCold?: boolean;
  /** Whether the ring must settle without a dead node, although no exit is reported. */
  readonly survivesOneLoss?: boolean;
  /** How long a path continues after its last fault. @default FAULTY_MS */
  readonly faultyMs?: number;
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
  readonly violation?: { readonly property: Property; readonly transcript: string };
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
  readonly #model: ModelState;
  readonly #seen = new Set<string>();
  readonly #transcript: string[] = [];
  #paths = 0;
  #voidPaths = 0;

  constructor(scope: Scope, machine: Machine) {
    this.#scope = scope;
    this.#model =
      scope.isCold === true ? new ModelState(scope, machine) : settledState(scope, machine);
    if (scope.isCold !== true) return;
    for (let i = 0; i < scope.nodes - (scope.spares ?? 0); i++) this.#model.open(i);
  }

  run(): Finding {
    const model = this.#model;
    let found = {};
    try {
      this.#follow(0, model.around.time, true);
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      const transcript = [...this.#transcript, `${model.around.time} ms: ${error.message}`].join(
        "\n",
      );
      found = { violation: { property: error.property, transcript } };
    }
    const counts = { steps: model.steps, states: this.#seen.size, paths: this.#paths };
    return { ...counts, voidPaths: this.#voidPaths, reached: model.properties.reached, ...found };
  }

  /** Follows one path to its end, and all that branch off. `depth` faults have struck, the last one at `since`. */
  #follow(depth: number, since: number, isAtMoment: boolean): void {
    const model = this.#model;
    const hasFaults = depth < this.#scope.faults.length;
    const isAnyOrder = this.#scope.isAnyOrder === true;
    let isMoment = isAtMoment;
    let hasRested = false;
    this.#paths++;
    for (let step = 0; !model.around.isVoid; step++) {
      if (step > MAX_STEPS || this.#transcript.length > MAX_FORKS)
        throw new Violation("it comes to rest", "nodes answer each other without end");
      if (isAnyOrder) model.network.sort();
      const { next } = model.network;
      const timer = next === -1 ? model.timer : undefined;
      const isEnd = timer !== undefined && this.#isEnd(since, timer.at);
      const heads = isAnyOrder ? model.network.heads : [];
      const isFork = hasFaults && (isMoment || isEnd);
      // Paths whose faults struck one moment apart have often met when all has arrived.
      const isMeeting: boolean = timer !== undefined && !isEnd && (!hasRested || isAnyOrder);
      hasRested ||= isMeeting;
      if (isFork || isMeeting || heads.length > 1) {
        if (!this.#isNew(`${depth} ${since} ${isFork}`)) return;
        if (isFork) this.#injectEach(depth, step);
        if (heads.length > 1) this.#deliverEach(heads.slice(1), depth, since);
      }
      if (isEnd) return;
      isMoment = this.#step(next, hasFaults);
    }
    this.#voidPaths++;
  }

  /** Delivers a message, or with -1 fires the next timer. Returns whether that makes a moment. */
  #step(index: number, isWatched: boolean): boolean {
    const model = this.#model;
    const timer = index === -1 ? model.timer : undefined;
    const node = model.nodes[timer?.node ?? model.network.inFlight[index]!.to];
    const before = isWatched && progressOf(node);
    if (timer === undefined) model.deliver(index);
    else model.wake(timer);
    return isWatched && progressOf(node) !== before;
  }

  #injectEach(depth: number, step: number): void {
    const model = this.#model;
    const faults = this.#scope.faults[depth]!.flatMap((wanted) => {
      const kind = wanted.split(" ")[0] as FaultKind;
      return FAULTS[kind](model).filter(({ name }) => wanted === kind || wanted === name);
    });
    const ways = faults.map(({ name, inject }) => () => {
      const { time } = model.around;
      this.#transcript.push(`${time} ms, ${step} steps later: ${name}`);
      inject();
      this.#follow(depth + 1, time, true);
      this.#transcript.pop();
    });
    this.#tryEach(ways);
  }

  #deliverEach(indexes: readonly number[], depth: number, since: number): void {
    const ways = indexes.map((index) => () => {
      const { from, to, body } = this.#model.network.inFlight[index]!;
      this.#transcript.push(`first from ${from} to ${to}: ${body.type}`);
      this.#follow(depth, since, this.#step(index, depth < this.#scope.faults.length));
      this.#transcript.pop();
    });
    this.#tryEach(ways);
  }

  #tryEach(ways: readonly (() => void)[]): void {
    if (ways.length === 0) return;
    const snapshot = this.#model.save();
    for (const way of ways) {
      way();
      this.#model.restore(snapshot);
    }
  }

  /** Nothing can arrive, and the next timer is at `dueAt`. */
  #isEnd(since: number, dueAt: number): boolean {
    const model = this.#model;
    const { rule, faultyMs = FAULTY_MS } = this.#scope;
    if (model.network.isWhole && isSettled(model)) return this.#onSettled();
    if (dueAt <= since + faultyMs) return false;
    const wanting = model.nodes.filter(
      ({ ring }) => ring?.wanted.isEligible && !ring.wanted.isClosing,
    );
    const isAble = wanting.length >= (typeof rule === "number" ? rule : 1);
    const hasDead = model.nodes.some(
      (_, i) => model.isDead(i) && !model.around.dismissed.includes(i),
    );
    const { hasDiscovery, hasDisks, survivesOneLoss = false } = this.#scope;
    const recovers =
      survivesOneLoss || (hasDiscovery === true && hasDisks !== true && rule !== "none");
    // A voter with a disk is waited for until its program opens the ring, however long that takes.
    if (model.around.hosts.some(({ isUnopened }) => isUnopened)) return dueAt > since + SETTLING_MS;
    if (!model.network.isWhole || (hasDead && !recovers) || !isAble) return true;
    if (dueAt <= since + SETTLING_MS) return false;
    throw new Violation("a whole network settles", `not in ${SETTLING_MS} ms`);
  }

  #onSettled(): true {
    const { around, nodes, properties } = this.#model;
    if (around.dismissed.length > 0) properties.reached.add("continues after forceLeave");
    if (around.separate === undefined) return true;
    if (around.separate.tokens.length > 1) properties.reached.add("rings merge");
    checkMerged(around.separate, nodes);
    around.separate = undefined;
    return true;
  }

  #isNew(progress: string): boolean {
    const { nodes, network, around, map } = this.#model;
    const machines = nodes.map(({ openings, ring, protocol }) => {
      return [openings, ring, protocol.cluster];
    });
    const text = progress + textOf([machines, network, around, map?.state]);
    const { size } = this.#seen;
    return this.#seen.add(createHash("sha256").update(text).digest("binary")).size > size;
  }
}

/** What a step must change to make a moment. Beats, polls and the renewal of a lease do not. */
function progressOf(node: ModelNode | undefined): string {
  const ring = node?.ring;
  if (ring === undefined) return "";
  const { term, role, replicated, isCommitted, leaseUntil, disk } = ring;
  const { call, leader } = ring.arbitration;
  const swap = call?.leader;
  const isRoutine = swap?.term === leader?.term && swap?.seats.length === leader?.seats.length;
  return (
    `${term} ${role.leader} ${role.election?.term ?? 0} ${replicated?.position.id} ${isCommitted} ` +
    `${leaseUntil === undefined} ${disk.saved} ${swap !== undefined && !isRoutine}`
  );
}

function textOf(value: unknown): string {
  if (typeof value !== "object" || value === null) return `${value as string},`;
  if (value instanceof Uint8Array) {
    const isLarge = value.length > 1024;
    return `${(isLarge ? createHash("sha256").update(value).digest() : Buffer.from(value)).toString("base64")},`;
  }
  let text = "(";
  const parts = Symbol.iterator in value ? (value as Iterable<unknown>) : Object.values(value);
  for (const part of parts) text += textOf(part);
  return `${text})`;
}
