/**
 * Tests bentocache on two instances, once with both cache layers and once with only the bus. Also
 * runs the test suite that bentocache publishes.
 * @module
 */
import assert from "node:assert/strict";
import { hearsayBus, hearsayDriver } from "@hearsay/adapters/bentocache";
import { BentoCache, bentostore } from "bentocache";
import { memoryDriver } from "bentocache/drivers/memory";
import { closeAll, nextListenerError, startNodes } from "./support/nodes.mjs";
import { runSuite, shows } from "./support/stored.mjs";

const nodes = await startNodes(["a", "b"]);
const inMemory = () => bentostore().useL1Layer(memoryDriver({}));
const [a, b] = nodes.map((node) => {
  const main = inMemory().useL2Layer(hearsayDriver(node)).useBus(hearsayBus(node));
  const alone = inMemory().useBus(hearsayBus(node, { name: "alone" }));
  return new BentoCache({ default: "main", stores: { main, alone } });
});

for (const [from, to] of [
  [a, b],
  [b.namespace("users"), a.namespace("users")],
]) {
  const read = () => to.get({ key: "price" });
  await from.getOrSet({ key: "price", factory: () => "filled" });
  await shows(read, "filled");
  assert.equal(await from.getOrSet({ key: "price", factory: () => "again" }), "filled");
  const changes = [() => from.delete({ key: "price" }), () => from.clear()];
  if (from.deleteByTag !== undefined) changes.push(() => from.deleteByTag({ tags: ["tea"] }));
  for (const [value, change] of changes.entries()) {
    await from.set({ key: "price", value, tags: ["tea"] });
    await shows(read, value);
    await change();
    await shows(read, undefined);
  }
}

await b.use("alone").set({ key: "price", value: 1 });
await a.use("alone").set({ key: "price", value: 2 });
await shows(() => b.use("alone").get({ key: "price" }), undefined);

const heard = [];
const [sender, receiver] = nodes.map((node) => hearsayBus(node, { name: "plain" }).factory());
await receiver.subscribe("news", (number) => assert.notEqual(number, 1));
await receiver.subscribe("news", (number) => heard.push(number));
const reported = nextListenerError(nodes[1]);
for (const number of [1, 2]) await sender.publish("news", number);
assert.equal((await reported).code, "ERR_ASSERTION");
await shows(() => [...new Set(heard)], [1, 2]);

// No cache uses this bus.
const idle = hearsayBus({ name: "idle", bind: "127.0.0.1:0", seeds: [nodes[0].address] });
await shows(() => nodes[0].member("idle")?.state, "alive");
await idle.close();
await shows(() => nodes[0].member("idle")?.state, "left");
await new BentoCache({
  default: "main",
  stores: { main: inMemory().useBus(idle) },
}).disconnectAll();

await Promise.all([a.disconnectAll(), b.disconnectAll()]);
await closeAll(nodes);

if (process.env.SET === "common") runSuite("support/bentocache-suite.mjs");
