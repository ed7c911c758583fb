// @ts-check
/**
 * One test as Maelstrom runs it, for machines that lack Maelstrom.
 *
 *     init, topology ─▶ as many additions as reads, at random nodes ─▶ repair ─▶ recovery ─▶ a final read at each node
 *                       └──────── partitions come and go ─────────┘
 *
 * @see docs/results/maelstrom.md
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { Sfc32, shuffle } from "hearsay/kernel";
import { checkCounter, checkSet } from "./checkers.mjs";
import { Network } from "./network.mjs";

/** @typedef {import("./checkers.mjs").Operation} Operation */
/** @typedef {import("./protocol.mjs").Body} Body */

/**
 * @typedef {object} TestOptions
 * @property {keyof typeof CLIENTS} workload
 * @property {number} nodes
 * @property {number} seconds
 * @property {number} rate Operations a second.
 * @property {number} [latencyMs]
 * @property {boolean} [isUniform] Each latency is random up to twice `latencyMs`, so that messages overtake each other.
 * @property {number} [partitionMs] The network is whole for so long, then cut in halves for as long, and so on.
 * @property {number} [batchMs]
 * @property {number} [timeoutMs] For a reply. Maelstrom's is 5 s.
 * @property {number} [recoveryMs] Final reads are repeated for so long while they are wrong. Maelstrom reads once, after 10 s.
 * @property {boolean} [countsRecovery] Messages are counted for all of `recoveryMs`, as Maelstrom does.
 * @property {number} [seed]
 */

/**
 * @typedef {object} Client
 * @property {(n: number, rng: Sfc32) => number} value What the nth operation adds.
 * @property {(value: number) => Body} add
 * @property {string} readField
 * @property {typeof checkSet} check
 */

/** @type {Client} */
const SET = {
  value: (n) => n,
  add: (element) => ({ type: "add", element }),
  readField: "value",
  check: checkSet,
};

/** @type {Client} */
const COUNTER = {
  value: (_, rng) => rng.below(10) - 5,
  add: (delta) => ({ type: "add", delta }),
  readField: "value",
  check: checkCounter,
};

/** @satisfies {Record<string, Client>} */
const CLIENTS = {
  broadcast: { ...SET, add: (message) => ({ type: "broadcast", message }), readField: "messages" },
  "g-set": SET,
  "g-counter": { ...COUNTER, value: (_, rng) => rng.below(5) },
  "pn-counter": COUNTER,
};

/** Between two attempts at the final reads. */
const POLL_MS = 250;

/** @param {TestOptions} options */
export async function runTest(options) {
  const { workload, nodes, latencyMs = 0, batchMs = 0, seed = 1 } = options;
  const rng = new Sfc32(seed);
  const delays = rng.fork();
  const latency = () => latencyMs * (options.isUniform === true ? 2 * delays.unit() : 1);
  const network = new Network(nodes, [workload, String(batchMs)], latency);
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
    const network = this.#network;
    await this.#setUp();
    const history = await this.#load();
    const operations = history.length;
    network.partition([]);
    const repairedAt = performance.now();
    for (;;) {
      await sleep(POLL_MS);
      const final = await Promise.all(network.ids.map((id) => this.#operate(id, undefined, true)));
      const { problems, latenciesMs } = CLIENTS[workload].check([...history, ...final]);
      const recoveredMs = performance.now() - repairedAt;
      if (problems.length > 0 && recoveredMs < recoveryMs) {
        // Reads that were wrong count for the latencies.
        history.push(...final.map((read) => ({ ...read, isFinal: false })));
        continue;
      }
      const failed = [...history, ...final].filter(({ isOk }) => !isOk).length;
      if (failed > 0) problems.push(`${failed} operations have failed`);
      // Maelstrom counts messages until its own final reads.
      await sleep(this.#options.countsRecovery === true ? recoveryMs - recoveredMs : 0);
      const messagesPerOperation = network.messages / (operations + final.length);
      return { problems, latenciesMs, messagesPerOperation, recoveredMs, log: network.log };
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

  /** Operations come at random times, as by Jepsen's `stagger`. */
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
      const value =
        rng.below(2) === 0 ? CLIENTS[workload].value(operations.length, rng) : undefined;
      operations.push(this.#operate(ids[rng.below(ids.length)] ?? "", value, false));
    }
    return Promise.all(operations);
  }

  /**
   * Adds a value; without one, it reads.
   * @type {(id: string, value: number | undefined, isFinal: boolean) => Promise<Operation>}
   */
  async #operate(id, value, isFinal) {
    const { add, readField } = CLIENTS[this.#options.workload];
    const body = value === undefined ? { type: "read" } : add(value);
    const sentAt = performance.now();
    const reply = await this.#network.request(id, body, this.#options.timeoutMs);
    const outcome = {
      isOk: reply.type === `${body.type}_ok`,
      isFinal,
      sentAt,
      answeredAt: performance.now(),
    };
    if (value === undefined) return { ...outcome, type: "read", value: reply[readField] };
    return { ...outcome, type: "add", value };
  }
}
