/**
 * Manages the hooks registered with `node.onClose`, which shut down parts of a program, such as
 * adapters and servers, together with its node.
 * @module
 */
import { HearsayError, LazyMap, LazySet, optionError } from "../../core/kernel/index.ts";
import { noop } from "../../runtime/noop.ts";
import type { Work } from "../../runtime/calls/work.ts";

/**
 * Marks a hook as registered by hearsay or an adapter, and describes the hook's component to the
 * automatic shutdown.
 */
export interface LibraryHook {
  /** Whether the component serves the program's requests. */
  readonly isAdapter?: boolean;
  drain?(): void;
  /**
   * Whether exiting without running this hook would lose work that the node does not know about.
   */
  hasWork?(): boolean;
  /**
   * Whether the hook would end subscriptions or connections, for which the program may be waiting.
   */
  hasClients?(): boolean;
}

interface CloseHook {
  readonly name: string;
  readonly end: () => unknown;
  /** This is `undefined` for a hook that the program has registered. */
  readonly library: LibraryHook | undefined;
}

// Only a program that leaks hooks reaches this limit.
/**
 * The number of functions registered with `node.onClose`. Further functions are refused with
 * `ERR_QUEUE_FULL`.
 */
const MAX_CLOSING_PARTS = 65_536;

export class CloseHooks {
  readonly #hooks = new LazySet<CloseHook>();
  readonly #running = new LazyMap<CloseHook, Work>();
  readonly #threw: (what: string, error: unknown) => void;
  #isClosing = false;
  #isDraining = false;
  #isRunningProgramHooks = false;

  constructor(threw: (what: string, error: unknown) => void) {
    this.#threw = threw;
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  add(name: string, end: () => unknown, library?: LibraryHook): () => void {
    if (typeof name !== "string" || name === "") throw optionError("name", "a string", name);
    if (typeof end !== "function") throw optionError("end", "a function", end);
    if (this.#hooks.size >= MAX_CLOSING_PARTS) {
      const message = `onClose already has ${MAX_CLOSING_PARTS} hooks: remove those that you no longer need`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const hook = { name, end, library };
    this.#hooks.add(hook);
    if (this.#isDraining) library?.drain?.();
    // A hook that is added during the shutdown runs too, after this call has returned.
    if (this.#isClosing)
      void Promise.resolve().then(() => this.#hooks.has(hook) && this.#end(hook));
    return () => void this.#hooks.delete(hook);
  }

  /** Whether any of the program's own hooks has not finished yet. */
  get hasProgramHooks(): boolean {
    return [...this.#hooks, ...this.#running.keys()].some(({ library }) => library === undefined);
  }

  get hasClients(): boolean {
    return [...this.#hooks].some(({ library }) => library?.hasClients?.() === true);
  }

  /** The name of a hook that an exit must not skip or interrupt. */
  get unfinished(): string | undefined {
    const needed = [...this.#hooks].filter(
      ({ library }) => !library || library.hasWork?.() === true,
    );
    return [...this.#running.keys(), ...needed][0]?.name;
  }

  drain(): void {
    this.#isDraining = true;
    for (const { library } of this.#hooks) library?.drain?.();
  }

  /**
   * Runs the program's own hooks before the node closes. If `endEach` starts in the meantime, it
   * runs the remaining hooks instead.
   */
  async endProgramHooks(): Promise<void> {
    if (this.#isRunningProgramHooks) return;
    this.#isRunningProgramHooks = true;
    for (const hook of [...this.#hooks].toReversed()) {
      if (!this.#isClosing && !hook.library && this.#hooks.has(hook)) await this.#end(hook).ended;
    }
    this.#isRunningProgramHooks = false;
  }

  /**
   * Starts one hook per iteration, in reverse order of registration, because a later component may
   * depend on earlier ones.
   * @param beforeAdapters an additional hook, which runs before the first adapter closes or, if
   * there is no adapter, after the program's hooks
   */
  *endEach(beforeAdapters?: () => Promise<void>): Generator<Work, void> {
    this.#isClosing = true;
    const hooks = [...this.#hooks].toReversed();
    if (beforeAdapters !== undefined) {
      const hook = { name: "the HTTP servers", end: beforeAdapters, library: {} };
      const first = hooks.findIndex(({ library }) => library?.isAdapter === true);
      hooks.splice(
        first === -1 ? hooks.findLastIndex(({ library }) => !library) + 1 : first,
        0,
        hook,
      );
      this.#hooks.add(hook);
    }
    yield* Array.from(this.#running.values());
    for (const hook of hooks) {
      if (this.#hooks.has(hook)) yield this.#end(hook);
    }
  }

  #end(hook: CloseHook): Work {
    const { name, end } = hook;
    const { promise: ended, resolve: finish } = Promise.withResolvers<void>();
    const work = { name: `part ${JSON.stringify(name)}`, ended, giveUp: noop };
    const run = async (): Promise<void> => {
      try {
        await end();
      } catch (error) {
        this.#threw(`the end of ${name}`, error);
      } finally {
        this.#running.delete(hook);
        finish();
      }
    };
    this.#hooks.delete(hook);
    this.#running.set(hook, work);
    void run();
    return work;
  }
}
