/**
 * One instance of the application of `hundreds.mjs`. Its place among the instances decides its role; its successor in a deployment
 * gets the same place, and a new name.
 * @module
 */

const TOPICS = 1000;
const SUBSCRIBERS = 3;
const SHARD_HOLDERS = 5;
/** Keys that one instance asks for. It keeps a link to each owner, so its sockets follow this number. */
const REQUEST_KEYS = 4;
export const JOBS = Array.from({ length: 50 }, (_, i) => `job-${i}`);
/** With its id, a value has about 100 bytes. */
const PADDING = "x".repeat(70);

export class Instance {
  maps = [];
  /** Whether all that it has opened is ready, and it is not closing. */
  isWorking = false;
  #place;
  #size;
  #note;
  #stage;
  #faults;
  /** The topics that it publishes on, in turn. It opens each with its first publication, and so never receives it. */
  #own = [];
  #calls = new Set();
  #sent = 0;
  #rounds = 0;

  /** `note` makes an entry for the ledger. `faults` are those that are still to be planted. */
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
    // The ledger judges what comes of troubles.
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

  /** What each instance does once in a round. */
  work() {
    const round = this.#rounds++;
    if (this.#own.length > 0) this.#publish(this.#own[round % this.#own.length]);
    if (round % 2 === 0) this.#write(this.maps[1]);
    this.#call("request", async (id) => {
      const key = `${this.#place}/${round % REQUEST_KEYS}`;
      this.#note("answered", id, await this.node.request("work", key, { id, padding: PADDING }));
    });
  }

  /** What reaches all instances. They take turns, so that each receives the same at every size. */
  workForAll() {
    this.#publish("all");
    this.#write(this.maps[0]);
  }

  /** What the three holders of the settings do once in a round. */
  workForFew() {
    if (this.maps.length > 2) this.#write(this.maps[2]);
  }

  /** Resolves when its calls are over. */
  async rest() {
    this.isWorking = false;
    await Promise.all(this.#calls);
  }

  /** The holders of a map are far apart: in different waves of a deployment, and on both sides of a cut. */
  #mapNames() {
    const [place, size] = [this.#place, this.#size];
    const shard = `shard-${place % Math.floor(size / SHARD_HOLDERS)}`;
    const holdsSettings = [0, size >> 1, size - 1].includes(place);
    return ["flags", shard, ...(holdsSettings ? ["settings"] : [])];
  }

  /** Returns the promises of `ready()`. */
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

/** The publisher of a topic, and its subscribers: all different, and scattered over the cluster. */
function placesOf(topic, size) {
  const places = new Set([topic % size]);
  for (let state = topic + 1; places.size <= SUBSCRIBERS;) {
    state = (state * 48_271) % 0x7fff_ffff;
    places.add((state >> 4) % size);
  }
  return [...places];
}
