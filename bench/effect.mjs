/**
 * The health of an Effect cluster's runners by `@hearsay/adapters`, compared with Effect's own pings: three runners in processes of their own.
 *
 *     npm run build && npm install --no-save @effect/platform-node && node bench/effect.mjs [hearsay|pings] [--rounds 3]
 *
 * One runner is killed, another one in each round, and starts again; then one stands still for a while. The times are those until all 50
 * entities answer on living runners. Some entities may move needlessly: their runner was alive.
 *
 * A table in this process stands for the database: like PostgreSQL, it frees the locks of a process that dies, and those of one that stands
 * still after `shardLockExpiration`, 35 seconds.
 * @module
 */
import { fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { freePort } from "../scripts/free-port.mjs";
import { option } from "./children.mjs";
import { printMachine, spread, table } from "./measure.mjs";

const NAMES = ["one", "two", "three"];
const ENTITIES = Array.from({ length: 50 }, (_, i) => `entity ${i}`);
const LOCK_MS = 35_000;
/** The addresses decide which runner looks after the others. It is the third with these. */
const FIRST_PORT = 34_431;
const PROGRAM = fileURLToPath(new URL("effect-runner.mjs", import.meta.url));

/** What the runners of a cluster share. */
class RunnerTable {
  #runners = new Map();
  #locks = new Map();
  #count = 0;

  getRunners = () => {
    const now = performance.now();
    return [...this.#runners.values()].filter(({ until }) => until > now).map(({ row }) => row);
  };

  register(address, runner, isHealthy) {
    this.#runners.set(address, { row: [runner, isHealthy], until: performance.now() + LOCK_MS });
    return ++this.#count;
  }

  unregister(address) {
    this.#runners.delete(address);
  }

  setRunnerHealth(address, isHealthy) {
    const known = this.#runners.get(address);
    if (known !== undefined) known.row = [known.row[0], isHealthy];
  }

  acquire(address, shards) {
    const now = performance.now();
    for (const shard of shards) {
      const lock = this.#locks.get(shard);
      if (lock === undefined || lock.address === address || lock.until < now) {
        this.#locks.set(shard, { address, until: now + LOCK_MS });
      }
    }
    return shards.filter((shard) => this.#locks.get(shard)?.address === address);
  }

  refresh(address, shards) {
    const now = performance.now();
    const known = this.#runners.get(address);
    if (known !== undefined) known.until = now + LOCK_MS;
    const held = shards.filter((shard) => this.#locks.get(shard)?.address === address);
    for (const shard of held) this.#locks.set(shard, { address, until: now + LOCK_MS });
    return held;
  }

  release(address, shard) {
    if (this.#locks.get(shard)?.address === address) this.#locks.delete(shard);
  }

  releaseAll(address) {
    for (const shard of this.#locks.keys()) this.release(address, shard);
  }
}

class Runner {
  #child;
  #open = new Map();
  #count = 0;
  ready;

  constructor(shared, args) {
    const stdio = ["ignore", "ignore", "ignore", "ipc"];
    this.#child = fork(PROGRAM, args, { stdio });
    this.ready = new Promise((resolve) => this.#open.set(undefined, resolve));
    this.#child.on("message", ({ id, method, args: given, found }) => {
      if (method !== undefined) {
        return this.#child.send({ id, answer: shared[method](...given) ?? null });
      }
      this.#open.get(id)?.(found);
      this.#open.delete(id);
    });
    this.#child.on("exit", () => shared.releaseAll(`127.0.0.1:${args[2]}`));
  }

  /** The runner that an entity lives on; `null` if none answers. */
  placeOf(entity) {
    const id = `call ${++this.#count}`;
    this.#child.send({ id, entity });
    return new Promise((resolve) => this.#open.set(id, resolve));
  }

  signal(signal) {
    this.#child.kill(signal);
  }
}

async function round(health, killed) {
  const shared = new RunnerTable();
  const seed = `127.0.0.1:${await freePort()}`;
  const ports = new Map();
  const runners = new Map();
  const start = async (name) => {
    const bind = name === "one" ? seed : "127.0.0.1:0";
    const runner = new Runner(shared, [name, health, `${ports.get(name)}`, bind, seed]);
    runners.set(name, runner);
    await runner.ready;
  };
  /** Where each entity lives, as another runner sees it. */
  const placesFrom = (name) => {
    return Promise.all(ENTITIES.map((entity) => runners.get(name).placeOf(entity)));
  };
  const spreadOver = async (count) => {
    while (new Set(await placesFrom("one")).size !== count) await sleep(100);
    // Until no shard is under way.
    await sleep(3000);
  };
  try {
    for (const [i, name] of NAMES.entries()) ports.set(name, FIRST_PORT + i);
    await Promise.all(NAMES.map(start));
    await spreadOver(NAMES.length);
    let needless = 0;
    const movedFrom = async (name, signal) => {
      const asker = NAMES.find((other) => other !== name);
      const before = await placesFrom(asker);
      const began = performance.now();
      runners.get(name).signal(signal);
      for (;;) {
        const places = await placesFrom(asker);
        if (places.every((place) => place !== null && place !== name)) {
          needless += places.filter((at, i) => before[i] !== name && before[i] !== at).length;
          break;
        }
        await sleep(100);
      }
      return (performance.now() - began) / 1000;
    };
    const afterKill = await movedFrom(killed, "SIGKILL");
    await start(killed);
    await spreadOver(NAMES.length);
    const afterPause = await movedFrom("two", "SIGSTOP");
    return { afterKill, afterPause, needless };
  } finally {
    for (const runner of runners.values()) runner.signal("SIGKILL");
  }
}

const args = process.argv.slice(2);
const rounds = Number(option(args, "rounds", 3));
const systems = args.length > 0 ? args : ["hearsay", "pings"];
printMachine();
const runs = new Map(systems.map((system) => [system, []]));
for (let i = 0; i < rounds; i++) {
  for (const [system, all] of runs) all.push(await round(system, NAMES[i % NAMES.length]));
}
const rows = [...runs].map(([system, all]) => {
  const figures = ["afterKill", "afterPause", "needless"];
  return [system].concat(figures.map((figure) => spread(all.map((run) => run[figure]))));
});
table(["", "moved after kill -9, s", "after a pause, s", "moved needlessly"], rows);
