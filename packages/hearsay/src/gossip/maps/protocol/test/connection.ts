/**
 * A comparison on a connection that the test controls.
 * @module
 */
import type { Node, Scene } from "./scene.ts";

export const MAX_ROWS = 64;

export class Connection {
  /** The messages on their way to each side. */
  readonly queues: [Uint8Array[], Uint8Array[]];
  readonly drops: string[] = [];
  bytes = 0;
  hasEnded = false;
  /** The step that the comparisons are told. */
  step = 0;
  readonly #scene: Scene;
  readonly #nodes: readonly [Node, Node];

  constructor(
    scene: Scene,
    from: Node,
    to: Node,
    first: Uint8Array = from.comparison.begin(scene.turn),
  ) {
    this.#scene = scene;
    this.#nodes = [from, to];
    this.queues = [[], [first]];
  }

  get isQuiet(): boolean {
    return this.queues.every((queue) => queue.length === 0);
  }

  deliver(side: 0 | 1): void {
    const message = this.queues[side].shift();
    if (message === undefined) return;
    const drop = (reason: string) => void this.drops.push(reason);
    const turn = { ...this.#scene.turn, maxRows: MAX_ROWS, step: this.step, drop };
    if (message.length > turn.maxBytes) throw new Error(`a message of ${message.length} bytes`);
    this.bytes += message.length;
    const answers = this.#nodes[side].comparison.answerOrdered(message, turn, 2);
    this.hasEnded ||= answers === undefined;
    this.queues[side === 0 ? 1 : 0].push(...(answers ?? []));
  }

  /** Returns the number of round trips. */
  run(max = 100, afterEach: () => void = () => {}): number {
    let trips = 0;
    for (; !this.isQuiet && trips < max; trips++) {
      for (const side of [1, 0] as const) {
        while (this.queues[side].length > 0) {
          this.deliver(side);
          afterEach();
        }
      }
    }
    return trips;
  }
}
