/**
 * The data of the demo: its processes, each node's view of every other node, and the latest
 * changes.
 *
 * Nothing here starts a process or writes to a terminal. A belief is the state that one node (the
 * observer) reports for a member (the subject). Beliefs come from the agents' own API, so an
 * observer's row shows exactly the states and reasons that this agent reports.
 * @module
 */
import type { MemberJson } from "../answers/members.ts";

/**
 * The states of an agent's process.
 *
 *     starting ──▶ running ──▶ leaving ──▶ left        POST /v1/leave
 *        │          │    ▲ └─────────────▶ killed      SIGKILL
 *        │          ▼    │
 *        │         paused (SIGSTOP, SIGCONT)
 *        └──▶ failed                                   exited unexpectedly
 */
export type ProcessState =
  | "starting"
  | "running"
  | "paused"
  | "leaving"
  | "left"
  | "killed"
  | "failed";

export type Belief = MemberJson["state"];

export interface DemoNode {
  readonly name: string;
  process: ProcessState;
  pid: number | undefined;
  /** The node's gossip address, known once the node is up. */
  address: string | undefined;
  http: string | undefined;
  /** The last part of the process's stderr, if the process failed. */
  stderrTail: string;
  /**
   * This node's view of each member, keyed by member name. A member without an entry is unknown.
   */
  readonly beliefs: Map<string, { readonly state: Belief; readonly since: number }>;
}

/** A change in the state of one member, with all nodes that have observed it. */
export interface Change {
  /** The time at which the first observer saw the change, in ms since the start of the demo. */
  readonly at: number;
  readonly subject: string;
  readonly state: Belief;
  /** The observers, in the order in which they saw the change. */
  readonly observers: string[];
  /** The reason that the first observer gave. */
  readonly reason: string;
}

/** Whether the running nodes agree, and whether they are right. */
export type Verdict =
  /** Some processes are still starting, or no process is running. */
  | { readonly type: "forming" }
  | { readonly type: "differ"; readonly about: readonly string[] }
  /** All nodes agree, and one of the members is suspect. */
  | { readonly type: "suspicion"; readonly about: readonly string[] }
  /** All nodes agree, but their view is out of date. */
  | { readonly type: "unnoticed"; readonly about: readonly string[] }
  | { readonly type: "agree"; readonly counts: Readonly<Record<Belief, number>> };

export interface Observation {
  readonly observer: string;
  readonly subject: string;
  readonly state: Belief;
  readonly reason: string;
  /** The time of the observation, in ms since the start of the demo. */
  readonly at: number;
}

/** The number of changes that the demo remembers, which is more than a screen shows. */
const MAX_CHANGES = 100;
/**
 * Observations within this time count as the same change, and later observations as a new change.
 * The value is well above the suspicion timeout of the preset `local`.
 */
const SAME_CHANGE_MS = 20_000;
/**
 * The tolerance for comparing `since`, which is recomputed for each response and varies by
 * rounding.
 */
const SINCE_SLACK_MS = 5;

export class DemoModel {
  readonly nodes: DemoNode[] = [];
  readonly changes: Change[] = [];
  readonly #startedAt: number;
  readonly #onObservation: (observation: Observation) => void;

  /** `startedAt` is in ms since the Unix epoch, like the timestamps that the agents report. */
  constructor(startedAt: number, onObservation: (observation: Observation) => void = () => {}) {
    this.#startedAt = startedAt;
    this.#onObservation = onObservation;
  }

  add(name: string): DemoNode {
    const beliefs: DemoNode["beliefs"] = new Map();
    const node: DemoNode = {
      name,
      process: "starting",
      pid: undefined,
      address: undefined,
      http: undefined,
      stderrTail: "",
      beliefs,
    };
    this.nodes.push(node);
    return node;
  }

  node(name: string): DemoNode | undefined {
    return this.nodes.find((node) => node.name === name);
  }

  elapsed(now: number): number {
    return now - this.#startedAt;
  }

  /**
   * The names in any node's member list: first the demo's nodes, then outside agents that have
   * joined.
   */
  get subjects(): readonly string[] {
    const names = this.nodes.map(({ name }) => name);
    const known = new Set(names);
    const guests = new Set<string>();
    for (const { beliefs } of this.running) {
      for (const name of beliefs.keys()) if (!known.has(name)) guests.add(name);
    }
    return [...names, ...[...guests].sort((a, b) => (a < b ? -1 : 1))];
  }

