/**
 * A site is the group of instances of `hundreds.mjs` that run in one process. Its arguments and
 * results are plain data, so that a site can run in a child process. That is necessary because a
 * node on real sockets uses a file descriptor for each link, and a process has a limited number of
 * descriptors.
 * @module
 */
import { fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { Instance } from "./hundreds-instance.mjs";
import { Meter } from "./hundreds-meter.mjs";
import { SocketStage } from "./hundreds-stages.mjs";

const FILE = fileURLToPath(import.meta.url);

export class Site {
  #stage;
  #size;
  #faults;
  #meter = new Meter();
  /** The instances, keyed by name. */
  #instances = new Map();
  /** The nodes that have started and are not closing yet. */
  #running = new Set();
  /** The entries for the ledger, as `[time, kind, ...facts]`. */
  #entries = [];

  constructor(stage, size, faults) {
    this.#stage = stage;
    this.#size = size;
    this.#faults = new Set(faults);
  }

  /** Starts an instance, and resolves with the address of its node when the node has joined. */
  async join(name, place, seeds) {
    const node = this.#stage.createNode(name, seeds);
    const [size, stage, faults] = [this.#size, this.#stage, this.#faults];
    const note = (...entry) => this.#note(...entry);
    const instance = new Instance(node, place, { size, note, stage, faults });
    this.#instances.set(name, instance);
    await instance.join();
    this.#running.add(node);
    return node.address;
  }

  /** Opens an instance's topics and maps, and resolves when they are ready. */
  open(name, runsJobs) {
    return this.#instances.get(name).open(runsJobs);
  }

  /**
   * Each list names the instances that must do that kind of work now, including instances of other
   * processes.
   */
  work({ each, forAll, forFew }) {
    const working = (names) => {
      return names.map((name) => this.#instances.get(name)).filter((one) => one?.isWorking);
    };
    for (const instance of working(each)) instance.work();
    for (const instance of working(forAll)) instance.workForAll();
    for (const instance of working(forFew)) instance.workForFew();
  }

  async close(name) {
    const instance = this.#instances.get(name);
    await instance.rest();
    this.#note("closing", name);
    this.#running.delete(instance.node);
    await instance.node.close();
    this.#instances.delete(name);
    this.#stage.forget(instance.node);
  }

  /** Stops all work, and resolves when no call is in flight. */
  async rest() {
    await Promise.all(Array.from(this.#instances.values(), (instance) => instance.rest()));
  }

  isWhole() {
    return [...this.#running].every((node) => {
      const { alive, suspect } = node.stats().members;
      return alive === this.#size && suspect === 0;
    });
  }

  partition(some, others) {
    this.#stage.partition(some, others);
  }

  repair() {
    this.#stage.repair();
  }

  sample() {
    for (const { name } of this.#meter.sample([...this.#running])) {
      this.#note("violate", "bytes that stats() counts otherwise", name);
    }
  }

  endPhase() {
    this.sample();
    return this.#meter.endPhase();
  }

  /** Removes and returns the ledger entries that were added since the previous call. */
  takeEntries() {
    return this.#entries.splice(0);
  }

  /** Returns the keys of each map at each node. */
  holdings() {
    return [...this.#instances].flatMap(([name, { maps }]) => {
      return maps.map((map) => ({ name, map: map.name, keys: new Set(map.keys()) }));
    });
  }

  #note(...entry) {
    this.#entries.push([this.#stage.now(), ...entry]);
  }
}

/**
 * Creates a `Site` that uses real sockets, in a child process. Each of its methods returns a
 * promise.
 */
export function remoteSite(size, faults) {
  const child = fork(FILE, [`${size}`, ...faults], { serialization: "advanced" });
  const answers = new Map();
  let calls = 0;
  child.on("message", ([id, result]) => {
    answers.get(id)(result);
    answers.delete(id);
  });
  child.on("exit", (code, signal) => {
    throw new Error(`a process with nodes has ended with ${signal ?? code}`);
  });
  const methods = Object.getOwnPropertyNames(Site.prototype).map((method) => {
    const call = (...args) => {
      child.send([++calls, method, args]);
      return new Promise((resolve) => answers.set(calls, resolve));
    };
    return [method, call];
  });
  return Object.fromEntries(methods);
}

if (process.argv[1] === FILE) {
  const [size, ...faults] = process.argv.slice(2);
  const site = new Site(new SocketStage(), Number(size), faults);
  process.on("message", async ([id, method, args]) => {
    process.send([id, await site[method](...args)]);
  });
  process.on("disconnect", () => process.exit(0));
}
