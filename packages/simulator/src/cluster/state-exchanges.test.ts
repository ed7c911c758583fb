import { expect, test } from "vitest";
import { Cluster } from "./cluster.ts";

/** A join whose states are written row by row. */
function joinOf(renews: boolean) {
  const cluster = new Cluster({ seed: 2, peers: "each", membership: { stateRowsPerWrite: 1 } });
  const { world } = cluster;
  cluster.form(["a", "b"]);
  world.run(100);
  cluster.add("c");
  cluster.join("c", ["a"]);
  world.runUntil(() => {
    if (renews) world.renew(structuredClone);
    return false;
  }, 50);
  return { events: world.events, members: cluster.members("c").map(({ name }) => name) };
}

test("nodes that are restored between two rows of their states finish the exchange", () => {
  const plain = joinOf(false);
  expect(plain.members).toEqual(["a", "b", "c"]);
  expect(joinOf(true)).toEqual(plain);
});

test("a node without UDP sends its updates to a memberlist node by a state exchange", () => {
  const cluster = new Cluster({
    seed: 2,
    peers: "each",
    composition: (node) => ({ streamsOnly: node === "a" }),
    tenants: ({ name }, membership) => {
      // Like memberlist, b announces no channel. It needs a copy, because all nodes share one wire.
      const wire = { ...membership.wire, capabilities: [] };
      if (name === "b") Object.assign(membership, { wire });
      return [];
    },
  });
  cluster.form(["a", "b"]);
  cluster.world.run(10_000);
  cluster.setTags("a", new Map([["role", "web"]]));
  cluster.world.run(250);
  expect(cluster.membership("b").member("a")?.tags.get("role")).toBe("web");
});
