/**
 * One instance of the application that `hundreds.mjs` runs. An instance's place (its index among
 * the instances) determines its role. In a deployment, the instance's successor gets the same place
 * and a new name.
 * @module
 */

const TOPICS = 1000;
const SUBSCRIBERS = 3;
const SHARD_HOLDERS = 5;
/**
 * The number of keys for which one instance sends requests. The instance keeps a link to each key's
 * owner, so its number of sockets depends on this value.
 */
const REQUEST_KEYS = 4;
export const JOBS = Array.from({ length: 50 }, (_, i) => `job-${i}`);
/** Together with its id, a padded value has about 100 bytes. */
const PADDING = "x".repeat(70);

export class Instance {
  maps = [];
  /** Whether all topics and maps of this instance are ready, and the instance is not closing. */
  isWorking = false;
  #place;
  #size;
  #note;
  #stage;
  #faults;
  /**
   * The topics on which this instance publishes, in rotation. It opens each topic only when it
   * first publishes there, so it never receives these messages.
   */
  #own = [];
  #calls = new Set();
  #sent = 0;
  #rounds = 0;

  /** `note` adds an entry to the ledger. `faults` are the faults that have yet to be injected. */
  constructor(node, place, { size, note, stage, faults }) {
    this.node = node;
    this.#place = place;
    this.#size = size;
    this.#note = note;
    this.#stage = stage;
    this.#faults = faults;
  }

  async join() {
    const { node } = this;
    // Ignore `trouble` events, because the ledger checks their consequences.
    node.on("trouble", () => {});
    node.handle("work", ({ id }) => {
      this.#note("handled", id);
      return id;
    });
    await node.start();
    await node.ready();
  }

  async open(runsJobs) {
    const { node } = this;
    const policy = this.#faults.has("job") ? "all" : "majority";
    for (const job of runsJobs ? JOBS : []) {
      node.single(job, ({ signal }) => this.#run(job, signal), { ring: "jobs", policy });
    }
    this.maps = this.#mapNames().map((name) => node.map(name));
    await Promise.all([...this.#openTopics(), ...this.maps.map((map) => map.ready())]);
    this.isWorking = true;
  }

  /** Does the work that each instance does once per round. */
  work() {
    const round = this.#rounds++;
    if (this.#own.length > 0) this.#publish(this.#own[round % this.#own.length]);
    if (round % 2 === 0) this.#write(this.maps[1]);
    this.#call("request", async (id) => {
      const key = `${this.#place}/${round % REQUEST_KEYS}`;
      this.#note("answered", id, await this.node.request("work", key, { id, padding: PADDING }));
    });
  }

  /**
   * Does the work that reaches all instances. The instances take turns at it, so that each instance
   * receives the same load at every cluster size.
   */
  workForAll() {
    this.#publish("all");
    this.#write(this.maps[0]);
  }

  /** Does the work that the three replicas of the `settings` map do once per round. */
  workForFew() {
    if (this.maps.length > 2) this.#write(this.maps[2]);
  }

  /** Stops working, and resolves when all pending calls have settled. */
  async rest() {
    this.isWorking = false;
    await Promise.all(this.#calls);
  }

  /**
   * The replicas of a map have places that are far apart, so they are in different waves of a
   * deployment and on both sides of a partition.
   */
  #mapNames() {
    const [place, size] = [this.#place, this.#size];
    const shard = `shard-${place % Math.floor(size / SHARD_HOLDERS)}`;
    const holdsSettings = [0, size >> 1, size - 1].includes(place);
    return ["flags", shard, ...(holdsSettings ? ["settings"] : [])];
  }

  /**
   * Subscribes to this instance's topics, and returns promises that resolve when the topics are
   * ready.
   */
  #openTopics() {
    const [place, size] = [this.#place, this.#size];
    const subscribed = ["all"];
    for (let topic = 0; topic < TOPICS; topic++) {
      const [publisher, ...subscribers] = placesOf(topic, size);
      if (publisher === place) this.#own.push(`topic-${topic}`);
      if (subscribers.includes(place)) subscribed.push(`topic-${topic}`);
    }
    return subscribed.map((one) => this.#subscribe(one));
  }

  async #subscribe(name) {
    const topic = this.node.topic(name);
    topic.subscribe(({ value: { id } }) => {
      const isPlanted = (fault) => this.#rounds > 1 && this.#faults.delete(fault);
      if (isPlanted("loss")) return;
      if (isPlanted("repeat")) this.#note("delivered", this.node.name, name, id);
      this.#note("delivered", this.node.name, name, id);
    });
    await topic.ready();
    this.#note("subscribed", this.node.name, name);
  }

  #publish(topic) {
    this.#call("publish", async (id) => {
      const at = this.#stage.now();
      await this.node.topic(topic).publish({ id, padding: PADDING });
      this.#note("published", topic, id, at);
    });
  }

  #write(map) {
    this.#call("write", async (id) => {
      if (!this.#faults.delete("write")) await map.set(id, PADDING, { copies: 1 });
      this.#note("written", map.name, id);
    });
  }

  #call(what, act) {
    const id = `${this.node.name}/${++this.#sent}`;
    const at = this.#stage.now();
    const call = act(id).catch(({ message }) => this.#note("failed", `${what} ${id}`, at, message));
    this.#calls.add(call);
    void call.then(() => this.#calls.delete(call));
  }

  #run(job, signal) {
    this.#note("began", job, this.node.name);
    const end = () => this.#note("ended", job, this.node.name);
    return new Promise((resolve) => signal.addEventListener("abort", () => resolve(end())));
  }
}

/**
 * Returns the places of a topic's publisher and subscribers. They are all different, and are
 * scattered over the cluster.
 */
function placesOf(topic, size) {
  const places = new Set([topic % size]);
  for (let state = topic + 1; places.size <= SUBSCRIBERS;) {
    state = (state * 48_271) % 0x7fff_ffff;
    places.add((state >> 4) % size);
  }
  return [...places];
}
