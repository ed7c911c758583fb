/**
 * Rings with an arbiter, when a member takes over that lacks what was agreed.
 * @module
 */
import { expect, test } from "vitest";
import type { HearsayError } from "../../../core/kernel/index.ts";
import type { SingleRun } from "../../locks/api/single-options.ts";
import { VirtualArbiter } from "../../../../../simulator/src/programs/virtual-arbiter.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const tokenOf = ({ token }: SingleRun): number => token;

test.each([false, true])(
  "a grant in an outdated state is not used after a takeover (its answer is lost: %s)",
  async (losesAnswer) => {
    const cluster = new VirtualCluster({ network: { latencyMs: 20 } });
    const store = new VirtualArbiter(cluster);
    const nodes = await cluster.form(["a", "b"], {}, (node, platform) => {
      node.ring("hearsay.locks", { policy: { arbiter: store.client(node, platform) } });
    });
    await cluster.sleep("5s");
    const first = cluster.node(nodes[0].rings()[0]!.coordinator!);
    const second = nodes.find((node) => node !== first)!;
    const troubles: string[] = [];
    second.on("trouble", ({ error }) => troubles.push((error as HearsayError).code));
    await cluster.run(async () => {
      const late = second.lock("x", tokenOf);
      // It has accepted its grant, and does not learn of the commit.
      await cluster.sleep(45);
      cluster.partition([first], [second]);
      const token = await first.lock("x", tokenOf);
      await cluster.kill(first);
      store.losesAnswers = losesAnswer;
      await cluster.until(() => store.record("hearsay.locks")!.value.includes(`"${second.name}"`));
      store.mend();
      expect(await late).toBeGreaterThan(token);
    });
    expect(troubles).toContain("ERR_MEMORY_LOST");
  },
);

test.each(["a", "b"])("a map with its own arbiter goes on when %s of two crashes", async (name) => {
  const cluster = new VirtualCluster({ seed: 1 });
  const store = new VirtualArbiter(cluster);
  const nodes = await cluster.form(["a", "b"], {}, (node, platform) => {
    node.map("sessions", { policy: { arbiter: store.client(node, platform) } });
  });
  const survivor = nodes[name === "a" ? 1 : 0];
  await cluster.run(async () => {
    await cluster.sleep("5s");
    await cluster
      .node(name)
      .map("sessions")
      .update("id", () => "ann");
    await cluster.kill(name);
    expect(await survivor.map("sessions").latest("id")).toBe("ann");
  });
});
