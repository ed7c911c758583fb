/**
 * No wait of agreement grows with the cluster, nor the traffic of a node that is neither coordinator nor candidate.
 * @module
 */
import { expect, onTestFinished, test, vi } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { AgreementProtocol } from "../../agreement/protocol/index.ts";
import { VirtualArbiter } from "../../../../../simulator/src/programs/virtual-arbiter.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { VirtualPlatform } from "../../../../../simulator/src/programs/virtual-platform.ts";

const NODES = sized(60, 150);
/** Messages that a node gets from the first step until a second after the last. */
const MAX_MESSAGES = 80;
/** The coordinator, and others that stand for election. */
const MAX_BUSY = 3;

test("all nodes open a ring at once, and its coordinator crashes", async () => {
  const cluster = new VirtualCluster({ network: { latencyMs: [1, 5] } });
  const store = new VirtualArbiter(cluster);
  const platforms = new Map<string, VirtualPlatform>();
  const names = Array.from({ length: NODES }, (_, i) => `n${i}`);
  await cluster.form(names, {}, (node, platform) => platforms.set(node.name, platform));
  // A new cluster with seeds starts no ring for 5 s.
  await cluster.sleep("5s");
  const received = new Map<unknown, number>();
  const { handle } = AgreementProtocol.prototype;
  const spy = vi.spyOn(AgreementProtocol.prototype, "handle");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: AgreementProtocol, input, ...rest) {
    if (input.type === "message") received.set(this, (received.get(this) ?? 0) + 1);
    handle.call(this, input, ...rest);
  });

  async function expectAgreed(name: string, withinMs: number): Promise<void> {
    received.clear();
    const { nodes } = cluster;
    const rings = nodes.map((node) => node.ring(name));
    await cluster.until(
      () =>
        rings.every(({ group }) => group.mayAct && group.state?.committed?.length === nodes.length),
      { within: withinMs },
    );
    await cluster.sleep("1s");
    const busy = [...received.values()].filter((count) => count > MAX_MESSAGES);
    expect(busy.length, `${name}: ${busy.join()}`).toBeLessThanOrEqual(MAX_BUSY);
  }

  for (const name of ["majority", "arbiter"] as const) {
    for (const node of cluster.nodes) {
      const arbiter = store.client(node, platforms.get(node.name)!);
      node.ring(name, { policy: name === "arbiter" ? { arbiter } : name });
    }
    await expectAgreed(name, 2000);
    await cluster.kill(cluster.nodes[0]!.ring(name).group.state!.role.leader!);
    // Its keys move when its lease has ended.
    await expectAgreed(name, 6500);
    for (const node of cluster.nodes) node.ring(name).close();
    await cluster.sleep("2s");
  }
}, 600_000);
