/**
 * The two environments in which `scale.mjs` runs its nodes: virtual time, and real sockets on
 * 127.0.0.1. Both can partition the network.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";
import { udpTcp } from "hearsay/internal";
import { VirtualCluster } from "hearsay/sim";
import { milliseconds } from "../harness/children.mjs";

export class VirtualStage {
  sharesEventLoops = false;
  startsAtOnce = 50;
  replacesAtOnce = Infinity;
  #cluster;
  #lost = [];
  #survivors = [];

  constructor(seed, network) {
    this.#cluster = new VirtualCluster({ seed, ...(network && { network }) });
  }

  run(program) {
    return this.#cluster.run(program, { within: "2h" });
  }

  now() {
    return this.#cluster.now();
  }

  sleep(ms) {
    return new Promise((resolve) => this.#cluster.setTimeout(resolve, ms));
  }

  createNode(options) {
    return this.#cluster.createNode(options);
  }

  createGossip(options) {
    return this.#cluster.createGossip(options);
  }

  /**
   * The virtual cluster keeps the latest node of each name. Replacing a closed node with a node
   * that never starts frees the closed node's memory.
   */
  forget({ name }) {
    this.createNode({ name });
  }

  partition(...sides) {
    this.#survivors = sides.flat();
    this.#cluster.partition(...[...sides, this.#lost].map((side) => side.map(({ name }) => name)));
  }

  repair() {
    this.#cluster.repair();
    if (this.#lost.length > 0) this.partition(this.#survivors);
  }

  /** These hosts never answer again. */
  isolate(lost, others) {
    this.#lost.push(...lost);
    this.partition(others);
  }

  kill(node) {
    return this.#cluster.kill(node);
  }
}

/**
 * Runs nodes on real sockets. A partition drops datagrams. As with TCP, streams deliver nothing
 * until the partition heals, and then deliver everything that they have held back.
 */
export class SocketStage {
  /** The doctor then judges the load of the machine, so its check runs only in virtual time. */
  sharesEventLoops = true;
  /**
   * The nodes share a few cores. If more nodes started at once, they would respond so late that
   * they would suspect each other.
   */
  startsAtOnce = 4;
  replacesAtOnce = 1;
  /** The addresses on one side of the partition. */
  #side = new Set();
  #lost = new Set();
  #held = [];

  run(program) {
    return program();
  }

  now() {
    return milliseconds();
  }

  sleep(ms) {
    return sleep(ms);
  }

  createNode(options) {
    return createNode({ secret: false, ...options, transport: this.#transport() });
  }

  forget() {}

  partition(some) {
    this.#side = new Set(some.map(({ address }) => address));
  }

  repair() {
    this.#side = new Set();
    for (const act of this.#held.splice(0)) act();
  }

  isolate(lost) {
    for (const { address } of lost) this.#lost.add(address);
  }

  kill(node) {
    return node.stop();
  }

  #transport() {
    const sockets = udpTcp({ bind: "127.0.0.1:0" });
    let own;
    const isCut = (to) =>
      this.#side.has(own) !== this.#side.has(to) || this.#lost.has(own) || this.#lost.has(to);
    return {
      bind: async (listener) => (own = await sockets.bind(listener)),
      send: (to, bytes) => isCut(to) || sockets.send(to, bytes),
      open: (to, listener) => this.#open(sockets, to, listener, () => isCut(to)),
      close: () => sockets.close(),
    };
  }

  /**
   * Only the side that opens a stream knows both addresses, so that side holds back the data of
   * both directions.
   */
  #open(sockets, to, listener, isCut) {
    const pass = (act) => void (isCut() ? this.#held.push(act) : act());
    let [stream, isAborted] = [undefined, false];
    const tell = (act) => pass(() => isAborted || act());
    tell(() => {
      stream = sockets.open(to, {
        opened: () => tell(() => listener.opened()),
        chunk: (bytes, isAll) => {
          const kept = isCut() ? Uint8Array.from(bytes) : bytes;
          tell(() => listener.chunk(kept, isAll));
        },
        writable: () => tell(() => listener.writable()),
        ended: () => tell(() => listener.ended()),
        failed: (reason) => tell(() => listener.failed(reason)),
      });
    });
    return {
      write: (bytes) => pass(() => stream?.write(bytes)),
      finish: () => pass(() => stream?.finish()),
      abort: () => {
        isAborted = true;
        pass(() => stream?.abort());
      },
    };
  }
}
