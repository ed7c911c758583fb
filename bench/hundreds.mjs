/**
 * One whole application on hundreds of nodes with default options, through a rolling deployment and a partition. It prints what a
 * node costs, and ends with 1 if anything was lost or repeated.
 *
 *     npm run build && node bench/hundreds.mjs [--virtual 10,100,500] [--sockets 200] [--seed 1]
 *         [--every 5] [--replaced 50] [--workers 10] [--plant loss,repeat,write,job]
 *
 * With only one of `--virtual` and `--sockets`, it runs only these sizes. Each size has a process of its own. Each node works
 * once in `--every` seconds. `--replaced` nodes
 * are deployed anew, and `--workers` nodes take part in the jobs; both can be `all`. `--plant` puts faults into the application,
 * which the ledger must find.
 * @see docs/results/hundreds.md for the application, the phases and the columns
 * @module
 */
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { option } from "./children.mjs";
import { Instance, JOBS } from "./hundreds-instance.mjs";
import { Ledger } from "./hundreds-ledger.mjs";
import { COLUMNS, Meter } from "./hundreds-meter.mjs";
import { SocketStage, VirtualStage } from "./hundreds-stages.mjs";
import { printMachine, table, variantAsked } from "./measure.mjs";

const FAULTS = ["loss", "repeat", "write", "job"];
const LEAST_NODES = 10;
const SEEDS = 3;
/** Nodes are replaced in so many groups. */
const WAVES = 10;
const WAVE_PAUSE_MS = 2000;
/** From the last start until calm begins: gossip about the start is over by then. */
const SETTLING_MS = 10_000;
const CALM_MS = 15_000;
const CUT_MS = 30_000;
/** What has not happened after this time counts as lost. */
const PATIENCE_MS = 120_000;
/** Work is spread over so many moments of a round. */
const BEATS = 10;

class Trial {
  #stage;
  #size;
  #faults;
  /** Places that the deployment replaces, and those that run jobs. */
  #replaced;
  #workers;
  #roundMs;
  #ledger;
  #meter;
  /** By place: the latest instance that is ready. */
  #placed = [];
  /** Also those that start or close. */
  #running = new Set();
  #names = 0;
  #hasStarted = false;
  #isOver = false;

  constructor(stage, size, { faults, replaced, workers, roundMs }) {
    this.#roundMs = roundMs;
    this.#stage = stage;
    this.#size = size;
    this.#faults = new Set(faults);
    this.#replaced = scattered(replaced, size);
    this.#workers = scattered(workers, size);
    this.#ledger = new Ledger(() => stage.now());
    this.#meter = new Meter(size, () => stage.now());
  }

