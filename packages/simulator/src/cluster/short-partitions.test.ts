/** A partition that heals while its two sides are declaring each other dead. */
import { expect, test } from "vitest";
import type { MembershipEvent } from "../../../hearsay/src/gossip/swim/index.ts";
import { Cluster } from "./cluster.ts";

const names = Array.from({ length: 20 }, (_, i) => `n${i}`);
const [left, right] = [names.slice(0, 10), names.slice(10)];

test.each([7, 8, 9])(
  "after a partition of %i s, no member declares a member of its own side dead",
  (seconds) => {
    const cluster = new Cluster({ seed: 1, network: { latencyMs: [0.3, 3] }, wire: "objects" });
    const { world } = cluster;
    cluster.form(names);
    world.run(10_000);
    world.partition([left, right]);
    world.run(seconds * 1000);
    world.repair();
    world.run(15_000);
    const deaths = world.events.flatMap(({ node, event }) => {
      const { type, member } = event as MembershipEvent;
      return type === "fail" ? [[node, member.name] as const] : [];
    });
    expect(deaths.length).toBeGreaterThan(0);
    expect(deaths.filter(([a, b]) => left.includes(a) === left.includes(b))).toEqual([]);
  },
);
