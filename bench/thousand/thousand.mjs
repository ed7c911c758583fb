/**
 * Takes a cluster of `createNode` nodes through a start, a deployment, a partition and the loss of
 * a third of its hosts, in virtual time. It prints the resources that a node uses in each phase,
 * and exits with 1 if a check fails.
 *
 *     npm run build
 *     node --expose-gc --max-old-space-size=14000 bench/thousand/thousand.mjs [--nodes 1100]
 *         [--seed 1] [--phases idle,join,crash,deployment,partition,loss] [--replaced 110]
 *         [--limits low] [--plant tags,state,…]
 *
 * Every run begins with the start phase. `--plant` makes the named checks fail, to show that they
 * can detect a fault. `--limits low` lowers the limits of queues and of lost members, so that 30
 * nodes are enough to exceed them.
 * @see docs/results/thousand.md for the application, the phases and the checks
 * @module
 */
import { VirtualCluster } from "hearsay/sim";
import { option } from "../harness/children.mjs";
import { printMachine } from "../harness/measure.mjs";
import { checkFeatures } from "./thousand-checks.mjs";
import { Instance } from "./thousand-instance.mjs";

const SEEDS = ["node-0", "node-1", "node-2"];
const VOTERS = 5;
const STARTS_PER_SECOND = 50;
const WAVES = 5;
const POLL_MS = 250;
/** The links that are opened during the start phase close within 90 s. */
const REST_MS = 90_000;
/** Anything that has not happened after this timeout counts as a failure. */
const TIMEOUT_MS = 180_000;
const PARTITION_MS = 60_000;
const LOW_LIMITS = {
  membership: { maxLost: 4 },
  composition: { queue: { maxMessages: 8, maxBytes: 65_536 } },
};

class Fleet {
  instances = [];
  /** The number of failures, keyed by the first word of the failed check's description. */
  failures = {};
  /**
   * The keys written to the map, and the messages published on the topic, each with the instances
   * that must receive it.
   */
  written = [];
  published = [];
  troubles = {};
  #names = 0;
  /**
   * The side of the partition that each instance is on, keyed by name. Lost hosts form a separate
   * side.
   */
  #sides = new Map();
  /**
   * The sides of a partition that is healing. Until all instances see each other again, they may
   * still report deaths that the partition caused.
   */
  #formerSides = new Map();

  constructor(seed) {
    this.cluster = new VirtualCluster({ seed, network: { latencyMs: [5, 15] } });
  }

  fail(what) {
    const check = what.slice(0, what.indexOf(" "));
    this.failures[check] = (this.failures[check] ?? 0) + 1;
    if (this.failures[check] <= 5) console.log(`FAILED  ${what}`);
  }

  /**
   * Resolves with the seconds until the condition holds. Records a failure if that takes longer
   * than `TIMEOUT_MS`.
   */
  async expect(what, holds) {
    const began = this.cluster.now();
    while (!holds()) {
      if (this.cluster.now() - began > TIMEOUT_MS) return void this.fail(what);
      await this.cluster.sleep(POLL_MS);
      if (this.runners() > 1) this.fail("two instances run the job");
    }
    return (this.cluster.now() - began) / 1000;
  }

  expectOfEach(what, holds) {
    let left = this.instances;
    return this.expect(what, () => (left = left.filter((one) => !holds(one))).length === 0);
  }

  runners() {
    return this.instances.filter(({ runsJob }) => runsJob).length;
  }

  async publish(from, value) {
    this.published.push({ value, to: this.instances.filter(({ isReady }) => isReady) });
    await from.topic.publish(value);
  }

  async launch(isVoter, name = `node-${this.#names++}`) {
    const instance = new Instance(this.cluster.createNode({ name, seeds: SEEDS, ...limits }), {
      isVoter,
      onFail: (dead, reason) => this.#onFail(name, dead, reason),
      onTrouble: ({ code }) => (this.troubles[code] = (this.troubles[code] ?? 0) + 1),
    });
    // The number of members that have been in the cluster long enough for every seed to list them.
    const known = Math.min(...this.instances.slice(0, SEEDS.length).map(({ others }) => others));
    this.instances.push(instance);
    await instance.start();
    if (this.isFormed && instance.membersWhenReady < known - STARTS_PER_SECOND) {
      this.fail(`${name} was ready with ${instance.membersWhenReady} of ${known} members`);
    }
  }

