/**
 * One instance of the application that `thousand.mjs` runs, with default options. It uses every
 * feature that is not limited to 500 members, and records only what an application can observe.
 * @module
 */

export class Instance {
  /** The number of other members that this node considers live, according to its events. */
  others = 0;
  /** How often each message of the topic has arrived. */
  received = new Map();
  isReady = false;
  /** The number of members that this node listed when it became ready. */
  membersWhenReady = 0;
  runsJob = false;

  /**
   * `onFail` is called with each member that the node declares dead, and with the reason. If
   * `isVoter` is set, the instance takes part in the job's ring.
   */
  constructor(node, { isVoter, onFail, onTrouble }) {
    this.node = node;
    this.name = node.name;
    this.isVoter = isVoter;
    node.on("join", ({ isSelf }) => isSelf || this.others++);
    node.on("leave", ({ isSelf, member }) => isSelf || this.#gone(member.name));
    node.on("fail", ({ member, reason }) => {
      this.#gone(member.name);
      onFail(member.name, reason.type);
    });
    node.on("join", ({ member }) => this.#dead.delete(member.name));
    node.on("trouble", ({ error }) => onTrouble(error));
    node.handle("echo", (value) => value);
    this.topic = node.topic("news");
    this.topic.subscribe(({ value }) => {
      this.received.set(value, (this.received.get(value) ?? 0) + 1);
    });
    this.map = node.map("flags");
  }

  /**
   * The members that are gone. A dead member can later be reported as left, and must not be
   * subtracted twice.
   */
  #dead = new Set();

  #gone(name) {
    if (!this.#dead.has(name)) this.others--;
    this.#dead.add(name);
  }

  async start() {
    const { node } = this;
    await node.start();
    node.state.set("name", this.name);
    if (this.isVoter) {
      const ring = { ring: "jobs", policy: "majority" };
      node.single("report", ({ signal }) => this.#run(signal), ring);
    }
    await node.ready();
    this.membersWhenReady = this.others + 1;
    await Promise.all([this.map.ready(), this.topic.ready()]);
    this.isReady = true;
  }

  #run(signal) {
    this.runsJob = true;
    return new Promise((resolve) => {
      signal.addEventListener("abort", () => resolve((this.runsJob = false)));
    });
  }
}
