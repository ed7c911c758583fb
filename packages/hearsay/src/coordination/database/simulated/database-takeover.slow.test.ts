import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { VirtualDeployment } from "../../../../../simulator/src/deployments/virtual-deployment.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

const CASES = [3, 8].flatMap((size) => seeds(1, 20).map((seed) => ({ size, seed })));

test.for(CASES)(
  "after a crash of all $size instances, a job waits for the leases only once (seed $seed)",
  async ({ size, seed }) => {
    const cluster = new VirtualCluster({ seed });
    const starts: number[] = [];
    const troubles: string[] = [];
    const app = new VirtualDeployment(
      cluster,
      (node) => {
        node.on("trouble", ({ error }) => void troubles.push(error.code));
        node.single("job", ({ signal }) => {
          starts.push(cluster.now());
          return new Promise((resolve) => signal.addEventListener("abort", resolve));
        });
      },
      { node: { database: new VirtualDatabase(cluster) } },
    );
    await cluster.run(async () => {
      await app.scale(size);
      await cluster.sleep(20_000 + (seed % 8) * 130);
      const [crashedAt, before] = [cluster.now(), starts.length];
      await app.killAll();
      await cluster.until(() => starts.length > before);
      expect(starts[before]! - crashedAt).toBeLessThan(7000);
    });
    expect(troubles).toEqual([]);
  },
);
