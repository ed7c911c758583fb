/**
 * Tests Keyv on two instances, and runs the test suite that Keyv publishes.
 * @module
 */
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { createKeyvStore } from "@hearsay/adapters/keyv";
import { closeAll, startNodes } from "./support/nodes.mjs";
import { runSuite, shows } from "./support/stored.mjs";

const require = createRequire(import.meta.url);
// Use `require`, because Keyv 5.0.0 cannot be loaded with `import`.
const loaded = require("keyv");
const Keyv = loaded.default ?? loaded;

const nodes = await startNodes(["a", "b"]);
const open = (node, namespace) => new Keyv({ store: createKeyvStore(node), namespace });
const [a, b] = nodes.map((node) => open(node, "users"));
const other = open(nodes[1], "pages");

const page = Buffer.alloc(200_000, "page");
await other.set("ann", page);
await a.set("ann", { age: 30 });
await a.set("bob", 0, 3_600_000);
await a.set("short", 1, 50);
// Check the expiry before any read, because Keyv itself deletes an expired key when it reads it.
await shows(
  () => [...nodes[0].map("keyv cache").keys()].some((key) => key.endsWith("short")),
  false,
);
await shows(() => b.get(["ann", "bob", "short"]), [{ age: 30 }, 0, undefined]);

const listed = {};
for await (const [key, value] of b.iterator()) listed[key] = value;
assert.deepEqual(listed, { ann: { age: 30 }, bob: 0 });

// In Keyv 6, `delete` returns a result for each key.
const isSix = typeof b.setRaw === "function";
assert.deepEqual(await b.delete(["bob", "none"]), isSix ? [true, false] : true);
await shows(() => a.has("bob"), false);
if (b.setMany !== undefined) {
  await b.setMany([
    { key: "cem", value: 3, ttl: 3_600_000 },
    { key: "short", value: 4, ttl: 50 },
  ]);
  await shows(() => a.hasMany(["cem", "short"]), [true, false]);
}

await a.clear();
await shows(() => b.get("ann"), undefined);
await Promise.all([a.disconnect(), b.disconnect()]);
assert.ok(page.equals(await other.get("ann")));
await closeAll(nodes);

if (process.env.SET === "common") {
  const vitest = dirname(require.resolve("vitest/package.json"));
  const options = ["--testTimeout=120000", "--hookTimeout=120000", "--pool=threads"];
  runSuite(join(vitest, "vitest.mjs"), "run", "--root=support", "keyv-suite", ...options);
}
