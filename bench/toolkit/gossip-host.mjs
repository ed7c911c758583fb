/**
 * Runs all nodes of one system for `gossip.mjs`, in one process and network namespace.
 *
 * A delivery is the arrival of a message or a write at a node other than its publisher. Bytes and
 * packets are counted at the loopback interface, so they include headers, acknowledgements and
 * background traffic.
 * @module
 */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { serve } from "../harness/children.mjs";
import { quantile } from "../harness/measure.mjs";
import { startNetwork } from "./bench-network.mjs";
import { MESSAGE_SYSTEMS } from "./gossip-systems.mjs";
import { MAP_SYSTEMS } from "./map-systems.mjs";

const SYSTEMS = { ...MESSAGE_SYSTEMS, ...MAP_SYSTEMS };
const THIS_CHECKOUT = join(import.meta.dirname, "../..");
const SETTLE_MS = 3000;
/**
 * V8 shrinks its heap about eight seconds after a busy period. Wait for that, because it is not
 * part of the idle cost.
 */
const COLLECTED_MS = 10_000;
/**
 * The measurement continues for this long after the last delivery, because delayed announcements
 * are part of the cost.
 */
const TRAILING_MS = 250;
const DELIVERY_TIMEOUT_MS = 10_000;
const WINDOW_MESSAGES = 1000;
const WINDOW_BYTES = 2_000_000;

/** Counts the deliveries of one measurement. */
class Deliveries {
  count = 0;
  latencies = [];
  #since = performance.now();
  #isTimed;
  #awaited;

  /**
   * Latencies are recorded only with `isTimed`, because reading the clock would be a large part of
   * the cost at full speed.
   */
  constructor(isTimed) {
    this.#isTimed = isTimed;
  }

  add(payload) {
    const sentAt = Buffer.prototype.readDoubleBE.call(payload, 0);
    if (sentAt < this.#since) return;
    if (this.#isTimed) this.latencies.push(performance.now() - sentAt);
    if (++this.count === this.#awaited?.count) this.#awaited.resolve();
  }

  async reach(count) {
    if (this.count >= count) return;
    let timer;
    await new Promise((resolve) => {
      this.#awaited = { count, resolve };
      timer = setTimeout(resolve, DELIVERY_TIMEOUT_MS);
    });
    clearTimeout(timer);
  }
}

let running;
let deliveries;

function counters() {
  const [, bytes, packets] = /lo:\s*(\d+)\s+(\d+)/.exec(readFileSync("/proc/net/dev", "utf8"));
  const { user, system } = process.cpuUsage();
  const { servers = [] } = running;
  const cpu = servers.reduce((total, server) => total + server.cpu(), user + system);
  return { cpu, bytes: Number(bytes), packets: Number(packets) };
}

function costSince(before, units) {
  const costs = Object.entries(counters()).map(([key, now]) => [key, (now - before[key]) / units]);
  return Object.fromEntries(costs);
}

/**
 * Without a `rate`, the publishers send as fast as all nodes can receive. They stop after `ms`, or
 * after `maxDeliveries`.
 */
async function publish({ publishers, bytes, rate, ms, maxDeliveries = Infinity }) {
  const { nodes, windowDeliveries = 20_000 } = running;
  const receivers = nodes.length - 1;
  const window = Math.ceil(
    Math.min(WINDOW_MESSAGES, WINDOW_BYTES / bytes, windowDeliveries / nodes.length),
  );
  const pattern = randomBytes(bytes);
  const isPaced = rate !== undefined;
  deliveries = new Deliveries(isPaced);
  const [before, start] = [counters(), performance.now()];
  let sent = 0;
  const elapsed = () => performance.now() - start;
  const nextAt = isPaced ? () => (1000 * sent) / rate : elapsed;
  for (; nextAt() < ms && sent * receivers < maxDeliveries; sent++) {
    if (isPaced && nextAt() > elapsed()) await sleep(nextAt() - elapsed());
    if (!isPaced && deliveries.count <= (sent - window) * receivers) {
      await deliveries.reach((sent - Math.floor(window / 2)) * receivers);
    }
    const payload = Buffer.from(pattern);
    payload.writeDoubleBE(performance.now());
    await nodes[Math.floor(((sent % publishers) * nodes.length) / publishers)].publish(payload);
  }
  await deliveries.reach(sent * receivers);
  await running.settle?.();
  const perSecond = (1000 * deliveries.count) / elapsed();
  await sleep(TRAILING_MS);
  const { count, latencies } = deliveries;
  return {
    ...costSince(before, count),
    perSecond,
    missing: sent * receivers - count,
    p50: quantile(latencies, 0.5),
    p99: quantile(latencies, 0.99),
  };
}

// Exit in an orderly way, so that the servers are stopped too.
for (const event of ["SIGTERM", "disconnect"]) process.on(event, () => process.exit(0));
serve({
  async start({ system, nodes: count, delayMs }) {
    const [name, checkout = THIS_CHECKOUT] = system.split("@");
    if (!Object.hasOwn(SYSTEMS, name)) {
      throw new Error(`no system is named ${name}; there are ${Object.keys(SYSTEMS).join(", ")}`);
    }
    execFileSync("ip", ["link", "set", "lo", "up"]);
    const { ports, beginDelay } = await startNetwork(count, delayMs);
    const onMessage = (payload) => deliveries.add(payload);
    running = await SYSTEMS[name]({ count, ports, checkout, onMessage });
    beginDelay();
    await sleep(SETTLE_MS);
  },
  async idle({ ms }) {
    await sleep(COLLECTED_MS);
    const before = counters();
    await sleep(ms);
    return costSince(before, (running.nodes.length * ms) / 1000);
  },
  warmUp: (load) => publish({ ...load, ms: running.maxWarmUpMs ?? Infinity }),
  publish,
});
