/**
 * The phases of one run of `scale.mjs`, and the checks after them.
 * @module
 */
import { CLOSING_MS, Ledger } from "./ledger.mjs";
import { cellsOf } from "./meter.mjs";

const SEEDS = 3;
/** A larger cluster takes many minutes to start, so its progress is printed. */
const LONG_START_NODES = 1000;
/** The work of a round is spread over this many points in time. */
const BEATS = 10;
const REQUESTS = 20;
const POLL_MS = 250;

export class Trial {
  #stage;
  /** The sites, one per process. The instances of a place always run in the same site. */
  #sites;
  #plan;
  /** The places that run jobs. */
  #workers;
  /** The entries for the ledger. */
  #entries = [];
  /** The latest instance of each running place, as `{ name, place, address }`, ordered by place. */
  #placed = [];
  #names = 0;
  #isWorking = false;
  #isFinished = false;

  constructor(stage, sites, plan) {
    this.#stage = stage;
    this.#sites = sites;
    this.#plan = plan;
    this.#workers = scattered(plan.workers, plan.size);
  }

  /** A phase that changes the members returns the seconds until all nodes know the change. */
  async run(chosen) {
    const { isBusy, restMs, steadyMs, cutMs } = this.#plan;
    const working = this.#work();
    const phases = {
      start: () => this.#start(),
      rest: () => this.#stage.sleep(restMs),
      steady: () => this.#stage.sleep(steadyMs),
      join: () => this.#add(),
      crash: () => this.#lose(this.#placed.slice(-1), "a crash"),
      deployment: () => this.#deploy(),
      partition: () => this.#cut(cutMs),
      healing: () => this.#repair(),
      loss: () => this.#lose(this.#third(2), "the loss"),
    };
    const parts = {
      steady: restMs > 0 ? ["rest", "steady"] : "steady",
      partition: ["partition", "healing"],
    };
    const names = ["start", ...chosen.flatMap((name) => parts[name] ?? name)];
    const rows = [];
    for (const phase of names) {
      const since = this.#stage.now();
      const wholeSeconds = await phases[phase]();
      const seconds = (this.#stage.now() - since) / 1000;
      await this.#takeEntries();
      const readings = await this.#atAll((site) => site.endPhase());
      rows.push({ phase, ...cellsOf(readings, this.#placed.length, seconds, wholeSeconds) });
      // A large run takes a long time, so print each phase as soon as it ends.
      console.error(`${this.#plan.size} nodes: ${JSON.stringify(rows.at(-1))}`);
      const isChecked = !isBusy && ["start", "deployment", "healing", "loss"].includes(phase);
      if (!isChecked || rows.length === names.length) continue;
      await this.#check(phase);
      // The checks are no cost of the next phase.
      await this.#atAll((site) => site.endPhase());
    }
    this.#isFinished = true;
    await working;
    const { counts, violations } = await this.#check(names.at(-1));
    return { rows, counts, violations };
  }

  /** This loop does not wait for the sites, so that a slow site does not reduce the rate of work. */
  async #work() {
    for (let beat = 0; !this.#isFinished; beat++) {
      await this.#stage.sleep(this.#plan.roundMs / BEATS);
      const isRound = beat % BEATS === 0;
      if (isRound) void this.#atAll((site) => site.sample());
      if (!this.#isWorking) continue;
      const names = this.#placed.map(({ name }) => name);
      const each = names.filter((_, place) => place % BEATS === beat % BEATS);
      const workForAll = isRound ? [names[((beat / BEATS) * 37) % names.length]] : [];
      void this.#atAll((site) =>
        site.work({ work: each, workForAll, workForFew: isRound ? names : [] }),
      );
    }
  }

  /** A quiet cluster starts a group of nodes each second, and a busy one when the last group is ready. */
  async #start() {
    const { size, isBusy, settleMs } = this.#plan;
    const places = scattered("all", size);
    const [seeds, opening] = [[], []];
    for (const place of places.splice(0, SEEDS)) {
      seeds.push(await this.#join(place, seeds));
      opening.push(this.#open(seeds.at(-1)));
    }
    while (places.length > 0) {
      const group = places.splice(0, this.#stage.startsAtOnce);
      opening.push(...group.map(async (place) => this.#open(await this.#join(place, seeds))));
      if (isBusy) await Promise.all(opening.slice(SEEDS));
      else if (places.length > 0) await this.#stage.sleep(1000);
      if (size > LONG_START_NODES)
        console.error(`${size - places.length} of ${size} nodes started`);
    }
    const seconds = await this.#untilWhole("the start", Promise.all(opening));
    this.#isWorking = isBusy;
    await this.#stage.sleep(settleMs);
    return seconds;
  }

  /** The last three seconds let the gossip about the join finish. */
  async #add() {
    await this.#launch(this.#placed.at(-1).place + 1, this.#placed);
    const seconds = await this.#untilWhole("a join");
    await this.#stage.sleep(3000);
    return seconds;
  }

  /** The workers are replaced first. The new instances of a wave are ready before the old ones close. */
  async #deploy() {
    const { replaced, size, waves, wavePauseMs } = this.#plan;
    const some = scattered(replaced, size);
    const places = new Set([...new Set([...this.#workers, ...some])].slice(0, some.length));
    const all = this.#placed.filter(({ place }) => places.has(place));
    const length = Math.max(waves, Math.ceil(all.length / this.#stage.replacesAtOnce));
    for (let wave = 0; wave < length; wave++) {
      const old = all.filter((_, i) => Math.floor((i * length) / all.length) === wave);
      const staying = this.#placed.filter((one) => !old.includes(one));
      await Promise.all(old.map(({ place }) => this.#launch(place, staying)));
      await this.#call(staying[0], "announce");
      await Promise.all(old.map(({ name, place }) => this.#siteOf(place).close(name)));
      await this.#stage.sleep(wavePauseMs);
    }
    return this.#untilWhole("the deployment");
  }

  /** Both sides write and publish. Unless `isExpected`, the nodes may report no deaths. */
  async #cut(ms, isExpected = true) {
    const minority = this.#third(Math.ceil(this.#workers.length / 3));
    const majority = this.#placed.filter((one) => !minority.includes(one));
    this.#note("cut");
    await this.#atAll((site) => site.partition(minority, majority, isExpected));
    await Promise.all([minority.at(-1), majority[0]].map((one) => this.#call(one, "announce")));
    await this.#stage.sleep(ms);
  }

  async #repair() {
    await this.#atAll((site) => site.repair());
    const seconds = await this.#untilWhole("the partition");
    await this.#stage.sleep(this.#plan.settleMs);
    return seconds;
  }

  /** The instances stop their work in time, because a crash may lose their latest publications. */
  async #lose(lost, what) {
    await Promise.all(lost.map((one) => this.#call(one, "rest")));
    if (this.#plan.isBusy) await this.#stage.sleep(CLOSING_MS);
    this.#placed = this.#placed.filter((one) => !lost.includes(one));
    this.#note("cut");
    await this.#atAll((site) => site.lose(lost, this.#placed));
    return this.#untilWhole(what);
  }

  /** A third of the instances: so many workers, the second seed unless it is a worker, and the last places. */
  #third(workers) {
    const isWorker = ({ place }) => this.#workers.includes(place);
    const others = this.#placed.filter((one) => !isWorker(one));
    const first = [
      ...this.#placed.filter(isWorker).slice(-workers),
      ...others.filter(({ place }) => place === 1),
    ];
    const length = Math.max(workers, Math.floor(this.#placed.length / 3));
    return [...new Set([...first, ...others.toReversed()])].slice(0, length);
  }

  /** Uses each feature once, and returns the ledger as soon as nothing is missing, or after the timeout. */
  async #check(phase) {
    if (this.#plan.faults.includes("death"))
      await this.#cut(30_000, false).then(() => this.#repair());
    const all = this.#placed;
    const facts = { phase, changer: all[all.length >> 1].name, names: all.map(({ name }) => name) };
    const passes = (check) =>
      this.#expect(`${check} after ${phase}`, () =>
        this.#atEvery((site) => site.passes(check, facts)),
      );
    await this.#atAll((site) => site.callAll("rest"));
    await this.#atAll((site) => site.callAll("beginChecks", facts));
    for (let i = 0; i < REQUESTS; i++)
      await this.#call(all[(i * 37) % all.length], "ask", `key-${i}`);
    await Promise.all(["tags", "state", "aggregate", "members"].map(passes));
    await this.#atAll((site) => site.callAll("endChecks", facts));
    let ledger;
    const isComplete = await this.#until(async () => {
      await this.#takeEntries();
      const holdings = await this.#atAll((site) => site.holdings());
      ledger = new Ledger(this.#entries, holdings.flat(), this.#plan.jobs);
      return ledger.isComplete;
    });
    if (!isComplete)
      this.#note("violate", `deliveries, writes or jobs after ${phase}`, "a timeout");
    return ledger;
  }

  /** Starts an instance in a formed cluster. When it is ready, it must know most members. */
  async #launch(place, staying) {
    const atLeast = staying.length - this.#stage.startsAtOnce;
    await this.#open(await this.#join(place, staying.slice(0, SEEDS)), atLeast);
  }

  async #join(place, seeds) {
    const name = `node-${this.#names++}`;
    const joining = this.#siteOf(place).join(
      name,
      place,
      seeds.map(({ address }) => address),
    );
    if (!(await this.#settles(joining))) throw new Error(`${name} has not joined`);
    return { name, place, address: await joining };
  }

  async #open(instance, atLeast = 0) {
    const { name, place } = instance;
    const opening = this.#call(instance, "open", this.#workers.includes(place), atLeast);
    if (!(await this.#settles(opening)))
      this.#note("violate", "instances that are not ready", name);
    const others = this.#placed.filter((one) => one.place !== place);
    this.#placed = [...others, instance].sort((a, b) => a.place - b.place);
  }

  async #untilWhole(after, opening) {
    const since = this.#stage.now();
    await opening;
    const isWhole = () => this.#atEvery((site) => site.isWhole(this.#placed.length));
    await this.#expect(`all nodes see each other after ${after}`, isWhole);
    await this.#atAll((site) => site.endPartition());
    this.#note("whole");
    return (this.#stage.now() - since) / 1000;
  }

  async #expect(what, holds) {
    if (!(await this.#until(holds))) this.#note("violate", what, "a timeout");
  }

  #settles(promise) {
    let isSettled = false;
    return Promise.race([promise.then(() => (isSettled = true)), this.#until(() => isSettled)]);
  }

  /** Polls the condition until the timeout, and returns whether it became true. */
  async #until(holds) {
    const end = this.#stage.now() + this.#plan.timeoutMs;
    while (!(await holds())) {
      if (this.#stage.now() > end) return false;
      await this.#stage.sleep(POLL_MS);
    }
    return true;
  }

  async #takeEntries() {
    this.#entries = this.#entries.concat(...(await this.#atAll((site) => site.takeEntries())));
  }

  #note(...entry) {
    this.#entries.push([this.#stage.now(), ...entry]);
  }

  #call({ name, place }, method, ...args) {
    return this.#siteOf(place).call(name, method, ...args);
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

  async #atEvery(ask) {
    return (await this.#atAll(ask)).every(Boolean);
  }
}

/** Returns `count` evenly spaced places, or every place if `count` is `all`. */
function scattered(count, size) {
  const length = count === "all" ? size : Math.min(Number(count), size);
  return Array.from({ length }, (_, i) => Math.floor((i * size) / length));
}
