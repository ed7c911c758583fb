/**
 * Promise: Effect moves the shards of runners that have shut down to a live runner, and gives some
 * shards back to a runner that rejoins.
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { createRunners } from "@hearsay/adapters/effect-cluster";
import { createNode } from "hearsay";

// The adapter does not support Effect 3, which is the version in wide use.
if (process.env.SET === "common") process.exit(0);

const { Effect, Layer, ManagedRuntime, Option } = await import("effect");
const Cluster = await import("effect/cluster");

// Nothing listens on these addresses, because the runners in this program exchange no messages.
const places = [1, 2, 3].map((port) => Cluster.RunnerAddress.make("127.0.0.1", port));
const nodes = [];

async function start(name, address) {
  const seeds = nodes.slice(0, 1).map((node) => node.address);
  const node = createNode({ name, bind: "127.0.0.1:0", seeds });
  await node.start();
  nodes.push(node);
  const runners = createRunners(node, address);
  await runners.ready;
  return runners;
}

const storage = Effect.runSync(Cluster.RunnerStorage.makeMemory);
for (const address of places) {
  const runner = Cluster.Runner.make({ address, groups: ["default"], weight: 1 });
  await Effect.runPromise(storage.register(runner, true));
}

const runners = await start("one", places[0]);
await start("two", places[1]);
await start("three", places[2]);
while (!places.every((place) => runners.isAlive(place))) await sleep(20);

const SHARDS = 30;
const isAlive = (address) => Effect.sync(() => runners.isAlive(address));
const getRunners = Effect.map(storage.getRunners, (all) => runners.withHealth(all));
const runtime = ManagedRuntime.make(
  Cluster.Sharding.layer.pipe(
    Layer.provideMerge(Cluster.Runners.layerNoop),
    Layer.provideMerge(Cluster.MessageStorage.layerMemory),
    Layer.provide(Layer.succeed(Cluster.RunnerStorage.RunnerStorage, { ...storage, getRunners })),
    Layer.provide(Layer.succeed(Cluster.RunnerHealth.RunnerHealth, { isAlive })),
    Layer.provide(
      Cluster.ShardingConfig.layer({
        runnerAddress: Option.some(places[0]),
        shardsPerGroup: SHARDS,
        runnerHealthCheckInterval: 100,
        refreshAssignmentsInterval: 100,
      }),
    ),
  ),
);
const sharding = await runtime.runPromise(Effect.service(Cluster.Sharding.Sharding));
const shards = Array.from({ length: SHARDS }, (_, i) => Cluster.ShardId.make("default", i + 1));
/** How many shards the first runner has. */
const own = () => shards.filter((shard) => sharding.hasShardId(shard)).length;

while (own() === 0) await sleep(20);
assert.ok(own() < SHARDS);
await Promise.all([nodes[1].close(), nodes[2].close()]);
while (own() < SHARDS) await sleep(20);
assert.deepEqual(
  places.map((place) => runners.isAlive(place)),
  [true, false, false],
);
await start("four", places[1]);
while (own() === SHARDS) await sleep(20);
assert.deepEqual(
  places.map((place) => runners.isAlive(place)),
  [true, true, false],
);

await runtime.dispose();
await runners.close();
await Promise.all(nodes.map((node) => node.close()));
