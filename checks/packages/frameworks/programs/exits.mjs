/**
 * Promise: SIGTERM causes a graceful leave, although the framework calls `process.exit()` right
 * after its own shutdown.
 * @module
 */
import assert from "node:assert/strict";
import { startServer } from "./support/servers.mjs";

for (const args of [
  ["hocuspocus", "shared"],
  ["hocuspocus", "own", "own-handler"],
  ["moleculer", "shared"],
  ["moleculer", "own", "own-handler"],
  ["nest", "own"],
]) {
  const start = () =>
    startServer(["support/exiting-server.mjs", ...args], { HEARSAY_CLUSTER: args[0] });
  const servers = [start(), start()];
  await Promise.all(servers.map((server) => server.says(/met/u)));
  servers[0].signal("SIGTERM");
  assert.equal(await servers[1].says(/saw (\w+)/u), "leave", args[0]);
  // moleculer needs the node until its services have stopped.
  if (args[0] === "moleculer") {
    assert.equal(await servers[1].says(/(heard farewell|saw leave)/u), "heard farewell");
  }
  servers[1].signal("SIGTERM");
  for (const { ended } of servers) {
    // Before 11.1, NestJS ignores the option `useProcessExit`, and raises the signal again.
    assert.ok([0, ...(args[0] === "nest" ? ["SIGTERM"] : [])].includes(await ended), args[0]);
  }
}
