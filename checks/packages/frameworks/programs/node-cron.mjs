/**
 * Promise: node-cron runs each occurrence of a distributed task on one of three instances, and
 * continues after one instance has shut down.
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { createCoordinator } from "@hearsay/adapters/node-cron";
import cron from "node-cron";
import { startNodes } from "./support/nodes.mjs";

/** For each scheduled time of the task, the instances that ran it and those that skipped it. */
const times = new Map();

function note(date, list, name) {
  if (!times.has(+date)) times.set(+date, { ran: [], skipped: [] });
  times.get(+date)[list].push(name);
}

/**
 * Waits for two future occurrences that `count` instances have each run or skipped. On a busy
 * machine, node-cron misses some occurrences.
 */
async function untilDecidedBy(count) {
  const now = Date.now();
  const isDecided = ([at, { ran, skipped }]) => at > now && ran.length + skipped.length === count;
  while ([...times].filter(isDecided).length < 2) await sleep(50);
  for (const [, { ran }] of [...times].filter(isDecided)) assert.equal(ran.length, 1);
}

const nodes = await startNodes();
const coordinators = nodes.map((node) => createCoordinator(node));

// A process has only one global run coordinator, so the other coordinators are passed as options of
// their tasks.
cron.setRunCoordinator(coordinators[0]);
const tasks = nodes.map(({ name }, i) => {
  const options = { name: "report", distributed: true, suppressMissedWarning: true };
  if (i > 0) options.runCoordinator = coordinators[i];
  const task = cron.schedule("* * * * * *", ({ date }) => note(date, "ran", name), options);
  task.on("execution:skipped", ({ date }) => note(date, "skipped", name));
  return task;
});

await untilDecidedBy(3);
await tasks[0].destroy();
await nodes[0].close();
await untilDecidedBy(2);
for (const { ran } of times.values()) assert.ok(ran.length <= 1, `${ran} have run one time`);

for (const task of tasks.slice(1)) await task.destroy();
for (const coordinator of coordinators) await coordinator.close();
await Promise.all(nodes.map((node) => node.close()));
