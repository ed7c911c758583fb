/**
 * One round of `recovery.mjs`. It starts a cluster, injects a fault, and times the recovery. This
 * process is also the network switch between the cluster's hosts.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { askAll, Child, milliseconds, serve } from "../harness/children.mjs";
import { addressOf, startSwitch } from "../harness/switch.mjs";

const HOST = fileURLToPath(new URL("recovery-host.mjs", import.meta.url));
const FIRST_PORT = 10_000;
const SEEDS = 3;
const SURVIVORS = 3;
/** The member lists count as correct only if they stay correct for this long. */
const STABLE_MS = 10_000;
/**
 * Forming a cluster can take this long, because Serf repairs a member list that has missed a join
 * only with its state exchange, every 30 s.
 */
const FORMING_MS = 120_000;
const POLL_MS = 500;

const listOf = (nodes) =>
  nodes
    .map(({ name }) => name)
    .toSorted()
    .join();

/** In each case, the fault affects the last host. */
const CASES = {
  partition: {
    hosts: 3,
    hostOf: (i) => i % 3,
    async run({ hosts, nodes, network }, { partitionMs, timeoutMs }) {
      const last = hosts.length - 1;
      network.isolate(last);
      await sleep(partitionMs);
      const sides = new Set([
        listOf(nodes.filter(({ host }) => host === last)),
        listOf(nodes.filter(({ host }) => host !== last)),
      ]);
      const reports = await askAll(hosts, { type: "lists" });
      const wasSplit = reports.every(({ lists }) => lists.every((list) => sides.has(list)));
      network.heal();
      return { seconds: await secondsUntilListed(hosts, nodes, timeoutMs), wasSplit };
    },
  },
  loss: {
    hosts: SURVIVORS + 1,
    hostOf: (i) => Math.min(i, SURVIVORS),
    async run({ hosts, nodes, network }, { timeoutMs }) {
      // Isolate the host first, so that no TCP reset or ICMP error tells the survivors about the
      // exits.
      network.isolate(SURVIVORS);
      const [seconds] = await Promise.all([
        secondsUntilListed(hosts.slice(0, SURVIVORS), nodes.slice(0, SURVIVORS), timeoutMs),
        hosts[SURVIVORS].ask({ type: "killAgents" }).then(() => hosts[SURVIVORS].end("SIGKILL")),
      ]);
      return { seconds };
    },
  },
};

/**
 * Returns the seconds until each node of `hosts` lists exactly `nodes`, or `Infinity` if that takes
 * longer than `timeoutMs`.
 */
async function secondsUntilListed(hosts, nodes, timeoutMs) {
  const [since, wanted] = [milliseconds(), listOf(nodes)];
  for (;;) {
    const reports = await askAll(hosts, { type: "lists" });
    const isRight = reports.every(({ lists }) => lists.every((list) => list === wanted));
    const changedAt = Math.max(since, ...reports.map((report) => report.changedAt));
    if ((isRight ? changedAt : milliseconds()) - since > timeoutMs) return Infinity;
    if (isRight && milliseconds() - changedAt >= STABLE_MS) return (changedAt - since) / 1000;
    await sleep(POLL_MS);
  }
}

async function startCluster({ hosts: count, hostOf }, { system, size, delayMs, startMs }) {
  const hosts = Array.from({ length: count }, () => new Child(HOST, { hasOwnNetwork: true }));
  const pids = (await askAll(hosts, { type: "pid" })).map(({ pid }) => pid);
  const network = await startSwitch(pids, delayMs);
  await Promise.all(hosts.map((one, host) => one.ask({ type: "connect", host, hosts: count })));
  const nodes = [];
  const startedAt = milliseconds();
  for (let i = 0; i < size; i++) {
    await sleep(Math.max(0, startedAt + ((i + Math.random()) * startMs) / size - milliseconds()));
    const host = hostOf(i);
    const node = { name: `node-${i}`, host, bind: `${addressOf(host)}:${FIRST_PORT + i}` };
    const seeds = nodes.slice(0, SEEDS).map(({ bind }) => bind);
    await hosts[host].ask({ type: "start", system, seeds, ...node });
    nodes.push(node);
  }
  if ((await secondsUntilListed(hosts, nodes, FORMING_MS)) === Infinity) {
    throw new Error(`${size} nodes of ${system} have not formed a cluster in ${FORMING_MS} ms`);
  }
  return { hosts, nodes, network };
}

// The hosts exit when this process does.
process.on("disconnect", () => process.exit(0));
serve({
  async run({ fault, ...settings }) {
    return CASES[fault].run(await startCluster(CASES[fault], settings), settings);
  },
});
