/**
 * The cluster as the agent of this page sees it: the members as they are, and what has happened.
 * @module
 */
import type { EventJson } from "../../../agent/src/http/event-json.ts";
import type { HistoryJson } from "../../../agent/src/http/history-routes.ts";
import type { MemberJson } from "../../../agent/src/http/member-json.ts";
import { isTold } from "./event-entry.ts";

/** Number of events that the page shows. */
const LATEST = 10;

type MemberEvent = Extract<EventJson, { readonly member: unknown }>;

export class Cluster {
  readonly members: Map<string, MemberJson> = new Map();
  /** Newest first. */
  latest: readonly EventJson[] = [];
  history: HistoryJson | undefined;
  /** The agent's clock minus the browser's. Times of the agent are compared with the agent's clock. */
  #skewMs = 0;

  get now(): number {
    return Date.now() + this.#skewMs;
  }

  take(event: EventJson): void {
    if (event.type === "members") {
      // The agent has just made this event, so its time is the agent's present time.
      this.#skewMs = Date.parse(event.at) - Date.now();
      const gone = [...this.members.values()].filter(isGone);
      this.members.clear();
      for (const member of [...gone, ...event.members]) this.members.set(member.name, member);
      return;
    }
    if ("member" in event) this.#change(event);
    if (isTold(event)) this.latest = [event, ...this.latest].slice(0, LATEST);
  }

  /** All members, including dead members and those that left. */
  takeMembers(members: readonly MemberJson[]): void {
    this.members.clear();
    for (const member of members) this.members.set(member.name, member);
  }

  takeHistory(history: HistoryJson): void {
    this.history = history;
    this.latest = history.events.filter(isTold).toReversed().slice(0, LATEST);
  }

  #change({ type, member }: MemberEvent): void {
    // A conflict is about the address of a member, not about its state.
    if (type !== "conflict") this.members.set(member.name, member);
  }
}

export function isGone({ state }: MemberJson): boolean {
  return state === "dead" || state === "left";
}
