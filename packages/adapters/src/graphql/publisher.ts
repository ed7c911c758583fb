/**
 * Publishes events on their topics. It buffers them until the node knows its cluster, and closes
 * topics that have no subscriber here.
 * @module
 */
import { HearsayError, textEncoding } from "hearsay";
import type { AbortOptions, HearsayNode, Topic } from "hearsay";
import { CONVERGENCE_MS } from "hearsay/kernel";
import { readyWithin } from "../node/ready-wait.ts";
import type { ProgramNode } from "../node/program-node.ts";

/**
 * How long events and subscriptions wait for the other instances. Those that come later get the
 * events from the log of the topic. Longer than a usual join.
 */
export const READY_TIMEOUT_MS: number = CONVERGENCE_MS;
/**
 * A topic without a subscriber stays open for so long, because closing it costs a round trip. A
 * burst of events opens it only once.
 */
const IDLE_MS = 1000;
/**
 * Topics of an adapter for GraphQL that are open without a subscriber. At this number, it closes
 * them at once. A small part of a node's limit.
 */
const MAX_IDLE_TOPICS = 1024;
/**
 * Bytes of GraphQL events that wait until the node knows its cluster. More are refused with
 * `ERR_QUEUE_FULL`. The same limit as for publications that wait in a node.
 */
const MAX_BUFFERED_EVENT_BYTES: number = 64 << 20;
/** Memory of a buffered event beside its text. An estimate. */
const BUFFERED_OVERHEAD_BYTES = 512;

/** Adapters on one node share the topic, so it is open while one of them subscribes. */
export function openTriggerTopic(node: HearsayNode, name: string): Topic<string> {
  return node.topic(name, { encoding: textEncoding, history: false, order: "sender" });
}

async function closeUnusedTopic(topic: Topic<string>): Promise<void> {
  if (topic.view().subscribers === 0) await topic.close();
}

export class EventPublisher {
  readonly #program: ProgramNode;
  readonly #recent = new Set<Topic<string>>();
  readonly #closings = new Set<Promise<unknown>>();
  /** `undefined` when events wait no more. */
  #buffered: (() => void)[] | undefined = [];
  #bufferedBytes = 0;
  #readyWait: Promise<void> | undefined;
  #cancelSweep: (() => void) | undefined;

  constructor(program: ProgramNode) {
    const release = (): void => this.#release();
    this.#program = program;
    program.node.ready().then(release, release);
  }

  /** Resolves when there is room for the next event. */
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

  /** Resolves when the subscribers have the events of all topics that it closes. */
  async close(): Promise<void> {
    await this.#readyWait;
    this.#sweep();
    await Promise.all(this.#closings);
  }

  /** Closes topics unless they have a subscriber. `close` waits for that. */
  retire(topics: readonly Topic<string>[]): void {
    const closing = Promise.all(topics.map((topic) => closeUnusedTopic(topic)));
    this.#closings.add(closing);
    void closing.then(() => this.#closings.delete(closing));
  }

  #release(): void {
    const buffered = this.#buffered ?? [];
    // A subscriber at this node may publish meanwhile, which makes the list longer.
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
