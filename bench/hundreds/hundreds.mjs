/**
 * Runs a complete application on hundreds of nodes with default options, through a rolling
 * deployment and a partition. It prints the resources that a node uses, and exits with 1 if
 * anything was lost or duplicated.
 *
 *     npm run build
 *     node bench/hundreds/hundreds.mjs [--virtual 10,100,500] [--sockets 200] [--seed 1]
 *         [--every 5] [--rest 90] [--replaced 50] [--workers 10] [--plant loss,repeat,write,job]
 *
 * If only one of `--virtual` and `--sockets` is given, only the cluster sizes of that option are
 * run. Each size runs in its own processes. Each node does its work once every `--every` seconds.
 * The steady state begins `--rest` seconds after the start. The deployment replaces `--replaced`
 * nodes, and `--workers` nodes take part in the jobs; both options accept `all`. `--plant` injects
 * faults into the application, which the ledger must detect.
 * @see docs/results/hundreds.md for the application, the phases and the checks
 * @module
 */
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { option } from "../harness/children.mjs";
import { JOBS } from "./hundreds-instance.mjs";
import { Ledger } from "./hundreds-ledger.mjs";
import { cellsOf } from "./hundreds-meter.mjs";
import { remoteSite, Site } from "./hundreds-site.mjs";
import { SocketStage, VirtualStage } from "./hundreds-stages.mjs";
import { printMachine, table, variantAsked } from "../harness/measure.mjs";

const FAULTS = ["loss", "repeat", "write", "job"];
const MIN_NODES = 10;
const SEEDS = 3;
/**
 * The number of nodes on real sockets per process. If each has a link to each of 200 members, they
 * need 10,000 file descriptors.
 */
const SITE_NODES = 50;
/** A deployment replaces the nodes in at least this many groups. */
const WAVES = 10;
const WAVE_PAUSE_MS = 2000;
/**
 * The start and healing phases continue for this long after all nodes see each other, so that the
 * gossip of these phases has died down.
 */
const SETTLING_MS = 10_000;
const STEADY_MS = 15_000;
const CUT_MS = 30_000;
/** Anything that has not happened after this timeout counts as lost. */
const TIMEOUT_MS = 120_000;
/** The work of a round is spread over this many points in time. */
const BEATS = 10;
/** Many nodes share one heap, so the heap is larger than a single node would need. */
const HEAP_FLAGS = ["--expose-gc", "--max-old-space-size=4096", "--min-semi-space-size=64"];

class Trial {
  #stage;
  /** The sites, one per process. The instances of a place always run in the same site. */
  #sites;
  #size;
  /** The places that the deployment replaces, and the places that run jobs. */
  #replaced;
  #workers;
  #roundMs;
  #restMs;
  /** The entries for the ledger. */
  #entries = [];
  /** The name and address of the latest ready instance, indexed by place. */
  #placed = [];
  #names = 0;
  #hasStarted = false;
  #isFinished = false;

  constructor(stage, sites, size, { replaced, workers, roundMs, restMs }) {
    this.#stage = stage;
    this.#sites = sites;
    this.#size = size;
    this.#replaced = scattered(replaced, size);
    this.#workers = scattered(workers, size);
    this.#roundMs = roundMs;
    this.#restMs = restMs;
  }

