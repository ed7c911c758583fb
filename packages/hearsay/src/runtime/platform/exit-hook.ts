/**
 * Runs code as the last act of a process that exits by `process.exit()` or an uncaught exception.
 *
 * The program's own listeners of `exit` may still do work that a lock protects, so this listener
 * stays behind them. If it cannot, it does nothing, and the other nodes need other evidence.
 * @module
 */

/** Marks the listeners of all copies of this library, which would otherwise overtake each other for ever. */
const IS_LAST = Symbol.for("hearsay.exitHook");

const hooks = new Set<() => void>();

const onExit = /* @__PURE__ */ Object.assign(
  (): void => {
    const listeners = process.listeners("exit");
    if (!listeners.slice(listeners.indexOf(onExit)).every(isMarked)) return;
    for (const hook of hooks) hook();
  },
  { [IS_LAST]: true },
);

/** Calls `hook` at the exit, until the returned function is called. */
export function beforeProcessExit(hook: () => void): () => void {
  if (hooks.size === 0) process.on("exit", onExit).on("newListener", onNewListener);
  hooks.add(hook);
  return () => {
    if (!hooks.delete(hook) || hooks.size > 0) return;
    process.off("exit", onExit).off("newListener", onNewListener);
  };
}

/** Node.js emits this before it adds the listener. */
function onNewListener(event: string | symbol, listener: object): void {
  if (event !== "exit" || isMarked(listener)) return;
  process.nextTick(() => {
    if (hooks.size > 0) process.off("exit", onExit).on("exit", onExit);
  });
}

function isMarked(listener: object): boolean {
  return IS_LAST in listener;
}
