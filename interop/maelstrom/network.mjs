// @ts-check
/**
 * Processes of `node.mjs` on a network like Maelstrom's: messages between nodes are delayed, or lost in a partition. Those of clients
 * arrive at once.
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
  /** Messages that nodes have sent to nodes. */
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
   * @param {readonly string[]} args Of each node.
   * @param {() => number} latencyMs Of one message.
   * @param {string} [preload] The URL of a module that each node imports first.
   */
  constructor(size, args, latencyMs, preload) {
    const command = [...(preload === undefined ? [] : ["--import", preload]), NODE, ...args];
    this.#latencyMs = latencyMs;
    this.ids = Array.from({ length: size }, (_, i) => `n${i}`);
    this.#processes = new Map(this.ids.map((id) => [id, this.#spawn(command)]));
  }

  /**
   * Resolves with the reply, or with the error 0 if none comes in time.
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
   * Cuts these nodes off from the others. An empty list repairs the network.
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
    // A node that has ended gives no replies, which fails the test.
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
