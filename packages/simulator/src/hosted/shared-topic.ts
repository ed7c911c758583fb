/**
 * The topic of a scenario with `topics=pubsub`. It uses `PubSub` with the default options, as
 * `node.topic()` of `createNode` does. Every node subscribes when it starts.
 * @module
 */
import { deliveryConfigs } from "../../../hearsay/src/cluster/topics/api/delivery-options.ts";
import {
  packedSize,
  packPayload,
  PubSub,
} from "../../../hearsay/src/cluster/topics/protocol/index.ts";
import type { PubSubCommand } from "../../../hearsay/src/cluster/topics/protocol/index.ts";
import { encodeUtf8 } from "../../../hearsay/src/core/codec/index.ts";
import { resolveCompositionConfig } from "../../../hearsay/src/core/composition/index.ts";
import type { DirectoryView, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import { Subscriptions } from "../checkers/subscriptions.ts";
import type { NodeContext } from "../world/node-spec.ts";
import type { WorldEvent } from "../world/world-options.ts";
import type { World } from "../world/world.ts";

const TOPIC = "t";
const { pubSub: CONFIG } = deliveryConfigs({}, resolveCompositionConfig().packetBytes);

interface TopicNode {
  readonly machine: PubSub;
  readonly directory: DirectoryView;
  readonly origin: string;
  readonly epoch: number;
}

export class SharedTopic {
  readonly checker: Subscriptions = new Subscriptions();
  /** The latest process of each node. */
  readonly #nodes = new Map<string, TopicNode>();
  /** The number of messages that the latest process of each node has published. */
  readonly #numbers = new Map<string, number>();
  #publications = 0;
  #world: World | undefined;

  /** Sets the world in which the nodes run. It is called before the first node starts. */
  began(world: World): void {
    this.#world = world;
  }

  tenant(node: string, context: NodeContext, directory: DirectoryView): Tenant {
    const { name, peers, epoch } = context;
    const machine = new PubSub({ name, peers, directory, config: CONFIG });
    this.#nodes.set(node, { machine, directory, origin: name, epoch: Math.max(0, epoch) });
    return machine;
  }

  /** Called when a process of a node starts. Subscribes the node to the topic. */
  started(node: string): void {
    const world = this.#need();
    this.#numbers.set(node, 0);
    this.checker.started(node);
    world.after(0, () => {
      if (!world.isAlive(node)) return;
      this.#command(node, { type: "subscribe", topic: TOPIC, isSubscribed: true });
    });
  }

  /** Publishes a unique value. */
  publish(node: string): void {
    // This call throws if the name is unknown.
    this.#need().addressOf(node);
    const { origin, epoch } = this.#nodes.get(node) as TopicNode;
    const number = (this.#numbers.get(node) ?? 0) + 1;
    const text = `${node} ${++this.#publications}`;
    const payload = encodeUtf8(text);
    const payloads = new Uint8Array(packedSize(payload.length));
    packPayload(payload, payloads, 0);
    const batch = { topic: TOPIC, epoch, number, count: 1, payloads };
    this.#command(node, { type: "publish", ...batch, askAfterMs: undefined, trace: undefined });
    this.#numbers.set(node, number);
    this.checker.published(node, { origin, epoch, number }, payload);
  }

  /** Checks an event of a node, and describes the violation, if any. */
  event({ node, event }: WorldEvent): string | undefined {
    if (event.type === "subscriptionsSettled" && this.isReady(node)) this.checker.ready(node);
    return this.checker.event(node, event);
  }

  /** Whether this node has other members, and they all know of its subscription. */
  isReady(node: string): boolean {
    const { directory } = this.#nodes.get(node) as TopicNode;
    return directory.hasOthers && directory.isSettled("topic", TOPIC);
  }

  #command(node: string, command: PubSubCommand): void {
    this.#need().command(node, (this.#nodes.get(node) as TopicNode).machine.name, command);
  }

  #need(): World {
    if (this.#world === undefined) throw new Error("BUG: no world yet");
    return this.#world;
  }
}