  #onFail(observer, dead, reason) {
    const isApart = (sides) => sides.get(observer) !== sides.get(dead);
    if (isApart(this.#sides) || isApart(this.#formerSides)) return;
    this.fail(
      `death: ${observer} declared ${dead} dead at ${Math.round(this.cluster.now() / 1000)} s (${reason})`,
    );
  }

  /**
   * Resolves with the seconds until every instance is ready and considers all other instances live.
   */
  untilWhole(phase) {
    const isWhole = ({ isReady, others }) => isReady && others === this.instances.length - 1;
    return this.expect(`all see each other after ${phase}`, () => this.instances.every(isWhole));
  }

  remove(instances) {
    for (const instance of instances) instance.isReady = false;
    this.instances = this.instances.filter((one) => !instances.includes(one));
  }

  /** Partitions these instances from the other instances, and from the lost hosts. */
  cutOff(instances, side) {
    for (const { name } of instances) this.#sides.set(name, side);
    const names = (wanted) =>
      [...this.#sides].filter(([, one]) => one === wanted).map(([name]) => name);
    const rest = this.instances
      .filter(({ name }) => !this.#sides.has(name))
      .map(({ name }) => name);
    this.cluster.partition(
      ...[rest, names("minority"), names("lost")].filter(({ length }) => length > 0),
    );
  }

  lose(instances) {
    this.remove(instances);
    this.cutOff(instances, "lost");
    for (const { name } of instances) void this.cluster.kill(name);
  }

  async heal() {
    this.#formerSides = new Map(this.#sides);
    for (const [name, side] of this.#formerSides) if (side === "minority") this.#sides.delete(name);
    this.cluster.repair();
    if (this.#sides.size > 0) this.cutOff([], "lost");
    const seconds = await this.untilWhole("the partition");
    this.#formerSides = new Map();
    return seconds;
  }

  /** Returns a third of the instances, including one seed and two of the five voters. */
  third() {
    const voters = this.instances.filter(({ isVoter }) => isVoter).slice(0, 2);
    const others = this.instances.filter(({ isVoter }, i) => !isVoter && i % 3 === 1);
    return [...voters, ...others];
  }
}

/** Each phase returns its figures. */
const PHASES = {
  async start(fleet) {
    for (let i = 0; i < size; i++) {
      if (i > 0 && i % STARTS_PER_SECOND === 0) await fleet.cluster.sleep("1s");
      fleet.launch(i >= SEEDS.length && i < SEEDS.length + VOTERS).catch(abort);
    }
    const seconds = await fleet.untilWhole("the start");
    fleet.isFormed = true;
    return { "s until all see each other": seconds };
  },

  /**
   * The measurement lasts one interval of the membership state exchange, which grows with the size
   * of the cluster.
   */
  async idle(fleet) {
    await fleet.cluster.sleep(REST_MS);
    const seconds = exchangeSeconds;
    const before = sum(bytesSent(fleet).values());
    await fleet.cluster.sleep(1000 * seconds);
    return {
      "bytes/s": (sum(bytesSent(fleet).values()) - before) / size / seconds,
      "memory, KB": (memory() - memoryAtStart) / size / 1000,
      links: sum(fleet.instances.map(({ node }) => node.stats().links)) / size,
    };
  },

  /** The last three seconds let the gossip about the join finish. */
  async join(fleet) {
    await fleet.launch(false);
    const seconds = await fleet.untilWhole("a join");
    await fleet.cluster.sleep("3s");
    return { "s until all see each other": seconds };
  },

  async crash(fleet) {
    fleet.lose(fleet.instances.slice(-1));
    return { "s until all notice": await fleet.untilWhole("a crash") };
  },

  /**
   * The new instances are ready before the old instances close. The voters are among the replaced
   * instances.
   */
  async deployment(fleet) {
    const old = fleet.instances.slice(SEEDS.length, SEEDS.length + replaced);
    for (let wave = 0; wave < WAVES; wave++) {
      const leaving = old.filter((_, i) => i % WAVES === wave);
      let left = leaving.length;
      for (const { isVoter } of leaving) fleet.launch(isVoter).then(() => left--, abort);
      await fleet.expect(`wave ${wave} is ready`, () => left === 0);
      await fleet.publish(fleet.instances[0], `wave ${wave}`);
      fleet.remove(leaving);
      await Promise.all(leaving.map(({ node }) => node.close()));
    }
    return { "s until all see each other": await fleet.untilWhole("the deployment") };
  },

  async partition(fleet) {
    const minority = fleet.third();
    fleet.cutOff(minority, "minority");
    for (const [side, instance] of [
      ["minority", minority.at(-1)],
      ["majority", fleet.instances[0]],
    ]) {
      fleet.written.push(side);
      await Promise.all([
        instance.map.set(side, true, { copies: 0 }),
        fleet.publish(instance, side),
      ]);
    }
    await fleet.cluster.sleep(PARTITION_MS);
    return { "s until all see each other": await fleet.heal() };
  },

  async loss(fleet) {
    fleet.lose(fleet.third());
    return { "s until all notice": await fleet.untilWhole("the loss") };
  },
};

function abort(error) {
  console.error(error);
  process.exit(2);
}

function sum(numbers) {
  return [...numbers].reduce((a, b) => a + b, 0);
}

function bytesSent({ instances }) {
  return new Map(instances.map((one) => [one, one.node.stats().totalBytesSent]));
}

function memory() {
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

function cpuMs() {
  return sum(Object.values(process.cpuUsage())) / 1000;
}

async function run(fleet, phase) {
  const [before, cpuBefore, began] = [bytesSent(fleet), cpuMs(), fleet.cluster.now()];
  const figures = await PHASES[phase](fleet);
  const bytes = [...bytesSent(fleet)].map(([one, sent]) => sent - (before.get(one) ?? 0));
  const costs = {
    s: (fleet.cluster.now() - began) / 1000,
    "KB sent": sum(bytes) / bytes.length / 1000,
    "KB of the busiest": Math.max(...bytes) / 1000,
    "CPU, ms": (cpuMs() - cpuBefore) / bytes.length,
  };
  const cells = Object.entries({ ...figures, ...costs });
  console.log(
    `${phase}: ${cells.map(([name, value]) => `${name} ${Number(value?.toPrecision(3))}`).join("; ")}`,
  );
  if (!["idle", "join", "crash"].includes(phase))
    await checkFeatures(fleet, phase, (check) => planted.includes(check));
  const failures = sum(Object.values(fleet.failures));
  console.log(`  ${failures} failures so far; drops so far: ${JSON.stringify(drops(fleet))}`);
}

/**
 * Returns the drop counts of the running nodes, by reason. They show which limits the cluster has
 * exceeded.
 */
function drops({ instances }) {
  const total = {};
  for (const { node } of instances) {
    const { drops: counts, queues } = node.stats();
    const full = Object.entries(queues).map(([name, { dropped }]) => [`${name} queue`, dropped]);
    for (const [reason, count] of [...Object.entries(counts), ...full]) {
      if (count > 0) total[reason] = (total[reason] ?? 0) + count;
    }
  }
  return total;
}

const args = process.argv.slice(2);
const size = Number(option(args, "nodes", 1100));
/** The interval of the membership state exchange, which repairs what gossip has missed. */
const exchangeSeconds = 30 * Math.max(1, Math.ceil(Math.log2(size) - 5) + 1);
const seed = Number(option(args, "seed", 1));
const phases = option(args, "phases", "idle,join,crash,deployment,partition,loss")
  .split(",")
  .filter(Boolean);
const replaced = Number(option(args, "replaced", Math.max(VOTERS, Math.round(size / 10))));
const limits = option(args, "limits", "") === "low" ? LOW_LIMITS : {};
const planted = option(args, "plant", "").split(",");
const isPhase = (phase) => phase !== "start" && Object.hasOwn(PHASES, phase);
if (args.length > 0 || !(size >= 15) || !(replaced >= 0) || !phases.every(isPhase)) {
  console.error(
    `expected --nodes with at least 15, --replaced or --seed with a number, --plant, or --phases with some of idle,join,crash,deployment,partition,loss; got ${process.argv.slice(2).join(" ")}`,
  );
  process.exit(2);
}
printMachine();
const memoryAtStart = memory();
const fleet = new Fleet(seed);
await fleet.cluster.run(
  async () => {
    for (const phase of ["start", ...phases]) await run(fleet, phase);
  },
  { within: "2h" },
);
const failures = sum(Object.values(fleet.failures));
const peakGB = (process.resourceUsage().maxRSS / 1e6).toFixed(1);
console.log(
  `${size} nodes: ${failures} failures in ${Math.ceil(cpuMs() / 60_000)} CPU minutes and ${peakGB} GB; trouble events: ${JSON.stringify(fleet.troubles)}`,
);
process.exit(failures === 0 ? 0 : 1);
