/**
 * One instance of the application that `scale.mjs` runs. An instance's place (its index among
 * the instances) determines its role. In a deployment, the instance's successor gets the same place
 * and a new name.
 * @module
 */
import { diagnose } from "hearsay";

const TOPICS = 1000;
const SUBSCRIBERS = 3;
const SHARD_HOLDERS = 5;
/**
 * The number of keys for which one instance sends requests. The instance keeps a link to each key's
 * owner, so its number of sockets depends on this value.
 */
const REQUEST_KEYS = 4;
/** Together with its id, a padded value has about 100 bytes. */
const PADDING = "x".repeat(70);

/** The accuracy that the manual states for the count of an aggregate. */
const COUNT_TOLERANCE = 0.05;

export class Instance {
  /** The number of live members, according to the node's events. */
  members = 1;
  maps = [];
  /** Whether all topics and maps of this instance are ready, and the instance is not closing. */
  isWorking = false;
  #place;
  #plan;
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
  #aggregate;

  /** `note` adds an entry to the ledger. `faults` are the faults that have yet to be injected. */
  constructor(node, place, { plan, note, stage, faults }) {
    this.node = node;
    this.#place = place;
    this.#plan = plan;
    this.#note = note;
    this.#stage = stage;
    this.#faults = faults;
  }

  async join() {
    const { node } = this;
    // A dead member can later be reported as left, and must not be subtracted twice.
    const gone = new Set();
    const onGone = ({ isSelf, member: { name } }) => {
      if (!isSelf && !gone.has(name)) this.members--;
      gone.add(name);
    };
    node.on("leave", onGone);
    node.on("fail", onGone);
    node.on("join", ({ isSelf, member }) => {
      if (!isSelf) this.members++;
      gone.delete(member.name);
    });
    node.handle("work", ({ id }) => {
      this.#note("handled", id);
      return id;
    });
    await node.start();
    await node.ready();
  }

  /** Resolves when the topics and maps are ready. The node must already know `atLeast` members. */
  async open(runsJobs, atLeast) {
    const { node } = this;
    if (this.members < atLeast)
      this.#note(
        "violate",
        "nodes that were ready too early",
        `${node.name} with ${this.members} members`,
      );
    if (!this.#plan.isBusy) this.#shareName();
    const policy = this.#faults.has("job") ? "all" : "majority";
    const jobs = runsJobs ? this.#plan.jobs : 0;
    for (let i = Number(this.#faults.has("runner")); i < jobs; i++) {
      node.single(`job-${i}`, ({ signal }) => this.#run(`job-${i}`, signal), {
        ring: "jobs",
        policy,
      });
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
    void this.ask(`${this.#place}/${round % REQUEST_KEYS}`);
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

  /** Asks the owner of a key. */
  ask(key) {
    const handler = this.#faults.delete("requests") ? "unknown" : "work";
    return this.#call("request", async (id) => {
      this.#note("answered", id, await this.node.request(handler, key, { id, padding: PADDING }));
    });
  }

  /** Like `workForAll`, but the write needs no other replica, so it succeeds in a partition. */
  async announce() {
    await Promise.all([this.#publish("all"), this.#write(this.maps[0], 0)]);
  }

  /** One instance, the `changer`, changes everything that all others must then see. */
  async beginChecks({ phase, changer }) {
    const { node } = this;
    this.#shareName();
    const isCounted = !this.#faults.has("aggregate") || this.#place % 2 === 0;
    this.#aggregate = isCounted ? node.aggregate("load", () => 1) : undefined;
    if (node.name !== changer) return;
    if (!this.#faults.has("tags")) await node.setTags({ phase });
    if (!this.#faults.has("state")) node.state.set("phase", phase);
    await this.announce();
  }

  passes(check, { phase, changer, names }) {
    const { node } = this;
    if (check === "tags") return node.member(changer)?.tags.get("phase") === phase;
    if (check === "state")
      return (
        node.state.get(changer, "phase") === phase && node.state.members().length === names.length
      );
    if (check === "aggregate")
      return (
        !this.#aggregate || Math.abs(this.#aggregate.count / names.length - 1) <= COUNT_TOLERANCE
      );
    const wanted = new Set(this.#faults.has("members") ? [...names, "absent"] : names);
    const alive = node.members().filter(({ state }) => state === "alive");
    return alive.length === wanted.size && alive.every(({ name }) => wanted.has(name));
  }

  /** The doctor's findings about lost hosts are correct, so only those about running nodes count. */
  async endChecks({ phase, changer, names }) {
    this.#aggregate?.close();
    if (this.node.name !== changer || this.#stage.sharesEventLoops) return;
    const findings = diagnose({ reports: [await this.node.examine()], silent: [] });
    for (const { isNote, about, sentence } of findings) {
      if (!isNote && about.every((name) => names.includes(name)))
        this.#note("violate", `doctor after ${phase}`, sentence);
    }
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
    if (!this.#plan.isBusy) return ["flags"];
    const [place, size] = [this.#place, this.#plan.size];
    const shard = `shard-${place % Math.floor(size / SHARD_HOLDERS)}`;
    const holdsSettings = [0, size >> 1, size - 1].includes(place);
    return ["flags", shard, ...(holdsSettings ? ["settings"] : [])];
  }

  /**
   * Subscribes to this instance's topics, and returns promises that resolve when the topics are
   * ready.
   */
  #openTopics() {
    const [place, size] = [this.#place, this.#plan.size];
    const subscribed = ["all"];
    for (let topic = 0; this.#plan.isBusy && topic < TOPICS; topic++) {
      const [publisher, ...subscribers] = placesOf(topic, size);
      if (publisher === place) this.#own.push(`topic-${topic}`);
      if (subscribers.includes(place)) subscribed.push(`topic-${topic}`);
    }
    return subscribed.map((one) => this.#subscribe(one));
  }

  async #subscribe(name) {
    const topic = this.node.topic(name);
    topic.subscribe(({ value: { id } }) => {
      const isPlanted = (fault) =>
        (this.#rounds > 1 || !this.#plan.isBusy) && this.#faults.delete(fault);
      if (isPlanted("loss")) return;
      if (isPlanted("repeat")) this.#note("delivered", this.node.name, name, id);
      this.#note("delivered", this.node.name, name, id);
    });
    await topic.ready();
    this.#note("subscribed", this.node.name, name);
  }

  #publish(topic) {
    return this.#call("publish", async (id) => {
      const at = this.#stage.now();
      await this.node.topic(topic).publish({ id, padding: PADDING });
      this.#note("published", topic, id, at);
    });
  }

  #write(map, copies = 1) {
    return this.#call("write", async (id) => {
      if (!this.#faults.delete("write")) await map.set(id, PADDING, { copies });
      this.#note("written", map.name, id);
    });
  }

  #call(what, act) {
    const id = `${this.node.name}/${++this.#sent}`;
    const at = this.#stage.now();
    const call = act(id).catch(({ message }) => this.#note("failed", `${what} ${id}`, at, message));
    this.#calls.add(call);
    return call.then(() => this.#calls.delete(call));
  }

  #shareName() {
    const { name, state } = this.node;
    if (state.get(name, "name") === undefined) state.set("name", name);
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
