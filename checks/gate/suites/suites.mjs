/**
 * The test suites of other projects: which tests are copied, which packages they need, and which
 * files replace the modules of their own project.
 * @module
 */

/**
 * @typedef {{
 *   repository: string,
 *   tests: readonly string[],
 *   type: "commonjs" | "module",
 *   packages: string,
 *   files: Record<string, string>,
 *   skipped?: Record<string, readonly string[]>,
 *   command: readonly string[],
 * }} Suite
 *   `files` are written next to the tests. `skipped` maps a file to the titles of tests to skip.
 */

/**
 * The source of `startNode()`, which returns a started node with a `quit()` method like that of a
 * Redis client. Every three consecutive nodes form a cluster.
 */
const NODE = `import { createNode } from "hearsay";
const nodes: { readonly address: string }[] = [];
export async function startNode() {
  const seeds = nodes.length % 3 === 0 ? [] : [nodes[nodes.length - 1].address];
  const name = "server " + nodes.length;
  const node = createNode({ name, bind: "127.0.0.1:0", preset: "local", seeds });
  nodes.push(node);
  await node.start();
  await node.ready();
  return Object.assign(node, { quit: () => node.stop() });
}
`;

/** @type {Record<string, Suite>} */
export const suites = {
  "socket.io": {
    repository: "socketio/socket.io-redis-streams-adapter",
    tests: ["test"],
    type: "commonjs",
    packages: "mocha@10 tsx@4 expect.js@0.3 socket.io@4 socket.io-client@4 socket.io-adapter@2",
    files: {
      "lib/index.ts": `import { createAdapter as create } from "@hearsay/adapters/socket.io";
export const createAdapter = (node: any, _options: object) => create(node);
`,
      "node.ts": NODE,
      "run.ts": `import { testSuite } from "./test/index";
import { startNode } from "./node";
describe("@hearsay/adapters/socket.io", () => testSuite(startNode));
`,
    },
    // The first test compares the text of an error message. The other two read private fields of
    // socket.io's own adapter.
    skipped: {
      "test/index.ts": [
        "sends an event but timeout if one server does not respond",
        "broadcasts with multiple acknowledgements",
        "returns all socket instances",
      ],
    },
    command: ["mocha", "--exit", "--import=tsx", "run.ts"],
  },
  "express-rate-limit": {
    repository: "express-rate-limit/express-rate-limit",
    tests: ["test/library/memory-store-test.ts"],
    type: "module",
    packages: "jest@30 ts-jest@29 typescript@5",
    files: {
      "source/memory-store.ts": `import { createExpressStore } from "@hearsay/adapters/express-rate-limit";
import { startNode } from "../node.js";
const node = await startNode();
let count = 0;
export const MemoryStore: any = function () {
  return createExpressStore(node, { name: String(++count) });
};
`,
      "node.ts": NODE,
      "jest.config.json": JSON.stringify({
        testMatch: ["**/*-test.ts"],
        extensionsToTreatAsEsm: [".ts"],
        transform: {
          "\\.ts$": [
            "ts-jest",
            {
              useESM: true,
              diagnostics: false,
              tsconfig: { module: "esnext", moduleResolution: "bundler", target: "es2022" },
            },
          ],
        },
        moduleNameMapper: { "^(\\.{1,2}/.*)\\.js$": "$1" },
      }),
    },
    // These tests read the private timers and tables of the store.
    skipped: {
      "test/library/memory-store-test.ts": [
        "clears the timer when `shutdown` is called",
        "should automatically clear previously set intervals",
        "should move clients from previous to current",
      ],
    },
    command: ["node", "--experimental-vm-modules", "node_modules/jest/bin/jest.js", "--forceExit"],
  },
  "fastify-rate-limit": {
    repository: "fastify/fastify-rate-limit",
    tests: ["test/redis-rate-limit.test.js"],
    type: "commonjs",
    packages: "fastify@5 fastify-plugin@5 @fastify/rate-limit@11",
    files: {
      "index.js": `const plugin = require("fastify-plugin");
const rateLimit = require("@fastify/rate-limit");
const { createFastifyStore } = require("@hearsay/adapters/fastify-rate-limit");
let count = 0;
module.exports = plugin(async (app, { redis, ...options }) => {
  const store = createFastifyStore(redis, { name: String(++count) });
  await app.register(rateLimit, { ...options, store });
});
`,
      "node_modules/ioredis/index.js": `const { createNode } = require("hearsay");
module.exports = function Redis() {
  const node = createNode({ name: "server", bind: "127.0.0.1:0" });
  node.start();
  return Object.assign(node, { async flushall() {}, quit: () => node.stop() });
};
`,
    },
    // These tests stop Redis.
    skipped: {
      "test/redis-rate-limit.test.js": [
        "Skip on redis error",
        "Throw on redis error",
        "With { increment: false } it throws on redis error",
        "With { refund: true } it throws on redis error",
      ],
    },
    command: ["node", "--test", "--test-force-exit", "test/redis-rate-limit.test.js"],
  },
  "nestjs-throttler": {
    repository: "nestjs/throttler",
    tests: ["test"],
    type: "commonjs",
    packages:
      "@nestjs/throttler@6 @nestjs/common@11 @nestjs/core@11 @nestjs/platform-express@11 @nestjs/platform-fastify@11 " +
      "@nestjs/testing@11 pactum@3 reflect-metadata@0.2 rxjs@7 jest@29 ts-jest@29 typescript@5 @types/jest@29 @types/node@24",
    files: {
      "src/index.ts": `import { createStorage } from "@hearsay/adapters/nestjs-throttler";
import { ThrottlerModule as Module } from "@nestjs/throttler";
export * from "@nestjs/throttler";
let count = 0;
export class ThrottlerModule {
  static forRoot(given: any) {
    const options = Array.isArray(given) ? { throttlers: given } : given;
    const storage = createStorage({ name: "server", bind: "127.0.0.1:0" }, { name: String(++count) });
    return Module.forRoot({ ...options, storage });
  }
}
`,
      "src/throttler.constants.ts": `export * from "@nestjs/throttler/dist/throttler.constants";\n`,
      "jest.config.json": JSON.stringify({
        testRegex: ".e2e-spec.ts$",
        transform: {
          "\\.ts$": [
            "ts-jest",
            {
              diagnostics: false,
              tsconfig: {
                experimentalDecorators: true,
                emitDecoratorMetadata: true,
                module: "nodenext",
                moduleResolution: "nodenext",
                isolatedModules: true,
                target: "es2022",
              },
            },
          ],
        },
      }),
    },
    command: ["jest", "--forceExit"],
  },
  cacheable: {
    repository: "jaredwray/cacheable",
    tests: ["packages/cacheable/test/sync.test.ts"],
    type: "module",
    packages: "vitest@4 cacheable@2 keyv@5",
    files: {
      "packages/cacheable/src/sync.ts": `export * from "cacheable";\n`,
      "packages/cacheable/src/index.ts": `export * from "cacheable";\n`,
      "provider.ts": `import { createProvider } from "@hearsay/adapters/cacheable";
import { startNode } from "./node.js";
// Past the alias.
const qified = new URL("node_modules/qified/dist/index.mjs", import.meta.url).href;
export const { Qified } = await import(/* @vite-ignore */ qified);
const node = await startNode();
let count = 0;
export const MemoryMessageProvider: any = function ({ id }: { id?: string } = {}) {
  const provider = createProvider(node, { name: String(++count) });
  return id === undefined ? provider : Object.assign(provider, { id });
};
`,
      "node.ts": NODE,
      "vitest.config.js": `import { fileURLToPath } from "node:url";
export default { resolve: { alias: { qified: fileURLToPath(new URL("provider.ts", import.meta.url)) } } };
`,
    },
    command: ["vitest", "run"],
  },
  bentocache: {
    repository: "boringnode/bus",
    tests: ["tests/drivers/redis_transport.spec.ts"],
    type: "module",
    packages: "@japa/runner@3 @japa/assert@3 tsx@4 @boringnode/bus@0.9",
    files: {
      "src/transports/redis.ts": `import { hearsayBus } from "@hearsay/adapters/bentocache";
import { startNode } from "../../node.js";
const nodes = [await startNode(), await startNode()];
let count = 0;
export const RedisTransport: any = function () {
  return hearsayBus(nodes[count++ % 2], { name: "bus" }).factory();
};
`,
      "src/encoders/json_encoder.ts": "export class JsonEncoder {}\n",
      "node.ts": NODE,
      "run.ts": `import { assert } from "@japa/assert";
import { configure, run, test } from "@japa/runner";
Object.assign(test, { skip: (title: string, body: any) => test(title, body).skip() });
configure({ files: ["tests/**/*.spec.ts"], plugins: [assert()], forceExit: true });
run();
`,
      "node_modules/@testcontainers/redis/index.js": `exports.RedisContainer = class {
  async start() {
    return { getConnectionUrl() {}, getHost() {}, getMappedPort() {}, async restart() {}, async stop() {} };
  }
};
`,
    },
    // This test restarts the Redis server.
    skipped: {
      "tests/drivers/redis_transport.spec.ts": [
        "transport should trigger onReconnect when the client reconnects",
      ],
    },
    command: ["tsx", "run.ts"],
  },
  keyv: {
    // This is the suite for Keyv 6, which is not published on npm. The suite needs Node 22.
    repository: "jaredwray/keyv",
    tests: ["core/test-suite/src"],
    type: "module",
    packages: "vitest@4 keyv@6 @faker-js/faker@10 bignumber.js@11 json-bigint@1",
    files: {
      "node.ts": NODE,
      "run.test.ts": `import { createKeyvStore } from "@hearsay/adapters/keyv";
import Keyv from "keyv";
import { it } from "vitest";
import { keyvIteratorTests, keyvTestSuite, storageTestSuite } from "./core/test-suite/src/index.js";
import { startNode } from "./node.js";
const nodes = [await startNode(), await startNode()];
await Promise.all(nodes.map((node) => createKeyvStore(node).ready()));
let count = 0;
const store = () => createKeyvStore(nodes[count++ % 2]);
keyvTestSuite(it, Keyv, store);
keyvIteratorTests(it, Keyv, store);
storageTestSuite(it, store);
`,
    },
    command: ["vitest", "run"],
  },
  unstorage: {
    // Check out the branch v1.
    repository: "unjs/unstorage",
    tests: ["test/drivers/utils.ts"],
    type: "module",
    packages: "vitest@4 unstorage@1",
    files: {
      "src/index.ts": `export * from "unstorage";\n`,
      "node.ts": NODE,
      "run.test.ts": `import { createDriver } from "@hearsay/adapters/unstorage";
import { startNode } from "./node.js";
import { testDriver } from "./test/drivers/utils.js";
const drivers = [createDriver(await startNode()), createDriver(await startNode())];
await Promise.all(drivers.map((driver) => driver.ready()));
testDriver({ driver: drivers[0] });
`,
    },
    command: ["vitest", "run"],
  },
  moleculer: {
    repository: "moleculerjs/moleculer",
    tests: ["test/e2e"],
    type: "commonjs",
    packages: "moleculer@0.15 lodash@4 kleur@4 jest-diff@30",
    files: {
      "index.js": `const { createTransporter } = require("@hearsay/adapters/moleculer");
const { ServiceBroker } = require("moleculer");
const seeds = [process.env.SEED];
exports.ServiceBroker = class extends ServiceBroker {
  constructor(options) {
    super({ ...options, transporter: createTransporter({ bind: "127.0.0.1:0", seeds }) });
  }
};
`,
      "run.js": `const { spawn } = require("node:child_process");
const { createNode } = require("hearsay");
const seed = createNode({ name: "seed", bind: "127.0.0.1:0" });
seed.start().then(() => {
  const env = { ...process.env, SEED: seed.address, DISCOVERER: "Local", TRANSPORTER: "hearsay" };
  const options = { cwd: "test/e2e", stdio: "inherit", env };
  spawn("bash", ["start.sh"], options).on("close", (code) => process.exit(code));
});
`,
    },
    command: ["node", "run.js"],
  },
};
