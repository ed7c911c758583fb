/**
 * Helpers for the topic benchmarks, whose messages carry the time at which they were sent.
 *
 * Latency is measured from the call of `publish` to the subscriber's handler, with the clock that
 * all processes of a machine share.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { askAll, milliseconds, sum } from "../harness/children.mjs";

/** How long to wait at the end for messages that are still in flight. */
const TIMEOUT_MS = 20_000;
const STAMP_BYTES = 8;

/**
 * Records the messages that a process has received since the last `reset`. `answers` has the
 * request handlers for `serve`.
 */
export class Heard {
  #latencies = [];
  #cpu = process.cpuUsage();

  hear({ buffer, byteOffset }) {
    this.#latencies.push(milliseconds() - new DataView(buffer, byteOffset, 8).getFloat64(0));
  }

  answers = {
    reset: () => {
      this.#latencies = [];
      this.#cpu = process.cpuUsage();
    },
    count: () => ({ heard: this.#latencies.length }),
    tell: () => {
      const { user, system } = process.cpuUsage(this.#cpu);
      return { latencies: this.#latencies, cpu: user + system };
    },
  };
}

/**
 * Polls the child processes until they have received `wanted` messages, or for at most
 * `TIMEOUT_MS`. Returns the number of received messages, their latencies, and the CPU time of each
 * process in µs.
 */
export async function gather(children, wanted) {
  const end = milliseconds() + TIMEOUT_MS;
  while (sum(await askAll(children, { type: "count" }), "heard") < wanted && milliseconds() < end) {
    await sleep(100);
  }
  const reported = await askAll(children, { type: "tell" });
  const latencies = Float64Array.from(reported.flatMap((one) => one.latencies)).sort();
  const quantile = (share) =>
    latencies[Math.min(latencies.length - 1, Math.floor(share * latencies.length))];
  return {
    heard: latencies.length,
    p50: quantile(0.5),
    p99: quantile(0.99),
    max: quantile(1),
    cpus: reported.map(({ cpu }) => cpu),
  };
}

/**
 * Publishes `count` messages at an average interval of `gapMs`. The messages are sent in bursts,
 * because timers have a limited resolution. Each burst waits until the previous burst has been
 * accepted.
 * @returns the number of messages that were rejected
 */
export async function publishAll(publish, { count, gapMs, bytes }) {
  const startedAt = milliseconds();
  let refused = 0;
  for (let sent = 0; sent < count;) {
    const due = Math.min(count, 1 + Math.floor((milliseconds() - startedAt) / gapMs));
    const burst = [];
    for (; sent < due; sent++) {
      const payload = Buffer.alloc(Math.max(STAMP_BYTES, bytes));
      payload.writeDoubleBE(milliseconds());
      burst.push(publish(payload).catch(() => refused++));
    }
    await Promise.all(burst);
    await sleep(1);
  }
  return refused;
}
