/**
 * Publishes events on their topics. The publisher buffers events until the node has joined its
 * cluster, and closes topics that have no local subscriber.
 * @module
 */
import { HearsayError, textEncoding } from "hearsay";
import type { AbortOptions, HearsayNode, Topic } from "hearsay";
import { CONVERGENCE_MS } from "hearsay/internal";
import { readyWithin } from "../node/ready-wait.ts";
import type { ProgramNode } from "../node/program-node.ts";

/**
 * How long events and subscriptions wait for the other instances, which is longer than a typical
 * join takes. Instances that join later get the events from the topic's log.
 */
export const READY_TIMEOUT_MS: number = CONVERGENCE_MS;
/**
 * How long a topic without a subscriber stays open. Closing a topic costs a round trip, and the
 * delay lets a burst of events open the topic only once.
 */
const IDLE_MS = 1000;
/**
 * The number of topics that a GraphQL adapter keeps open without a subscriber. At the limit, the
 * adapter closes them immediately. The limit is a small fraction of a node's topic limit.
 */
const MAX_IDLE_TOPICS = 1024;
/**
 * The bytes of GraphQL events that are buffered until the node has joined its cluster. Further
 * events are rejected with `ERR_QUEUE_FULL`. The limit equals the limit for publications that are
 * queued in a node.
 */
const MAX_BUFFERED_EVENT_BYTES: number = 64 << 20;
/** The estimated memory overhead of a buffered event, in addition to its text. */
const BUFFERED_OVERHEAD_BYTES = 512;

/**
 * Opens the topic of a trigger. Adapters on the same node share the topic, so it stays open while
 * any of them subscribes.
 */
export function openTriggerTopic(node: HearsayNode, name: string): Topic<string> {
  return node.topic(name, { encoding: textEncoding, history: false });
}

async function closeUnusedTopic(topic: Topic<string>): Promise<void> {
  if (topic.view().subscribers === 0) await topic.close();
}

export class EventPublisher {
  readonly #program: ProgramNode;
  readonly #recent = new Set<Topic<string>>();
  readonly #closings = new Set<Promise<unknown>>();
  /** The buffered sends, or `undefined` once buffering has ended. */
  #buffered: (() => void)[] | undefined = [];
  #bufferedBytes = 0;
  #readyWait: Promise<void> | undefined;
  #cancelSweep: (() => void) | undefined;

  constructor(program: ProgramNode) {
    const release = (): void => this.#release();
    this.#program = program;
    program.node.ready().then(release, release);
  }

  /** Resolves when the send queue has capacity for the next event. */
  async publish(name: string, text: string): Promise<void> {
    const { node, platform } = this.#program;
    const buffered = this.#buffered;
    if (buffered === undefined) return this.#send(name, text);
    if (this.#bufferedBytes > MAX_BUFFERED_EVENT_BYTES) {
      const message =
        "too many events are already waiting for the cluster: await node.ready() before you publish";
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    this.#bufferedBytes += BUFFERED_OVERHEAD_BYTES + text.length;
    const ready = async (options: AbortOptions): Promise<void> => void (await node.ready(options));
    this.#readyWait ??= readyWithin(ready, READY_TIMEOUT_MS, platform).then(() => this.#release());
    return new Promise((resolve) => buffered.push(() => resolve(this.#send(name, text))));
  }

  /**
   * Closes the topics that have no subscriber. Resolves when their events have reached the remote
   * subscribers.
   */
  async close(): Promise<void> {
    await this.#readyWait;
    this.#sweep();
    await Promise.all(this.#closings);
  }

  /**
   * Closes the given topics unless they have a subscriber. `close` waits until they have closed.
   */
  retire(topics: readonly Topic<string>[]): void {
    const closing = Promise.all(topics.map((topic) => closeUnusedTopic(topic)));
    this.#closings.add(closing);
    void closing.then(() => this.#closings.delete(closing));
  }

  #release(): void {
    const buffered = this.#buffered ?? [];
    // A local subscriber may publish during this loop, which appends to the list.
    for (const send of buffered) send();
    this.#buffered = undefined;
  }

  async #send(name: string, text: string): Promise<void> {
    if (this.#recent.size >= MAX_IDLE_TOPICS) this.#sweep();
    const topic = openTriggerTopic(this.#program.node, name);
    this.#recent.add(topic);
    this.#cancelSweep ??= this.#program.platform.setTimeout(() => this.#sweep(), IDLE_MS);
    return topic.publish(text);
  }

  #sweep(): void {
    this.#cancelSweep?.();
    this.#cancelSweep = undefined;
    this.retire([...this.#recent]);
    this.#recent.clear();
  }
}