  async run() {
    const working = this.#work();
    const phases = {
      start: () => this.#start(),
      rest: () => this.#stage.sleep(this.#restMs),
      steady: () => this.#stage.sleep(STEADY_MS),
      deployment: () => this.#deploy(),
      partition: () => this.#cut(),
      healing: () => this.#repair(),
    };
    const rows = [];
    for (const [name, phase] of Object.entries(phases)) {
      if (name === "rest" && this.#restMs === 0) continue;
      const since = this.#stage.now();
      await phase();
      const seconds = (this.#stage.now() - since) / 1000;
      await this.#takeEntries();
      const readings = await this.#atAll((site) => site.endPhase());
      rows.push({ phase: name, ...cellsOf(readings, this.#size, seconds) });
      // A large run takes a long time, so print each phase as soon as it ends.
      console.error(`${this.#size} nodes: ${JSON.stringify(rows.at(-1))}`);
    }
    this.#isFinished = true;
    await working;
    const { counts, violations } = await this.#check();
    return { rows, counts, violations };
  }

  /**
   * This loop does not wait for the sites, so that a slow site does not reduce the rate of work.
   */
  async #work() {
    for (let beat = 0; !this.#isFinished; beat++) {
      await this.#stage.sleep(this.#roundMs / BEATS);
      const isRound = beat % BEATS === 0;
      if (isRound) void this.#atAll((site) => site.sample());
      if (!this.#hasStarted) continue;
      const names = this.#placed.map(({ name }) => name);
      const each = names.filter((_, place) => place % BEATS === beat % BEATS);
      const forAll = isRound ? [names[((beat / BEATS) * 37) % names.length]] : [];
      void this.#atAll((site) => site.work({ each, forAll, forFew: isRound ? names : [] }));
    }
  }

  async #start() {
    const seed = await this.#join(0, []);
    const first = this.#open(seed);
    const others = scattered("all", this.#size).slice(1);
    const launch = async (place) => this.#open(await this.#join(place, [seed.address]));
    while (others.length > 0) {
      await Promise.all(others.splice(0, this.#stage.startsAtOnce).map(launch));
    }
    await first;
    await this.#untilWhole("the start");
    this.#hasStarted = true;
    await this.#stage.sleep(SETTLING_MS);
  }

  /** Each new instance is ready before the old instance of the same place closes. */
  async #deploy() {
    for (const places of wavesOf(this.#replaced, this.#stage.replacesAtOnce)) {
      const staying = this.#placed.filter(({ place }) => !places.includes(place));
      const seeds = staying.slice(0, SEEDS).map(({ address }) => address);
      const replace = async (place) => {
        const old = this.#placed[place];
        await this.#open(await this.#join(place, seeds));
        await this.#siteOf(place).close(old.name);
      };
      await Promise.all(places.map(replace));
      await this.#stage.sleep(WAVE_PAUSE_MS);
    }
    await this.#untilWhole("the deployment");
  }

  async #cut() {
    const third = Math.floor(this.#size / 3);
    const [some, others] = [this.#placed.slice(0, third), this.#placed.slice(third)];
    this.#note("cut");
    await this.#atAll((site) => site.partition(some, others));
    await this.#stage.sleep(CUT_MS);
  }

  async #repair() {
    await this.#atAll((site) => site.repair());
    await this.#untilWhole("the partition");
    this.#note("whole");
    await this.#stage.sleep(SETTLING_MS);
  }

  /** Returns the ledger as soon as nothing is missing, or after `TIMEOUT_MS`. */
  async #check() {
    await this.#atAll((site) => site.rest());
    let ledger;
    await this.#until(async () => {
      await this.#takeEntries();
      const holdings = await this.#atAll((site) => site.holdings());
      ledger = new Ledger(this.#entries, holdings.flat(), JOBS);
      return ledger.isComplete;
    });
    return ledger;
  }

  async #join(place, seeds) {
    const name = `node-${this.#names++}`;
    const joining = this.#siteOf(place).join(name, place, seeds);
    let address;
    void joining.then((given) => (address = given));
    await Promise.race([joining, this.#until(() => address !== undefined)]);
    if (address === undefined) throw new Error(`${name} has not joined`);
    return { name, place, address };
  }

  async #open(instance) {
    const { name, place } = instance;
    let isReady = false;
    const opening = this.#siteOf(place).open(name, this.#workers.includes(place));
    await Promise.race([opening.then(() => (isReady = true)), this.#until(() => isReady)]);
    if (!isReady) this.#note("violate", "waited in vain", `${name} is ready`);
    this.#placed[place] = instance;
  }

  async #untilWhole(after) {
    const isWhole = async () => (await this.#atAll((site) => site.isWhole())).every(Boolean);
    if (await this.#until(isWhole)) return;
    this.#note("violate", "waited in vain", `all nodes see each other after ${after}`);
  }

  /** Polls the condition for up to `TIMEOUT_MS`, and returns whether it became true. */
  async #until(holds) {
    const end = this.#stage.now() + TIMEOUT_MS;
    while (!(await holds())) {
      if (this.#stage.now() > end) return false;
      await this.#stage.sleep(500);
    }
    return true;
  }

  async #takeEntries() {
    this.#entries = this.#entries.concat(...(await this.#atAll((site) => site.takeEntries())));
  }

  #note(...entry) {
    this.#entries.push([this.#stage.now(), ...entry]);
  }

  /**
   * The places of a role are evenly spaced, so a plain modulo would put all new instances and all
   * jobs into one process.
   */
  #siteOf(place) {
    const { length } = this.#sites;
    return this.#sites[(place + Math.floor(place / length)) % length];
  }

  #atAll(ask) {
    return Promise.all(this.#sites.map(ask));
  }
}

/** Returns `count` evenly spaced places, or every place if `count` is `all`. */
function scattered(count, size) {
  const length = count === "all" ? size : Math.min(Number(count), size);
  return Array.from({ length }, (_, i) => Math.floor((i * size) / length));
}

function wavesOf(places, max) {
  const length = Math.max(WAVES, Math.ceil(places.length / max));
  return Array.from({ length }, (_, wave) => {
    return places.filter((_place, i) => Math.floor((i * length) / places.length) === wave);
  });
}

const args = process.argv.slice(2);
const listOf = (name) => option(args, name, undefined)?.split(",");
const [virtual, sockets, faults = []] = ["virtual", "sockets", "plant"].map(listOf);
const seed = Number(option(args, "seed", 1));
const [replaced, workers] = [option(args, "replaced", "50"), option(args, "workers", "10")];
const roundMs = 1000 * Number(option(args, "every", 5));
// The links and the extra state exchanges of the start phase persist for up to 90 s.
const restMs = 1000 * Number(option(args, "rest", 90));

if (variantAsked() === undefined) lead();
else await runVariant(variantAsked());

async function runVariant(variant) {
  const [size, isVirtual] = [Number.parseInt(variant), variant.endsWith("virtual")];
  const stage = isVirtual ? new VirtualStage(seed) : new SocketStage();
  // Use at least two processes, so that a small run is also spread over processes, as a large run
  // is.
  const length = Math.max(2, Math.ceil(size / SITE_NODES));
  const sites = isVirtual
    ? [new Site(stage, size, faults)]
    : Array.from({ length }, () => remoteSite(size, faults));
  const trial = new Trial(stage, sites, size, { replaced, workers, roundMs, restMs });
  const outcome = await stage.run(() => trial.run());
  process.stdout.write(JSON.stringify(outcome), () => process.exit(0));
}

function lead() {
  const isDefault = virtual === undefined && sockets === undefined;
  const variants = [
    ...(virtual ?? (isDefault ? [10, 100, 500] : [])).map((size) => `${size} virtual`),
    ...(sockets ?? (isDefault ? [200] : [])).map((size) => `${size} sockets`),
  ];
  const isSize = (variant) => /^\d+ /u.test(variant) && Number.parseInt(variant) >= MIN_NODES;
  const areCounts = [replaced, workers].every((count) => /^(all|[1-9]\d*)$/u.test(count));
  const areFaults = faults.every((one) => FAULTS.includes(one));
  const areTimes = roundMs > 0 && restMs >= 0;
  if (args.length > 0 || !variants.every(isSize) || !areCounts || !areFaults || !areTimes) {
    console.error(
      `expected --virtual or --sockets with sizes of at least ${MIN_NODES}, --replaced or --workers with a number or all, --every or --rest with seconds, --seed, or --plant with ${FAULTS.join(",")}; got ${process.argv.slice(2).join(" ")}`,
    );
    process.exit(2);
  }
  printMachine();
  const own = [...HEAP_FLAGS, fileURLToPath(import.meta.url)];
  const outcomes = variants.map((variant) => {
    const all = [...own, ...process.argv.slice(2), "--variant", variant];
    const output = execFileSync(process.execPath, all, { stdio: ["ignore", "pipe", "inherit"] });
    return Object.assign(JSON.parse(output), { variant });
  });
  printCosts("Per node, for the work:", "work", outcomes);
  printCosts("Per node, what lists members:", "members", outcomes);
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

function printCosts(title, part, outcomes) {
  const [{ rows: phases }] = outcomes;
  const rows = phases.flatMap(({ phase }, i) => {
    return outcomes.map((one) => [phase, one.variant, ...Object.values(one.rows[i][part])]);
  });
  console.log(`${title}\n`);
  table(["phase", "nodes", ...Object.keys(phases[0][part])], rows);
}
