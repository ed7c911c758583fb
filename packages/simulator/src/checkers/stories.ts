/**
 * Checks that the membership events of a node are consistent with each other.
 *
 *     unknown ── join ──▶ alive ── suspect ──▶ suspect ── fail ──▶ gone ── join ──▶ alive
 *                           │ ◀── alive ───────── │                 ▲       (a higher incarnation)
 *                           └──── fail, leave ────┴─────────────────┘
 *
 * @module
 */
import type {
  MemberEvent,
  MembershipEvent,
  MemberState,
  MemberView,
} from "../../../hearsay/src/gossip/swim/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { WorldEvent } from "../world/world-options.ts";
import type { Checker } from "./checker.ts";

/** The last event about a member that an observer's current process has emitted. */
interface LastEvent {
  readonly state: MemberState;
  readonly incarnation: number;
}

/**
 * The minimum interval between comparisons of the whole table, which cost one operation per member.
 * A single member is compared immediately after each event about it.
 */
const WHOLE_TABLE_MS = 200;

type MemberEventType = Exclude<MembershipEvent["type"], "conflict">;

/** The states in which an event may occur, and the state that it leads to. */
interface Transition {
  readonly from: readonly (MemberState | undefined)[];
  readonly to: MemberState;
}

const TRANSITIONS: Readonly<Record<MemberEventType, Transition>> = {
  join: { from: [undefined, "dead", "left"], to: "alive" },
  suspect: { from: ["alive"], to: "suspect" },
  alive: { from: ["suspect"], to: "alive" },
  update: { from: ["alive"], to: "alive" },
  leave: { from: ["alive", "suspect", "dead"], to: "left" },
  fail: { from: ["alive", "suspect"], to: "dead" },
};

/**
 * Checks that each membership event is consistent with the observer's earlier events, occurs once,
 * and never lowers an incarnation.
 */
export class Stories implements Checker {
  readonly name = "stories";
  looks = 0;
  #cluster: Cluster | undefined;
  /** The last events, keyed by observer and then by member. */
  readonly #lastEvents = new Map<string, Map<string, LastEvent>>();

  began(cluster: Cluster): void {
    this.#cluster = cluster;
  }

  started(node: string): void {
    this.#lastEvents.set(node, new Map());
  }

  event({ node, event }: WorldEvent): string | undefined {
    if (!(event.type in TRANSITIONS)) return undefined;
    const { type, member } = event as MemberEvent;
    const transition = TRANSITIONS[type];
    this.looks++;
    const reported = this.#lastEventsOf(node);
    const { name, incarnation } = member;
    const before = reported.get(name);
    reported.set(name, { state: transition.to, incarnation });
    const what = `reports ${type} for ${name}, incarnation ${incarnation}`;
    const isItself = name === (this.#cluster as Cluster).memberNameOf(node);
    if (isItself) return this.#ofItself(type, what);
    if (member.state !== transition.to) return `${what}, whose state is ${member.state}`;
    if (!transition.from.includes(before?.state)) {
      return `${what}, which was ${before?.state ?? "unknown"}`;
    }
    const flaw = flawOfReason(event as MemberEvent);
    if (flaw !== undefined) return `${what}, ${flaw}`;
    if (before === undefined) return undefined;
    if (incarnation < before.incarnation)
      return `${what}, after it reported incarnation ${before.incarnation}`;
    if (type === "join" && incarnation === before.incarnation) {
      return `${what}, which was ${before.state} with the same incarnation`;
    }
    return undefined;
  }

  #ofItself(type: string, what: string): string | undefined {
    if (type === "suspect" || type === "fail") return `${what}, which is the node itself`;
    return undefined;
  }

  #lastEventsOf(node: string): Map<string, LastEvent> {
    let reported = this.#lastEvents.get(node);
    if (reported === undefined) this.#lastEvents.set(node, (reported = new Map()));
    return reported;
  }
}

function flawOfReason({ type, member, reason }: MemberEvent): string | undefined {
  if (reason.type === "restarted" && type !== "update") return "because of a restart";
  if (reason.type !== "crashed") return undefined;
  if (type !== "suspect" && type !== "fail") return "because of a crash";
  const { by, witnesses } = reason;
  const areDistinct = new Set([member.name, ...witnesses]).size === 1 + witnesses.length;
  if (areDistinct && witnesses[0] === by) return undefined;
  return `with the watcher ${by} and the witnesses ${witnesses.join(", ")}`;
}

/**
 * Checks that replaying a node's events into an empty table reproduces the node's member table. Two
 * changes emit no event and are ignored: the removal of long-gone members, and an incarnation that
 * rises without any other change.
 */
export class Replay implements Checker {
  readonly name = "replay";
  looks = 0;
  #cluster: Cluster | undefined;
  /** For each observer, the member table that its events describe. */
  readonly #tables = new Map<string, Map<string, string>>();
  /** For each observer, the members that it has emitted events about since the last comparison. */
  readonly #changed = new Map<string, string[]>();
  /** The time of the last comparison of each observer's whole table. */
  readonly #comparedAt = new Map<string, number>();

  began(cluster: Cluster): void {
    this.#cluster = cluster;
  }

  started(node: string): void {
    this.#tables.set(node, new Map());
  }

  event({ node, event }: WorldEvent): string | undefined {
    const { type, member } = event as MembershipEvent;
    if (member === undefined || !(type in TRANSITIONS)) return undefined;
    const { name } = member;
    if (name === (this.#cluster as Cluster).memberNameOf(node)) return undefined;
    let table = this.#tables.get(node);
    if (table === undefined) this.#tables.set(node, (table = new Map()));
    table.set(name, describe(member));
    const changed = this.#changed.get(node);
    if (changed === undefined) this.#changed.set(node, [name]);
    else changed.push(name);
    return undefined;
  }

  step(node: string): string | undefined {
    const changed = this.#changed.get(node);
    if (changed === undefined) return undefined;
    this.#changed.delete(node);
    const cluster = this.#cluster as Cluster;
    const { now } = cluster.world;
    if (!cluster.world.isAlive(node)) return undefined;
    this.looks++;
    const membership = cluster.membership(node);
    const isDue = now - (this.#comparedAt.get(node) ?? -Infinity) >= WHOLE_TABLE_MS;
    if (isDue) this.#comparedAt.set(node, now);
    const own = cluster.memberNameOf(node);
    const members = isDue ? membership.members() : changed.map((name) => membership.member(name));
    const table = this.#tables.get(node) as Map<string, string>;
    for (const member of members) {
      if (member === undefined || member.name === own) continue;
      const reported = table.get(member.name);
      const is = describe(member);
      if (reported !== is) {
        return `lists ${member.name} as ${is}, but its events reported ${reported ?? "nothing"}`;
      }
    }
    return undefined;
  }
}

function describe({ state, address, tags }: MemberView): string {
  if (tags.size === 0) return `${state} at ${address}`;
  const sorted = [...tags].map(([key, value]) => ` ${key}=${value}`).toSorted();
  return `${state} at ${address}${sorted.join("")}`;
}
