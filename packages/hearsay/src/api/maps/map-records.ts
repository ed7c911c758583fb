/**
 * Brings the committed records of a map's group into its store, and reports the checkpoints that the store has.
 *
 *     committed records ──the map is ready──▶ store ──with a disk, its snapshot──▶ kept
 *     records that have left the ledger ──▶ a comparison with the owner ──┘
 *
 * @see protocols/locks/agreement/checkpoints.ts
 * @module
 */
import type { Checkpoints, CommittedRecords } from "../../protocols/locks/agreement/index.ts";
import { hasCheckpoint, mutationOf } from "../../protocols/maps/replication/index.ts";
import type { MapMutation, MapStore } from "../../protocols/maps/replication/index.ts";
import type { Group } from "../agreement/group.ts";
import type { UpdatedMap } from "./update-ports.ts";

/**
 * Pauses between two checks of a comparison or a snapshot. They double. From a local round trip to
 * more than one round.
 */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 1600;
/**
 * A snapshot is written early if that takes at least one record out of the voters' files for so
 * many of its keys. A large map is not rewritten for a few updates.
 */
const KEYS_PER_RECORD = 8;

export class MapRecords {
  readonly #map: UpdatedMap;
  readonly #group: Group;
  /** Committed records that wait for the map. */
  readonly #waiting = new Map<string, Uint8Array>();
  #checkpoints: Checkpoints = { base: "", next: "" };
  /** The checkpoint since which this node has got all records, until the store has it. */
  #lacking: string | undefined = "";
  /** The latest checkpoint in the store, and the changes of the store until then. */
  #noted = { checkpoint: "", changes: 0 };
  #pauseMs = 0;
  #cancel: (() => void) | undefined;
  #isOver = false;

  constructor(map: UpdatedMap, group: Group) {
    this.#map = map;
    this.#group = group;
    group.watchRecords((committed) => this.#take(committed));
  }

  /** Whether the store has all that this node knows to be committed. */
  get isComplete(): boolean {
    return this.#lacking === undefined && this.#waiting.size === 0;
  }

  /** Does all that the map allows now. */
  review(): void {
    const store = this.#map.ready();
    if (store === undefined) return;
    if (this.#waiting.size > 0) {
      const records = [...this.#waiting.values()];
      if (!this.#mutate({ type: "agreed", records })) return void this.#retryLater();
      this.#waiting.clear();
    }
    const { base, next } = this.#checkpoints;
    if (this.#lacking !== undefined) {
      if (!hasCheckpoint(store, this.#lacking) && !hasCheckpoint(store, base)) {
        return this.#catchUp();
      }
      this.#lacking = undefined;
    }
    this.#keep(store, next === "" ? base : next);
  }

  end(): void {
    this.#isOver = true;
    this.#cancel?.();
  }

  #take({ records, checkpoints, isWhole }: CommittedRecords): void {
    for (const { key, value } of records) if (value !== undefined) this.#waiting.set(key, value);
    this.#checkpoints = checkpoints;
    if (isWhole) this.#lacking = checkpoints.base;
    this.review();
  }

  #catchUp(): void {
    this.#report(undefined);
    if (!this.#retryLater()) return;
    const { host, store } = this.#map;
    const peer = this.#group.coordinatorPeer;
    this.#mutate({ type: "askSeen" });
    host.command({ type: "reconcile", store, ...(peer !== undefined && { peer }) });
  }

  #keep(store: MapStore, checkpoint: string): void {
    if (checkpoint === "") return;
    const { state } = this.#group;
    const isOnDisk = state?.disk.isUsed === true;
    if (this.#noted.checkpoint !== checkpoint) {
      if (!this.#mutate({ type: "checkpoint", checkpoint })) return void this.#retryLater();
      this.#noted = { checkpoint, changes: store.changes };
      const records = state?.ledger?.records.size ?? 0;
      this.#map.save(isOnDisk && records * KEYS_PER_RECORD >= store.size);
    }
    if (isOnDisk && this.#map.savedChanges() < this.#noted.changes) return void this.#retryLater();
    this.#pauseMs = 0;
    this.#report(checkpoint);
  }

  /** Later, because the events of a command would overtake those that the node still has to deliver. */
  #report(checkpoint: string | undefined): void {
    void Promise.resolve().then(() => this.#group.keep(checkpoint));
  }

  /** Returns false if that is planned already. */
  #retryLater(): boolean {
    if (this.#cancel !== undefined || this.#isOver) return false;
    this.#pauseMs = Math.min(Math.max(2 * this.#pauseMs, FIRST_PAUSE_MS), LONGEST_PAUSE_MS);
    this.#cancel = this.#map.host.after(this.#pauseMs, () => {
      this.#cancel = undefined;
      this.review();
    });
    return true;
  }

  /** Returns false if the node has refused it: it stops, or has too many calls under way. */
  #mutate(mutation: MapMutation): boolean {
    const { host, store } = this.#map;
    let isRefused = false;
    host.command(mutationOf(host, store, mutation), (error) => (isRefused = error !== undefined));
    return !isRefused;
  }
}
