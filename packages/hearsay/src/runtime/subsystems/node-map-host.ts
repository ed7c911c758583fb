/**
 * A node on sockets as the host of its maps.
 * @module
 */
import { later } from "../../kernel/index.ts";
import type { Instant } from "../../kernel/index.ts";
import { numbered } from "../../replication/index.ts";
import type { MapCommand, MapStore, SnapshotStore } from "../../replication/index.ts";
import type { Ports } from "../host/clock.ts";
import type { SubsystemHost } from "./subsystem-host.ts";
import type { WritingHost } from "../maps/map-writes.ts";
import { Snapshots } from "../maps/snapshots.ts";

/** The tenant that has the stores. */
const TENANT = "antiEntropy";

export class NodeMapHost implements WritingHost {
  readonly snapshots: Snapshots | undefined;
  readonly #node: SubsystemHost;
  readonly #clock: Ports["clock"];
  readonly #hasSeeds: boolean;
  /** The wall clock when the monotonic one was 0, for hosts that have no more than the second of their boot. */
  readonly #wallOrigin: number;

  constructor(
    node: SubsystemHost,
    { clock, crc32 }: Ports,
    hasSeeds: boolean,
    store: SnapshotStore | undefined,
  ) {
    this.#node = node;
    this.#clock = clock;
    this.#hasSeeds = hasSeeds;
    this.#wallOrigin = 1000 * clock.epochSeconds() - clock.now();
    const trouble = (error: Error): void => node.trouble(error);
    this.snapshots = store && new Snapshots({ store, trouble, crc32, wallMs: () => this.wallMs() });
  }

  get isAlone(): boolean {
    return !this.#hasSeeds && this.#node.running?.membership.members().length === 1;
  }

  get others(): number | undefined {
    return this.#node.running?.antiEntropy?.partners;
  }

  get isJoining(): boolean {
    return this.#node.firstJoin() !== undefined;
  }

  get listedStores(): Iterable<string> {
    return this.#node.running?.antiEntropy?.listedStores ?? [];
  }

  get hasOldMembers(): boolean {
    return (this.#node.running?.antiEntropy?.unlistedMembers.length ?? 0) > 0;
  }

  isListed(store: string): boolean {
    return (this.#node.running?.directory.membersWith("store", store).length ?? 0) > 0;
  }

  holdersOf(store: string): string[] {
    const machine = this.#node.running?.antiEntropy;
    if (machine === undefined) return [];
    const old = new Set(machine.unlistedMembers);
    const heard = old.size === 0 ? [] : (this.store(store)?.holders ?? []);
    return [...machine.listedHolders(store), ...heard.filter((name) => old.has(name))];
  }

  now(): Instant {
    return this.#clock.now();
  }

  wallMs(): number {
    return this.#clock.wallMs?.() ?? this.#wallOrigin + this.#clock.now();
  }

  after(ms: number, callback: () => void): () => void {
    return this.#clock.wake(later(this.#clock.now(), ms), callback);
  }

  nextTurn(callback: () => void): void {
    this.#clock.afterIo(callback, () => 0);
  }

  command(command: MapCommand, done: (error?: Error) => void = () => {}): void {
    if (command.type === "clock" || command.type === "list") {
      return this.#node.running?.driver.command(TENANT, command);
    }
    this.#node.ask(TENANT, (id) => numbered(command, id), done);
  }

  store(name: string): MapStore | undefined {
    return this.#node.running?.antiEntropy?.store(name) as MapStore | undefined;
  }
}
