/**
 * Today's nodes bundle the heartbeats of their rings, and the nodes of 0.8 do not read bundles. The
 * real code of 0.8 runs in today's simulator.
 */
import { once } from "node:events";
import type { HearsayNode, SingleRun } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const JOBS = Array.from({ length: 12 }, (_, i) => `job ${i}`);

test.each(seeds(1, 3))(
  "many jobs keep running in a cluster with nodes of 0.8, which drop no message: seed %i",
  async (seed) => {
    const cluster = new VirtualCluster({
      seed,
      network: { latencyMs: [1, 5] },
      makeNode: (options, ports) =>
        options.name?.startsWith("old") ? makeOld(options, ports) : undefined,
    });
    onTestFinished(() => cluster.close());
    const started: string[] = [];
    let aborts = 0;
    const nodes = await cluster.form(["new1", "old1", "new2", "old2"]);
    await cluster.sleep("10s");
    const drops = (): unknown[] => nodes.map((node) => node.stats().drops);
    const before = drops();
    const program = (node: HearsayNode, name: string): void => {
      const run = async ({ signal }: SingleRun): Promise<void> => {
        started.push(name);
        await once(signal, "abort");
        aborts++;
      };
      node.single(name, run, { policy: "majority" });
    };
    for (const name of JOBS) for (const node of nodes) program(node, name);
    await cluster.sleep("30s");

    const leaders = JOBS.map(
      (name) => nodes[0]!.rings().find((ring) => ring.name === name)?.coordinator,
    );
    for (const { name } of nodes)
      expect(leaders.filter((leader) => leader === name).length).toBeGreaterThan(1);
    expect([started.toSorted(), aborts]).toEqual([JOBS.toSorted(), 0]);
    expect(drops()).toEqual(before);
  },
);
