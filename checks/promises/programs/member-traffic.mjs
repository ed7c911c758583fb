// The calls that a member makes continuously while other members join and leave.
import { setTimeout } from "node:timers/promises";
import { PATIENT, addOne, collect } from "./shared.mjs";

/**
 * @typedef {object} Traffic
 * @property {Record<string, number>} done The number of successful calls of each kind.
 * @property {string[]} failures
 * @property {string[]} written The keys whose writes another replica has acknowledged.
 * @property {string[]} sums The results of the additions, each in the form "key sum".
 */

/** @param {import("hearsay").HearsayNode} node */
export function trafficActions(node) {
  /** @type {Traffic} */
  const traffic = { done: {}, failures: [], written: [], sums: [] };
  let isRunning = false;
  /** The pause between two calls of the same kind. Its only purpose is to save CPU time. */
  let pauseMs = 0;
  /** @type {Promise<void>[]} */
  let loops = [];
  /** @type {(kind: string, call: (index: number) => Promise<void>) => Promise<void>} */
  const repeat = async (kind, call) => {
    traffic.done[kind] = 0;
    for (let index = 0; ; index++) {
      if (!isRunning) return;
      try {
        await call(index);
        traffic.done[kind] += 1;
      } catch (error) {
        traffic.failures.push(
          `${kind} of ${node.name}: ${/** @type {any} */ (error).code} ${error}`,
        );
      }
      // Real time: this pause sets the rate of the traffic.
      await setTimeout(pauseMs);
    }
  };
  return {
    async beginTraffic(/** @type {number} */ ms) {
      await node.ready();
      pauseMs = ms;
      isRunning = true;
      loops = Object.entries(callsOf(node, traffic)).map(([kind, call]) => repeat(kind, call));
    },
    traffic: () => ({ done: traffic.done, failures: traffic.failures }),
    async endTraffic() {
      isRunning = false;
      await Promise.all(loops);
      return traffic;
    },
  };
}

/**
 * @param {import("hearsay").HearsayNode} node
 * @param {Traffic} traffic
 * @returns {Record<string, (index: number) => Promise<void>>}
 */
function callsOf(node, { written, sums }) {
  return {
    async request(index) {
      const numbers = Array.from({ length: 8 }, (_, offset) => 8 * index + offset);
      const answers = await Promise.all(
        numbers.map((number) => node.request("echo", `key-${number}`, number, PATIENT)),
      );
      if (answers.join() !== numbers.join()) throw new Error(`wrong answers: ${answers}`);
    },
    async stream(index) {
      const parts = await collect(node.stream("parts", `key-${index}`, { count: 3 }, PATIENT));
      const order = parts.map((/** @type {any} */ part) => part.index).join();
      if (order !== "0,1,2") throw new Error(`wrong parts: ${order}`);
    },
    async add(index) {
      const key = `key-${index % 8}`;
      sums.push(`${key} ${await addOne(node, "sums", key)}`);
    },
    async copies(index) {
      const key = `${node.name} ${process.pid} ${index}`;
      // Some values are larger than a packet.
      const value = "x".repeat(index % 16 === 0 ? 3000 : 1);
      await node.map("written").set(key, value, { copies: 1, ...PATIENT });
      written.push(key);
    },
  };
}
