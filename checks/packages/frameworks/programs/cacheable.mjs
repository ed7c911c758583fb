/**
 * Tests cacheable on two instances, with our Keyv store as its secondary store.
 * @module
 */
import assert from "node:assert/strict";
import { createProvider } from "@hearsay/adapters/cacheable";
import { createKeyvStore } from "@hearsay/adapters/keyv";
import { Cacheable } from "cacheable";
import { closeAll, nextListenerError, startNodes } from "./support/nodes.mjs";
import { shows } from "./support/stored.mjs";

const nodes = await startNodes(["a", "b"]);
const providers = nodes.map((node) => createProvider(node));

for (const options of [{}, { namespace: "users" }]) {
  const [a, b] = nodes.map((node, i) => {
    const sync = { qified: providers[i] };
    return new Cacheable({ ...options, secondary: createKeyvStore(node), sync, tags: true });
  });
  await a.getOrSet("price", async () => "filled");
  await shows(() => b.get("price"), "filled");
  assert.equal(await a.getOrSet("price", async () => "again"), "filled");
  const changes = { deleted: () => a.delete("price"), cleared: () => a.clear() };
  if (a.tags !== undefined) changes.tagged = () => a.tags.invalidateTag("tea");
  for (const [value, change] of Object.entries(changes)) {
    await a.set("price", value, a.tags && { tags: ["tea"] });
    await shows(() => b.get("price"), value);
    await change();
    await shows(() => b.get("price"), undefined);
  }
}

const heard = [];
await providers[1].subscribe("news", { handler: ({ data }) => assert.notEqual(data, 1) });
await providers[1].subscribe("news", { handler: ({ data }) => heard.push(data) });
const reported = nextListenerError(nodes[1]);
for (const data of [1, 2]) await providers[0].publish("news", { id: `${data}`, data });
assert.equal((await reported).code, "ERR_ASSERTION");
await shows(() => heard, [1, 2]);

await Promise.all(providers.map((provider) => provider.close()));
await closeAll(nodes);
