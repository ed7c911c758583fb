/**
 * Tracks topics that are open only because of event streams. Such a topic is closed when its last
 * stream ends, so that following a topic leaks nothing.
 * @module
 */
import type { HearsayNode, Topic } from "hearsay";

export class FollowedTopics {
  readonly #node: Pick<HearsayNode, "topics">;
  /** The number of open streams per topic. */
  readonly #streams = new Map<string, number>();

  constructor(node: Pick<HearsayNode, "topics">) {
    this.#node = node;
  }

  /**
   * Opens a topic for one more stream. The caller must call `end` exactly once, when the stream
   * ends.
   */
  follow<T>(name: string, open: () => Topic<T>): { readonly topic: Topic<T>; end(): void } {
    const streams = this.#streams.get(name);
    const isOurs = streams !== undefined || !isTopicOpen(this.#node, name);
    const topic = open();
    if (isOurs) this.#streams.set(name, (streams ?? 0) + 1);
    return {
      topic,
      end: () => {
        const left = (this.#streams.get(name) ?? 0) - 1;
        if (left > 0) this.#streams.set(name, left);
        else if (this.#streams.delete(name)) topic.close();
      },
    };
  }

  /** Keeps the topic open after its last stream ends, because a client has published on it. */
  keep(name: string): void {
    this.#streams.delete(name);
  }
}

export function isTopicOpen(node: Pick<HearsayNode, "topics">, name: string): boolean {
  return node.topics().some((topic) => topic.open && topic.name === name);
}
