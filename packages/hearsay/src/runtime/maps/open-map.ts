/**
 * A map that an application has opened: the object that it holds, and a promise of when that is ready.
 * @module
 */
import { storeNameOf } from "../../replication/index.ts";
import type { KindNames } from "../../replication/index.ts";
import { noop } from "../noop.ts";
import type { ReplicatedMap } from "./map.ts";

/** What an application holds, whatever its type. */
export type AnyShared = Pick<ReplicatedMap, "name" | "view" | "deliver" | "end">;

export class OpenMap<S extends AnyShared = AnyShared> {
  readonly kind: KindNames;
  /** Its name in the cluster. */
  readonly store: string;
  readonly shared: S;
  readonly ready: Promise<void>;
  /** Whether it is open only because other nodes have it: the option `holdAll`. */
  isHeld = false;
  /** When this node has last decided on an update, as the owner of a key beside members of 9fb040c. */
  askedAt = 0;
  #resolve = noop;
  #reject: (error: Error) => void = noop;

  /** `make` makes what the application holds. */
  constructor(name: string, kind: KindNames, make: (open: OpenMap) => S) {
    this.kind = kind;
    this.store = storeNameOf(kind, name);
    this.shared = make(this);
    this.ready = new Promise<void>((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    // An application need not await it.
    this.ready.catch(noop);
  }

  /** It is ready, or cannot be opened. */
  settle(error?: Error): void {
    if (error === undefined) this.#resolve();
    else this.#reject(error);
  }

  close(error: Error): void {
    this.shared.end(error.message);
    this.#reject(error);
  }
}
