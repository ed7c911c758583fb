// @ts-check
/**
 * Runs processes of `node.mjs` on a network like Maelstrom's. Messages between nodes are delayed,
 * and are lost in a partition. Messages from and to clients arrive immediately.
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { lineOf } from "./protocol.mjs";

/** @typedef {import("./protocol.mjs").Body} Body */
/** @typedef {import("./protocol.mjs").Message} Message */

const NODE = fileURLToPath(new URL("node.mjs", import.meta.url));
const CLIENT = "c1";

export class Network {
  /** The number of messages that nodes have sent to other nodes. */
  messages = 0;
  /** What the nodes wrote to standard error. */
  log = "";
  /** @type {readonly string[]} */
  ids;
  #processes;
  #latencyMs;
  /** @type {ReadonlySet<string>} */
  #side = new Set();
  /** @type {Map<number | undefined, (reply: Body) => void>} */
  #pending = new Map();
  #requests = 0;

  /**
   * @param {number} size
   * @param {readonly string[]} args The command-line arguments of each node.
   * @param {() => number} latencyMs Returns the latency of one message.
   * @param {string} [preload] The URL of a module that each node imports first.
   */
  constructor(size, args, latencyMs, preload) {
    const command = [...(preload === undefined ? [] : ["--import", preload]), NODE, ...args];
    this.#latencyMs = latencyMs;
    this.ids = Array.from({ length: size }, (_, i) => `n${i}`);
    this.#processes = new Map(this.ids.map((id) => [id, this.#spawn(command)]));
  }

  /**
   * Sends a request, and resolves with the reply, or with error code 0 (timeout) if no reply
   * arrives in time.
   * @type {(dest: string, body: Body, timeoutMs: number) => Promise<Body>}
   */
  request(dest, body, timeoutMs) {
    const id = ++this.#requests;
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, timeoutMs, { type: "error", code: 0, text: "no reply" });
      this.#pending.set(id, (reply) => {
        clearTimeout(timer);
        this.#pending.delete(id);
        resolve(reply);
      });
      this.#deliver({ src: CLIENT, dest, body: { ...body, msg_id: id } });
    });
  }

  /**
   * Partitions these nodes from the other nodes. An empty list heals the partition.
   * @param {readonly string[]} side
   */
  partition(side) {
    this.#side = new Set(side);
  }

  async close() {
    const living = [...this.#processes.values()].filter((child) => child.kill());
    await Promise.all(living.map((child) => once(child, "close")));
  }

  /** @param {readonly string[]} args */
  #spawn(args) {
    const child = spawn(process.execPath, args);
    createInterface({ input: child.stdout }).on("line", (line) => this.#route(JSON.parse(line)));
    child.stderr.on("data", (text) => (this.log += text));
    // Ignore write errors. A node that has exited sends no replies, which already fails the test.
    child.stdin.on("error", () => {});
    return child;
  }

  /** @param {Message} message */
  #route(message) {
    const { src, dest, body } = message;
    if (dest === CLIENT) return this.#pending.get(body.in_reply_to)?.(body);
    this.messages++;
    setTimeout(() => {
      if (this.#side.has(src) === this.#side.has(dest)) this.#deliver(message);
    }, this.#latencyMs());
  }

  /** @param {Message} message */
  #deliver(message) {
    this.#processes.get(message.dest)?.stdin.write(lineOf(message));
  }
}
