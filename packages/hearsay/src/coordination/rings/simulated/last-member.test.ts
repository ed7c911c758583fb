/**
 * The last live member leaves a ring while the lease of a dead one still lasts.
 * @module
 */
import { expect, test } from "vitest";
import type { Arbiter, ArbiterRecord } from "../../../core/kernel/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test("its coordinator does not publish the same view again and again", async () => {
  let record: ArbiterRecord | undefined;
  const arbiter: Arbiter = {
    read: async () => record,
    async swap(_, version, value) {
      if (version !== record?.version) return undefined;
      record = { version: String(Number(version ?? 0) + 1), value };
      return record.version;
    },
  };
  const cluster = new VirtualCluster({ seed: 1 });
  const nodes = await cluster.form(["a", "b"]);
  for (const node of nodes) node.ring("orders", { policy: { arbiter } });
  await cluster.sleep("10s");
  const name = nodes[0].rings()[0]?.coordinator ?? "";
  const ring = cluster.node(name).ring("orders");
  await cluster.kill(name === "a" ? "b" : "a");
  await cluster.sleep("3s");
  ring.close();
  await cluster.sleep("10s");
  expect(JSON.parse(record?.value ?? "")).toMatchObject({ seats: [] });
});
