/** An address is no identity: a node of another cluster gets the address of a member that has just crashed. */
import { expect, test } from "vitest";
import { parseAddress } from "../../../hearsay/src/core/kernel/index.ts";
import { Cluster } from "./cluster.ts";

/**
 * The members that each node knows in the end, if another cluster gets the address this long after
 * the crash, while there are always updates to gossip.
 */
function meet(seed: number, afterMs: number): readonly string[] {
  const cluster = new Cluster({ seed, network: { latencyMs: [1, 10] } });
  for (const name of ["a", "b", "c", "x", "y"]) cluster.add(name);
  for (const name of ["b", "c"]) cluster.join(name, ["a"]);
  cluster.join("y", ["x"]);
  const { world } = cluster;
  world.run(10_000);
  const home = world.addressOf("c");
  world.crash("y");
  world.run(20_000);
  world.crash("c");
  world.restart("c", parseAddress("10.9.0.1:7946"));
  world.crash("c");
  world.run(afterMs);
  world.restart("y", home);
  cluster.join("y", ["x"]);
  for (let i = 0; i < 100; i++) {
    const tags = new Map([["i", String(i)]]);
    world.command("b", "membership", { type: "setTags", id: i + 1, tags });
    world.run(200);
  }
  world.run(60_000);
  return ["a", "x"].map((name) => {
    return cluster
      .members(name)
      .map((member) => member.name)
      .join("");
  });
}

test.each([0, 1000, 5000])(
  "two clusters stay two when the address is reused after %i ms, whatever updates there are",
  (afterMs) => {
    const results = Array.from({ length: 3 }, (_, i) => meet(i + 1, afterMs).join(" "));
    expect(new Set(results)).toEqual(new Set(["ab xy"]));
  },
);
