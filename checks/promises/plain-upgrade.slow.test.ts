/** Follows the upgrade steps for secrets with the real code of the previous release, on real sockets with the default addresses. */
import { networkInterfaces } from "node:os";
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { createGossip } from "hearsay/gossip";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { isNightly } from "../../scripts/gate.mjs";
import { previousGossip, previousLibrary } from "./simulated.mjs";

/** Only the test's own network namespace has this address; see `scripts/own-network.mjs`. */
const HOST = "10.76.0.1";
const hasOwnNetwork = networkInterfaces()["eth0"]?.some(({ address }) => address === HOST) === true;

const WEAK = "correct horse battery staple";
const STRONG = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";

/** The first seed has no address and no seeds. */
const PROGRAMS = [
  { name: "a" },
  { name: "b", seeds: [HOST], bind: "0.0.0.0:7947" },
  { name: "c", seeds: [HOST], bind: "0.0.0.0:7948" },
];

type Create = (options: object) => HearsayNode;

afterEach(() => void vi.restoreAllMocks());

describe.runIf(hasOwnNetwork).each([
  ["createNode", (await previousLibrary()).createNode, createNode],
  ["createGossip", (await previousGossip()).createGossip, createGossip],
] as [string, Create, Create][])("a cluster of %s", (_, createOld, createNew) => {
  /** Replaces the nodes one by one. After each replacement, every node reads every node's write. */
  async function upgrade(before: object, after: object): Promise<void> {
    vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const nodes: HearsayNode[] = [];
    onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.stop()))));
    const start = async (at: number, create: Create, options: object): Promise<void> => {
      const node = create({ ...PROGRAMS[at], seedRetryMs: 200, ...options });
      nodes[at] = node;
      node.map("rounds");
      await node.start();
    };
    const share = async (round: number): Promise<void> => {
      const maps = nodes.map((node) => node.map("rounds"));
      await Promise.all(maps.map((map, at) => map.set(`${round} ${at}`, true)));
      const missing = () =>
        maps.flatMap((map) => maps.filter((__, at) => !map.has(`${round} ${at}`)));
      await expect.poll(() => missing().length).toBe(0);
    };
    for (const at of PROGRAMS.keys()) await start(at, createOld, before);
    await share(-1);
    for (const at of PROGRAMS.keys()) {
      await nodes[at]?.close();
      await start(at, createNew, after);
      await share(at);
    }
  }

  test("without a secret upgrades node by node with secret: false", async () => {
    expect(() => createNew(PROGRAMS[1] as object)).toThrow("add `secret: false`");
    await upgrade({}, { secret: false });
  });

  test.runIf(isNightly)("with a weak secret upgrades node by node with new,old", async () => {
    expect(() => createNew({ name: "a", secret: WEAK })).toThrow('"new,old"');
    await upgrade({ secret: WEAK }, { secret: `${STRONG},${WEAK}` });
  });
});
