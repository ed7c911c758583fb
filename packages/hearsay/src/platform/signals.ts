/**
 * Closes the nodes with the option `closeOnSignals` at SIGTERM and SIGINT, and then lets the signal do what it does without them.
 *
 *     first signal ──▶ all nodes close ──▶ nothing else is open ───────▶ the process ends by itself
 *          │                         └───▶ a server or a timer is open ─▶ the signal ends the process
 *          └─ second signal ───────────────────────────────────────────▶ the signal ends the process
 *
 * A program with a listener of its own for the signal ends its process itself.
 * @module
 */

const SIGNALS = { SIGINT: 2, SIGTERM: 15 } as const;
type Signal = keyof typeof SIGNALS;
const NAMES = Object.keys(SIGNALS) as Signal[];

/**
 * One Ctrl-C arrives twice under `npm start`: from the terminal, and from npm. A signal within this
 * time is the same one. Less than a person needs to press it again on purpose.
 */
const ECHO_MS = 250;
/**
 * How long a process may take to end by itself after its last node, so that logs are written and
 * `exit` is emitted. Too short to be noticed.
 */
const LINGER_MS = 100;
/**
 * That time is split into timers, so that a paused process still gets the turns of the event loop
 * that closing needs. Closing takes fewer.
 */
const LINGER_STEPS = 10;

/** A program may load the library twice, by `import` and by `require`. Each copy would take the other's listener for the program's. */
const SHARED = Symbol.for("hearsay.signals");

/** Calls `close` at a signal. The node calls the returned function when it has ended, for whatever reason. */
export function closeOnSignals(close: () => void): () => void {
  const shared = globalThis as { [SHARED]?: Pick<Signals, "add"> };
  return (shared[SHARED] ??= new Signals()).add(close);
}

class Signals {
  readonly #nodes = new Set<() => void>();
  #first: { readonly signal: Signal; readonly at: number; readonly isOurs: boolean } | undefined;

  add(close: () => void): () => void {
    // First in line: a listener added with `once` is gone when it has run.
    if (this.#nodes.size === 0)
      for (const name of NAMES) process.prependListener(name, this.#onSignal);
    this.#nodes.add(close);
    if (this.#first !== undefined) process.nextTick(close);
    return () => {
      if (this.#nodes.delete(close) && this.#nodes.size === 0) this.#end();
    };
  }

  readonly #onSignal = (name: NodeJS.Signals): void => {
    const signal = name as Signal;
    const at = performance.now();
    const isOurs = process.listenerCount(signal) - observers() <= 1;
    if (this.#first === undefined) {
      this.#first = { signal, at, isOurs };
      for (const close of this.#nodes) close();
    } else if (isOurs && at - this.#first.at > ECHO_MS) this.#raise(signal);
  };

  #end(): void {
    const first = this.#first;
    this.#first = undefined;
    this.#unlisten();
    if (first?.isOurs === true) this.#linger(first.signal, LINGER_STEPS);
  }

  #linger(signal: Signal, steps: number): void {
    if (steps === 0) return this.#raise(signal);
    setTimeout(() => this.#linger(signal, steps - 1), LINGER_MS / LINGER_STEPS).unref();
  }

  #raise(signal: Signal): void {
    this.#unlisten();
    process.kill(process.pid, signal);
    // The system does not end the first process of a container by a signal.
    setTimeout(() => process.exit(128 + SIGNALS[signal]), LINGER_MS);
  }

  #unlisten(): void {
    for (const name of NAMES) process.off(name, this.#onSignal);
  }
}

/** Listeners of the package signal-exit, versions 4 and 3, which many programs load. They end the process only if no other listens. */
function observers(): number {
  const emitters = [
    Reflect.get(globalThis, Symbol.for("signal-exit emitter")),
    Reflect.get(process, "__signal_exit_emitter__"),
  ] as readonly ({ readonly count?: number } | undefined)[];
  return emitters.reduce((sum, emitter) => sum + (emitter?.count ?? 0), 0);
}
