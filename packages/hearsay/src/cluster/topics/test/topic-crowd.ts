/**
 * Topics of a crowd on `Repaired(Plumtree)` over random links, without membership, sockets and
 * bytes. A scenario costs a hundredth of one with whole nodes. All nodes know at once who lives.
 */
import { Plumtree } from "../../../gossip/plumtree/index.ts";
import { Repaired } from "../../../gossip/repair/index.ts";
import type { Delivered, PublishCommand } from "../../../gossip/broadcast/index.ts";
import type { PlumtreeOptions } from "../../../gossip/plumtree/index.ts";
import type { NodeEvent, PeerId, Tenant } from "../../../core/kernel/index.ts";
import { RANDOM_LINKS, RandomLinks } from "../../../gossip/random-links/index.ts";
import { resolveTopicOptions } from "../../../gossip/topic/api/topic-options.ts";
import { Topic } from "../../../gossip/topic/api/topic.ts";
import { Crowd } from "../../../../../simulator/src/crowd/crowd.ts";
import type { TopicStage } from "./topic-scenario.ts";
import { Calls } from "../../../runtime/calls/calls.ts";

const CONFIG = {
  trees: "each",
  announceEveryMs: 50,
  graftAfterMs: 250,
  graftAgainMs: 200,
  replaceParent: true,
} as const;

/** One process of a node. */
interface Program {
  readonly topics: Map<string, Topic<number>>;
  /** Publications that wait for a link. */
  readonly queue: PublishCommand[];
  readonly hasLink: () => boolean;
}

export class TopicCrowd implements TopicStage {
  readonly crowd: Crowd;
  /** Of the run that began last: no two have the same, which membership sees to in a whole node. */
  #epoch = 0;
  readonly #programs = new Map<PeerId, Program>();
  /** Applications hear of events when the machine has returned. */
  readonly #events: { readonly node: PeerId; readonly event: NodeEvent }[] = [];

  constructor(seed: number, size: number) {
    this.crowd = new Crowd({
      seed,
      size,
      latencyMs: [0.2, 2],
      tenants: ({ self, name, peers, oracle }) => {
        const overlay = RANDOM_LINKS;
        const links = new RandomLinks({ peers, sampler: oracle });
        const kept: PlumtreeOptions["kept"] = (id) => repaired.log.get(id);
        const epoch = ++this.#epoch;
        const tree = new Plumtree({ name, epoch, overlay, config: CONFIG, peers, kept });
        const repaired = new Repaired(tree, { sampler: links.neighbours, overlay });
        const hasLink = (): boolean => links.neighbours.size > 0 && repaired.knowsOwnSequence;
        this.#programs.set(self, { topics: new Map(), queue: [], hasLink });
        return [links as Tenant, repaired as Tenant];
      },
      onEvent: (node, event) => this.#events.push({ node, event }),
    });
  }

  now(): number {
    return this.crowd.now;
  }

  live(): readonly string[] {
    return this.crowd.live.map((node) => this.crowd.peers.nameOf(node));
  }

  topic(nodeName: string, name: string): Topic<number> {
    const node = this.crowd.peers.firstNamed(nodeName);
    const { topics, queue } = this.#programs.get(node) as Program;
    const known = topics.get(name);
    if (known !== undefined) return known;
    const opened = new Topic<number>(name, resolveTopicOptions({ history: false }), {
      receivers: () => [],
      publications: {
        publish: (topic, payload) => {
          queue.push({ type: "publish", topic, payload });
          return void this.#release(node);
        },
      },
      clock: { now: () => this.crowd.now },
      calls: new Calls({
        now: () => this.crowd.now,
        afterIo: (next) => void Promise.resolve().then(next),
      }),
      after: () => fail(new Error("these topics have no asynchronous schema")),
      host: { trouble: fail, threw: (_what, error) => fail(error) },
      buffer: { maxEvents: 1, maxBytes: 1 },
      undecodable: ({ err }) => fail(err),
      ready: async () => {},
      reconsider: () => {},
      closeTopic: async () => {},
    });
    opened.begin();
    topics.set(name, opened);
    this.crowd.command(node, RANDOM_LINKS, { type: "wake" });
    return opened;
  }

  kill(name: string): void {
    const node = this.crowd.peers.firstNamed(name);
    this.crowd.kill(node);
    this.#programs.delete(node);
  }

  async restart(name: string, open: () => void): Promise<void> {
    const node = this.crowd.peers.firstNamed(name);
    this.crowd.restart(node);
    open();
    while (this.#programs.get(node)?.hasLink() !== true) await this.sleep(1);
  }

  async sleep(ms: number): Promise<void> {
    this.crowd.runUntil(() => this.#tell(), ms);
  }

  /** Gives events to the applications; never ends the run. */
  #tell(): false {
    for (const { node, event } of this.#events.splice(0)) {
      const message = event as Delivered;
      if (event.type !== "delivered") this.#release(node);
      else this.#programs.get(node)?.topics.get(message.topic)?.deliver(message);
    }
    return false;
  }

  #release(node: PeerId): void {
    const program = this.#programs.get(node);
    if (program?.hasLink() !== true) return;
    for (const command of program.queue.splice(0)) this.crowd.command(node, "plumtree", command);
  }
}

function fail(error: unknown): never {
  throw error;
}
