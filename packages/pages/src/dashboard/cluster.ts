/**
 * The cluster as the agent of this page sees it: the members as they are, and what has happened.
 * @module
 */
import type { EventJson } from "../../../agent/src/answers/events.ts";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import type { HistoryJson } from "../../../agent/src/http/dashboard/history-routes.ts";
import { isShown } from "./event-entry.ts";

/** Events that the page keeps: enough for a suspicion and a death of 1,000 members. */
const LATEST = 2000;
/** The agent's history has no more events. */
const AGENTS_EVENTS = 50;

type MemberEvent = Extract<EventJson, { readonly member: unknown }>;

export class Cluster {
  readonly members: Map<string, MemberJson> = new Map();
  /** Newest first. */
  latest: readonly EventJson[] = [];
  /** Whether `latest` goes back to the start of the agent. */
  hasAllEvents = true;
  history: HistoryJson | undefined;
  /** Whether events may have been missed, so that `latest` must come from the agent. */
  #hasGap = true;
  /** The agent's clock minus the browser's. Times of the agent are compared with the agent's clock. */
  #skewMs = 0;

  get now(): number {
    return Date.now() + this.#skewMs;
  }

  take(event: EventJson): void {
    if (event.type === "members") {
      // The agent has just made this event, so its time is the agent's present time.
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
    this.hasAllEvents &&= this.latest.length < LATEST;
    this.latest = [event, ...this.latest.slice(0, LATEST - 1)];
  }

  /**
   * All members, including dead members and those that left.
   * @param before `members` at the time of the request: what events have changed since is newer than the answer
   */
  takeMembers(members: readonly MemberJson[], before: ReadonlyMap<string, MemberJson>): void {
    const changed = [...this.members.values()].filter((one) => before.get(one.name) !== one);
    this.members.clear();
    for (const member of [...members, ...changed]) this.members.set(member.name, member);
  }

  takeHistory(history: HistoryJson): void {
    this.history = history;
    if (!this.#hasGap) return;
    this.#hasGap = false;
    const known = history.events.filter(isShown).toReversed();
    // The stream may have been faster than this answer.
    const until = known[0]?.at ?? history.since;
    this.latest = [...this.latest.filter(({ at }) => at > until), ...known];
    this.hasAllEvents = history.events.length < AGENTS_EVENTS;
  }

  #change({ type, member }: MemberEvent): void {
    // A conflict is about the address of a member, not about its state.
    if (type !== "conflict") this.members.set(member.name, member);
  }
}

function isGone({ state }: MemberJson): boolean {
  return state === "dead" || state === "left";
}