  get running(): readonly DemoNode[] {
    return this.nodes.filter((node) => node.process === "running");
  }

  /** Records an observer's current view of one member. */
  observe(observer: string, member: MemberJson): void {
    const beliefs = this.node(observer)?.beliefs;
    const since = Date.parse(member.since);
    const before = beliefs?.get(member.name);
    if (beliefs === undefined) return;
    // Updates arrive on two connections, so a response may be older than an event that arrived
    // before it.
    if (before !== undefined && since < before.since - SINCE_SLACK_MS) return;
    beliefs.set(member.name, { state: member.state, since });
    if (before?.state === member.state || observer === member.name) return;
    this.#record({
      observer,
      subject: member.name,
      state: member.state,
      reason: member.reason.text,
      at: this.elapsed(since),
    });
  }

  /**
   * Records an observer's complete member list, and removes the members that the observer has
   * forgotten.
   */
  observeAll(observer: string, members: readonly MemberJson[]): void {
    for (const member of members) this.observe(observer, member);
    const names = new Set(members.map(({ name }) => name));
    const beliefs = this.node(observer)?.beliefs ?? new Map<string, { state: Belief }>();
    for (const [name, { state }] of beliefs) {
      // Only dead and left members are removed. A live member that the list lacks was added by an
      // update that is newer than the list.
      if (!names.has(name) && (state === "dead" || state === "left")) beliefs.delete(name);
    }
  }

  verdict(): Verdict {
    const observers = this.running;
    if (observers.length === 0 || this.nodes.some(({ process }) => process === "starting")) {
      return { type: "forming" };
    }
    const views = new Map(this.subjects.map((subject) => [subject, viewsOf(subject, observers)]));
    const about = this.subjects.filter((subject) => (views.get(subject)?.size ?? 0) > 1);
    if (about.length > 0) return { type: "differ", about };
    const common = (subject: string): Belief | undefined => [...(views.get(subject) ?? [])][0];
    const suspects = this.subjects.filter((subject) => common(subject) === "suspect");
    if (suspects.length > 0) return { type: "suspicion", about: suspects };
    const wrong = this.nodes.filter(({ name, process }) => !fits(process, common(name)));
    if (wrong.length > 0) return { type: "unnoticed", about: wrong.map(({ name }) => name) };
    const counts = { alive: 0, suspect: 0, dead: 0, left: 0 };
    for (const subject of this.subjects) {
      const state = common(subject);
      if (state !== undefined) counts[state]++;
    }
    return { type: "agree", counts };
  }

  #record(observation: Observation): void {
    const { observer, subject, state, reason, at } = observation;
    const same = this.#openChange(observation);
    if (same === undefined)
      this.changes.push({ at, subject, state, observers: [observer], reason });
    else same.observers.push(observer);
    if (this.changes.length > MAX_CHANGES) this.changes.shift();
    this.#onObservation(observation);
  }

  /** Finds the recorded change that this observation belongs to. */
  #openChange({ observer, subject, state, at }: Observation): Change | undefined {
    for (const change of this.changes.toReversed()) {
      if (change.subject !== subject) continue;
      if (change.observers.includes(observer) || at - change.at > SAME_CHANGE_MS) return undefined;
      if (change.state === state) return change;
    }
    return undefined;
  }
}

/**
 * Returns the distinct views of one subject. Not listing a dead member does not count as a distinct
 * view, because new nodes never learn of that member and all nodes eventually forget it.
 */
function viewsOf(subject: string, observers: readonly DemoNode[]): Set<Belief | undefined> {
  const views = new Set(observers.map(({ beliefs }) => beliefs.get(subject)?.state));
  const isGone = [...views].every((view) => view !== "alive" && view !== "suspect");
  if (isGone && views.size > 1) views.delete(undefined);
  return views;
}

/** Whether a belief matches the actual state of the process. */
function fits(process: ProcessState, belief: Belief | undefined): boolean {
  switch (process) {
    case "running":
      return belief === "alive";
    case "leaving":
      return belief === "left";
    case "left":
      return belief === "left" || belief === "dead" || belief === undefined;
    case "killed":
    case "failed":
      return belief === "dead" || belief === "left" || belief === undefined;
    default:
      // For a paused process, both "alive" and "dead" are correct.
      return belief === "alive" || belief === "dead" || belief === undefined;
  }
}
