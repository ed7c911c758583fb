// A service catalogue: six instances in three zones and a load balancer, as separate processes.
// This program kills the instances in the balancer's zone, and shows where the requests go.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

const NAMES = ["web-a1", "web-a2", "web-b1", "web-b2", "web-c1", "web-c2"];
const REQUESTS = 60;

/**
 * Starts a process that finds its peers on this host. To run on several hosts, set
 * `HEARSAY_DISCOVERY`, `HEARSAY_SECRET` and `HOST` instead.
 * @param {string} program
 * @param {string} name
 * @param {string} zone
 */
function start(program, name, zone) {
  const cluster = { HEARSAY_DISCOVERY: "local", HEARSAY_CLUSTER: `catalogue-${process.pid}` };
  const child = spawn(process.execPath, [join(import.meta.dirname, program)], {
    env: { ...process.env, ...cluster, HEARSAY_NAME: name, ZONE: zone, PORT: "0" },
    stdio: ["ignore", "pipe", "inherit"],
  });
  process.on("exit", () => child.kill());
  child.on("exit", (code) => code && process.exit(code));
  return child;
}

for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
const balancer = start("balancer.mjs", "balancer", "a");
const instances = new Map(NAMES.map((name) => [name, start("instance.mjs", name, name[4])]));
const lines = createInterface(balancer.stdout)[Symbol.asyncIterator]();

/**
 * Waits until the balancer prints a line with this prefix, and returns the rest of the line.
 * @param {string} prefix
 */
async function untilLine(prefix) {
  for (let line = await lines.next(); !line.done; line = await lines.next()) {
    if (line.value.startsWith(prefix)) return line.value.slice(prefix.length);
  }
  throw new Error("the balancer has exited");
}

const url = await untilLine("listening on ");
const catalogue = async () => JSON.parse(await (await fetch(url)).text());
while ((await catalogue()).length < NAMES.length) await sleep(50);
console.log(`the catalogue lists ${NAMES.length} instances; the balancer is in zone a`);

async function sendRequests() {
  /** @type {string[]} */
  const tried = [];
  for (let i = 0; i < REQUESTS; i++) {
    const response = await fetch(`${url}/web`);
    const body = await response.text();
    if (!response.ok) throw new Error(`status ${response.status}: ${body}`);
    tried.push(...String(response.headers.get("x-tried")).split(", "));
  }
  const counts = NAMES.map((name) => `${name} ${tried.filter((one) => one === name).length}`);
  console.log(`${REQUESTS} requests went to: ${counts.join(", ")}`);
}

await sendRequests();
for (const name of ["web-a1", "web-a2"]) {
  const killedAt = performance.now();
  instances.get(name)?.kill("SIGKILL");
  await untilLine(`${name} is dead`);
  const ms = Math.round(performance.now() - killedAt);
  console.log(`killed ${name}; the balancer knew of its death after ${ms} ms`);
  await sendRequests();
}
process.exit();
