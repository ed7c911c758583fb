/**
 * The times that the manual promises for the events of membership, with the default options.
 * @see docs/guides/members.md
 */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** Runs `scenario` on the nodes `a` and `b`, with the events that `a` emits about `b`. */
function withPair(
  scenario: (cluster: VirtualCluster, events: readonly string[]) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    await cluster.form(["a", "b"]);
    await cluster.sleep("5s");
    const events: string[] = [];
    for (const type of ["join", "suspect", "alive", "fail", "leave"] as const) {
      cluster.node("a").on(type, ({ member }) => {
        if (member.name === "b") events.push(type);
      });
    }
    await scenario(cluster, events);
  });
}

test("a lost host is detected in about 6 s", () =>
  withPair(async (cluster, events) => {
    cluster.links.isolate(["b"]);
    await cluster.kill("b");
    await cluster.sleep("7s");
    expect(events).toEqual(["suspect", "fail"]);
  }));

test("a pause of 3 s causes only a suspicion, and a member rejoins after a long pause", () =>
  withPair(async (cluster, events) => {
    cluster.pause("b", "3s");
    await cluster.sleep("20s");
    expect(events).toEqual(["suspect", "alive"]);
    cluster.pause("b", "20s");
    await cluster.sleep("30s");
    expect(events.slice(2)).toEqual(["suspect", "fail", "join"]);
  }));

test("the sides of a partition declare each other dead, and merge when it heals", () =>
  withPair(async (cluster) => {
    const states = () => [
      cluster.node("a").member("b")?.state,
      cluster.node("b").member("a")?.state,
    ];
    cluster.partition(["a"], ["b"]);
    await cluster.sleep("20s");
    expect(states()).toEqual(["dead", "dead"]);
    cluster.repair();
    await cluster.sleep("10s");
    expect(states()).toEqual(["alive", "alive"]);
  }));

test("a node that closes has left within a second", () =>
  withPair(async (cluster, events) => {
    await cluster.node("b").close();
    await cluster.sleep("1s");
    expect(events).toEqual(["leave"]);
  }));
