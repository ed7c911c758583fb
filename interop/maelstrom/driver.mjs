// @ts-check
/**
 * Runs one test in the way that Maelstrom does, for machines on which Maelstrom is not installed.
 *
 *     init, topology ─▶ operations at random nodes ─▶ the network heals ─▶ recovery ─▶ final reads
 *                       └ partitions come and go ┘                                     at each node
 *
 * @see docs/results/maelstrom.md
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { Sfc32 } from "hearsay/kernel";
import { shuffle } from "hearsay/internal";
import { CLIENTS, operate } from "./clients.mjs";
import { Network } from "./network.mjs";

/** @typedef {import("./checkers.mjs").Operation} Operation */
/** @typedef {import("./protocol.mjs").Body} Body */

/**
 * @typedef {object} TestOptions
 * @property {keyof typeof CLIENTS} workload
 * @property {number} nodes
 * @property {number} seconds
 * @property {number} rate The number of operations per second.
 * @property {number} [latencyMs]
 * @property {boolean} [isUniform] Whether each latency is random, up to twice `latencyMs`, so that
 * messages can be reordered.
 * @property {number} [partitionMs] The network alternates between being connected and being
 * partitioned into halves, for this long each time.
 * @property {number} [batchMs]
 * @property {number} [timeoutMs] How long to wait for a reply. Maelstrom waits 5 s.
 * @property {number} [recoveryMs] For how long the final reads are repeated while they are wrong.
 * Maelstrom reads once, after 10 s.
 * @property {boolean} [countsRecovery] Whether messages are counted for all of `recoveryMs`, as in
 * Maelstrom.
 * @property {number} [seed]
 * @property {string} [preload] The URL of a module that injects a fault into each node.
 */

/** The interval between two attempts at the final reads. */
const POLL_MS = 250;

/** @param {TestOptions} options */
export async function runTest(options) {
  const { workload, nodes, latencyMs = 0, batchMs = 0, seed = 1 } = options;
  const rng = new Sfc32(seed);
  const delays = rng.fork();
  const latency = () => latencyMs * (options.isUniform === true ? 2 * delays.unit() : 1);
  const network = new Network(nodes, [workload, String(batchMs)], latency, options.preload);
  try {
    return await new Test(options, network, rng).run();
  } finally {
    await network.close();
  }
}

class Test {
  #options;
  #network;
  #rng;

  /**
   * @param {TestOptions} options
   * @param {Network} network
   * @param {Sfc32} rng
   */
  constructor(options, network, rng) {
    this.#options = { timeoutMs: 5000, recoveryMs: 10_000, ...options };
    this.#network = network;
    this.#rng = rng;
  }

  async run() {
    const { workload, recoveryMs } = this.#options;
    const { check, isAvailable } = CLIENTS[workload];
    const network = this.#network;
    await this.#setUp();
    const history = await this.#load();
    const operations = history.length;
    network.partition([]);
    const repairedAt = performance.now();
    for (;;) {
      await sleep(POLL_MS);
      const final = await this.#readAll(history);
      const { problems, latenciesMs } = check([...history, ...final]);
      const isPending = isAvailable ? problems.length > 0 : final.some(({ isOk }) => !isOk);
      const recoveredMs = performance.now() - repairedAt;
      if (isPending && recoveredMs < recoveryMs) {
        // Keep the wrong reads in the history, because they count towards the latencies.
        history.push(...final.map((read) => ({ ...read, isFinal: false })));
        continue;
      }
      const failed = [...(isAvailable ? history : []), ...final].filter(({ isOk }) => !isOk).length;
      if (failed > 0) problems.push(`${failed} operations have failed`);
      // Maelstrom counts messages until its own final reads.
      await sleep(this.#options.countsRecovery === true ? recoveryMs - recoveredMs : 0);
      const messagesPerOperation = network.messages / (operations + final.length);
      return {
        problems,
        history,
        latenciesMs,
        messagesPerOperation,
        recoveredMs,
        log: network.log,
      };
    }
  }

  async #setUp() {
    const { ids } = this.#network;
    /** @type {((id: string) => Body)[]} */
    const steps = [(id) => ({ type: "init", node_id: id, node_ids: ids })];
    if (this.#options.workload === "broadcast") {
      const topology = Object.fromEntries(ids.map((id) => [id, ids.filter((one) => one !== id)]));
      steps.push(() => ({ type: "topology", topology }));
    }
    for (const step of steps) {
      // Maelstrom waits 10 s for the reply to `init`, and 5 s for any other.
      const timeoutMs = (step === steps[0] ? 2 : 1) * this.#options.timeoutMs;
      const replies = await Promise.all(
        ids.map((id) => this.#network.request(id, step(id), timeoutMs)),
      );
      const error = replies.find(({ type }) => type === "error");
      if (error !== undefined) throw new Error(`setup: ${error["text"]}\n${this.#network.log}`);
    }
  }

  /** Sends the operations at random intervals, as Jepsen's `stagger` does. */
  async #load() {
    const { workload, seconds, rate, partitionMs = Infinity } = this.#options;
    const { ids } = this.#network;
    const rng = this.#rng;
    const began = performance.now();
    /** @type {Promise<Operation>[]} */
    const operations = [];
    let phase = 0;
    for (let at = 0; at < 1000 * seconds; at += (2000 / rate) * rng.unit()) {
      await sleep(Math.max(0, began + at - performance.now()));
      if (at >= (phase + 1) * partitionMs) {
        const side = ++phase % 2 === 0 ? [] : [...ids];
        shuffle(side, rng);
        this.#network.partition(side.slice(0, ids.length >> 1));
      }
      const body = CLIENTS[workload].request(operations.length, rng);
      operations.push(this.#operate(ids[rng.below(ids.length)] ?? "", body));
    }
    return Promise.all(operations);
  }

  /** @type {(id: string, body: Body) => Promise<Operation>} */
  #operate(id, body) {
    return operate(this.#network, id, body, this.#options.timeoutMs);
  }

  /**
   * Reads every key at each node.
   * @param {readonly Operation[]} history
   */
  async #readAll(history) {
    const keys = [...new Set(history.map(({ key }) => key))];
    const reads = this.#network.ids.flatMap((id) => {
      return keys.map((key) => this.#operate(id, { type: "read", key }));
    });
    return (await Promise.all(reads)).map((read) => Object.assign(read, { isFinal: true }));
  }
}
