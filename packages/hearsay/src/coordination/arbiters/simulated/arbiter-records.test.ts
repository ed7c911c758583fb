import { expect, test } from "vitest";
import { VirtualArbiter } from "../../../../../simulator/src/programs/virtual-arbiter.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test("an arbiter's record is ASCII, whatever the name of the coordinator", async () => {
  const cluster = new VirtualCluster();
  const store = new VirtualArbiter(cluster);
  const node = await cluster.launch({ name: "köln-東" }, (own, platform) => {
    own.ring("hearsay.locks", { policy: { arbiter: store.client(own, platform) } });
  });
  await cluster.run(() => node.lock("x", () => {}));
  const text = store.record("hearsay.locks")?.value ?? "";
  expect(text).toContain(String.raw`"k\u00f6ln-\u6771"`);
  expect(JSON.parse(text)).toMatchObject({ coordinator: "köln-東" });
});
