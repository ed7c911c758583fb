/**
 * What must hold after each step of the model, and the good states that show that a search was not empty.
 * @module
 */
import { isPlaceholder } from "../../protocol/index.ts";
import type { AgreementEvent, RingState, ViewMember } from "../../protocol/index.ts";
import { ownerIn } from "../../../../cluster/ownership/index.ts";
import type { Group } from "../group.ts";
import type { Ids, Machine, ModelNode } from "./model-node.ts";

export type Property =
  | "one leader in a term"
  | "no commit is lost"
  | "one holder of a grant"
  | "one owner of a key"
  | "tokens grow"
  | "a tick runs once"
  | "no number is given twice"
  | "no update is lost"
  | "latest is never stale"
  | "no leader beside a read lease"
  | "a split brain is reported"
  | "tokens grow across rings"
  | "it comes to rest"
  | "a whole network settles";

export type Milestone =
  | "commit"
  | "commit by the prior view alone"
  | "new leader"
  | "grant moves"
  | "view grows"
  | "view shrinks"
  | "evicted member votes"
  | "tick runs"
  | "number given"
  | "deposed leader is asked"
  | "read under a lease"
  | "checkpoint"
  | "continues after forceLeave"
  | "rings merge"
  | "history continues"
  | "memory lost";

export class Violation extends Error {
  readonly property: Property;

  constructor(property: Property, details: string) {
    super(`not true: ${property} (${details})`);
    this.property = property;
  }
}

/** What the properties remember of a path. It is part of the state. */
export interface History {
  /** The id of the latest committed state, its history id, and its view. */
  tip: number;
  historyId: number;
  view: readonly ViewMember[];
  /** With an arbiter, a ring can begin anew. Replicated states of earlier terms may then be lost. */
  firstTerm: number;
  /** The states of this history before this term are on the other side of a partition. */
  behind?: { readonly historyId: number; readonly term: number };
  /** Runs, by history id and term. */
  readonly leaders: Map<string, number>;
  readonly grants: Map<string, { readonly name: string; readonly token: number }>;
}

const KEYS = Array.from({ length: 30 }, (_, i) => `key ${i}`);

/** One for each search. */
export class Properties {
  readonly reached = new Set<Milestone>();
  readonly #machine: Machine;
  readonly #ids: Ids;
  readonly #texts = new WeakMap<readonly ViewMember[], string>();
  readonly #keys = new Map<string, number>();

  constructor(machine: Machine, ids: Ids) {
    this.#machine = machine;
    this.#ids = ids;
  }

