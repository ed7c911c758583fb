/**
 * The topic of the demo: the latest greeting, and which nodes have received it.
 * @module
 */
/** The topic that every agent of the demo has open. */
export const DEMO_TOPIC = "demo";

export interface Greeting {
  readonly origin: string;
  readonly text: string;
  /** The time of publication, in ms on the monotonic clock. */
  readonly at: number;
  /** The nodes that were running at the time of publication. */
  readonly listeners: readonly string[];
  /** The nodes that have received the greeting, each with its latency in ms. */
  readonly received: Map<string, number>;
}

export class Greetings {
  #count = 0;
  #latest: Greeting | undefined;

  get latest(): Greeting | undefined {
    return this.#latest;
  }

  /** Creates a new greeting for `origin` to publish. */
  begin(origin: string, listeners: readonly string[]): Greeting {
    const text = `hello ${++this.#count} from ${origin}`;
    this.#latest = { origin, text, at: performance.now(), listeners, received: new Map() };
    return this.#latest;
  }

  /** Records that a node received a greeting. Any greeting but the latest is ignored. */
  receive(observer: string, text: string): void {
    const greeting = this.#latest;
    if (greeting?.text !== text || greeting.received.has(observer)) return;
    greeting.received.set(observer, Math.round(performance.now() - greeting.at));
  }
}

/**
 * Formats a line such as `n2 says hello on the topic demo: 5 of 5 heard it, the last after 14 ms.`
 */
export function greetingText({ origin, listeners, received }: Greeting): string {
  // A node that was paused or starting at the time of publication can receive the greeting later.
  const all = new Set([...listeners, ...received.keys()]).size;
  const last = Math.max(0, ...received.values());
  const after = received.size === 0 ? "" : `, the last after ${last} ms`;
  return `${origin} says hello on the topic ${DEMO_TOPIC}: ${received.size} of ${all} heard it${after}.`;
}
