/**
 * Catches the unhandled rejections and uncaught exceptions of a trial. They would otherwise end the
 * real process without naming the seed. Node.js reports them in the async context of their cause,
 * which identifies the trial and the simulated process.
 * @module
 */
import { findBuiltin, host } from "../programs/globals/host.ts";
import type { ContextStorage } from "../programs/globals/host.ts";
import { HostTurns } from "../programs/host-turns.ts";

type Listener = (error: unknown) => void;

const UNCAUGHT = "uncaughtException";
const UNHANDLED = "unhandledRejection";

let trials: ContextStorage<Listener> | undefined;
/** The number of running trials, which share one listener for each event. */
let running = 0;

/** Runs `task`, and passes its uncaught errors to `onError`. Outside Node.js, it only runs `task`. */
export async function catchingUncaught<T>(onError: Listener, task: () => Promise<T>): Promise<T> {
  const hooks = findBuiltin("node:async_hooks");
  if (hooks === undefined) return task();
  trials ??= new hooks.AsyncLocalStorage<Listener>();
  if (running++ === 0) host.process.on(UNHANDLED, onUnhandled).on(UNCAUGHT, onUncaught);
  try {
    return await trials.run(onError, task);
  } finally {
    // Node.js reports a rejection only when no microtask is left.
    await new Promise<void>((resolve) => {
      const turns = new HostTurns(() => resolve(turns.close()));
      turns.request();
    });
    if (--running === 0) stopListening();
  }
}

function onUnhandled(error: unknown): void {
  report(UNHANDLED, error);
}

function onUncaught(error: unknown): void {
  report(UNCAUGHT, error);
}

/** An error of other code has the same effect as without these listeners. */
function report(event: string, error: unknown): void {
  const onError = trials?.getStore();
  if (onError !== undefined) return onError(error);
  if (host.process.listenerCount(event) > 1) return;
  if (event === UNCAUGHT) stopListening();
  host.process.nextTick(() => {
    throw error;
  });
}

function stopListening(): void {
  host.process.off(UNHANDLED, onUnhandled).off(UNCAUGHT, onUncaught);
}
