/**
 * Closes the nodes of this process at SIGTERM and SIGINT, and then lets the signal terminate the process.
 *
 *     signal ─┬─ the program has a listener ──▶ only nodes with `closeOnSignals: true` close; the program decides when to exit
 *             │                                 (the shared node first waits for the program's HTTP servers)
 *             └─ it has none ──▶ all nodes close ──▶ the signal is raised again, without our listener
 *                                      └─ a second signal terminates the process at once
 *
 * A framework such as NestJS handles the signal, removes its listener, and raises the signal again. That signal takes the lower path.
 * @see docs/guides/shutdown.md
 * @module
 */
import { hasDrainingFramework, ProgramExit } from "./program-exit.ts";
import type { ServerDrain } from "./server-drain.ts";

const SIGNALS = { SIGINT: 2, SIGTERM: 15 } as const;
type Signal = keyof typeof SIGNALS;
const NAMES = Object.keys(SIGNALS) as Signal[];

/** Under `npm start`, one Ctrl-C arrives twice: from the terminal and from npm. Signals within this time count as one. */
const ECHO_MS = 250;
/** How long a process with `closeOnSignals: true` may take to exit by itself after its last node has closed. */
const LINGER_MS = 100;
/** That time is split into timers, so that a paused process still gets enough event-loop iterations to exit. */
const LINGER_STEPS = 10;

/** A program may load the library twice, by `import` and by `require`. Each copy would take the other's listener for the program's. */
const SHARED = Symbol.for("hearsay.signals");

interface ListeningNode {
  readonly close: () => void;
  /** Whether the node stays open at a signal for which the program has a listener. */
  readonly isByDefault: boolean;
  /** Only the shared node has one. */
  readonly drain: ServerDrain | undefined;
  isClosing: boolean;
}

/** A signal that would have terminated the process, and that is raised again when all nodes have closed. */
interface Termination {
  readonly signal: Signal;
  readonly at: number;
  /** Whether the exit status must be that of the signal. Otherwise the process may exit by itself first. */
  readonly keepsStatus: boolean;
}

/**
 * Calls `close` at a signal. The node calls the returned function when it has stopped, for whatever reason.
 * @param isByDefault whether the node stays open at a signal for which the program has a listener
 */
export function closeOnSignals(close: () => void, isByDefault = false): () => void {
  return processSignals().add(close, isByDefault);
}

/** For the node of `sharedNode()`. It closes at every signal, after a framework or the program's listener has finished its requests. */
export function closeSharedNodeOnSignals(
  close: (timeoutMs: number) => void,
  drain: ServerDrain,
): () => void {
  const remove = processSignals().add(() => close(drain.leftMs), false, drain);
  return () => {
    drain.end();
    remove();
  };
}

function processSignals(): Pick<Signals, "add"> {
  return ((globalThis as { [SHARED]?: Pick<Signals, "add"> })[SHARED] ??= new Signals());
}

