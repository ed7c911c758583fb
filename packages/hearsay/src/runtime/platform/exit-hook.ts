/**
 * Runs code at the very end of a process that exits through `process.exit()` or an uncaught
 * exception.
 *
 * The program's own `exit` listeners may still do work that a lock protects, so this listener keeps
 * itself last. If it is not last, it does nothing, and the other nodes must detect the exit in
 * another way.
 * @module
 */

/**
 * Marks the listeners of all copies of this library. Without the marker, the copies would keep
 * moving their listeners behind each other forever.
 */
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

/** Calls `hook` when the process exits, unless the returned function has been called. */
export function beforeProcessExit(hook: () => void): () => void {
  if (hooks.size === 0) process.on("exit", onExit).on("newListener", onNewListener);
  hooks.add(hook);
  return () => {
    if (!hooks.delete(hook) || hooks.size > 0) return;
    process.off("exit", onExit).off("newListener", onNewListener);
  };
}

/**
 * Moves our listener to the end on the next tick, because Node.js emits `newListener` before it
 * adds the new listener.
 */
function onNewListener(event: string | symbol, listener: object): void {
  if (event !== "exit" || isMarked(listener)) return;
  process.nextTick(() => {
    if (hooks.size > 0) process.off("exit", onExit).on("exit", onExit);
  });
}

function isMarked(listener: object): boolean {
  return IS_LAST in listener;
}
