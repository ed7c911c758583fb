/**
 * The backend of a map on a gossip node. The node holds the replica whether or not the map is open,
 * so this class only attaches the application to that replica.
 * @module
 */
import { HearsayError, nameWithoutProcessId, optionError } from "../../../core/kernel/index.ts";
import type { MapRelayCommand } from "../../map-relay/index.ts";
import type { BackendListener, MapBackend } from "../../maps/api/map-backend.ts";
import type {
  AskedWrite,
  MapWrites,
  PendingWrite,
  WritingHost,
} from "../../maps/api/map-writes.ts";
import type { CheckedWriteOptions } from "../../maps/api/write-options.ts";
import type { MapStore } from "../../maps/protocol/index.ts";

interface RelayBackendDependencies {
  readonly host: WritingHost;
  readonly writes: MapWrites;
  /** Sends a command to `MapRelay`. It has no effect while the node is not running. */
  readonly command: (command: MapRelayCommand) => void;
}

export class RelayBackend implements MapBackend {
  readonly needsHandOver = true;
  readonly #name: string;
  readonly #dependencies: RelayBackendDependencies;
  #listener: BackendListener | undefined;

  constructor(name: string, dependencies: RelayBackendDependencies) {
    this.#name = name;
    this.#dependencies = dependencies;
  }

  get store(): MapStore | undefined {
    return this.#dependencies.host.store(this.#name);
  }

  get replicas(): readonly string[] {
    return this.#dependencies.host.replicasOf(this.#name).map(nameWithoutProcessId);
  }

  get isLoading(): boolean {
    return this.store?.search.isActive !== false;
  }

  open(listener: BackendListener): void {
    this.#listener = listener;
    this.#dependencies.command({ type: "use", store: this.#name });
    this.storeOpened();
  }

  configure(): void {
    // There is nothing to configure, because a gossip node rejects all backend options.
  }

  storeOpened(error?: Error): void {
    if (error !== undefined) this.#listener?.failed(error);
    else if (!this.isLoading) this.#listener?.ready();
  }

  write(asked: AskedWrite, options: CheckedWriteOptions): PendingWrite | undefined {
    const { writes } = this.#dependencies;
    if (asked.type === "destroy") return writes.write(this.#name, asked, { ...options, copies: 0 });
    if (options.copies !== "all") return writes.write(this.#name, asked, options);
    throw optionError("copies", "a number, because a gossip node has no member list", "all");
  }

  updates(): never {
    const message =
      "update(), add(), take() and latest() need a leader, and a gossip node has no member list from which to elect one. Use set() and get(), or createNode";
    throw new HearsayError("ERR_OPTION", message);
  }

  isLinearizable(): never {
    return this.updates();
  }

  async close(remove: () => Error): Promise<void> {
    remove();
    this.#dependencies.command({ type: "release", store: this.#name });
  }
}
