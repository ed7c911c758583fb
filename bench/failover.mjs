/**
 * Time until another process runs a job: after `kill -9`, and after each planned end. Three processes on loopback.
 *
 * Run it: `node bench/failover.mjs [ROUNDS] [PRESET] [POLICY]`.
 * @module
 */
import { fork } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";
import { quantile } from "./measure.mjs";

const [mode = "5", preset = "lan", policy = "all", name = "", seeds = ""] = process.argv.slice(2);

const ENDS = ["kill -9", "leave", "stop", "job.stop", "dropped tag"];

/** All processes of a machine share this clock. */
function now() {
  return Number(process.hrtime.bigint()) / 1e6;
}

if (mode === "member") await serve();
else await measure(Number(mode));

async function serve() {
  const tags = { role: "worker" };
  const node = createNode({
    name,
    tags,
    bind: "127.0.0.1:0",
    seeds: seeds === "" ? [] : seeds.split(","),
    preset: /** @type {"lan"} */ (preset),
  });
  /** @param {string} type @param {string} [about] */
  const tell = (type, about = name) => process.send?.({ type, about, at: now() });
  await node.start();
  const job = node.single(
    "job",
    async ({ signal }) => {
      tell("start");
      await once(signal, "abort");
      tell("end");
    },
    { tags, policy: /** @type {"all"} */ (policy) },
  );
  node.on("fail", ({ member }) => tell(`death of ${member.name}`));
  process.on("disconnect", () => process.exit());
  process.on("message", async (end) => {
    if (end === "job.stop") await job.stop();
    if (end === "dropped tag") await node.setTags({});
    if (end === "stop") await node.stop();
    else await (end === "leave" ? node.leave() : sleep(1000).then(() => node.leave()));
    process.exit();
  });
  tell("address", node.address);
}

/** @param {number} rounds */
async function measure(rounds) {
  /** @type {Map<string, { child: import("node:child_process").ChildProcess, address: string }>} */
  const members = new Map();
  const news = new EventEmitter();
  /** @param {string} type @returns {Promise<{ about: string, at: number }>} */
  const next = async (type) => (await once(news, type))[0];
  let [count, runner] = [0, ""];
  news.on("start", ({ about }) => (runner = about));
  const start = async () => {
    const member = `m${count++}`;
    const addresses = Array.from(members.values(), ({ address }) => address);
    const args = ["member", preset, policy, member, addresses.join()];
    const child = fork(new URL(import.meta.url), args);
    child.on("message", (/** @type {{ type: string }} */ told) => news.emit(told.type, told));
    members.set(member, { child, address: (await next("address")).about });
  };
  for (let i = 0; i < 3; i++) await start();
  for (const end of ENDS) {
    /** @type {number[]} */
    const times = [];
    /** @type {number[]} */
    const afterDeath = [];
    for (let round = 0; round < rounds; round++) {
      await sleep(3000);
      const { child } = /** @type {any} */ (members.get(runner));
      members.delete(runner);
      const [started, exited] = [next("start"), once(child, "exit")];
      if (end === "kill -9") {
        const [death, killedAt] = [next(`death of ${runner}`), now()];
        child.kill("SIGKILL");
        times.push((await started).at - killedAt);
        afterDeath.push((await started).at - (await death).at);
      } else {
        const ended = next("end");
        child.send(end);
        times.push((await started).at - (await ended).at);
      }
      await exited;
      await start();
    }
    console.log(`${preset}, ${policy}, ${end}: the job runs elsewhere after ${spread(times)}`);
    if (afterDeath.length > 0) console.log(`  from the detection: ${spread(afterDeath)}`);
  }
  for (const { child } of members.values()) child.kill();
}

/** @param {number[]} all */
function spread(all) {
  const [p50, most] = [0.5, 1].map((q) => `${quantile(all, q).toFixed(1)} ms`);
  return `${p50} (median), ${most} (most)`;
}
