/**
 * Handles `process.exit()` after a signal that the program handles itself, while nodes are still open.
 *
 * Hocuspocus, moleculer, Next.js and Nitro end their own signal handlers with `process.exit()`, and some of them offer no hook before
 * it. If an adapter has announced such a framework, or the program uses the shared node, the exit waits until the nodes have
 * closed. Any other program gets a warning.
 * @see docs/decisions/0082-adapters-observe-their-frameworks.md
 * @module
 */

/** `@hearsay/adapters` sets this global to `true`. */
const FRAMEWORK_EXITS = Symbol.for("hearsay.framework-exits");
/** `@hearsay/adapters` keeps a set under this name: the frameworks whose signal handlers finish running requests, and then exit. */
const DRAINING_FRAMEWORKS = Symbol.for("hearsay.draining-frameworks");

/** Success, SIGINT and SIGTERM. Any other status reports a failure, and such an exit is never postponed. */
const ORDERLY_STATUSES: ReadonlySet<number> = new Set([0, 130, 143]);

export interface OpenNodes {
  count(): number;
  closeAll(): void;
}

/** Whether requests may still need the shared node after a signal. */
export function hasDrainingFramework(): boolean {
  const frameworks = Reflect.get(globalThis, DRAINING_FRAMEWORKS) as Set<unknown> | undefined;
  return frameworks !== undefined && frameworks.size > 0;
}

export class ProgramExit {
  readonly #nodes: OpenNodes;
  #isExpected = false;
  #hasReplacedExit = false;
  #postponed: (() => void) | undefined;

  constructor(nodes: OpenNodes) {
    this.#nodes = nodes;
  }

  get isPostponed(): boolean {
    return this.#postponed !== undefined;
  }

  /** Called when the program's own listener receives a signal. */
  expect(): void {
    if (this.#isExpected) return;
    this.#isExpected = true;
    process.once("exit", () => this.#warnOfOpenNodes());
    if (Reflect.get(globalThis, FRAMEWORK_EXITS) === true) this.postpone();
  }

  /** Called when the last node has closed. */
  resume(): void {
    // Warnings about the shutdown are printed first.
    if (this.#postponed !== undefined) setImmediate(this.#postponed);
  }

  /** From now on, an orderly `process.exit()` closes the nodes first. */
  postpone(): void {
    if (this.#hasReplacedExit) return;
    this.#hasReplacedExit = true;
    const exit = process.exit.bind(process);
    const postpone = (code?: number | string | null): void => {
      const status = code ?? process.exitCode ?? 0;
      if (this.#nodes.count() === 0 || !ORDERLY_STATUSES.has(Number(status))) exit(status);
      this.#postponed ??= () => exit(status);
      this.#nodes.closeAll();
    };
    process.exit = postpone as typeof process.exit;
  }

  #warnOfOpenNodes(): void {
    if (this.#nodes.count() === 0) return;
    const message =
      "the process exits before its node has closed, so the other members will report a failure: " +
      "in your signal handler or your framework's shutdown hook, await node.close() or sharedNode().close()";
    const warning = Object.assign(new Error(message), {
      name: "HearsayWarning",
      code: "ERR_STATE",
    });
    // `process.emitWarning()` would wait for a tick that never comes.
    process.emit("warning", warning);
  }
}
