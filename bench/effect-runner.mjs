/**
 * A runner of an Effect cluster, which says on which runner an entity lives. Its health comes from `hearsay` or from `pings`.
 *
 *     fork("effect-runner.mjs", [NAME, HEALTH, PORT, BIND, SEED])
 *
 * The process that has started it keeps the runners and the locks of their shards, as a database does for other clusters: see `RunnerTable`.
 * @module
 */
import * as NodeClusterSocket from "@effect/platform-node/NodeClusterSocket";
import { Effect, Layer, ManagedRuntime, Option, Schema } from "effect";
import {
  Entity,
  MessageStorage,
  RunnerAddress,
  RunnerHealth,
  Runners,
  RunnerStorage,
  ShardingConfig,
  SocketRunner,
} from "effect/cluster";
import { Rpc, RpcSerialization } from "effect/rpc";
import { createRunners } from "@hearsay/adapters/effect-cluster";

const [name = "", health = "", port = "", bind = "", seed = ""] = process.argv.slice(2);
const address = RunnerAddress.make("127.0.0.1", Number(port));

const open = new Map();
let count = 0;

function ask(method, ...args) {
  const id = ++count;
  process.send({ id, method, args });
  return new Promise((resolve) => open.set(id, resolve));
}

const methods = ["register", "unregister", "setRunnerHealth", "acquire", "refresh", "release"];
const calls = [...methods, "releaseAll"].map((method) => {
  return [method, (...args) => Effect.promise(() => ask(method, ...args))];
});
const storage = RunnerStorage.makeEncoded({
  ...Object.fromEntries(calls),
  getRunners: Effect.promise(() => ask("getRunners")),
});

function healthByHearsay() {
  const runners = createRunners({ name, bind, seeds: [seed] }, address);
  storage.getRunners = Effect.map(storage.getRunners, (all) => runners.withHealth(all));
  const isAlive = (runner) => Effect.sync(() => runners.isAlive(runner));
  return Layer.succeed(RunnerHealth.RunnerHealth, { isAlive });
}

const healthByPings = RunnerHealth.layerPing.pipe(
  Layer.provide(Runners.layerRpc),
  Layer.provide(NodeClusterSocket.layerClientProtocol),
);

const cluster = SocketRunner.layer.pipe(
  Layer.provide([NodeClusterSocket.layerSocketServer, NodeClusterSocket.layerClientProtocol]),
  Layer.provide(health === "hearsay" ? healthByHearsay() : healthByPings),
  Layer.provideMerge(MessageStorage.layerNoop),
  Layer.provide(Layer.succeed(RunnerStorage.RunnerStorage, storage)),
  Layer.provide(
    ShardingConfig.layer({
      runnerAddress: Option.some(address),
      runnerHealthCheckInterval: "1 second",
      refreshAssignmentsInterval: "1 second",
    }),
  ),
  Layer.provide(RpcSerialization.layerSchemaBinary()),
);

const Place = Entity.make("Place", [Rpc.make("name", { success: Schema.String })]);
const runtime = ManagedRuntime.make(
  Place.toLayer({ name: () => Effect.succeed(name) }).pipe(Layer.provideMerge(cluster)),
);
const placeOf = await runtime.runPromise(Place.client);

process.on("disconnect", () => process.exit());
process.on("message", async ({ id, answer, entity }) => {
  if (entity === undefined) {
    open.get(id)?.(answer);
    open.delete(id);
    return;
  }
  const call = placeOf(entity).name().pipe(Effect.timeout("1 second"), Effect.option);
  const found = await runtime.runPromise(call);
  process.send({ id, found: Option.getOrNull(found) });
});
process.send({ found: "ready" });
