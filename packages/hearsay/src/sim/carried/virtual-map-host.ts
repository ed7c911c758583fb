/**
 * Hosts the maps of a simulated node, for one run of its process.
 * @module
 */
import type { Instant } from "../../kernel/index.ts";
import { numbered, readMapSnapshot } from "../../replication/index.ts";
import type { MapCommand, MapHost, MapSnapshots, MapStore } from "../../replication/index.ts";
import type { World } from "../world/world.ts";

export interface VirtualMapHostOptions {
  readonly world: World;
  readonly node: string;
  /** Whether the process of this run still runs. */
  readonly lives: () => boolean;
  readonly store: () => MapStore | undefined;
  /** The snapshot of an earlier run. */
  readonly kept: Uint8Array | undefined;
  /** Ids of commands, shared by all nodes. */
  readonly nextId: () => number;
}

export class VirtualMapHost implements MapHost {
  readonly isAlone = false;
  readonly snapshots: MapSnapshots;
  readonly #options: VirtualMapHostOptions;

  constructor(options: VirtualMapHostOptions) {
    this.#options = options;
    const { kept } = options;
    this.snapshots = {
      read: (store, done) => done(kept === undefined ? "none" : readMapSnapshot(store, kept).saved),
    };
  }

  now(): Instant {
    const { world, node } = this.#options;
    return world.clockOf(node);
  }

  wallMs(): number {
    const { world, node } = this.#options;
    return world.wallMsOf(node);
  }

  after(ms: number, callback: () => void): () => void {
    const { world, lives } = this.#options;
    let isDue = true;
    world.after(ms, () => {
      if (isDue && lives()) callback();
    });
    return () => void (isDue = false);
  }

  command(command: MapCommand, done: () => void = () => {}): void {
    const { world, node, nextId } = this.#options;
    const asked =
      command.type === "clock" || command.type === "list" ? command : numbered(command, nextId());
    world.command(node, "antiEntropy", asked);
    done();
  }

  store(): MapStore | undefined {
    return this.#options.store();
  }
}
