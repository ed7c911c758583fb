/**
 * A site is the group of instances of `scale.mjs` that run in one process. Its arguments and
 * results are plain data, so that a site can run in a child process. That is necessary because a
 * node on real sockets uses a file descriptor for each link, and a process has a limited number of
 * descriptors.
 * @module
 */
import { fork } from "node:child_process";
import { Instance } from "./instance.mjs";
import { Meter } from "./meter.mjs";
import { SocketStage } from "./stages.mjs";

export class Site {
  #stage;
  #plan;
  #faults;
  #meter = new Meter();
  /** The instances, keyed by name. */
  #instances = new Map();
  /** The nodes that have started and are not closing yet. */
  #running = new Set();
  /** The entries for the ledger, as `[time, kind, ...facts]`. */
  #entries = [];

  /** The names of the lost nodes, and of the minority until all nodes see each other again. */
  #lost = new Set();
  #minority = new Set();
  /** The instances that have passed each check. Listing all members everywhere takes quadratic time. */
  #passed = new Set();

  constructor(stage, plan) {
    this.#stage = stage;
    this.#plan = plan;
    this.#faults = new Set(plan.faults);
  }

  /** Starts an instance, and resolves with the address of its node when the node has joined. */
  async join(name, place, seeds) {
    const node = this.#stage.createNode({ name, seeds, ...this.#plan.options });
    const [plan, stage, faults] = [this.#plan, this.#stage, this.#faults];
    const note = (...entry) => this.#note(...entry);
    const instance = new Instance(node, place, { plan, note, stage, faults });
    node.on("trouble", ({ error }) => this.#meter.countTrouble(error.code));
    node.on("fail", ({ member: { name: dead }, reason }) => {
      const isApart = this.#minority.has(name) !== this.#minority.has(dead);
      if (isApart || this.#lost.has(dead)) return;
      note("violate", "false deaths", `${name} declared ${dead} dead (${reason.type})`);
    });
    this.#instances.set(name, instance);
    await instance.join();
    this.#running.add(node);
    return node.address;
  }

  call(name, method, ...args) {
    return this.#instances.get(name)[method](...args);
  }

  async callAll(method, ...args) {
    await Promise.all(Array.from(this.#instances.values(), (one) => one[method](...args)));
  }

  /** Each method has the names of the instances that must run it now, also those of other sites. */
  work(methods) {
    for (const [method, names] of Object.entries(methods)) {
      for (const name of names) if (this.#instances.get(name)?.isWorking) this.call(name, method);
    }
  }

  passes(check, facts) {
    return [...this.#instances].every(([name, instance]) => {
      const key = `${facts.phase} ${check} ${name}`;
      return this.#passed.has(key) || (instance.passes(check, facts) && this.#passed.add(key));
    });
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

  async lose(lost, others) {
    for (const { name } of lost) this.#lost.add(name);
    this.#stage.isolate(lost, others);
    for (const { name } of lost.filter((one) => this.#instances.has(one.name))) {
      const { node } = this.#instances.get(name);
      this.#note("crashed", name);
      this.#instances.delete(name);
      this.#running.delete(node);
      void this.#stage.kill(node);
    }
  }

  isWhole(size) {
    return [...this.#instances.values()].every(({ node, members }) => {
      if (members !== size) return false;
      const { alive, suspect } = node.stats().members;
      return alive === size && suspect === 0;
    });
  }

  partition(minority, others, isExpected) {
    if (isExpected) this.#minority = new Set(minority.map(({ name }) => name));
    this.#stage.partition(minority, others);
  }

  endPartition() {
    this.#minority.clear();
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
    return this.#meter.endPhase([...this.#running]);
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
export function remoteSite(plan) {
  const child = fork(import.meta.filename, [JSON.stringify(plan)], { serialization: "advanced" });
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

if (import.meta.main) {
  const site = new Site(new SocketStage(), JSON.parse(process.argv[2]));
  process.on("message", async ([id, method, args]) => {
    process.send([id, await site[method](...args)]);
  });
  process.on("disconnect", () => process.exit(0));
}
