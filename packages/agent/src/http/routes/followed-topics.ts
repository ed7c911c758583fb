/**
 * Topics that are open for event streams alone. The last stream closes them, so that following a topic leaves nothing behind.
 * @module
 */
import type { HearsayNode, Topic } from "hearsay";

export class FollowedTopics {
  readonly #node: Pick<HearsayNode, "topics">;
  /** Streams of each. */
  readonly #streams = new Map<string, number>();

  constructor(node: Pick<HearsayNode, "topics">) {
    this.#node = node;
  }

  /** Opens a topic for one more stream. The returned function is called once, when the stream ends. */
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

  /** A publication came on the topic: it stays open. */
  keep(name: string): void {
    this.#streams.delete(name);
  }
}

export function isTopicOpen(node: Pick<HearsayNode, "topics">, name: string): boolean {
  return node.topics().some((topic) => topic.open && topic.name === name);
}