  async run() {
    const working = this.#work();
    const phases = {
      start: () => this.#start(),
      calm: () => this.#stage.sleep(CALM_MS),
      deployment: () => this.#deploy(),
      partition: () => this.#cut(),
      repair: () => this.#repair(),
    };
    const rows = [];
    for (const [name, phase] of Object.entries(phases)) {
      await phase();
      rows.push([name, ...this.#meter.endPhase(this.#nodes())]);
      console.error(`${this.#size} nodes: ${name} is over after ${rows.at(-1)[1]} s`);
    }
    this.#isOver = true;
    await working;
    await this.#check();
    return { rows, counts: this.#ledger.counts, violations: this.#ledger.violations };
  }

  async #work() {
    for (let beat = 0; !this.#isOver; beat++) {
      await this.#stage.sleep(this.#roundMs / BEATS);
      if (!this.#hasStarted) continue;
      const working = this.#placed.filter(({ isWorking }) => isWorking);
      for (let place = beat % BEATS; place < this.#size; place += BEATS) {
        if (this.#placed[place]?.isWorking) this.#placed[place].work();
      }
      if (beat % BEATS !== 0) continue;
      working[((beat / BEATS) * 37) % working.length]?.workForAll();
      for (const instance of working) instance.workForFew();
      this.#meter.sample(this.#nodes());
    }
  }

  async #start() {
    const first = this.#launch(0, []);
    const [node] = this.#nodes();
    await node.ready();
    const others = scattered("all", this.#size).slice(1);
    while (others.length > 0) {
      const places = others.splice(0, this.#stage.startsAtOnce);
      await Promise.all(places.map((place) => this.#launch(place, [node.address])));
    }
    await first;
    await this.#until("all nodes see each other after the start", () => this.#isWhole());
    this.#hasStarted = true;
    await this.#stage.sleep(SETTLING_MS);
  }

  /** New instances are ready before the old ones of their places close. */
  async #deploy() {
    for (const places of wavesOf(this.#replaced)) {
      const seeds = this.#seedsBeside(places);
      const replace = async (place) => {
        const old = this.#placed[place];
        await this.#launch(place, seeds);
        await this.#close(old);
      };
      await Promise.all(places.map(replace));
      await this.#stage.sleep(WAVE_PAUSE_MS);
    }
    await this.#until("all nodes see each other after the deployment", () => this.#isWhole());
  }

  async #cut() {
    const nodes = this.#placed.map(({ node }) => node);
    const third = Math.floor(this.#size / 3);
    this.#ledger.isCut = true;
    this.#stage.partition(nodes.slice(0, third), nodes.slice(third));
    await this.#stage.sleep(CUT_MS);
  }

  async #repair() {
    this.#stage.repair();
    await this.#until("all nodes see each other after the repair", () => this.#isWhole());
    this.#ledger.isCut = false;
    await this.#stage.sleep(SETTLING_MS);
  }

  async #check() {
    const ledger = this.#ledger;
    await Promise.all(this.#placed.map((instance) => instance.rest()));
    const isComplete = ({ subscriptions, maps }) =>
      subscriptions.every((one) => ledger.missing(one).length === 0) &&
      maps.every((map) => ledger.missingKeys(map).length === 0);
    await this.#until("all has arrived", () => this.#placed.every(isComplete));
    await this.#until("each job has a runner", () => JOBS.every((job) => ledger.hasRunner(job)));
    for (const { node, subscriptions, maps } of this.#placed) {
      for (const subscription of subscriptions) ledger.checkSubscription(subscription);
      for (const map of maps) ledger.checkHolder(node.name, map);
    }
  }

  async #launch(place, seeds) {
    const node = this.#stage.createNode(`node-${this.#names++}`, seeds);
    const [size, ledger, stage, faults] = [this.#size, this.#ledger, this.#stage, this.#faults];
    const instance = new Instance(node, place, { size, ledger, stage, faults });
    this.#running.add(instance);
    let isReady = false;
    const starting = instance.start(this.#workers.includes(place)).then(() => (isReady = true));
    await Promise.race([starting, this.#until(`${node.name} is ready`, () => isReady)]);
    this.#placed[place] = instance;
  }

  async #close(instance) {
    const { node, subscriptions } = instance;
    await instance.rest();
    const closedAt = this.#stage.now();
    const closing = node.close().then(() => true);
    // A node that has stopped has no counters.
    do this.#meter.read(node);
    while (!(await Promise.race([closing, this.#stage.sleep(50)])));
    for (const subscription of subscriptions)
      this.#ledger.checkSubscription(subscription, closedAt);
    this.#running.delete(instance);
    this.#stage.forget(node);
  }

  #seedsBeside(places) {
    const staying = this.#placed.filter((_, place) => !places.includes(place));
    return staying.slice(0, SEEDS).map(({ node }) => node.address);
  }

  #nodes() {
    return Array.from(this.#running, ({ node }) => node);
  }

  #isWhole() {
    return this.#nodes().every((node) => {
      const { alive, suspect } = node.stats().members;
      return alive === this.#size && suspect === 0;
    });
  }

  async #until(what, holds) {
    const end = this.#stage.now() + PATIENCE_MS;
    while (!holds()) {
      if (this.#stage.now() > end) return this.#ledger.violate("waited in vain", what);
      await this.#stage.sleep(500);
    }
  }
}

/** So many places, or `all`, at equal distances. */
function scattered(count, size) {
  const length = count === "all" ? size : Math.min(Number(count), size);
  return Array.from({ length }, (_, i) => Math.floor((i * size) / length));
}

function wavesOf(places) {
  return Array.from({ length: WAVES }, (_, wave) => {
    return places.filter((_place, i) => Math.floor((i * WAVES) / places.length) === wave);
  });
}

const args = process.argv.slice(2);
const listOf = (name) => option(args, name, undefined)?.split(",");
const [virtual, sockets, faults = []] = ["virtual", "sockets", "plant"].map(listOf);
const seed = Number(option(args, "seed", 1));
const [replaced, workers] = [option(args, "replaced", "50"), option(args, "workers", "10")];
const roundMs = 1000 * Number(option(args, "every", 5));

if (variantAsked() === undefined) lead();
else await runVariant(variantAsked());

async function runVariant(variant) {
  const [size, where] = variant.split(" ");
  const stage = where === "virtual" ? new VirtualStage(seed) : new SocketStage();
  const trial = new Trial(stage, Number(size), { faults, replaced, workers, roundMs });
  const outcome = await stage.run(() => trial.run());
  process.stdout.write(JSON.stringify(outcome), () => process.exit(0));
}

function lead() {
  const isDefault = virtual === undefined && sockets === undefined;
  const variants = [
    ...(virtual ?? (isDefault ? [10, 100, 500] : [])).map((size) => `${size} virtual`),
    ...(sockets ?? (isDefault ? [200] : [])).map((size) => `${size} sockets`),
  ];
  const isSize = (variant) => /^\d+ /u.test(variant) && Number.parseInt(variant) >= LEAST_NODES;
  const areCounts = [replaced, workers].every((count) => /^(all|[1-9]\d*)$/u.test(count));
  const areFaults = faults.every((one) => FAULTS.includes(one));
  if (args.length > 0 || !variants.every(isSize) || !areCounts || !areFaults || !(roundMs > 0)) {
    console.error(
      `expected --virtual or --sockets with sizes of at least ${LEAST_NODES}, --replaced or --workers with a number or all, --every with seconds, --seed, or --plant with ${FAULTS.join(",")}; got ${process.argv.slice(2).join(" ")}`,
    );
    process.exit(2);
  }
  printMachine();
  const own = ["--expose-gc", "--max-old-space-size=4096", fileURLToPath(import.meta.url)];
  const outcomes = variants.map((variant) => {
    const all = [...own, ...process.argv.slice(2), "--variant", variant];
    const output = execFileSync(process.execPath, all, { stdio: ["ignore", "pipe", "inherit"] });
    return Object.assign(JSON.parse(output), { variant });
  });
  const rows = outcomes[0].rows.flatMap(([phase], i) => {
    return outcomes.map(({ variant, rows: phases }) => [phase, variant, ...phases[i].slice(1)]);
  });
  table(["phase", "nodes", ...COLUMNS], rows);
  console.log(
    "Per node. These list members: memory, the busiest node, and traffic and CPU time while members come or go.\n",
  );
  table(
    ["nodes", ...Object.keys(outcomes[0].counts), "violations"],
    outcomes.map(({ variant, counts, violations }) => {
      return [variant, ...Object.values(counts).map(String), `${violations.length || "none"}`];
    }),
  );
  for (const { variant, violations } of outcomes) {
    for (const line of violations) console.log(`FAILED  ${variant}: ${line}`);
    if (violations.length > 0) process.exitCode = 1;
  }
}
