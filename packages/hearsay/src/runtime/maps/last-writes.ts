/**
 * Passes on what only this node has, before it ends: one other node confirms each of its latest writes.
 * @module
 */
import { HearsayError } from "../../kernel/index.ts";
import { readStoreName } from "../../replication/index.ts";
import type { MapWrites, WritingHost } from "./map-writes.ts";

export interface LastWritesPorts {
  readonly host: WritingHost;
  /** Resolves when the node's first attempt to join has ended; `undefined` if it is not under way. */
  readonly firstJoin: () => Promise<void> | undefined;
  readonly trouble: (error: HearsayError) => void;
}

/** How long a node waits for the copies, ms. One that stops without a leave often does so together with the others. */
const PATIENCE_MS = { leave: 1000, stop: 250 } as const;

export class LastWrites {
  readonly #ports: LastWritesPorts;
  readonly #writes: MapWrites;

  constructor(ports: LastWritesPorts, writes: MapWrites) {
    this.#ports = ports;
    this.#writes = writes;
  }

  /** Resolves when other nodes have everything, or the time is over. */
  async passOn(before: "leave" | "stop"): Promise<void> {
    this.#writes.spread();
    await Promise.all(
      this.#writes.unconfirmed.map((one) => this.#confirm(one, PATIENCE_MS[before])),
    );
  }

  async #confirm(name: string, timeoutMs: number): Promise<void> {
    const { host, firstJoin, trouble } = this.#ports;
    await firstJoin();
    const store = host.store(name);
    if (store === undefined || host.others === 0) return;
    if (store.holders.length === 0 && !store.search.isOn) return;
    const keys = await this.#writes.confirm(name, timeoutMs);
    if (keys === 0 || store.holders.length === 0) return;
    const what = `${JSON.stringify(readStoreName(name)?.name ?? name)} (keys: ${keys})`;
    const message = `this node ends, and no other has confirmed its latest writes to ${what}: write with { copies: 1 } to be sure`;
    trouble(new HearsayError("ERR_TIMEOUT", message));
  }
}
