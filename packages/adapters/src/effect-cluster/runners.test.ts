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
import { expect, test } from "vitest";
import { VirtualCluster } from "hearsay/sim";
import { createRunners } from "../entry/effect-cluster.ts";

test("sharding learns that a runner is dead, and that it is back", async () => {
  // Members live in virtual time, and Effect in real time.
  const members = new VirtualCluster({ seed: 1 });
  const start = async (name: string, address: RunnerAddress.RunnerAddress) => {
    const node = await members.launch({ name, seeds: ["one"], tags: { role: "web" } });
    const made = createRunners(node, address);
    await members.run(() => made.ready);
    await members.sleep("2s");
    return made;
  };
  const places = [1, 2, 3].map((port) => RunnerAddress.make("10.0.0.1", port));
  const [own, second, third] = places as [
    RunnerAddress.RunnerAddress,
    RunnerAddress.RunnerAddress,
    RunnerAddress.RunnerAddress,
  ];
  const runners = await start("one", own);
  await start("two", second);
  await start("three", third);
  expect(members.node("one").local.tags.get("role")).toBe("web");
  expect(places.map((place) => runners.isAlive(place))).toEqual([true, true, true]);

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
  await members.kill("two");
  await members.until(() => !runners.isAlive(second));
  await expect.poll(healthy).toEqual([1, 3]);
  await start("four", second);
  await expect.poll(healthy).toEqual([1, 2, 3]);
  await Effect.runPromise(Fiber.interrupt(fiber));
});

test("an address that is none is refused", () => {
  const refusal = expect.objectContaining({ code: "ERR_OPTION" });
  expect(() => createRunners({ name: "web-1" } as never)).toThrow(refusal);
  expect(() => createRunners({ host: "web-1", port: Number.NaN })).toThrow(refusal);
});
