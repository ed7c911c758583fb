/**
 * The automatic shutdown: everything that hearsay does on SIGTERM and SIGINT. A node with
 * `closeOnSignals: false` does not use this module.
 *
 *     signal ─┬─ the program has no listener
 *             │    └─▶ HTTP servers stop ──▶ all nodes close ──▶ the signal is raised again
 *             │
 *             └─ the program has a listener
 *                  ├─ no `closeOnSignals` ──▶ the node hands over its data, and stays open
 *                  ├─ `closeOnSignals: true` ──▶ the node closes
 *                  └─ shared node ──▶ it drains, and closes when the process has nothing else to do
 *
 * A framework such as NestJS handles the signal, removes its listener, and raises the signal again.
 * The second signal takes the upper path.
 * @see docs/advanced/shutdown.md; docs/internals/lifecycle.md#draining
 * @module
 */
import type { ManagedNode } from "../host/managed-node.ts";
import { HttpServers } from "./http-servers.ts";

const SIGNALS = { SIGINT: 2, SIGTERM: 15 } as const;
type Signal = keyof typeof SIGNALS;
const NAMES = Object.keys(SIGNALS) as Signal[];

/**
 * Under `npm start`, one Ctrl-C arrives twice: from the terminal and from npm. Signals within this
 * time count as one.
 */
const ECHO_MS = 250;
/**
 * How long a process with `closeOnSignals: true` may take to exit by itself after its last node has
 * closed.
 */
const LINGER_MS = 100;
/**
 * `LINGER_MS` is split into this many timers, so that a paused process still gets enough event-loop
 * iterations to exit.
 */
const LINGER_STEPS = 10;

/**
 * How often to check whether a postponed exit can proceed, and whether a draining node should
 * close.
 */
const REVIEW_MS = 10;
/**
 * The fraction of `closeTimeoutMs` that in-flight HTTP requests get when the process is about to
 * exit.
 */
const REQUESTS_SHARE = 3 / 8;
/**
 * The fraction of `closeTimeoutMs` that makes one period. After each period, a draining node checks
 * whether the program is waiting for the node to close.
 */
const PERIOD_SHARE = 5 / 8;
/**
 * After this many periods without activity (30 s by default), a program that may still be serving
 * is assumed to be waiting for its node to close.
 */
const IDLE_PERIODS = 6;

/**
 * The exit statuses for success, SIGINT and SIGTERM. Any other status reports a failure, and such
 * an exit is never postponed.
 */
const ORDERLY_STATUSES: ReadonlySet<number> = new Set([0, 130, 143]);

/**
 * The key of the global that all copies of the library share. A program may load the library twice,
 * by `import` and by `require`, and each copy would otherwise mistake the other copy's signal
 * listener for the program's. Change the key if `add` changes, because the copies may be of
 * different versions.
 */
const SHARED = Symbol.for("hearsay.shutdown");
/**
 * `@hearsay/adapters` sets this global to `true` if a framework's signal handler may end with
 * `process.exit()`.
 */
const FRAMEWORK_EXITS = Symbol.for("hearsay.framework-exits");
/**
 * Under this key, `@hearsay/adapters` keeps the set of frameworks whose signal handlers finish the
 * in-flight requests and then exit.
 */
const DRAINING_FRAMEWORKS = Symbol.for("hearsay.draining-frameworks");

interface ListeningNode {
  readonly node: ManagedNode;
  /** What the node does on a signal that the program handles. */
  readonly reaction: "stay" | "close" | "drain";
  phase: "open" | "draining" | "closing";
  timer?: NodeJS.Timeout;
}

/**
 * A signal that would have terminated the process, and that is raised again when all nodes have
 * closed.
 */
interface Termination {
  readonly signal: Signal;
  readonly at: number;
  /**
   * Whether the exit status must be that of the signal. Otherwise the process may exit by itself
   * first.
   */
  readonly keepsStatus: boolean;
}

/**
 * Closes a node at a signal. The node calls the returned function when it has stopped, for whatever
 * reason.
 * @param isByDefault whether the node stays open at a signal for which the program has a listener
 * @param isShared whether `sharedNode()` has created the node
 */
export function closeOnSignals(
  node: ManagedNode,
  isByDefault = false,
  isShared = false,
): () => void {
  const globals = globalThis as { [SHARED]?: Pick<AutomaticShutdown, "add"> };
  const shutdown = (globals[SHARED] ??= new AutomaticShutdown());
  const reaction = isShared ? "drain" : isByDefault ? "stay" : "close";
  return shutdown.add(node, reaction);
}

