/** Gossip nodes in virtual time that publish distinct numbers on one topic, and note what they are told. */
import type { MissedMessages } from "../../topic/api/topic.ts";
import type { GossipNode, GossipOptions, HearsayError } from "../../../entry/gossip.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/index.ts";

export const PROTOCOLS = ["plumtree", "push", "pull", "pushpull"] as const;

export interface Listener {
  readonly name: string;
  readonly gossip: GossipNode;
  readonly got: Set<number>;
  readonly missed: MissedMessages[];
  readonly troubles: HearsayError[];
}

export class GossipStage {
  readonly cluster: VirtualCluster = new VirtualCluster({
    seed: 1,
    network: { latencyMs: [1, 5] },
  });
  published = 0;
  readonly #options: GossipOptions<[]>;

  constructor(options: GossipOptions<[]>) {
    this.#options = options;
  }

  /** Runs a scene, which fails if a node receives a message twice. */
  static run<T>(options: GossipOptions<[]>, scene: (stage: GossipStage) => Promise<T>): Promise<T> {
    const stage = new GossipStage(options);
    return stage.cluster
      .run(() => scene(stage), { within: "2h" })
      .finally(() => stage.cluster.close());
  }

  /** @param prepare runs when the node's machine exists */
  async start(
    name: string,
    options: GossipOptions<[]> = {},
    prepare?: (cluster: VirtualCluster) => void,
  ): Promise<Listener> {
    const gossip = this.cluster.createGossip({ seeds: ["n0"], ...this.#options, ...options, name });
    const node: Listener = { name, gossip, got: new Set(), missed: [], troubles: [] };
    const note = ({ value }: { readonly value: number }): void => {
      if (node.got.has(value)) throw new Error(`${name} received ${value} twice`);
      node.got.add(value);
    };
    gossip
      .topic<number>("news")
      .subscribe(note, { onMissed: (missed) => node.missed.push(missed) });
    gossip.on("trouble", ({ error }) => {
      if (error.code === "ERR_HANDLER" || error.code === "ERR_INTERNAL") throw error;
      node.troubles.push(error);
    });
    prepare?.(this.cluster);
    await gossip.start();
    return node;
  }

  /** Starts n0, n1 and so on, and waits until each has a peer. */
  async form(count: number): Promise<Listener[]> {
    const nodes: Listener[] = [];
    for (let i = 0; i < count; i++) nodes.push(await this.start(`n${i}`));
    await this.cluster.until(() => nodes.every(({ gossip }) => gossip.peers().length > 0));
    return nodes;
  }

  /** Returns the last value. */
  async publish({ gossip }: Listener, count = 1): Promise<number> {
    for (let i = 0; i < count; i++) await gossip.topic("news").publish(++this.published);
    return this.published;
  }

  /** Each run of the job starts, publishes one message and closes. */
  async runJobs(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const job = await this.start("job");
      await this.publish(job);
      await job.gossip.close();
      if (job.troubles.length > 0) throw job.troubles[0];
      await this.cluster.sleep(100);
    }
  }
}
