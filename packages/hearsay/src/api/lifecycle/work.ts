/**
 * A function of the program that an ending node waits for: a handler, a job, or the end of a part.
 *
 * The function may itself wait for the end of the node. The engine's async stack trace shows that, because it lists all functions that
 * await the running one:
 *
 *     node.close() ◀─ awaits ─ the handler ◀─ awaits ─ its `call` ◀─ awaits ─ a mark: an empty function with a name of its own
 *
 * Marks are made only while a node ends, so requests pay nothing for them.
 * @see docs/decisions/0031-one-way-out.md
 * @module
 */

export interface WorkSource {
  /** Names it in a `trouble`: `job "report"`. */
  readonly name: string;
  /** Resolves when it has ended, or was given up. */
  readonly ended: Promise<void>;
  /** The promise of an async function that awaits the program's. Nothing else may wait for it: a trace ends where promises fork. */
  call(): Promise<void> | undefined;
  /** The node goes on without it. */
  giveUp(): void;
}

// Far deeper than usual chains of `await`.
/** Functions between `node.close()` and the handler or job that awaits it. Beyond them, the node waits for that one until its limit. */
const MAX_TRACE_FRAMES = 200;

/** Counts for the whole process: a handler of one node may close another. */
let marks = 0;

export class Work {
  readonly name: string;
  readonly ended: Promise<void>;
  readonly #source: WorkSource;
  #mark: string | undefined;

  constructor(source: WorkSource) {
    this.name = source.name;
    this.ended = source.ended;
    this.#source = source;
  }

  giveUp(): void {
    this.#source.giveUp();
  }

  /** Those of `all` that await the async function which calls this. That function must have passed an `await`. */
  static awaitingCaller(all: readonly Work[]): Work[] {
    for (const work of all) work.#putMark();
    const names = namesInTrace();
    return all.filter((work) => names.has(work.#mark));
  }

  #putMark(): void {
    const call = this.#source.call();
    if (this.#mark !== undefined || call === undefined) return;
    this.#mark = `hearsay_work_${++marks}`;
    const mark = async (): Promise<void> => {
      await call;
    };
    void Object.defineProperty(mark, "name", { value: this.#mark })();
  }
}

interface Frame {
  getFunctionName(): string | null;
}

/** Reads V8's frames, since source maps and test runners rewrite the text of a trace. Other engines give no names. */
function namesInTrace(): ReadonlySet<unknown> {
  const limit: unknown = Reflect.get(Error, "stackTraceLimit");
  const prepare: unknown = Reflect.get(Error, "prepareStackTrace");
  if (limit === undefined) return new Set();
  Reflect.set(Error, "stackTraceLimit", MAX_TRACE_FRAMES);
  Reflect.set(Error, "prepareStackTrace", (_: unknown, frames: readonly Frame[]) => {
    return frames.map((frame) => frame.getFunctionName());
  });
  try {
    const names: unknown = Reflect.get(new Error("not thrown"), "stack");
    return new Set(Array.isArray(names) ? names : []);
  } finally {
    Reflect.set(Error, "stackTraceLimit", limit);
    Reflect.set(Error, "prepareStackTrace", prepare);
  }
}
