/**
 * Real nodes under a real arbiter, while the server or a node is killed or paused. The stories assert
 * safety, and that work continues; `bench/locks/locks.mjs` measures how soon.
 */
import { sized } from "../../scripts/gate.mjs";
import { Holders, LEASE_MS, now } from "./holders.ts";
import type { Store } from "./holders.ts";
import { violations } from "./overlaps.ts";
import type { ServerProcess } from "./server-process.mjs";

/** @param servers the processes of the arbiter */
type Story = (holders: Holders, servers: readonly ServerProcess[]) => Promise<void>;

/** They disturb the server, so nothing else may use it meanwhile. */
export const SERVER_STORIES: readonly (readonly [string, Story])[] = [
  ["holders stop while the arbiter is paused or killed, and work continues after it", outages],
];

export const NODE_STORIES: readonly (readonly [string, Story])[] = [
  ["a cluster of two continues when its founder is killed", (all) => loseOneOfTwo(all, "a", "b")],
  ["a cluster of two continues when the other is killed", (all) => loseOneOfTwo(all, "b", "a")],
  ["a holder that was frozen is replaced, and stops when it wakes", frozenHolder],
  ["two clusters that were founded apart run a job once", foundedApart],
];

/** Returns what went wrong. */
export async function play(
  story: Story,
  store: Store,
  servers: readonly ServerProcess[] = [],
): Promise<string[]> {
  const holders = new Holders(store);
  try {
    await story(holders, servers);
    return violations(holders.runs);
  } finally {
    holders.end();
    for (const server of servers) server.resume();
  }
}

async function outages(holders: Holders, servers: readonly ServerProcess[]): Promise<void> {
  await startCluster(holders, "a", ...sized(["b"], ["b", "c"]));
  for (const server of servers) {
    server.pause();
    await allStop(holders);
    server.resume();
    await workContinues(holders);
  }
  await Promise.all(servers.map((server) => server.kill()));
  await allStop(holders);
  for (const server of servers) await server.start();
  await workContinues(holders);
}

async function loseOneOfTwo(holders: Holders, victim: string, survivor: string): Promise<void> {
  await startCluster(holders, "a", "b");
  holders.signal(victim, "SIGKILL");
  await outlastLeases(holders);
  await holders.held("job", survivor);
  await holders.held("lock", survivor);
}

async function frozenHolder(holders: Holders): Promise<void> {
  await startCluster(holders, "a", "b");
  const { node, token } = await holders.held("job");
  holders.signal(node, "SIGSTOP");
  await holders.held("job", node === "a" ? "b" : "a");
  holders.signal(node, "SIGCONT");
  await holders.until(`${node} has stopped`, () => {
    return holders.runs.some((run) => run.kind === "job" && run.token === token && run.endedAt);
  });
  await holders.held("lock", node);
}

async function foundedApart(holders: Holders): Promise<void> {
  await Promise.all([holders.start("a"), holders.start("b")]);
  await outlastLeases(holders);
  const { node } = await holders.held("job");
  holders.signal(node, "SIGKILL");
  await holders.held("job", node === "a" ? "b" : "a");
}

/** Resolves when each node has had the lock, so all take part. */
async function startCluster(holders: Holders, founder: string, ...others: string[]): Promise<void> {
  await holders.start(founder);
  await Promise.all(others.map((name) => holders.start(name, founder)));
  await Promise.all([founder, ...others].map((name) => holders.held("lock", name)));
  await holders.held("job");
}

async function workContinues(holders: Holders): Promise<void> {
  await Promise.all([holders.held("job"), holders.held("lock")]);
}

/** The job never ends by itself, so its signal has aborted. */
function allStop(holders: Holders): Promise<void> {
  return holders.until("all holders have stopped", () => holders.runs.every((run) => run.endedAt));
}

/** Waits until the job is held by a lease that was given after this call. */
function outlastLeases(holders: Holders): Promise<void> {
  const end = now() + 1.5 * LEASE_MS;
  return holders.until("the job is held with a new lease", () => {
    return holders.runs.some(({ kind, heldAt = 0 }) => kind === "job" && heldAt > end);
  });
}