  checkState(history: History, { role, replicated, isCommitted, run }: Readonly<RingState>): void {
    if (replicated === undefined) return;
    const { id, historyId, term, version } = replicated.position;
    if (historyId === history.behind?.historyId && term < history.behind.term) return;
    if (role.type === "leader") this.#checkLeadership(history, `${historyId} ${term}`, run);
    const { origin } = replicated;
    if (origin !== undefined && origin.term > history.firstTerm) {
      if (!this.#ids.descends(origin.position.id, history.tip))
        throw new Violation("no commit is lost", `term ${term} continues an outdated copy`);
      this.reached.add("history continues");
      [history.firstTerm, history.tip] = [origin.term, 0];
    }
    // A leader can commit one replicated state and publish the next in one step.
    if (!isCommitted && (role.lead?.committedVersion ?? 0) === 0) return;
    const committed = isCommitted ? id : this.#ids.baseOf(id);
    if (term < history.firstTerm || this.#ids.descends(history.tip, committed)) return;
    if (!this.#ids.descends(committed, history.tip))
      throw new Violation("no commit is lost", `term ${term}, version ${version}`);
    const view = (isCommitted ? replicated.members : replicated.prior) ?? [];
    const growth = memberCountOf(view) - memberCountOf(history.view);
    this.reached.add("commit");
    if (view.some(isPlaceholder)) this.reached.add("evicted member votes");
    if (growth !== 0) this.reached.add(growth > 0 ? "view grows" : "view shrinks");
    history.tip = committed;
    history.historyId = historyId;
    history.view = view;
  }

  checkGrant(history: History, node: ModelNode, event: AgreementEvent): void {
    if (event.type !== "claimGranted") return;
    const { token } = event;
    const key = node.ring?.claims.get(event.id)?.key ?? "";
    const before = history.grants.get(key);
    history.grants.set(key, { name: node.name, token });
    if (key.startsWith("tick:")) this.reached.add("tick runs");
    if (before === undefined) return;
    if (key.startsWith("tick:")) throw new Violation("a tick runs once", `again at ${node.name}`);
    if (token <= before.token) throw new Violation("tokens grow", `${key} at ${node.name}`);
    if (before.name !== node.name) this.reached.add("grant moves");
  }

  /** Compares a node that has just made a step with all others. */
  checkActors(node: ModelNode, nodes: readonly ModelNode[], time: number): void {
    if (!node.mayAct(time)) return;
    const keys = this.keysOf(node);
    const held = heldBy(node);
    for (const other of nodes) {
      if (other === node || !other.mayAct(time)) continue;
      if (held.length > 0 && heldBy(other).some((key) => held.includes(key)))
        throw new Violation("one holder of a grant", `${node.name} and ${other.name}`);
      if ((keys & this.keysOf(other)) !== 0)
        throw new Violation("one owner of a key", `${node.name} and ${other.name}`);
    }
  }

  /** A read lease promises that no later term has a leader. */
  checkReadLeases(nodes: readonly ModelNode[], time: number): void {
    const leaders = nodes.filter(({ ring }) => ring?.role.lead !== undefined);
    for (const reader of leaders) {
      const next = leaders.find(({ ring }) => ring!.term > reader.ring!.term);
      if (next !== undefined && reader.hasReadLease(time))
        throw new Violation("no leader beside a read lease", `${next.name} and ${reader.name}`);
    }
  }

  /** A bit for each key that `isMine` gives to a node while it has a lease. */
  keysOf({ name: self, ring }: ModelNode): number {
    if (ring?.replicated === undefined || ring.committed === undefined) return 0;
    const isMember = ring.wanted.isEligible && !ring.wanted.isClosing && !ring.isRetired;
    if (!isMember) return 0;
    const sources = `${ring.run} ${this.#textOf(ring.replicated.members)} ${this.#textOf(ring.committed)}`;
    let bits = this.#keys.get(sources);
    if (bits !== undefined) return bits;
    const group = { state: ring, mayAct: true, isMember } as unknown as Group;
    const owned = new this.#machine.LeasedViewSource(group, self).current();
    const isMine = (key: string): boolean => ownerIn(owned, self, key) === self;
    bits = KEYS.reduce((sum, key, i) => (isMine(key) ? sum | (1 << i) : sum), 0);
    this.#keys.set(sources, bits);
    return bits;
  }

  #checkLeadership({ leaders }: History, term: string, run: number): void {
    const holder = leaders.get(term);
    if (holder === run) return;
    if (holder !== undefined) throw new Violation("one leader in a term", term);
    leaders.set(term, run);
    this.reached.add("new leader");
  }

  #textOf(view: readonly ViewMember[]): string {
    let text = this.#texts.get(view);
    if (text === undefined) {
      text = view.map((one) => `${one.run}:${one.weight}:${one.settledWeight}`).join();
      this.#texts.set(view, text);
    }
    return text;
  }
}

/** The members of a view that can have keys and grants. */
export function memberCountOf(view: readonly ViewMember[]): number {
  return view.filter((member) => !isPlaceholder(member)).length;
}

export function heldBy({ ring }: ModelNode): string[] {
  const held: string[] = [];
  for (const { key, phase, ttlMs } of ring?.claims.values() ?? [])
    if (phase === "held" && ttlMs === 0) held.push(key);
  return held;
}

export function emptyHistory(): History {
  return { tip: 0, historyId: 0, view: [], firstTerm: 0, leaders: new Map(), grants: new Map() };
}

export function beginAnew(history: History): void {
  const terms = Array.from(history.leaders.keys(), (term) => Number(term.split(" ")[1]));
  history.firstTerm = Math.max(0, ...terms) + 1;
  history.tip = 0;
}
