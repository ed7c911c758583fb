/**
 * The way of events to their topics. It holds them until the node knows its cluster, and closes topics that have no subscriber here.
 * @module
 */
import { HearsayError, textEncoding } from "hearsay";
import type { HearsayNode, Topic } from "hearsay";
import { meetWithin } from "../node/meeting.ts";
import type { ProgramNode } from "../node/program-node.ts";

/** How long events and subscriptions wait for the other instances. Those that come later get the events from the log of the topic. */
export const TRIGGER_MEETING_MS = 5000;
/** A topic without a subscriber stays open for so long, because closing it costs a round trip. */
const IDLE_MS = 1000;
/** Topics of an adapter for GraphQL that are open without a subscriber. At this number, it closes them at once. */
const MAX_IDLE_TOPICS = 1024;
/** Bytes of GraphQL events that wait until the node knows its cluster. More are refused with `ERR_QUEUE_FULL`. */
const MAX_EARLY_EVENT_BYTES: number = 64 << 20;
/** What an event that waits takes beside its text, about. */
const EARLY_OVERHEAD_BYTES = 512;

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
  #early: (() => void)[] | undefined = [];
  #earlyBytes = 0;
  #meeting: Promise<void> | undefined;
  #cancelSweep: (() => void) | undefined;

  constructor(program: ProgramNode) {
    const release = (): void => this.#release();
    this.#program = program;
    program.node.ready().then(release, release);
  }

  /** Resolves when there is room for the next event. */
  async publish(name: string, text: string): Promise<void> {
    const { node, platform } = this.#program;
    const early = this.#early;
    if (early === undefined) return this.#send(name, text);
    if (this.#earlyBytes > MAX_EARLY_EVENT_BYTES) {
      const message = "too many events wait for the cluster already: await node.ready()";
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    this.#earlyBytes += EARLY_OVERHEAD_BYTES + text.length;
    const ready = async (): Promise<void> => void (await node.ready());
    this.#meeting ??= meetWithin({ ready }, TRIGGER_MEETING_MS, platform).then(() =>
      this.#release(),
    );
    return new Promise((resolve) => early.push(() => resolve(this.#send(name, text))));
  }

  /** Resolves when the subscribers have the events of all topics that it closes. */
  async close(): Promise<void> {
    await this.#meeting;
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
    const early = this.#early ?? [];
    // A subscriber at this node may publish meanwhile, which makes the list longer.
    for (const send of early) send();
    this.#early = undefined;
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
