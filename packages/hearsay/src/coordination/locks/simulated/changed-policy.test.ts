/** A ring follows the crash of a ring with another policy, as after a rollout without `close()`. */
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test.for([false, true])(
  "the loss of the old ring is reported only if ticks can repeat (ring opened at startup: %s)",
  async (isOpened) => {
    const cluster = new VirtualCluster({ seed: 1 });
    onTestFinished(() => cluster.close());
    const losses: string[] = [];
    const tokens: number[] = [];
    await cluster.run(async () => {
      for (const node of await cluster.form(["old", "a", "b"])) {
        node.on("trouble", ({ error }) => {
          if (error.code === "ERR_MEMORY_LOST") losses.push(error.message);
        });
        node.single(
          "mail",
          async ({ signal, token }) => void (tokens.push(token), await once(signal, "abort")),
          node.name === "old" ? { policy: "all" } : {},
        );
        if (isOpened) node.ring("mail");
        await cluster.sleep("7s");
      }
      await cluster.kill("old");
      await cluster.until(() => tokens.length === 2);
      expect(tokens[1]).toBeGreaterThan(tokens[0]!);
      expect(losses).toHaveLength(Number(isOpened));
      const follower = cluster.nodes.find((node) => node.rings()[0]?.coordinator !== node.name)!;
      for (const key of ["first", "second"]) await follower.ring("mail").once(key);
    });
    expect(losses).toEqual([expect.stringContaining("with the policy all")]);
  },
);