class Signals {
  readonly #nodes = new Set<ListeningNode>();
  /** Signals that lost a listener in this tick. A `once` listener that ran before ours is no longer counted. */
  readonly #justRemoved = new Set<Signal>();
  readonly #exit = new ProgramExit({
    count: () => this.#nodes.size,
    closeAll: () => this.#nodes.forEach((node) => closeOnce(node)),
  });
  #isListening = false;
  /** The last signal that the program handled, and may raise again. */
  #handled: Signal | undefined;
  #termination: Termination | undefined;

  /** A copy of version 0.3 passes only `close`. */
  add(close: () => void, isByDefault = false, drain?: ServerDrain): () => void {
    const node = {
      close,
      drain,
      isClosing: false,
      // An adapter may announce its framework after the node has started.
      get isByDefault(): boolean {
        return isByDefault || (drain !== undefined && hasDrainingFramework());
      },
    };
    const isLate = !node.isByDefault && [...this.#nodes].some(({ isClosing }) => isClosing);
    const isExiting = this.#termination !== undefined || this.#exit.isPostponed;
    if (isLate || isExiting) process.nextTick(closeOnce, node);
    this.#nodes.add(node);
    this.#listen();
    return () => {
      if (this.#nodes.delete(node) && this.#nodes.size === 0) this.#afterLastNode();
    };
  }

  readonly #onSignal = (name: NodeJS.Signals): void => {
    const signal = name as Signal;
    if (this.#justRemoved.has(signal) || process.listenerCount(signal) - observers() > 1) {
      this.#leaveToProgram(signal);
    } else if (this.#termination === undefined) this.#terminate(signal);
    else if (performance.now() - this.#termination.at > ECHO_MS) this.#raise(signal);
  };

  #leaveToProgram(signal: Signal): void {
    this.#handled = signal;
    this.#exit.expect();
    for (const node of this.#nodes) {
      if (node.isByDefault) continue;
      // A program that only uses adapters does not know its node, and exits without closing it.
      if (node.drain !== undefined) this.#exit.postpone();
      if (node.drain?.wait(() => closeOnce(node)) !== true) closeOnce(node);
    }
    // Some libraries terminate the process only if theirs is the only listener, so ours is absent while they run.
    if (process.listenerCount(signal) === 1) return;
    process.off(signal, this.#onSignal);
    process.nextTick(() => this.#attach(signal));
  }

  readonly #onRemoved = (name: string | symbol, listener: unknown): void => {
    if (!Object.hasOwn(SIGNALS, name) || listener === this.#onSignal) return;
    const signal = name as Signal;
    this.#justRemoved.add(signal);
    process.nextTick(() => this.#justRemoved.delete(signal));
    // Without any listener, a signal that is raised now would terminate the process before its nodes have closed.
    if (process.listenerCount(signal) === 0) this.#attach(signal);
  };

  #terminate(signal: Signal): void {
    const nodes = [...this.#nodes];
    const keepsStatus = this.#handled !== undefined || nodes.some((node) => node.isByDefault);
    this.#termination = { signal, at: performance.now(), keepsStatus };
    if (nodes.length === 0) return this.#raise(signal);
    if (keepsStatus) this.#keepStatus(signal);
    for (const node of nodes) {
      // The drain of a copy of version 0.4 lacks this method.
      node.drain?.expectTermination?.();
      closeOnce(node);
    }
  }

  /**
   * The program keeps running while its nodes close, and does not expect that calls such as `ready()` now reject.
   * Its failure must neither interrupt the graceful leave nor change the exit status.
   */
  #keepStatus(signal: Signal): void {
    process.on("uncaughtException", (error: unknown) => {
      const isExpected = (error as { code?: unknown } | null)?.code === "ERR_STATE";
      if (isExpected || process.listenerCount("uncaughtException") > 1) return;
      process.emitWarning(error instanceof Error ? error : `uncaught during shutdown: ${error}`);
    });
    process.once("exit", () => {
      process.exitCode = 128 + SIGNALS[signal];
      this.#raise(signal);
    });
  }

  #afterLastNode(): void {
    this.#exit.resume();
    const [termination, handled] = [this.#termination, this.#handled];
    if (termination?.keepsStatus === true) {
      // Warnings about the shutdown are printed first.
      setImmediate(() => this.#raise(termination.signal));
    } else if (termination !== undefined) this.#linger(termination.signal, LINGER_STEPS);
    else if (handled !== undefined && process.listenerCount(handled) === 1) {
      // Node.js drops a pending signal with its last listener, and does not wait for one when the event loop is empty.
      // The program may be raising the signal again, so the listener stays, and the loop gets one more iteration.
      process.once("beforeExit", () => setImmediate(() => {}));
    } else this.#unlisten();
  }

  #linger(signal: Signal, steps: number): void {
    if (steps === 0) return this.#raise(signal);
    setTimeout(() => this.#linger(signal, steps - 1), LINGER_MS / LINGER_STEPS).unref();
  }

  #raise(signal: Signal): void {
    this.#unlisten();
    // The kernel does not terminate PID 1, the first process of a container, by a signal.
    setTimeout(() => process.exit(128 + SIGNALS[signal]), LINGER_MS);
    process.kill(process.pid, signal);
  }

  #listen(): void {
    if (!this.#isListening) process.on("removeListener", this.#onRemoved);
    this.#isListening = true;
    for (const name of NAMES) this.#attach(name);
  }

  /** Our listener runs first, so that it can count the program's listeners before they remove themselves. */
  #attach(signal: Signal): void {
    if (!this.#isListening || process.listeners(signal).includes(this.#onSignal)) return;
    process.prependListener(signal, this.#onSignal);
  }

  #unlisten(): void {
    this.#isListening = false;
    this.#handled = undefined;
    process.off("removeListener", this.#onRemoved);
    for (const name of NAMES) process.off(name, this.#onSignal);
  }
}

function closeOnce(node: ListeningNode): void {
  if (node.isClosing) return;
  node.isClosing = true;
  node.close();
}

/** Counts the listeners of signal-exit 4 and 3. Their callbacks expect the process to exit at once, so they run after the nodes close. */
function observers(): number {
  const emitters = [
    Reflect.get(globalThis, Symbol.for("signal-exit emitter")),
    Reflect.get(process, "__signal_exit_emitter__"),
  ] as readonly ({ readonly count?: number } | undefined)[];
  return emitters.reduce((sum, emitter) => sum + (emitter?.count ?? 0), 0);
}
