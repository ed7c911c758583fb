/** The release number between today's nodes and the real code of the previous release. */
import type { TenantContext } from "hearsay";
import { GossipNode } from "hearsay/gossip";
import { VirtualCluster } from "hearsay/sim";
import { expect, onTestFinished, test } from "vitest";
import { NEVER, RELEASE } from "../../packages/hearsay/src/core/kernel/index.ts";
import type { Peers } from "../../packages/hearsay/src/core/kernel/index.ts";
import { previousGossip, previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const { GossipNode: OldGossipNode } = await previousGossip();

test.for([
  ["createNode", "close"],
  ["createNode", "kill"],
  ["createGossip", "close"],
  ["createGossip", "kill"],
] as const)(
  "%s reads the release of each peer through an upgrade and a rollback by %s",
  async ([kind, how]) => {
    let isOld = true;
    let peers: Peers | undefined;
    const tenants = (context: TenantContext) => {
      peers = context.peers as Peers;
      return [{ name: "observer", wire: { messages: [] }, deadline: NEVER, handle() {} }];
    };
    const optionsOf = (name: string) => ({ name, seeds: ["a"], ...(name === "a" && { tenants }) });
    const cluster = new VirtualCluster({
      seed: 1,
      makeNode(options, ports) {
        const isPrevious = options.name === "b" && isOld;
        if (kind === "createNode") return isPrevious ? makeOld(options, ports) : undefined;
        const Node = isPrevious ? OldGossipNode : GossipNode;
        // Both kinds of node have the methods that this test calls.
        return new Node(optionsOf(options.name) as never, ports) as never;
      },
    });
    onTestFinished(() => cluster.close());
    await cluster.run(async () => {
      const a = cluster.createNode(optionsOf("a") as never);
      const heard = new Set<string>();
      const start = (node: typeof a) => {
        node.topic("t").subscribe(({ value }) => heard.add(`${node.name} ${value}`));
        return node.start();
      };
      await start(a);
      for (isOld of [true, false, true]) {
        const b = cluster.createNode(optionsOf("b") as never);
        await start(b);
        await cluster.sleep("10s");
        const now = cluster.now();
        for (const node of [a, b]) await node.topic("t").publish(`${node.name} ${now}`);
        await cluster.until(() => heard.has(`a b ${now}`) && heard.has(`b a ${now}`));
        expect(peers!.releaseOf(peers!.firstNamed("b"))).toBe(isOld ? RELEASE - 1 : RELEASE);
        expect(b.stats().drops).toEqual({});
        await (how === "close" ? b.close() : cluster.kill(b));
      }
    });
  },
);

test("tags of the largest size pass between both releases, without the number", async () => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) => (options.name === "old" ? makeOld(options, ports) : undefined),
  });
  onTestFinished(() => cluster.close());
  // With the key and the headers, the metadata has 512 bytes.
  const tags = { k: "x".repeat(505) };
  const nodes = await cluster.form(["old", "new"], { tags });
  for (const node of nodes) {
    expect(node.members().map((member) => Object.fromEntries(member.tags))).toEqual([tags, tags]);
    const larger = cluster.run(() => node.setTags({ k: `${tags.k}x` }));
    await expect(larger).rejects.toMatchObject({ code: "ERR_META_TOO_LARGE" });
  }
});
