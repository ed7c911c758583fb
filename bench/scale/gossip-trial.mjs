/**
 * The phases of one run of `gossip.mjs`, the checks after them, and their costs.
 * @module
 */
import { sum } from "../harness/children.mjs";
import { digits } from "../harness/measure.mjs";
import { GossipInstance } from "./gossip-instance.mjs";
import { dropsOf, memoryBytes, processTotals } from "./meter.mjs";
import { Violations } from "./violations.mjs";

const SEEDS = ["node-0", "node-1", "node-2"];
const [TIMEOUT_MS, POLL_MS] = [180_000, 250];
/** A node costs CPU time while it waits for the others, so a fixed rate would make the start quadratic. */
const MAX_START_SECONDS = 10;
/** A prime, so that the turns to work are scattered over the nodes. */
const STRIDE = 7919;

export class GossipTrial {
  #stage;
  #plan;
  #violations = new Violations();
  #running = [];
  /** The groups of nodes that each get a round of work: the two sides of the partition, or all. */
  #sides = [this.#running];
  /** The ids of all work so far. Each id is that of one message and of one write. */
  #ids = [];
  #pendingCalls = new Set();
  #deliveries = 0;
  #troubles = {};
  #emptyBytes = memoryBytes();
  /** The bytes that each node had sent at the end of the previous phase. */
  #sent = new Map();

  constructor(stage, plan) {
    this.#stage = stage;
    this.#plan = plan;
  }

