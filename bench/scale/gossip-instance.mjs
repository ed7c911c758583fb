/**
 * One node of `gossip.mjs`, and the account of what it is still owed. The account relies on none of
 * the node's counters, and its cost does not depend on the size of the cluster.
 * @module
 */

/** Together with its id, a padded value has about 100 bytes. */
const PADDING = "x".repeat(80);

export class GossipInstance {
  isReady = false;
  #topic;
  #map;
  #faults;
  #violations;
  #received = new Set();
  /** The origin of each message that must still arrive, keyed by the message's id. */
  #owed = new Map();
  /** The number of messages that the node has reported as lost, keyed by origin. */
  #reported = new Map();

  /** `faults` are the faults that have yet to be injected. */
  constructor(node, faults, violations) {
    this.node = node;
    this.#faults = faults;
    this.#violations = violations;
    this.#map = node.map("flags");
    this.#topic = node.topic("all");
    this.#topic.subscribe(({ value }) => this.#onMessage(value.id), {
      onMissed: (missed) => this.#onMissed(missed),
    });
  }

  /** The number of owed messages that have not arrived, whether or not their loss is reported. */
  get missing() {
    return this.#owed.size;
  }

  async open() {
    await this.node.start();
    await Promise.all([this.node.ready(), this.#topic.ready(), this.#map.ready()]);
    this.isReady = true;
  }

  expect(id, origin) {
    this.#owed.set(id, origin);
  }

  publish(id) {
    return this.#topic.publish({ id, padding: PADDING });
  }

  async write(id) {
    if (this.#faults.delete("write")) return;
    await this.#map.set(id, id + PADDING, this.#faults.delete("call") ? { copies: "all" } : {});
  }

  /** Returns the id of a message that has neither arrived nor been reported as lost, if any. */
  lostMessage() {
    const counts = new Map();
    for (const [id, origin] of this.#owed) {
      counts.set(origin, (counts.get(origin) ?? 0) + 1);
      if (counts.get(origin) > (this.#reported.get(origin) ?? 0)) return id;
    }
    return undefined;
  }

  /** Returns the latest of these writes that the map lacks, if any. */
  lostWrite(ids) {
    return ids.findLast((id) => this.#map.get(id) !== id + PADDING);
  }

  #onMessage(id) {
    if (this.#owed.has(id) && this.#faults.delete("loss")) return;
    if (this.#received.has(id))
      this.#violations.add("repeated messages", `${id} at ${this.node.name}`);
    this.#received.add(id);
    this.#owed.delete(id);
    if (this.#faults.delete("repeat")) this.#onMessage(id);
  }

  /** An uncertain report concerns any earlier message. */
  #onMissed({ origin, count, uncertain }) {
    if (this.#faults.has("report")) return;
    const report = (name, more) => this.#reported.set(name, (this.#reported.get(name) ?? 0) + more);
    if (uncertain) for (const name of this.#owed.values()) report(name, 1);
    else report(origin, count);
  }
}
