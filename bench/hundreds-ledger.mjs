/**
 * What the nodes of `hundreds.mjs` were asked to do, and what they did. It is outside the nodes, and trusts none of their counters.
 * @module
 */

/** A subscriber that closes must have what was published this long before. */
const CLOSING_MS = 5000;
const EXAMPLES = 3;

export class Ledger {
  /** Whether calls may fail: from the cut until all nodes see each other again. */
  isCut = false;
  /** How much was checked. */
  counts = { deliveries: 0, writes: 0, requests: 0, "job runs": 0, "calls failed by the cut": 0 };
  #now;
  /** By topic: `{ id, at }` of each publication that was accepted. */
  #published = new Map();
  /** By map: the keys of acknowledged writes. */
  #written = new Map();
  #handled = new Set();
  /** By job: the names of its runners. */
  #runners = new Map();
  /** By kind: how many, and the first examples. */
  #violations = new Map();

  constructor(now) {
    this.#now = now;
  }

  /** Lines for all that went wrong. */
  get violations() {
    return Array.from(this.#violations, ([kind, { count, examples }]) => {
      return `${kind}: ${count}, such as ${examples.join("; ")}`;
    });
  }

  violate(kind, example) {
    const known = this.#violations.get(kind) ?? { count: 0, examples: [] };
    if (known.count++ < EXAMPLES) known.examples.push(example);
    this.#violations.set(kind, known);
  }

  /** Never rejects. */
  async call(what, act) {
    const wasCut = this.isCut;
    try {
      await act();
    } catch (error) {
      if (wasCut || this.isCut) this.counts["calls failed by the cut"]++;
      else this.violate("failed calls", `${what} at ${secondsOf(this.#now())}: ${error.message}`);
    }
  }

  /** `readyAt` is set when the topic is ready. */
  subscription(name, topic) {
    return { name, topic, readyAt: Infinity, got: new Set() };
  }

  published(topic, id, at) {
    listOf(this.#published, topic).push({ id, at });
  }

  delivered({ name, topic, got }, id) {
    if (got.has(id)) this.violate("repeated publications", `${id} on ${topic} at ${name}`);
    got.add(id);
  }

  /** Publications that a subscriber still lacks. */
  missing({ topic, readyAt, got }, until = Infinity) {
    return this.#due(topic, readyAt, until).filter(({ id }) => !got.has(id));
  }

  /** `closedAt` is the time at which the subscriber began to close, if it has. */
  checkSubscription(subscription, closedAt = Infinity) {
    const { name, topic, readyAt } = subscription;
    const until = closedAt - CLOSING_MS;
    this.counts.deliveries += this.#due(topic, readyAt, until).length;
    for (const { id, at } of this.missing(subscription, until)) {
      this.violate("lost publications", `${id} on ${topic} of ${secondsOf(at)} at ${name}`);
    }
  }

  written(map, key) {
    this.counts.writes++;
    listOf(this.#written, map).push(key);
  }

  /** Acknowledged writes that a holder still lacks. */
  missingKeys(map) {
    return listOf(this.#written, map.name).filter((key) => !map.has(key));
  }

  checkHolder(name, map) {
    for (const key of this.missingKeys(map)) {
      this.violate("lost writes", `${key} in ${map.name} at ${name}`);
    }
  }

  handled(id) {
    if (this.#handled.has(id)) this.violate("repeated requests", id);
    this.#handled.add(id);
  }

  answered(id, answer) {
    this.counts.requests++;
    if (answer !== id || !this.#handled.has(id)) this.violate("wrong answers", id);
  }

  /** Returns the function that ends the run. */
  runs(job, name) {
    const runners = listOf(this.#runners, job);
    this.counts["job runs"]++;
    if (runners.push(name) > 1) {
      this.violate(
        "two runners",
        `${job} on ${runners.join(" and ")} at ${secondsOf(this.#now())}`,
      );
    }
    return () => runners.splice(runners.indexOf(name), 1);
  }

  hasRunner(job) {
    return listOf(this.#runners, job).length > 0;
  }

  #due(topic, from, until) {
    return listOf(this.#published, topic).filter(({ at }) => at > from && at < until);
  }
}

function listOf(lists, name) {
  if (!lists.has(name)) lists.set(name, []);
  return lists.get(name);
}

const secondsOf = (ms) => `${(ms / 1000).toFixed(1)} s`;
