/** The doctor of the previous release examines a member that reports a feature with too many members. */
import { diagnose, HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

test("an old member counts towards the limit, and its report carries the condition", async () => {
  const lowered = { maxFanOut: 1 };
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) =>
      options.name === "old"
        ? makeOld(options, ports)
        : new HearsayNode(resolveNodeOptions(options), { ...ports, ...lowered }),
  });
  const [old, current] = await cluster.form(["old", "new"]);
  current.presence("lobby").track("ann", {});
  const report = await cluster.run(() => old.examine());
  expect(diagnose({ reports: [report], silent: [] })).toMatchObject([
    { code: "too-many-members", about: ["new"] },
  ]);
});
