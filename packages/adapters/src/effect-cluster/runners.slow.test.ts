/** Effect's own sharding, with runners whose health comes from the members of a hearsay cluster. */
import { Effect, Fiber, Layer, Option } from "effect";
import {
  MessageStorage,
  Runner,
  RunnerAddress,
  RunnerHealth,
  Runners,
  RunnerStorage,
  Sharding,
  ShardingConfig,
} from "effect/cluster";
import { afterAll, expect, test } from "vitest";
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { createRunners } from "../entry/effect-cluster.ts";

const nodes: HearsayNode[] = [];

async function start(name: string): Promise<HearsayNode> {
  const seeds = nodes.slice(0, 1).map(({ address }) => address);
  const tags = { role: "web" };
  const node = createNode({ name, bind: "127.0.0.1:0", preset: "local", seeds, tags });
  await node.start();
  nodes.push(node);
  return node;
}

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.stop()));
});

test("sharding learns that a runner is dead, and that it is back", async () => {
  const places = [1, 2, 3].map((port) => RunnerAddress.make("10.0.0.1", port));
  const [own, second, third] = places as [
    RunnerAddress.RunnerAddress,
    RunnerAddress.RunnerAddress,
    RunnerAddress.RunnerAddress,
  ];
  const runners = createRunners(await start("one"), own);
  await createRunners(await start("two"), second).ready;
  await createRunners(await start("three"), third).ready;
  expect(nodes[0]?.local.tags.get("role")).toBe("web");
  await expect
    .poll(() => places.map((place) => runners.isAlive(place)))
    .toEqual([true, true, true]);

  const storage = Effect.runSync(RunnerStorage.makeMemory);
  for (const address of places) {
    const runner = Runner.make({ address, groups: ["default"], weight: 1 });
    await Effect.runPromise(storage.register(runner, true));
  }
  const healthy = async () => {
    const all = await Effect.runPromise(storage.getRunners);
    return all.flatMap(([{ address }, isHealthy]) => (isHealthy ? [address.port] : [])).toSorted();
  };
  const isAlive = (address: RunnerAddress.RunnerAddress) => {
    return Effect.sync(() => runners.isAlive(address));
  };
  const cluster = Sharding.layer.pipe(
    Layer.provideMerge(Runners.layerNoop),
    Layer.provideMerge(MessageStorage.layerMemory),
    Layer.provide(Layer.succeed(RunnerStorage.RunnerStorage, storage)),
    Layer.provide(Layer.succeed(RunnerHealth.RunnerHealth, { isAlive })),
    Layer.provide(
      ShardingConfig.layer({
        runnerAddress: Option.some(own),
        runnerHealthCheckInterval: 50,
        refreshAssignmentsInterval: 50,
      }),
    ),
  );
  const fiber = Effect.runFork(Layer.launch(cluster));
  await nodes[1]?.stop();
  await expect.poll(healthy, { timeout: 30_000 }).toEqual([1, 3]);
  await createRunners(await start("four"), second).ready;
  await expect.poll(healthy, { timeout: 30_000 }).toEqual([1, 2, 3]);
  await Effect.runPromise(Fiber.interrupt(fiber));
});
