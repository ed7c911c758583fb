// A job and a cron task of a member.
import { once } from "node:events";

/** A name that is not resolved before it is needed: 0.1 has no adapters. @type {string} */
const NODE_CRON = "@hearsay/adapters/node-cron";

/** @param {import("hearsay").HearsayNode} node */
export function jobActions(node) {
  /** The token of the run that is under way; 0 if there is none. */
  let running = 0;
  /** @type {any} */
  let cron;
  /** @type {Record<string, (...args: any[]) => unknown>} */
  const actions = {
    async openJobs() {
      node.single("job", async ({ signal, token }) => {
        running = token;
        await once(signal, "abort");
        running = 0;
      });
      cron = (await import(NODE_CRON)).createCoordinator(node);
    },
    running: () => running,
    shouldRun: (slot) => cron.shouldRun(slot),
  };
  return actions;
}
