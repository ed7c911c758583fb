/** Members and events for the dashboard's tests. Times are in seconds since the Unix epoch. */
import type { EventJson } from "../../../../agent/src/answers/events.ts";
import type { MemberJson } from "../../../../agent/src/answers/members.ts";

const STATES = { join: "alive", suspect: "suspect", fail: "dead", leave: "left" } as const;

export function iso(second: number): string {
  return new Date(1000 * second).toISOString();
}

export function member(name: string, state: MemberJson["state"], second: number): MemberJson {
  const reason = { type: "probeFailed", text: "no answer" };
  const address = `${name}:7946`;
  return { name, address, state, incarnation: 1, tags: {}, since: iso(second), reason };
}

export function event(type: keyof typeof STATES, name: string, second: number): EventJson {
  const changed = member(name, STATES[type], second);
  return { type, at: changed.since, member: changed, reason: changed.reason };
}
