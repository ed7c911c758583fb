import { expect, test } from "vitest";
import type { Instant } from "../../../core/kernel/index.ts";
import { Transfer } from "../../../gossip/maps/protocol/transfer.ts";
import { inherit } from "./inheritance.ts";
import { newMapState } from "./map-state.ts";
import type { MapStep } from "./map-state.ts";

/** A member of a recovered ring in term 9. The directory lists the replica `b`, but not yet the voter `c`. */
function memberOf(type: "leader" | "follower", mergedIn: number | undefined, hasDisk = false) {
  const replicated = { epoch: { mergedIn }, members: [{ name: "c", isVoter: true }] };
  const ring = { term: 9, role: { type, leader: "b" }, replicated, disk: { isUsed: hasDisk } };
  const map = newMapState("map", ring as unknown as MapStep["ring"]);
  const transfer = new Transfer();
  const outputs: string[] = [];
  const cluster = { is: () => false, participates: () => true };
  const parts = { agreement: { cluster }, maps: { listedReplicas: () => ["b"] } };
  const effects = {
    notify: (event: { type: string }) => outputs.push(event.type),
    command(_: string, { pullFrom }: { pullFrom: string }) {
      transfer.pulls.set(pullFrom, 0);
      outputs.push(`pull ${pullFrom}`);
    },
  };
  const step = { parts, map, ring, store: { transfer, changes: 3 }, effects } as unknown as MapStep;
  /** What the member does at a time by which the rows of these replicas have arrived. */
  const at = (ms: number, ...arrived: string[]): string => {
    for (const name of arrived) transfer.pulls.delete(name);
    inherit({ ...step, now: ms as Instant });
    return [...outputs.splice(0), map.inheritance ? "wait" : "done"].join(", ");
  };
  return { at, map, epoch: replicated.epoch };
}

test("after a recovery, the leader pulls the rows of all replicas once", () => {
  const { at, epoch } = memberOf("leader", 0);
  expect(at(0)).toBe("pull b, pull c, wait");
  expect(at(10, "b")).toBe("wait");
  expect(at(20, "c")).toBe("done");
  epoch.mergedIn = 9;
  expect(at(30)).toBe("done");
});

test("the leader asks a silent replica again, and then reports it", () => {
  const { at } = memberOf("leader", 0);
  at(0);
  expect(at(3000, "b")).toBe("pull c, wait");
  expect(at(5000)).toBe("updatesMissing, done");
});

test("a leader with a disk waits until its snapshot has the rows", () => {
  const { at, map } = memberOf("leader", 0, true);
  at(0);
  expect(at(10, "b", "c")).toBe("snapshotWanted, wait");
  map.savedChanges = 3;
  expect(at(20)).toBe("done");
});

test("a follower pulls from the leader when the leader has merged", () => {
  const { at, epoch } = memberOf("follower", 0);
  expect(at(0)).toBe("done");
  epoch.mergedIn = 9;
  expect(at(10)).toBe("pull b, wait");
  expect(at(20, "b")).toBe("done");
});

test("an ordinary election needs no pull", () => {
  expect(memberOf("leader", undefined).at(0)).toBe("done");
});

test("a silent replica is asked at most twice a second", () => {
  const { at } = memberOf("leader", 0);
  at(0);
  expect([at(500, "b"), at(999)]).toEqual(["pull c, wait", "wait"]);
});
