/**
 * Runs before each test file: one seed for all property tests, one patience for all polls, no
 * simulation that outlives its file, and a record of the file's CPU time.
 * @module
 */
import fc from "fast-check";
import { afterAll, vi } from "vitest";
import { PATIENCE_MS, SEED } from "./gate.mjs";

fc.configureGlobal({ seed: SEED });

// For summary-reporter.mjs. Wall time says little on a busy machine.
const cpuBefore = process.cpuUsage();
// oxlint-disable-next-line no-empty-pattern -- vitest reads the fixtures from this pattern
afterAll(({}, file) => {
  const { user, system } = process.cpuUsage(cpuBefore);
  Object.assign(file.meta, { cpuMs: (user + system) / 1000 });
});

// `expect.poll` takes its default from vitest.config.ts. These two have no such option.
for (const name of /** @type {const} */ (["waitFor", "waitUntil"])) {
  /** @type {(look: any, options: object) => Promise<any>} */
  const wait = vi[name];
  // Test files share a process.
  if (wait.name === "patiently") continue;
  vi[name] = function patiently(/** @type {unknown} */ look, options = {}) {
    const own = typeof options === "number" ? { timeout: options } : options;
    return wait(look, { timeout: PATIENCE_MS, ...own });
  };
}

// A simulated cluster advances through a `MessageChannel` while anything waits for it. A loop that a
// test has left behind would slow down all later files in this process.
const HostChannel = MessageChannel;
/** @type {Set<InstanceType<typeof MessageChannel>>} */
const channels = new Set();
globalThis.MessageChannel = class extends HostChannel {
  constructor() {
    super();
    channels.add(this);
    this.port1.addEventListener("close", () => channels.delete(this));
  }
};
afterAll(() => {
  globalThis.MessageChannel = HostChannel;
  for (const { port1 } of channels) port1.close();
});
