/**
 * Runs before each CPU-bound test file, and fails the file if it uses a real socket. Such a test
 * would depend on real time while other tests keep all cores busy.
 * @module
 */
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { afterAll } from "vitest";

const CHANNELS = ["udp.socket", "net.client.socket", "net.server.socket"];

/** @type {Error | undefined} */
let firstUse;

function onSocket() {
  firstUse ??= new Error(
    "this file uses a real socket; use VirtualCluster, or list the file as a test in real time in vitest.config.ts",
  );
}

for (const channel of CHANNELS) subscribe(channel, onSocket);
afterAll(() => {
  for (const channel of CHANNELS) unsubscribe(channel, onSocket);
  if (firstUse !== undefined) throw firstUse;
});
