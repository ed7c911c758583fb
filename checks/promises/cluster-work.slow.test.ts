/** Nodes of the previous release and today's report their work to each other. */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

test("old and new members answer each other", async () => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) =>
      options.name === "old"
        ? makeOld(options, ports)
        : new HearsayNode(resolveNodeOptions(options), ports),
  });
  for (const node of await cluster.form(["old", "new"])) {
    expect(await cluster.run(() => node.work())).toMatchObject({ unanswered: [] });
  }
});
