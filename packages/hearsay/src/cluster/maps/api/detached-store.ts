/**
 * Calls a snapshot store outside the async context of any call. Opening a map or a ring reads from the store, and a custom store
 * must not join the transaction of the request that happens to do so.
 * @module
 */
import type { SnapshotStore } from "../../../core/kernel/index.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";

export function detachedStore(store: SnapshotStore, calls: Calls): SnapshotStore {
  // A proxy keeps optional methods absent. Its target is empty, because a proxy cannot replace the methods of a frozen object.
  return new Proxy({} as SnapshotStore, {
    get(_, key) {
      const member: unknown = Reflect.get(store, key);
      if (typeof member !== "function") return member;
      return (...args: unknown[]): unknown => calls.detached(() => member.apply(store, args));
    },
  });
}
