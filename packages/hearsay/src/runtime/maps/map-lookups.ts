/**
 * Finds out whether a map exists, without opening it.
 *
 *     open here? ──▶ in the snapshots? ──▶ the node has joined ──▶ in the directory?
 *
 * Members of 9fb040c and c5a98ea have no directory. A lookup waits a little for the changes and comparisons that name their maps.
 * @module
 */
import { KIND_NAMES, storeNameOf } from "../../replication/index.ts";
import type { HostedMaps, NodeMapHost } from "../../replication/index.ts";
import { noop } from "../noop.ts";
import { UNLISTED_MAPS_WAIT } from "./peers-of-9fb040c.ts";
import type { Snapshots } from "./snapshots.ts";

export interface LookupPorts {
  readonly host: NodeMapHost;
  readonly snapshots: Snapshots | undefined;
}

/** A lookup ends at most so much too late. */
const POLL_MS = 50;

export class MapLookups {
  readonly #ports: LookupPorts;
  readonly #hosted: HostedMaps;
  readonly #isOpen: (name: string) => boolean;
  /** Calls that wait for the directory. */
  readonly #listing = new Set<() => void>();
  /** Calls that wait for a timer. */
  readonly #pausing = new Set<() => void>();
  #firstUntil: number | undefined;
  #ended: Error | undefined;

  constructor(ports: LookupPorts, hosted: HostedMaps, isOpen: (name: string) => boolean) {
    this.#ports = ports;
    this.#hosted = hosted;
    this.#isOpen = isOpen;
  }

  /**
   * The store of this name that a snapshot or another member has; none as soon as the name is open here.
   * @throws the error of `close`
   */
  async find(name: string): Promise<string | undefined> {
    const { host, snapshots } = this.#ports;
    if (this.#isOpen(name)) return undefined;
    const stores = Object.values(KIND_NAMES).map((kind) => storeNameOf(kind, name));
    const saved = (await snapshots?.maps())?.find((store) => stores.includes(store));
    if (saved !== undefined) return saved;
    while (!this.#hosted.knowsMembers) await this.#pause();
    await this.#wait(this.#listing, () => host.command({ type: "list" }));
    const listed = stores.find((store) => host.replicasOf(store).length > 0);
    if (listed !== undefined || !host.hasMembersOf9fb040c) return listed;
    this.#firstUntil ??= host.now() + UNLISTED_MAPS_WAIT.firstMs;
    const until = Math.max(this.#firstUntil, host.now() + UNLISTED_MAPS_WAIT.laterMs);
    while (host.now() < until && !this.#isOpen(name)) await this.#pause();
    return undefined;
  }

  /** The directory has the stores of all members. */
  listed(): void {
    for (const go of this.#listing) go();
  }

  close(error: Error): void {
    this.#ended = error;
    for (const go of [...this.#listing, ...this.#pausing]) go();
  }

  async #pause(): Promise<void> {
    let cancel = noop;
    const paused = this.#wait(
      this.#pausing,
      (go) => (cancel = this.#ports.host.after(POLL_MS, go)),
    );
    await paused.finally(() => cancel());
  }

  /** Waits among `waiters`, until its own call back or the end of the node. */
  async #wait(waiters: Set<() => void>, begin: (go: () => void) => unknown): Promise<void> {
    if (this.#ended !== undefined) throw this.#ended;
    await new Promise<void>((resolve, reject) => {
      const go = (): void => {
        waiters.delete(go);
        if (this.#ended === undefined) resolve();
        else reject(this.#ended);
      };
      waiters.add(go);
      begin(go);
    });
  }
}
