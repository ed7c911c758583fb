/**
 * The host of a node's maps, on sockets and in a scenario: it numbers their commands, and reads their stores and replicas from the
 * node's anti-entropy.
 * @module
 */
import type { AntiEntropy, AntiEntropyCommand } from "../anti-entropy/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { numbered } from "./map-host.ts";
import type { MapCommand, MapHost, MapSnapshots, NumberedCommand } from "./map-host.ts";
import type { MapStore } from "./map-store.ts";

/** The process around the machine. */
export interface MapNode extends Required<Pick<MapHost, "now" | "wallMs" | "after" | "nextTurn">> {
  /** `undefined` while the node does not run. */
  machine(): AntiEntropy | undefined;
  send(command: AntiEntropyCommand): void;
  /** Sends a command under a new id, and calls back with its outcome. */
  ask(command: (id: number) => NumberedCommand, done: (error?: Error) => void): void;
  /** Only a node that closes its maps needs these two. */
  isAlone?(): boolean;
  isJoining?(): boolean;
}

export class NodeMapHost<S extends MapSnapshots = MapSnapshots> implements MapHost {
  readonly now: () => Instant;
  readonly wallMs: () => number;
  readonly after: MapNode["after"];
  readonly nextTurn: MapNode["nextTurn"];
  readonly snapshots: S | undefined;
  readonly #node: MapNode;

  constructor(node: MapNode, snapshots: S | undefined) {
    this.now = node.now;
    this.wallMs = node.wallMs;
    this.after = node.after;
    this.nextTurn = node.nextTurn;
    this.snapshots = snapshots;
    this.#node = node;
  }

  get isAlone(): boolean {
    return this.#node.isAlone?.() === true;
  }

  get isJoining(): boolean {
    return this.#node.isJoining?.() === true;
  }

  get others(): number | undefined {
    return this.#node.machine()?.partners;
  }

  /** The stores that other members have open, as far as the directory lists them. */
  get listedStores(): Iterable<string> {
    return this.#node.machine()?.listedStores ?? [];
  }

  /** The other living members that have a store open. Without a directory, those that have sent a message about it. */
  replicasOf(store: string): string[] {
    const machine = this.#node.machine();
    if (machine === undefined) return [];
    const unlisted = new Set(machine.unlistedMembers);
    const heard = unlisted.size === 0 ? [] : (this.store(store)?.holders ?? []);
    return [...machine.listedHolders(store), ...heard.filter((name) => unlisted.has(name))];
  }

  command(command: MapCommand, done: (error?: Error) => void = () => {}): void {
    const { type } = command;
    if (type === "clock" || type === "list" || type === "saved" || type === "kept")
      this.#node.send(command);
    else this.#node.ask((id) => numbered(command, id), done);
  }

  store(name: string): MapStore | undefined {
    return this.#node.machine()?.store(name) as MapStore | undefined;
  }
}
