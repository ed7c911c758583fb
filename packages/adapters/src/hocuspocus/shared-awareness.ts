/**
 * Shares the Yjs awareness states of one document across instances. Each instance sends only the
 * states of its own clients.
 * @module
 */
import {
  applyAwarenessUpdate,
  encodeAwarenessUpdate,
  removeAwarenessStates,
} from "y-protocols/awareness";
import type { Awareness } from "y-protocols/awareness";

type Changes = Readonly<Record<"added" | "updated" | "removed", number[]>>;

export class SharedAwareness {
  readonly #awareness: Awareness;
  readonly #origin: unknown;
  /** The instance to which each remote client is connected. */
  readonly #instanceOfClient = new Map<number, string>();
  /** The instance whose update is being applied. */
  #sender = "";

  /** @param send receives the awareness changes of this instance's clients */
  constructor(awareness: Awareness, remoteOrigin: unknown, send: (update: Uint8Array) => void) {
    this.#awareness = awareness;
    this.#origin = remoteOrigin;
    awareness.on("update", ({ added, updated, removed }: Changes, origin: unknown) => {
      const present = [...added, ...updated];
      // The removal of a remote client is not sent, because it results from a local timeout or from
      // the end of a connection that the client has already replaced.
      const gone = removed.filter((client) => !this.#instanceOfClient.delete(client));
      if (origin === remoteOrigin) {
        for (const client of present) this.#instanceOfClient.set(client, this.#sender);
        return;
      }
      for (const client of present) this.#instanceOfClient.delete(client);
      const own = [...present, ...gone];
      if (own.length > 0) send(encodeAwarenessUpdate(awareness, own));
    });
  }

  /** Returns the states of this instance's clients, or `undefined` if there are none. */
  own(): Uint8Array | undefined {
    const clients = [...this.#awareness.getStates().keys()].filter(
      (id) => !this.#instanceOfClient.has(id),
    );
    return clients.length > 0 ? encodeAwarenessUpdate(this.#awareness, clients) : undefined;
  }

  apply(update: Uint8Array, member: string): void {
    this.#sender = member;
    applyAwarenessUpdate(this.#awareness, update, this.#origin);
  }

  removeClientsOf(member: string): void {
    const clients = [...this.#instanceOfClient]
      .filter(([, home]) => home === member)
      .map(([id]) => id);
    removeAwarenessStates(this.#awareness, clients, this.#origin);
  }
}
