/**
 * The file in which a voter keeps its votes and its ledger, beside the snapshots of maps: `state`, then its CRC-32.
 *
 * An outdated file is worse than none, because others would trust a voter that has forgotten its
 * votes. So if a write fails, the file is deleted. If that fails too, the node stays silent in this
 * ring until the disk works again.
 * @module
 */
import { crc32, encodeUtf8 } from "../../core/codec/index.ts";
import { describeThrown, HearsayError, later } from "../../core/kernel/index.ts";
import type { SnapshotStore } from "../../protocols/maps/replication/index.ts";
import type { Clock } from "../host/clock.ts";
import { noop } from "../noop.ts";

const CHECKSUM_BYTES = 4;
/** Soon, because the node does not vote meanwhile. */
const RETRY_MS = 1000;

export class VoterFile {
  readonly #ring: string;
  readonly #name: string;
  readonly #store: SnapshotStore;
  readonly #clock: Clock;
  readonly #trouble: (error: Error) => void;
  #isFailing = false;
  #isOver = false;
  #cancel: () => void = noop;

  constructor(ring: string, store: SnapshotStore, clock: Clock, trouble: (error: Error) => void) {
    this.#ring = ring;
    // A ring's name can be too long for a file's. The state has it whole, and is not used for another ring.
    const name = encodeUtf8(ring);
    const hashes = [name, name.toReversed()].map((bytes) => checksumOf(bytes).toString(16));
    this.#name = `~ring~${hashes.join("-")}`;
    this.#store = store;
    this.#clock = clock;
    this.#trouble = trouble;
  }

  /** `undefined` if there is no intact file. The node then takes part as a new voter. */
  async read(): Promise<Uint8Array | undefined> {
    try {
      // A crash during a write can leave only the previous file, which then has all that was promised.
      const bytes =
        (await this.#store.read(this.#name)) ?? (await this.#store.readPrevious?.(this.#name));
      if (bytes === undefined) return undefined;
      const state = bytes.subarray(0, Math.max(0, bytes.length - CHECKSUM_BYTES));
      const isIntact = trailerOf(state).every((byte, i) => bytes[state.length + i] === byte);
      if (isIntact) return state;
      this.#report("is damaged", undefined);
    } catch (error) {
      this.#report("cannot be read", error);
    }
    return undefined;
  }

  /** Calls back when the disk has this state, or no state at all. */
  write(state: Uint8Array, done: () => void): void {
    void this.#write(state).then((isDone) => {
      if (this.#isOver) return;
      if (isDone) return done();
      this.#cancel = this.#clock.wake(later(this.#clock.now(), RETRY_MS), () =>
        this.write(state, done),
      );
    });
  }

  end(): void {
    this.#isOver = true;
    this.#cancel();
  }

  async #write(state: Uint8Array): Promise<boolean> {
    try {
      await this.#store.write(this.#name, [state, trailerOf(state)]);
      this.#isFailing = false;
      return true;
    } catch (error) {
      if (!this.#isFailing) this.#report("cannot be written", error);
      this.#isFailing = true;
    }
    try {
      await this.#store.delete?.(this.#name);
      return (await this.#store.read(this.#name)) === undefined;
    } catch {
      return false;
    }
  }

  #report(what: string, cause: unknown): void {
    const why = cause === undefined ? "" : ` (${describeThrown(cause).message})`;
    const message = `the file with this node's votes in ring ${this.#ring} ${what}${why}. Check the disk: without the file, a restart costs the ring a vote; and while an old file cannot be deleted, this node does not vote`;
    if (!this.#isOver) this.#trouble(new HearsayError("ERR_SNAPSHOT", message, { cause }));
  }
}

function checksumOf(bytes: Uint8Array): number {
  return crc32(bytes) >>> 0;
}

function trailerOf(state: Uint8Array): Uint8Array {
  const trailer = new Uint8Array(CHECKSUM_BYTES);
  new DataView(trailer.buffer).setUint32(0, checksumOf(state));
  return trailer;
}
