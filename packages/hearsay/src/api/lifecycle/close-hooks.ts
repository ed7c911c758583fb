/**
 * The parts of a program that end with its node, such as adapters and servers: what `node.onClose` has registered.
 * @module
 */
import { HearsayError, LazySet, optionError } from "../../core/kernel/index.ts";
import type { Unsubscribe } from "../events/emitter.ts";
import { noop } from "../noop.ts";
import type { Work } from "./work.ts";

interface CloseHook {
  readonly name: string;
  readonly end: () => unknown;
}

// Only a leak gets there.
/** Functions given to `node.onClose`. More are refused with `ERR_QUEUE_FULL`. */
const MAX_CLOSING_PARTS = 65_536;

export class CloseHooks {
  readonly #hooks = new LazySet<CloseHook>();
  readonly #threw: (what: string, error: unknown) => void;
  #isOver = false;

  constructor(threw: (what: string, error: unknown) => void) {
    this.#threw = threw;
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  add(name: string, end: () => unknown): Unsubscribe {
    if (typeof name !== "string" || name === "") throw optionError("name", "some text", name);
    if (typeof end !== "function") throw optionError("end", "a function", end);
    if (this.#hooks.size >= MAX_CLOSING_PARTS) {
      const message = `onClose already has ${MAX_CLOSING_PARTS} hooks: remove those that you no longer need`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const hook = { name, end };
    this.#hooks.add(hook);
    // A hook that is added during the shutdown runs too, after this call has returned.
    if (this.#isOver) void Promise.resolve().then(() => this.#hooks.has(hook) && this.#end(hook));
    return () => void this.#hooks.delete(hook);
  }

  /** Starts one hook at each step, the latest first: its part may use the earlier ones. */
  *endEach(): Generator<Work, void> {
    this.#isOver = true;
    for (const hook of [...this.#hooks].toReversed()) {
      if (this.#hooks.has(hook)) yield this.#end(hook);
    }
  }

  #end(hook: CloseHook): Work {
    this.#hooks.delete(hook);
    const { name, end } = hook;
    const run = async (): Promise<void> => {
      try {
        await end();
      } catch (error) {
        this.#threw(`the end of ${name}`, error);
      }
    };
    return { name: `part ${JSON.stringify(name)}`, ended: run(), giveUp: noop };
  }
}
