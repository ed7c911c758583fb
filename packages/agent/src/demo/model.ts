/**
 * The data of the demo: its processes, what each node sees of each other, and the latest changes.
 *
 * Nothing here starts a process or writes to a terminal. Beliefs come from the agents' own API, so
 * an observer's row is what that agent would answer, with the reason that it gives.
 * @module
 */
import type { MemberJson } from "../answers/members.ts";

/**
 *     starting ──▶ running ──▶ leaving ──▶ left        POST /v1/leave
 *        │          │    ▲ └─────────────▶ killed      SIGKILL
 *        │          ▼    │
 *        │         paused (SIGSTOP, SIGCONT)
 *        └──▶ failed                                   ended by itself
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
  /** Where the others reach it, once it is up. */
  address: string | undefined;
  http: string | undefined;
  /** The end of the stderr of a process that failed. */
  stderrTail: string;
  /** By subject; missing ones are unknown. */
  readonly beliefs: Map<string, { readonly state: Belief; readonly since: number }>;
}

/** One change of one subject, with all nodes that have seen it. */
export interface Change {
  /** Ms since the demo began, when the first observer saw it. */
  readonly at: number;
  readonly subject: string;
  readonly state: Belief;
  /** In the order in which they saw it. */
  readonly observers: string[];
  /** As described by the first observer. */
  readonly reason: string;
}

/** Whether the running nodes agree, and whether they are right. */
export type Verdict =
  /** Some processes still start, or none runs. */
  | { readonly type: "forming" }
  | { readonly type: "differ"; readonly about: readonly string[] }
  /** All nodes agree, and one of the members is suspect. */
  | { readonly type: "suspicion"; readonly about: readonly string[] }
  /** They agree on something that is no longer so. */
  | { readonly type: "unnoticed"; readonly about: readonly string[] }
  | { readonly type: "agree"; readonly counts: Readonly<Record<Belief, number>> };

export interface Observation {
  readonly observer: string;
  readonly subject: string;
  readonly state: Belief;
  readonly reason: string;
  /** Ms since the demo began. */
  readonly at: number;
}

/** Changes that the demo remembers, which is more than a screen shows. */
const MAX_CHANGES = 100;
/**
 * Observers see one change within this time; later, it is another change. Well above a suspicion of
 * the preset `local`.
 */
const SAME_CHANGE_MS = 20_000;
/** `since` is computed for each answer, and differs by rounding. */
const SINCE_SLACK_MS = 5;

export class DemoModel {
  readonly nodes: DemoNode[] = [];
  readonly changes: Change[] = [];
  readonly #startedAt: number;
  readonly #onObservation: (observation: Observation) => void;

  /** `startedAt` in ms since 1970, as the agents' own times are. */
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

  /** Nodes in any member list: those of the demo first, then guests that have joined. */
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

  /** One member as one observer sees it now. */
  observe(observer: string, member: MemberJson): void {
    const beliefs = this.node(observer)?.beliefs;
    const since = Date.parse(member.since);
    const before = beliefs?.get(member.name);
    if (beliefs === undefined) return;
    // Updates arrive on two connections; an answer may be older than an event that came before it.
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

  /** All members that an observer lists, without those that it has forgotten. */
  observeAll(observer: string, members: readonly MemberJson[]): void {
    for (const member of members) this.observe(observer, member);
    const names = new Set(members.map(({ name }) => name));
    const beliefs = this.node(observer)?.beliefs ?? new Map<string, { state: Belief }>();
    for (const [name, { state }] of beliefs) {
      // Only departed members are forgotten. A missing live member comes from an update that is newer than this list.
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

  /** The change that this observer is one more witness of. */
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
 * The different views of one subject. A node that does not list a dead member has no different
 * view: newcomers do not learn of it, and all nodes forget it in time.
 */
function viewsOf(subject: string, observers: readonly DemoNode[]): Set<Belief | undefined> {
  const views = new Set(observers.map(({ beliefs }) => beliefs.get(subject)?.state));
  const isGone = [...views].every((view) => view !== "alive" && view !== "suspect");
  if (isGone && views.size > 1) views.delete(undefined);
  return views;
}

/** Whether a belief is what an all-knowing observer would hold. */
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
      // Of a process that stands still, both are true.
      return belief === "alive" || belief === "dead" || belief === undefined;
  }
}
