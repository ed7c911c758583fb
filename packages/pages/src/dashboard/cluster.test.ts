import { expect, it } from "vitest";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import { Cluster } from "./cluster.ts";
import { latestEntries } from "./latest-events.ts";
import { event, iso, member } from "./test/samples.ts";

const SELF = member("a", "alive", 0);

function list(cluster: Cluster, ...others: MemberJson[]): void {
  cluster.takeMembers([SELF, ...others], new Map(cluster.members));
}

/** A page that is opened after b has died. */
function opened(b: MemberJson): Cluster {
  const cluster = new Cluster();
  cluster.take({ type: "members", at: iso(100), members: [SELF] });
  list(cluster, b);
  cluster.takeHistory({ since: iso(0), changes: [], events: [event("fail", "b", 10)] });
  return cluster;
}

function lines({ latest }: Cluster): unknown[] {
  return latestEntries(latest, true).map(({ text }) => text);
}

it("notices from the counts that a member was removed without an event", () => {
  const cluster = opened(member("b", "dead", 10));
  expect(cluster.hasCounts({ alive: 1, suspect: 0, dead: 1, left: 0 })).toBe(true);
  expect(cluster.hasCounts({ alive: 1, suspect: 0, dead: 0, left: 1 })).toBe(false);
  expect(cluster.hasCounts({ alive: 1, suspect: 0, dead: 0, left: 0 })).toBe(false);
});

it("shows such a removal as one event, also after a reload", () => {
  const cluster = opened(member("b", "dead", 10));
  list(cluster, member("b", "left", 70));
  list(cluster, member("b", "left", 70));
  expect(lines(cluster)).toEqual(["b left", "b is dead"]);
  expect(lines(opened(member("b", "left", 70)))).toEqual(["b left", "b is dead"]);
});

it.each(["event", "list"])("shows a reported leave once, if the %s arrives first", (first) => {
  const cluster = opened(member("b", "dead", 10));
  if (first === "list") list(cluster, member("b", "left", 20));
  cluster.take(event("leave", "b", 20));
  list(cluster, member("b", "left", 20));
  expect(lines(cluster)).toEqual(["b left", "b is dead"]);
});