class AutomaticShutdown {
  readonly #nodes = new Set<ListeningNode>();
  readonly #servers = new HttpServers();
  /**
   * Signals that lost a listener in this tick. A `once` listener that ran before ours is no longer
   * counted.
   */
  readonly #justRemoved = new Set<Signal>();
  #isListening = false;
  #hasReplacedExit = false;
  #reportsUncaught = false;
  /** The last signal that the program handled. The program may raise it again. */
  #handled: Signal | undefined;
  #termination: Termination | undefined;
  /**
   * Exits with the status of the first `process.exit()` call, if no node has unfinished work or the
   * deadline has passed.
   */
  #postponedExit: (() => void) | undefined;

  add(node: ManagedNode, reaction: ListeningNode["reaction"]): () => void {
    const listening: ListeningNode = { node, reaction, phase: "open" };
    if (this.#isExiting) process.nextTick(() => this.#closeForExit(listening));
    else if ([...this.#nodes].some(({ phase }) => phase !== "open")) {
      process.nextTick(() => this.#react(listening));
    }
    this.#nodes.add(listening);
    this.#listen();
    return () => {
      listening.phase = "closing";
      clearInterval(listening.timer);
      if (this.#nodes.delete(listening) && this.#nodes.size === 0) this.#afterLastNode();
    };
  }

  get #isExiting(): boolean {
    return this.#termination !== undefined || this.#postponedExit !== undefined;
  }

  readonly #onSignal = (name: NodeJS.Signals): void => {
    const signal = name as Signal;
    if (this.#justRemoved.has(signal) || process.listenerCount(signal) - observers() > 1) {
      this.#leaveToProgram(signal);
    } else if (this.#termination === undefined) this.#terminate(signal);
    else if (performance.now() - this.#termination.at > ECHO_MS) this.#raise(signal);
  };

  #leaveToProgram(signal: Signal): void {
    if (this.#handled === undefined) process.once("exit", () => this.#warnOfOpenNodes());
    this.#handled = signal;
    if (Reflect.get(globalThis, FRAMEWORK_EXITS) === true) this.#replaceExit();
    for (const listening of this.#nodes) this.#react(listening);
    // Some libraries terminate the process only if their listener is the only one, so we remove our
    // listener while theirs run.
    if (process.listenerCount(signal) === 1) return;
    process.off(signal, this.#onSignal);
    process.nextTick(() => this.#attach(signal));
  }

  #react(listening: ListeningNode): void {
    const { reaction, phase, node } = listening;
    if (phase !== "open") return;
    if (reaction === "stay") return node.handOverData?.();
    if (reaction !== "drain") return closeOnce(listening);
    // A program that only uses adapters has no reference to its node, and exits without closing it.
    this.#replaceExit();
    this.#servers.expectClose();
    listening.phase = "draining";
    const review = this.#reviewOf(listening);
    listening.timer = setInterval(review, REVIEW_MS).unref();
    review();
    if (listening.phase === "draining") node.drain();
  }

  /**
   * Returns the periodic check of a draining node. A draining node closes on `beforeExit`. That
   * event never comes if the program releases its own resources only when the node closes, so the
   * check detects such programs.
   */
  #reviewOf(listening: ListeningNode): () => void {
    const { node } = listening;
    const [servers, signalledAt] = [this.#servers, performance.now()];
    const periodMs = PERIOD_SHARE * node.closeTimeoutMs;
    let [periodAt, requests, idlePeriods, hasHooks] = [signalledAt, servers.requests, 0, false];
    node.endPeriod();
    return () => {
      // A draining framework exits by itself, and may wait for messages without a pending call.
      if (hasDrainingFramework()) return;
      node.unref();
      const now = performance.now();
      hasHooks ||= node.hasProgramHooks();
      // Platforms count their grace period from the signal, so the time already spent waiting is
      // deducted from the timeout of `close()`.
      const waitedMs = Math.min(now - signalledAt, periodMs);
      if (hasHooks && !servers.isOpen) return closeOnce(listening, waitedMs);
      if (now - periodAt < periodMs) return;
      // One of the hooks may close the servers.
      if (hasHooks) node.runProgramHooks();
      const { hasLastingWait, hasNewWait } = node.endPeriod();
      const isIdle = requests === servers.requests && (hasLastingWait || !hasNewWait);
      [periodAt, requests, idlePeriods] = [now, servers.requests, isIdle ? idlePeriods + 1 : 0];
      if (servers.isBusy) return;
      const isLongIdle = idlePeriods >= IDLE_PERIODS;
      // The node's own SQL statements keep the connections of a pool open, and these keep the
      // process alive.
      const isStuck = servers.isListening
        ? hasLastingWait && isLongIdle
        : hasLastingWait || (node.hasDatabase && isLongIdle);
      if (isStuck) this.#closeForExit(listening);
    };
  }

  /** Replaces `process.exit()`, so that an orderly exit waits while a node has unfinished work. */
  #replaceExit(): void {
    if (this.#hasReplacedExit) return;
    this.#hasReplacedExit = true;
    const exit = process.exit.bind(process);
    const replacement = (code?: number | string | null): void => {
      if (this.#postponedExit !== undefined) return this.#postponedExit();
      const status = code ?? process.exitCode ?? 0;
      if (!ORDERLY_STATUSES.has(Number(status))) exit(status);
      for (const { node } of this.#nodes) node.drain();
      const unfinished = this.#unfinished();
      if (unfinished === undefined) exit(status);
      else this.#postpone(() => exit(status), unfinished);
    };
    process.exit = replacement as typeof process.exit;
  }

  #postpone(exit: () => void, unfinished: string): void {
    const limitMs = Math.max(...Array.from(this.#nodes, ({ node }) => node.closeTimeoutMs));
    // Later calls check the time too, because a loop around `process.exit()` may block all timers.
    const endsAt = performance.now() + limitMs + LINGER_MS;
    this.#postponedExit = () => {
      if (this.#unfinished() === undefined || performance.now() >= endsAt) exit();
    };
    setInterval(this.#postponedExit, REVIEW_MS);
    this.#reportUncaught();
    warn(
      `process.exit() returns and takes effect later, because the node must first finish ${unfinished}`,
    );
    for (const listening of this.#nodes) this.#closeForExit(listening);
  }

  #unfinished(): string | undefined {
    return Array.from(this.#nodes, ({ node }) => node.unfinished()).find(Boolean);
  }

  #warnOfOpenNodes(): void {
    if (this.#postponedExit !== undefined || this.#unfinished() === undefined) return;
    warn(
      "the process exits before its node has closed, so the other members will report a failure",
    );
  }

  /**
   * Stops the HTTP servers and closes the node. The process keeps running only so that the node can
   * close, and no request may reach a closed node in that time.
   */
  #closeForExit(listening: ListeningNode): void {
    const [{ node }, servers, from] = [listening, this.#servers, performance.now()];
    if (listening.phase === "closing") return;
    const limitMs = REQUESTS_SHARE * node.closeTimeoutMs;
    const stop = (): Promise<void> => {
      const hasHooks = [...this.#nodes].some((one) => one.node.hasProgramHooks());
      return servers.stop(limitMs, !hasHooks);
    };
    // The program's hooks may stop the servers in their own way.
    if (node.hasProgramHooks() || !servers.mayReceive) return closeOnce(listening, 0, stop);
    node.drain();
    void stop().then(() => closeOnce(listening, Math.min(performance.now() - from, limitMs)));
  }

  readonly #onRemoved = (name: string | symbol, listener: unknown): void => {
    if (!Object.hasOwn(SIGNALS, name) || listener === this.#onSignal) return;
    const signal = name as Signal;
    this.#justRemoved.add(signal);
    process.nextTick(() => this.#justRemoved.delete(signal));
    // Without any listener, a signal that is raised now would terminate the process before its
    // nodes have closed.
    if (process.listenerCount(signal) === 0) this.#attach(signal);
  };

  #terminate(signal: Signal): void {
    const nodes = [...this.#nodes];
    const keepsStatus =
      this.#handled !== undefined || nodes.some(({ reaction }) => reaction === "stay");
    this.#termination = { signal, at: performance.now(), keepsStatus };
    if (nodes.length === 0) return this.#raise(signal);
    this.#reportUncaught();
    if (keepsStatus) this.#keepStatus(signal);
    for (const listening of nodes) this.#closeForExit(listening);
  }

  #keepStatus(signal: Signal): void {
    process.once("exit", () => {
      process.exitCode = 128 + SIGNALS[signal];
      this.#raise(signal);
    });
  }

  /**
   * The program keeps running while its nodes close, and does not expect calls such as `ready()` to
   * reject. An uncaught exception in that time must neither interrupt the graceful leave nor change
   * the exit status.
   */
  #reportUncaught(): void {
    if (this.#reportsUncaught) return;
    this.#reportsUncaught = true;
    process.on("uncaughtException", (error: unknown) => {
      const isExpected = (error as { code?: unknown } | null)?.code === "ERR_STATE";
      if (isExpected || process.listenerCount("uncaughtException") > 1) return;
      process.emitWarning(error instanceof Error ? error : `uncaught during shutdown: ${error}`);
    });
  }

  #afterLastNode(): void {
    if (this.#postponedExit !== undefined) return;
    const [termination, handled] = [this.#termination, this.#handled];
    if (termination !== undefined && (termination.keepsStatus || this.#servers.hasClosedAny)) {
      // Defer the signal, so that warnings about the shutdown are printed first.
      setImmediate(() => this.#raise(termination.signal));
    } else if (termination !== undefined) this.#linger(termination.signal, LINGER_STEPS);
    else if (handled !== undefined && process.listenerCount(handled) === 1) {
      // Node.js drops a pending signal when its last listener is removed, and does not wait for a
      // signal when the event loop is empty. The program may be raising the signal again, so we
      // keep our listener and give the loop one more iteration.
      process.once("beforeExit", () => setImmediate(() => {}));
    } else this.#unlisten();
  }

  #linger(signal: Signal, steps: number): void {
    if (steps === 0) return this.#raise(signal);
    setTimeout(() => this.#linger(signal, steps - 1), LINGER_MS / LINGER_STEPS).unref();
  }

  #raise(signal: Signal): void {
    this.#unlisten();
    // Exit explicitly as a fallback, because the kernel does not let a signal terminate PID 1, the
    // first process of a container.
    setTimeout(() => process.exit(128 + SIGNALS[signal]), LINGER_MS);
    process.kill(process.pid, signal);
  }

  #listen(): void {
    if (!this.#isListening) {
      process.on("removeListener", this.#onRemoved);
      this.#servers.watch();
    }
    this.#isListening = true;
    for (const name of NAMES) this.#attach(name);
  }

  /**
   * Our listener runs first, so that it can count the program's listeners before they remove
   * themselves.
   */
  #attach(signal: Signal): void {
    if (!this.#isListening || process.listeners(signal).includes(this.#onSignal)) return;
    process.prependListener(signal, this.#onSignal);
  }

  #unlisten(): void {
    this.#isListening = false;
    this.#handled = undefined;
    process.off("removeListener", this.#onRemoved);
    if (!this.#isExiting) this.#servers.unwatch();
    for (const name of NAMES) process.off(name, this.#onSignal);
  }
}

/** @param spentMs the part of `closeTimeoutMs` that has already elapsed */
function closeOnce(
  listening: ListeningNode,
  spentMs = 0,
  beforeAdapters?: () => Promise<void>,
): void {
  const { node, phase, timer } = listening;
  if (phase === "closing") return;
  listening.phase = "closing";
  clearInterval(timer);
  node.close(Math.round(node.closeTimeoutMs - spentMs), beforeAdapters);
}

function hasDrainingFramework(): boolean {
  const frameworks = Reflect.get(globalThis, DRAINING_FRAMEWORKS) as Set<unknown> | undefined;
  return frameworks !== undefined && frameworks.size > 0;
}

function warn(what: string): void {
  const advice =
    "In your signal handler or your framework's shutdown hook, stop serving, and then await node.close() or await sharedNode().close()";
  const details = { name: "HearsayWarning", code: "ERR_STATE" };
  // `process.emitWarning()` would wait for the next tick, which may never come.
  process.emit("warning", Object.assign(new Error(`${what}. ${advice}`), details));
}

/**
 * Counts the signal listeners of the package signal-exit, versions 4 and 3. Their callbacks expect
 * the process to exit immediately, so they run after the nodes have closed.
 */
function observers(): number {
  const emitters = [
    Reflect.get(globalThis, Symbol.for("signal-exit emitter")),
    Reflect.get(process, "__signal_exit_emitter__"),
  ] as readonly ({ readonly count?: number } | undefined)[];
  return emitters.reduce((sum, emitter) => sum + (emitter?.count ?? 0), 0);
}
