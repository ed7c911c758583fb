// The actions of a member that use a job, a cron task, a lock and a ring.
import { once } from "node:events";
import { PATIENT } from "./shared.mjs";

/** Only members that run jobs load this adapter. @type {string} */
const NODE_CRON = "@hearsay/adapters/node-cron";

/** @param {import("hearsay").HearsayNode} node */
export function jobActions(node) {
  /** The token of the job's current run, or 0 if the job is not running on this member. */
  let running = 0;
  /** The number of times that the job has started on this member. */
  let runs = 0;
  /** @type {any} */
  let cron;
  let unlock = () => {};
  /** @type {Record<string, (...args: any[]) => unknown>} */
  const actions = {
    async openJobs(policy) {
      /** @type {Parameters<typeof node.single>[1]} */
      const run = async ({ signal, token }) => {
        runs += 1;
        running = token;
        await once(signal, "abort");
        running = 0;
      };
      node.single("job", run, { policy });
      cron = (await import(NODE_CRON)).createCoordinator(node, { policy });
    },
    running: () => running,
    runs: () => runs,
    openRing: (name) => void node.ring(name, { policy: "majority" }),
    /** Resolves with the token when this member holds the lock. */
    lock: () =>
      new Promise((resolve, reject) => {
        const hold = (/** @type {{ token: number }} */ { token }) => {
          resolve(token);
          return new Promise((end) => (unlock = () => end(undefined)));
        };
        node.lock("invoice", hold, PATIENT).catch(reject);
      }),
    unlock: () => unlock(),
    shouldRun: (slot) => cron.shouldRun(slot),
  };
  return actions;
}
