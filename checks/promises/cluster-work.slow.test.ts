/** Nodes of 0.4.1 cannot report their work. */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/runtime";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { nodesOf } from "./simulated.mjs";

const makeOld = await nodesOf("0.4.1");

test("an old member is named, and so is its lock while a new member waits for it", async () => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) =>
      options.name === "old"
        ? makeOld(options, ports)
        : new HearsayNode(resolveNodeOptions(options), ports),
  });
  const [old, node] = await cluster.form(["old", "new"]);
  await cluster.run(() => old.acquireLock("invoices", { policy: "majority" }));
  node.acquireLock("invoices", { policy: "majority" }).catch(() => {});
  await cluster.sleep("10s");
  expect(await cluster.run(() => node.work())).toMatchObject({
    locks: [{ holder: "old", heldMs: undefined, waiting: [{ member: "new" }] }],
    unanswered: [{ member: "old", reason: "too old (hearsay 0.4.1 or earlier)" }],
  });
});
