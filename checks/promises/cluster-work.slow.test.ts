/** Nodes of 0.4.1 cannot report their work. */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/runtime";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { nodesOf } from "./simulated.mjs";

const makeOld = await nodesOf("0.4.1");

test("an old member is named as too old to answer", async () => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) =>
      options.name === "old"
        ? makeOld(options, ports)
        : new HearsayNode(resolveNodeOptions(options), ports),
  });
  const [, node] = await cluster.form(["old", "new"]);
  expect(await cluster.run(() => node.work())).toMatchObject({
    unanswered: [{ member: "old", reason: "too old (hearsay 0.4.1 or earlier)" }],
  });
});
