/**
 * The ledger compares what the nodes of `scale.mjs` were asked to do with what they did. It is
 * kept outside the nodes, and relies on none of their counters.
 * @module
 */
import { Violations } from "./violations.mjs";

/**
 * A subscriber that closes must have received every message that was published at least this long
 * before it closed.
 */
export const CLOSING_MS = 5000;

export class Ledger {
  /** The number of operations that were checked, for each kind. */
  counts = {
    deliveries: 0,
    writes: 0,
    requests: 0,
    "job runs": 0,
    "calls failed in a fault": 0,
  };
  /** The times of the current entry and of the first entry. */
  #now;
  #startedAt;
  /**
   * Calls are allowed to fail from the start of a partition or a loss of hosts until this time, when all nodes see
   * each other again.
   */
  #cutEndsAt = -Infinity;
  /** Maps each topic to the `{ id, at }` of its accepted publications. */
  #published = new Map();
  /** The subscriptions, keyed by node name and topic. */
  #subscriptions = new Map();
  #closedAt = new Map();
  /** The keys of the acknowledged writes to each map. */
  #written = new Map();
  #handled = new Set();
  /** The names of the nodes that are running each job. */
  #runners = new Map();
  #violations = new Violations();

  /**
   * Checks a run as if it ended now.
   * @param entries the entries of all processes, which share one clock, as
   * `[time, method, ...arguments]`
   * @param holdings the keys of each map at each node
   */
  constructor(entries, holdings, jobs) {
    for (const [at, method, ...args] of entries.toSorted(([a], [b]) => a - b)) {
      this.#now = at;
      this.#startedAt ??= at;
      this[method](...args);
    }
    const before = this.#violations.count;
    for (const subscription of this.#subscriptions.values()) this.#checkSubscription(subscription);
    for (const holding of holdings) this.#checkHolder(holding);
    for (let i = 0; i < jobs; i++) {
      const job = `job-${i}`;
      if (listOf(this.#runners, job).length === 0) this.violate("jobs without a runner", job);
    }
    /**
     * The ledger is complete if no delivery, write or job runner is missing. Missing ones could
     * still arrive later.
     */
    this.isComplete = this.#violations.count === before;
  }

  /** One line of text for each kind of violation that occurred. */
  get violations() {
    return this.#violations.lines;
  }

  violate(kind, example) {
    this.#violations.add(kind, example);
  }

  cut() {
    this.#cutEndsAt = Infinity;
  }

  whole() {
    this.#cutEndsAt = Math.min(this.#cutEndsAt, this.#now);
  }

  failed(what, calledAt, message) {
    if (calledAt <= this.#cutEndsAt) this.counts["calls failed in a fault"]++;
    else this.violate("failed calls", `${what} at ${this.#timeOf(this.#now)}: ${message}`);
  }

  subscribed(name, topic) {
    this.#subscription(name, topic).readyAt = this.#now;
  }

  closing(name) {
    this.#closedAt.set(name, this.#now);
  }

  published(topic, id, at) {
    listOf(this.#published, topic).push({ id, at });
  }

  delivered(name, topic, id) {
    const { got } = this.#subscription(name, topic);
    if (got.has(id)) this.violate("repeated publications", `${id} on ${topic} at ${name}`);
    got.add(id);
  }

  written(map, key) {
    this.counts.writes++;
    listOf(this.#written, map).push(key);
  }

  handled(id) {
    if (this.#handled.has(id)) this.violate("repeated requests", id);
    this.#handled.add(id);
  }

  answered(id, answer) {
    this.counts.requests++;
    if (answer !== id || !this.#handled.has(id)) this.violate("wrong answers", id);
  }

  began(job, name) {
    const runners = listOf(this.#runners, job);
    this.counts["job runs"]++;
    if (runners.push(name) === 1) return;
    this.violate("two runners", `${job} on ${runners.join(" and ")} at ${this.#timeOf(this.#now)}`);
  }

  ended(job, name) {
    const runners = listOf(this.#runners, job);
    if (runners.includes(name)) runners.splice(runners.indexOf(name), 1);
  }

  crashed(name) {
    this.closing(name);
    for (const job of this.#runners.keys()) this.ended(job, name);
  }

  #subscription(name, topic) {
    const key = `${name} ${topic}`;
    if (!this.#subscriptions.has(key)) {
      this.#subscriptions.set(key, { name, topic, readyAt: Infinity, got: new Set() });
    }
    return this.#subscriptions.get(key);
  }

  #checkSubscription({ name, topic, readyAt, got }) {
    const until = (this.#closedAt.get(name) ?? Infinity) - CLOSING_MS;
    for (const { id, at } of listOf(this.#published, topic)) {
      if (at <= readyAt || at >= until) continue;
      this.counts.deliveries++;
      if (got.has(id)) continue;
      this.violate("lost publications", `${id} on ${topic} of ${this.#timeOf(at)} at ${name}`);
    }
  }

  #checkHolder({ name, map, keys }) {
    for (const key of listOf(this.#written, map)) {
      if (!keys.has(key)) this.violate("lost writes", `${key} in ${map} at ${name}`);
    }
  }

  #timeOf(at) {
    return `${((at - this.#startedAt) / 1000).toFixed(1)} s`;
  }
}

function listOf(lists, name) {
  if (!lists.has(name)) lists.set(name, []);
  return lists.get(name);
}
