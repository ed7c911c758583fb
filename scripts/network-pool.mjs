/**
 * A pool for vitest in which each worker is a process with a network namespace of its own.
 * @see https://vitest.dev/guide/advanced/pool
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { ownNetwork } from "./own-network.mjs";

const NAME = "own-network";
const WORKER = fileURLToPath(new URL("network-worker.mjs", import.meta.url));

/** @type {import("vitest/node").PoolRunnerInitializer} */
export const networkPool = { name: NAME, createPoolWorker };

/**
 * @param {import("vitest/node").PoolOptions} options
 * @returns {import("vitest/node").PoolWorker}
 */
function createPoolWorker({ execArgv, env }) {
  const [program = "", ...args] = [...ownNetwork(), process.execPath, ...execArgv, WORKER];
  const child = spawn(program, args, {
    env,
    stdio: ["ignore", "pipe", "pipe", "ipc"],
    serialization: "advanced",
  });
  // The output is piped instead of inherited, so that tests behave the same with and without a
  // terminal.
  child.stdout?.on("data", (bytes) => process.stdout.write(bytes));
  child.stderr?.on("data", (bytes) => process.stderr.write(bytes));
  const spawned = once(child, "spawn");
  return {
    name: NAME,
    cacheFs: true,
    on: (event, listener) => child.on(event, listener),
    off: (event, listener) => child.off(event, listener),
    send: (message) => child.send(message),
    deserialize: (message) => message,
    async start() {
      await spawned;
    },
    async stop() {
      // Use SIGKILL, because the tests have finished, and a node that they have left open would
      // intercept SIGTERM.
      if (child.kill("SIGKILL")) await once(child, "exit");
    },
  };
}
