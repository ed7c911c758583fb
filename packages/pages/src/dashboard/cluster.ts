/**
 * The cluster as seen by the agent that serves this page: the current members and the recent
 * events.
 * @module
 */
import type { EventJson } from "../../../agent/src/answers/events.ts";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import type { HistoryJson } from "../../../agent/src/http/dashboard/history-routes.ts";
import type { StatusJson } from "../../../agent/src/http/dashboard/dashboard-status.ts";
import { isShown } from "./event-entry.ts";

/**
 * The number of events that the page keeps. It is enough for a suspicion and a death of each of
 * 1,000 members.
 */
const LATEST = 2000;
/** The maximum number of events in the agent's history. */
const AGENTS_EVENTS = 50;

type MemberEvent = Extract<EventJson, { readonly member: unknown }>;

export class Cluster {
  readonly members: Map<string, MemberJson> = new Map();
  /** The latest events, newest first. */
  latest: readonly EventJson[] = [];
  /** Whether `latest` goes back to the start of the agent. */
  hasAllEvents = true;
  history: HistoryJson | undefined;
  /**
   * Whether events may have been missed, so that `latest` must be filled from the agent's history.
   */
  #hasGap = true;
  /**
   * The agent's clock minus the browser's clock. Timestamps from the agent must be compared with
   * the agent's clock.
   */
  #skewMs = 0;

  get now(): number {
    return this.agentTime(Date.now());
  }

  /** Converts a time on the browser's clock to the agent's clock. */
  agentTime(at: number): number {
    return at + this.#skewMs;
  }

  take(event: EventJson): void {
    if (event.type === "members") {
      // The agent has just created this event, so its timestamp is the agent's current time.
      this.#skewMs = Date.parse(event.at) - Date.now();
      this.#hasGap = true;
      this.latest = [];
      const gone = [...this.members.values()].filter(isGone);
      this.members.clear();
      for (const member of [...gone, ...event.members]) this.members.set(member.name, member);
      return;
    }
    if ("member" in event) this.#change(event);
    if (!isShown(event)) return;
    // A list can overtake the event of a leave, which has then been added already.
    if (event.type === "leave" && this.latest.some((one) => isLeaveOf(one, event.member))) return;
    this.hasAllEvents &&= this.latest.length < LATEST;
    this.latest = [event, ...this.latest.slice(0, LATEST - 1)];
  }

  /**
   * Replaces the members with a full list, which includes members that died or left.
   * @param before a copy of `members` from the time of the request. Members that events have
   * changed since then are kept, because they are newer than the response.
   */
  takeMembers(members: readonly MemberJson[], before: ReadonlyMap<string, MemberJson>): void {
    const changed = [...this.members.values()].filter((one) => before.get(one.name) !== one);
    this.members.clear();
    for (const member of [...members, ...changed]) this.members.set(member.name, member);
    this.#addSilentLeaves();
  }

  /**
   * Whether the agent has as many members in each state as the page. The list can change without an
   * event, because the agent reports no events for a member that has been gone for a while.
   */
  hasCounts(counts: StatusJson["counts"]): boolean {
    const own = Object.groupBy(this.members.values(), ({ state }) => state);
    return Object.entries(counts).every(([state, count]) => {
      return (own[state as MemberJson["state"]]?.length ?? 0) === count;
    });
  }

  takeHistory(history: HistoryJson): void {
    this.history = history;
    if (!this.#hasGap) return;
    this.#hasGap = false;
    const known = history.events.filter(isShown).toReversed();
    // The event stream may already have delivered events that are newer than this response.
    const until = known[0]?.at ?? history.since;
    this.latest = [...this.latest.filter(({ at }) => at > until), ...known];
    this.hasAllEvents = history.events.length < AGENTS_EVENTS;
    this.#addSilentLeaves();
  }

  /** Adds an event for each member that was removed long after its death, without an event. */
  #addSilentLeaves(): void {
    if (this.#hasGap) return;
    const newest = new Map<string, EventJson>();
    for (const event of this.latest.toReversed()) {
      if (event.type === "fail" || event.type === "leave") newest.set(event.member.name, event);
    }
    const knownFrom = this.latest.at(-1)?.at ?? "";
    const leaves = [...this.members.values()]
      .filter(({ state, name }) => state === "left" && newest.get(name)?.type !== "leave")
      // The events of older leaves may only have been dropped from the list.
      .filter(({ since }) => since > knownFrom)
      .map((member): EventJson => {
        return { type: "leave", at: member.since, member, reason: member.reason };
      });
    if (leaves.length === 0) return;
    const all = [...leaves, ...this.latest].toSorted((a, b) => Date.parse(b.at) - Date.parse(a.at));
    this.hasAllEvents &&= all.length <= LATEST;
    this.latest = all.slice(0, LATEST);
  }

  #change({ type, member }: MemberEvent): void {
    // A conflict is about the address of a member, not about its state.
    if (type !== "conflict") this.members.set(member.name, member);
  }
}

function isLeaveOf(event: EventJson, { name, since }: MemberJson): boolean {
  return event.type === "leave" && event.member.name === name && event.member.since === since;
}

function isGone({ state }: MemberJson): boolean {
  return state === "dead" || state === "left";
}
