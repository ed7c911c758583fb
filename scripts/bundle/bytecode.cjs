// Stores the bytecode that packages/agent/bin/bytecode.js loads: `node bytecode.cjs DIST`.
//
// V8 compiles a function at its first call, so this program first runs a typical command against a minimal server. Bytecode for all
// functions would take twice as long to load.
"use strict";

const { mkdirSync, writeFileSync } = require("node:fs");
const { createServer } = require("node:http");
const { join } = require("node:path");
const { cacheFolderOf, loaderOf } = require("../../packages/agent/bin/bytecode.js");

const [dist = ""] = process.argv.slice(2);
const folder = cacheFolderOf(dist);
/** @type {Map<string, () => Buffer>} */
const caches = new Map();

const load = loaderOf(dist, (name, source, script) => {
  caches.set(name, () => {
    const bytecode = script.createCachedData();
    return Buffer.concat([source, bytecode, bytecode]);
  });
});

const member = {
  name: "one",
  address: "127.0.0.1:7946",
  state: "alive",
  incarnation: 1,
  tags: { role: "web" },
  since: new Date(0),
  reason: { type: "started", text: "started here" },
};
const server = createServer((_, response) => response.end(JSON.stringify({ members: [member] })));
server.listen(0, "127.0.0.1", () => {
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  process.argv.splice(2, 1, "members", "--http", `127.0.0.1:${port}`);
  server.unref();
  load("./hearsay.js");
});

process.on("exit", (status) => {
  if (status !== 0) return;
  mkdirSync(folder, { recursive: true });
  for (const [name, cache] of caches) writeFileSync(join(folder, `${name}.bin`), cache());
});