  async run() {
    const phases = {
      start: () => this.#start(),
      steady: () => this.#work(this.#plan.workMs),
      loss: () => this.#lose(),
      partition: () => this.#cut(),
      healing: () => this.#repair(),
    };
    const rows = [];
    for (const [phase, act] of Object.entries(phases)) {
      const [since, cpu] = [this.#stage.now(), process.cpuUsage()];
      await act();
      const actedAt = this.#stage.now();
      if (phase !== "partition") await this.#check(phase);
      const waitMs = phase === "partition" ? undefined : this.#stage.now() - actedAt;
      rows.push({ phase, ...this.#costs(since, process.cpuUsage(cpu), waitMs) });
      // A large run takes a long time, so print each phase as soon as it ends.
      console.error(`${this.#running.length} nodes: ${JSON.stringify(rows.at(-1))}`);
      if (this.#violations.count > 0) break;
    }
    const counts = {
      writes: this.#ids.length,
      deliveries: this.#deliveries,
      "reported losses": sum(this.#running, "missing"),
    };
    return { rows, counts, violations: this.#violations.lines };
  }

  /** The nodes that are ready work while the others start. */
  async #start() {
    const { size, roundMs } = this.#plan;
    const perSecond = Math.max(this.#stage.startsAtOnce, Math.ceil(size / MAX_START_SECONDS));
    let workAt = this.#stage.now();
    for (let place = 0; place < size; place++) {
      this.#launch(`node-${place}`);
      if (this.#running.length % perSecond > 0 && place < size - 1) continue;
      await this.#stage.sleep(1000);
      if (this.#stage.now() >= workAt && this.#round()) workAt = this.#stage.now() + roundMs;
    }
    await this.#expect({ "nodes that are not ready": ({ isReady }) => (isReady ? undefined : "") });
    this.#round();
  }

  #launch(name) {
    const { options, faults } = this.#plan;
    const seeds = !SEEDS.includes(name) && faults.delete("seeds") ? ["absent"] : SEEDS;
    const node = this.#stage.createGossip({ name, seeds, ...options });
    node.on("trouble", ({ error: { code } }) => {
      this.#troubles[code] = (this.#troubles[code] ?? 0) + 1;
    });
    const instance = new GossipInstance(node, faults, this.#violations);
    this.#running.push(instance);
    instance.open().catch(({ message }) => this.#violations.add("failed calls", message));
  }

  /** The second seed is among the lost hosts. */
  async #lose() {
    const { lost, others } = Object.groupBy(this.#running, (_, i) => {
      return i % 3 === 1 ? "lost" : "others";
    });
    this.#running = others;
    this.#sides = [others];
    this.#stage.isolate(nodesOf(lost), nodesOf(others));
    await Promise.all(lost.map(({ node }) => this.#stage.kill(node)));
    await this.#work(this.#plan.workMs);
  }

  /** The remaining seeds are both in the majority. */
  async #cut() {
    this.#sides = Object.values(Object.groupBy(this.#running, (_, i) => i % 3 === 2));
    this.#stage.partition(...this.#sides.map(nodesOf));
    await this.#work(2 * this.#plan.workMs);
  }

  #repair() {
    this.#stage.repair();
    this.#round();
  }

  async #work(ms) {
    const { roundMs } = this.#plan;
    for (let left = ms; left > 0; left -= roundMs) {
      this.#round();
      await this.#stage.sleep(Math.min(left, roundMs));
    }
  }

  /** One node of each side publishes and writes. Returns whether any node was ready for that. */
  #round() {
    const receivers = this.#running.filter(({ isReady }) => isReady);
    if (receivers.length === 0) return false;
    for (const side of this.#sides) {
      const ready = side.filter(({ isReady }) => isReady);
      const worker = ready[((this.#ids.length + 1) * STRIDE) % ready.length];
      const id = `${worker.node.name}/${this.#ids.length}`;
      this.#ids.push(id);
      for (const receiver of receivers) receiver.expect(id, worker.node.name);
      this.#deliveries += receivers.length;
      this.#pendingCalls.add(worker);
      Promise.all([worker.publish(id), worker.write(id)])
        .catch(({ message }) => this.#violations.add("failed calls", `${id}: ${message}`))
        .finally(() => this.#pendingCalls.delete(worker));
    }
    return true;
  }

  #check(phase) {
    return this.#expect({
      [`lost messages after ${phase}`]: (one) => one.lostMessage(),
      [`lost writes after ${phase}`]: (one) => one.lostWrite(this.#ids),
      [`failed calls after ${phase}`]: (one) =>
        this.#pendingCalls.has(one) ? "a hang" : undefined,
    });
  }

  /**
   * Waits until no node has a flaw, or until the timeout. Each kind of flaw has a function that
   * describes a node's flaw, or returns `undefined`. A node without flaws is not examined again.
   */
  async #expect(kinds) {
    const end = this.#stage.now() + TIMEOUT_MS;
    const isFlawed = (one) => Object.values(kinds).some((flawOf) => flawOf(one) !== undefined);
    let left = this.#running;
    while ((left = left.filter(isFlawed)).length > 0 && this.#stage.now() < end) {
      await this.#stage.sleep(POLL_MS);
    }
    for (const [kind, flawOf] of Object.entries(kinds)) {
      for (const one of left.filter((each) => flawOf(each) !== undefined)) {
        this.#violations.add(kind, `${one.node.name} ${flawOf(one)}`.trim());
      }
    }
  }

  /** The memory of the lost nodes stays in the simulator, so memory is divided among all nodes. */
  #costs(since, { user, system }, waitMs) {
    const { length } = this.#running;
    const seconds = (this.#stage.now() - since) / 1000;
    const stats = this.#running.map(({ node }) => node.stats());
    const sent = this.#running.map((one, i) => {
      const bytes = stats[i].totalBytesSent - (this.#sent.get(one) ?? 0);
      this.#sent.set(one, stats[i].totalBytesSent);
      return { bytes };
    });
    const { cpuMinutes, peakGB } = processTotals();
    return {
      cells: {
        s: seconds.toFixed(0),
        "s until all have all": waitMs === undefined ? "" : digits(waitMs / 1000),
        "kB sent": digits(sum(sent, "bytes") / length / 1000),
        "busiest kB": digits(Math.max(...sent.map(({ bytes }) => bytes)) / 1000),
        "CPU ms": digits((user + system) / 1000 / length),
        "memory kB": digits((memoryBytes() - this.#emptyBytes) / this.#plan.size / 1000),
        links: digits(sum(stats, "links") / length),
        "most links": `${Math.max(...stats.map(({ links }) => links))}`,
      },
      soFar: {
        "CPU minutes": digits(cpuMinutes),
        "peak GB": digits(peakGB),
        drops: dropsOf(stats),
        troubles: { ...this.#troubles },
      },
    };
  }
}

function nodesOf(instances) {
  return instances.map(({ node }) => node);
}
