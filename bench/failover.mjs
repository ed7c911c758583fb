/**
 * Time from `kill -9` of the process that runs a job until another process runs it, and how much of it passes after the first member has
 * declared the dead one dead: three processes on loopback.
 *
 * Run it: `node bench/failover.mjs [ROUNDS] [PRESET]`.
 * @module
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { createNode } from "hearsay";
import { quantile } from "./measure.mjs";

const [mode = "5", preset = "lan", name = "", seeds = ""] = process.argv.slice(2);

if (mode === "member") {
  const node = createNode({
    name,
    bind: "127.0.0.1:0",
    seeds: seeds === "" ? [] : seeds.split(","),
    preset: /** @type {"lan"} */ (preset),
  });
  await node.start();
  node.single("job", async ({ signal }) => {
    process.send?.({ runs: name });
    await once(signal, "abort");
  });
  node.on("fail", () => process.send?.({ hasLost: true }));
  process.send?.({ address: node.address });
} else {
  await measure(Number(mode));
}

/** @param {number} rounds */
async function measure(rounds) {
  /** @type {Map<string, import("node:child_process").ChildProcess>} */
  const members = new Map();
  /** @type {string[]} */
  const addresses = [];
  /** @type {(name: string) => void} */
  let started = () => {};
  let detectedAt = Infinity;
  const start = async () => {
    const member = `m${addresses.length}`;
    const args = ["member", preset, member, addresses.slice(-2).join()];
    const child = fork(new URL(import.meta.url), args);
    members.set(member, child);
    await new Promise((resolve) => {
      child.on(
        "message",
        (
          /** @type {{ address?: string, runs?: string, hasLost?: true }} */ {
            address,
            runs,
            hasLost,
          },
        ) => {
          if (hasLost) detectedAt = Math.min(detectedAt, performance.now());
          if (runs !== undefined) started(runs);
          if (address === undefined) return;
          addresses.push(address);
          resolve(undefined);
        },
      );
    });
  };
  const nextRun = () => new Promise((resolve) => (started = resolve));
  let running = nextRun();
  for (let i = 0; i < 3; i++) await start();
  /** @type {number[]} */
  const times = [];
  /** @type {number[]} */
  const after = [];
  for (let round = 0; round < rounds; round++) {
    const runner = await running;
    await new Promise((resolve) => setTimeout(resolve, 5000));
    running = nextRun();
    detectedAt = Infinity;
    const killedAt = performance.now();
    members.get(runner)?.kill("SIGKILL");
    members.delete(runner);
    await running;
    const now = performance.now();
    times.push(now - killedAt);
    after.push(now - detectedAt);
    await start();
  }
  for (const child of members.values()) child.kill();
  const spread = (/** @type {number[]} */ all) => {
    const [p50, most] = [0.5, 1].map((q) => `${(quantile(all, q) / 1000).toFixed(1)} s`);
    return `${p50} (median), ${most} (most)`;
  };
  console.log(`${preset}, ${rounds} kills: the job runs elsewhere after ${spread(times)}`);
  console.log(`of that, after the death was detected: ${spread(after)}`);
}
