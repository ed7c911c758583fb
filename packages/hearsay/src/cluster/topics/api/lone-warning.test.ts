import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { resolveNodeOptions } from "../../../node/options/resolve-options.ts";
import { HearsayNode } from "../../../node/node.ts";

test("without a listener for troubles, the platform warns that ready() waits", async () => {
  const warnings: string[] = [];
  const warn = ({ message }: Error): void => void warnings.push(message);
  const cluster = new VirtualCluster({
    makeNode: (options, ports) => new HearsayNode(resolveNodeOptions(options), { ...ports, warn }),
  });
  void (await cluster.launch({ name: "a" })).topic("news").ready();
  await cluster.sleep("11s");
  expect(warnings).toEqual([expect.stringContaining('ready() of topic "news" is waiting')]);
});
