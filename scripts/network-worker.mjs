/**
 * The program of a worker in `network-pool.mjs`.
 * @module
 */
import { init, runBaseTests, setupEnvironment } from "vitest/worker";

if (process.send === undefined) throw new Error("only network-pool.mjs starts this program");
// Keep the original function, because tests of process managers replace `process.send`.
const send = process.send.bind(process);

// Open sockets must not keep the worker running after vitest was killed.
process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));

init({
  post: (message) => send(message),
  on: (listener) => process.on("message", listener),
  off: (listener) => process.off("message", listener),
  setup: setupEnvironment,
  runTests: (state, traces) => runBaseTests("run", state, traces),
  collectTests: (state, traces) => runBaseTests("collect", state, traces),
});
