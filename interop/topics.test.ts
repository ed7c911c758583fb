/**
 * hearsay nodes publish to each other in a cluster with real Serf agents. A Serf agent accepts only
 * memberlist's streams and would log an error for every link, so none may reach it.
 */
import { bytesEncoding } from "hearsay";
import type { HearsayNode } from "hearsay";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { listed, lists, MixedCluster } from "./test/mixed-cluster.ts";
import { lacksSerf } from "./test/serf.ts";
import type { SerfAgent } from "./test/serf.ts";
import { probing } from "./test/chance.ts";
import { until } from "./test/until.ts";

describe.skipIf(lacksSerf).each(["randomLinks", "hyparview"] as const)(
  "topics over %s beside serf agents",
  (overlay) => {
    const cluster = new MixedCluster();
    const ours: HearsayNode[] = [];
    const theirs: SerfAgent[] = [];

    beforeAll(async () => {
      theirs.push(await cluster.agent("serf-1"), await cluster.agent("serf-2"));
      for (const name of ["ours-1", "ours-2", "ours-3", "ours-4"]) {
        const node = await cluster.node(name, { topics: { overlay } });
        await node.join((theirs[0] as SerfAgent).address);
        ours.push(node);
      }
      await (theirs[1] as SerfAgent).join((ours[0] as HearsayNode).address);
      for (const node of ours) {
        await until(`${node.name} knows all six`, 15_000, async () => {
          return (await listed(node)).filter((line) => line.endsWith(" alive")).length === 6;
        });
      }
    });

    afterAll(() => cluster.end());

    test("reach all of ours, small and large, and no agent logs a warning or an error", async () => {
      const received = new Map(ours.map(({ name }) => [name, 0]));
      for (const node of ours) {
        node.topic<Uint8Array>("news", { encoding: bytesEncoding }).subscribe(({ value }) => {
          received.set(node.name, (received.get(node.name) as number) + value.length);
        });
      }
      // Only floods start the overlay.
      (ours[0] as HearsayNode).topic("floods", { delivery: "flood" });
      for (const node of ours) {
        await until(`${node.name} has a link`, 15_000, () => {
          return (node.overlay()?.neighbours.length ?? 0) > 0;
        });
        for (const { name } of node.overlay()?.neighbours ?? []) expect(name).toMatch(/^ours-/);
      }
      const sizes = [10, 1000, 200_000];
      for (const [i, size] of sizes.entries()) {
        await (ours[i] as HearsayNode).topic<Uint8Array>("news").publish(new Uint8Array(size));
      }
      const total = sizes.reduce((sum, size) => sum + size, 0);
      await until("all of ours have heard it all", 15_000, () => {
        return [...received.values()].every((bytes) => bytes === total);
      });
      // Two more rounds of probes and gossip, in which an error would show.
      await probing(ours, 3000);
      for (const agent of theirs) {
        expect(agent.alarms).toEqual([]);
        await lists(
          agent,
          [...ours, ...theirs].map(({ name }) => `${name} alive`),
        );
      }
    });
  },
);
