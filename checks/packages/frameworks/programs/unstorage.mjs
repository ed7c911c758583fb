/**
 * Tests unstorage on two instances.
 * @module
 */
import assert from "node:assert/strict";
import { createDriver } from "@hearsay/adapters/unstorage";
import { createStorage } from "unstorage";
import { closeAll, nextListenerError, startNodes } from "./support/nodes.mjs";
import { shows } from "./support/stored.mjs";

const nodes = await startNodes(["a", "b"]);
const drivers = nodes.map((node) => createDriver(node));
const [a, b] = drivers.map((driver) => createStorage().mount("data", driver));
await Promise.all(drivers.map((driver) => driver.ready()));

const events = [];
await b.watch((event, key) => {
  if (key === "data:wrong") throw new Error("a mistake of the application");
  events.push(`${event} ${key}`);
});
const reported = nextListenerError(nodes[1]);
await Promise.all([a.setItem("data:wrong", 1), a.setItem("data:users:ann", { age: 30 })]);
assert.equal((await reported).message, "a mistake of the application");
await shows(() => b.getItem("data/users/ann"), { age: 30 });

await a.setItem("data:short", 1, { ttl: 0.05 });
await shows(() => events.at(-1), "remove data:short");
assert.equal(events[0], "update data:users:ann");

await a.setItemRaw("data:logo", Uint8Array.of(0, 255), { ttl: 3600 });
await a.setMeta("data:logo", { type: "png" });
await a.setItems([{ key: "data:users:bob", value: false }]);
await shows(() => b.getItem("data:users:bob"), false);
await shows(() => b.getItemRaw("data:logo"), Buffer.of(0, 255));
await shows(async () => (await b.getMeta("data:logo")).type, "png");
const { size, ttl, mtime } = await b.getMeta("data:logo");
assert.ok(size === 2 && ttl > 0 && ttl <= 3600 && mtime <= Date.now());
assert.deepEqual((await b.getKeys("data:users")).toSorted(), ["data:users:ann", "data:users:bob"]);

await b.removeItem("data:users:ann");
await shows(() => a.hasItem("data:users:ann"), false);
await b.dispose();
assert.equal(await a.getItem("data:users:bob"), false);
await a.clear("data");
assert.deepEqual(await a.getKeys(), []);
await closeAll(nodes);
