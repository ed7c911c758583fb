/**
 * Runs before each test file. It sets one seed for all property tests and one default timeout for
 * all polls, stops simulations that outlive their file, and records the file's CPU time.
 * @module
 */
import * as fc from "fast-check";
import { afterAll, vi } from "vitest";
import { PATIENCE_MS, SEED } from "./gate.mjs";

fc.configureGlobal({ seed: SEED });

// summary-reporter.mjs reports the CPU time, because wall time means little on a busy machine.
const cpuBefore = process.cpuUsage();
// oxlint-disable-next-line no-empty-pattern -- vitest reads the fixtures from this pattern
afterAll(({}, file) => {
  const { user, system } = process.cpuUsage(cpuBefore);
  Object.assign(file.meta, { cpuMs: (user + system) / 1000 });
});

// `expect.poll` takes its default timeout from vitest.config.ts, but these two functions have no
// such option.
for (const name of /** @type {const} */ (["waitFor", "waitUntil"])) {
  /** @type {(look: any, options: object) => Promise<any>} */
  const wait = vi[name];
  // Do not wrap a function twice, which could happen because test files share a process.
  if (wait.name === "patiently") continue;
  vi[name] = function patiently(/** @type {unknown} */ look, options = {}) {
    const own = typeof options === "number" ? { timeout: options } : options;
    return wait(look, { timeout: PATIENCE_MS, ...own });
  };
}

// A simulated cluster advances through a `MessageChannel` as long as anything waits for it. The
// channels are closed after each file, because a loop that a test has left running would slow down
// all later files in this process.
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
