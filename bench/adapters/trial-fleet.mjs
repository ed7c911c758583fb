/**
 * Manages the instances of a trial of `adapter-trials.mjs` as a load balancer and a hosting
 * platform would. This file is also the program that each instance runs.
 * @module
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { isChild } from "../harness/children.mjs";

class Instance {
  /** The exchanges that are in flight at this instance. */
  busy = new Set();
  #open = new Map();
  #count = 0;

  constructor() {
    this.process = fork(import.meta.filename);
    this.process.on("message", ({ id, value, error }) => {
      const { resolve, reject } = this.#open.get(id);
      this.#open.delete(id);
      if (error === undefined) resolve(value);
      else reject(new Error(error));
    });
    this.process.on("exit", () => {
      for (const { reject } of this.#open.values()) reject(new Error("at the killed instance"));
    });
  }

  call = (name, ...args) =>
    new Promise((resolve, reject) => {
      this.#open.set(++this.#count, { resolve, reject });
      this.process.send({ id: this.#count, name, args }, (error) => {
        if (error) reject(new Error("at the killed instance"));
      });
    });
}

export class Fleet {
  /** The instances that receive traffic, from oldest to newest. */
  #serving = [];
  #all = [];

  /** @param backend `{ redisPort }` to use Redis. Omit it to use hearsay. */
  constructor(file, backend = {}) {
    this.file = file;
    this.backend = backend;
  }

  instances() {
    return this.#serving.map(({ call }) => call);
  }

  /**
   * Starts an instance with a new name.
   * @param {{ bind: string, advertise?: string }} addresses
   */
  async add(addresses = { bind: "127.0.0.1:0" }) {
    const instance = new Instance();
    const name = `instance-${this.#all.push(instance)}`;
    const seeds = this.#serving.map(({ address }) => address);
    const options = { name, seeds, ...addresses };
    instance.address = await instance.call("$open", this.file, options, this.backend);
    this.#serving.push(instance);
  }

  async withPair(number, work) {
    const pair = [number, number + 1].map((index) => this.#serving[index % this.#serving.length]);
    const done = work(pair[0].call, pair[1].call);
    for (const { busy } of pair) busy.add(done);
    try {
      return await done;
    } finally {
      for (const { busy } of pair) busy.delete(done);
    }
  }

  async pause(ms) {
    const oldest = this.#serving.shift();
    oldest.process.kill("SIGSTOP");
    await sleep(ms);
    oldest.process.kill("SIGCONT");
    this.#serving.unshift(oldest);
  }

  kill() {
    this.#serving.shift().process.kill("SIGKILL");
  }

  /** Drains the oldest instance, and shuts it down. */
  async retire() {
    const oldest = this.#serving.shift();
    await Promise.allSettled(oldest.busy);
    await oldest.call("$close");
    oldest.process.kill("SIGKILL");
    await once(oldest.process, "exit");
  }

  /** Returns the user and system CPU time of the serving instances, in µs. */
  async cpu() {
    const times = await Promise.all(this.#serving.map(({ call }) => call("$cpu")));
    return times.reduce((sum, { user, system }) => sum + user + system, 0);
  }

  end() {
    for (const { process } of this.#all) process.kill("SIGKILL");
  }
}

function serveTrial() {
  const functions = {
    $cpu: () => process.cpuUsage(),
    async $open(file, options, { redisPort }) {
      const { createNode } = createRequire(file)("hearsay");
      const node = redisPort ? undefined : createNode(options);
      await node?.start();
      await node?.ready();
      const { open } = await import(pathToFileURL(file).href);
      const opened = await open({ node, redisPort, name: options.name });
      Object.assign(functions, opened, {
        async $close() {
          await opened.close?.();
          await node?.close();
        },
      });
      return node?.address;
    },
  };
  process.on("disconnect", () => process.exit());
  process.on("message", async ({ id, name, args }) => {
    try {
      process.send({ id, value: await functions[name](...args) });
    } catch (error) {
      process.send({ id, error: error.code ?? error.message });
    }
  });
}

if (isChild()) serveTrial();
