/**
 * Wraps a snapshot store so that its methods run outside the caller's async context. Opening a map
 * or a ring reads from the store, and a custom store must not join the transaction of the request
 * that happens to open it.
 * @module
 */
import type { SnapshotStore } from "../../../core/kernel/index.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";

export function detachedStore(store: SnapshotStore, calls: Calls): SnapshotStore {
  // With a proxy, optional methods that the store lacks stay absent. The proxy's target is an empty
  // object, because a proxy cannot replace the methods of a frozen target.
  return new Proxy({} as SnapshotStore, {
    get(_, key) {
      const member: unknown = Reflect.get(store, key);
      if (typeof member !== "function") return member;
      return (...args: unknown[]): unknown => calls.detached(() => member.apply(store, args));
    },
  });
}
