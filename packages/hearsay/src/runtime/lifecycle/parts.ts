/**
 * The parts of a program that end with its node, such as adapters and servers: what `node.onClose` has registered.
 * @module
 */
import { HearsayError, optionError } from "../../kernel/index.ts";
import type { Unsubscribe } from "../events/emitter.ts";
import { Work } from "./work.ts";

interface Part {
  readonly name: string;
  readonly end: () => unknown;
}

/** Functions given to `node.onClose`. More are refused with `ERR_QUEUE_FULL`. */
const MAX_CLOSING_PARTS = 65_536;

export class Parts {
  readonly #parts = new Set<Part>();
  readonly #threw: (what: string, error: unknown) => void;
  #isOver = false;

  constructor(threw: (what: string, error: unknown) => void) {
    this.#threw = threw;
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  add(name: string, end: () => unknown): Unsubscribe {
    if (typeof name !== "string" || name === "") throw optionError("name", "some text", name);
    if (typeof end !== "function") throw optionError("end", "a function", end);
    if (this.#parts.size >= MAX_CLOSING_PARTS) {
      const message = `onClose has ${MAX_CLOSING_PARTS} functions already: remove those of parts that have ended`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const part = { name, end };
    this.#parts.add(part);
    // A part that comes too late would keep the process alive. Its maker gets the result of this call first.
    if (this.#isOver) void Promise.resolve().then(() => this.#parts.has(part) && this.#end(part));
    return () => void this.#parts.delete(part);
  }

  /** Begins the end of one part at each step, the latest first: it may use the earlier ones. */
  *endEach(): Generator<Work, void> {
    this.#isOver = true;
    for (const part of [...this.#parts].toReversed()) {
      if (this.#parts.has(part)) yield this.#end(part);
    }
  }

  #end(part: Part): Work {
    this.#parts.delete(part);
    const { name, end } = part;
    let call: Promise<void> | undefined;
    const run = async (done: () => void): Promise<void> => {
      try {
        await end();
      } catch (error) {
        this.#threw(`the end of ${name}`, error);
      }
      done();
    };
    const ended = new Promise<void>((resolve) => void (call = run(resolve)));
    return new Work({ name: `part ${JSON.stringify(name)}`, ended, call: () => call, giveUp() {} });
  }
}
