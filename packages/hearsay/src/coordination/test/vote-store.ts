/** A snapshot store in memory, and the contents of vote files. */
import { voterFileOf } from "../agreement/protocol/consensus/vote-file.ts";
import { ReplicaStorage } from "../../cluster/maps/api/replica-storage.ts";
import { SteppedClock } from "../../node/test/stepped-clock.ts";
import { VoterFile } from "../agreement/api/voter-file.ts";

/** By default, the votes in a ring that ended gracefully at the wall-clock time 0. */
export function votesIn(name: string, changes: object = {}): Uint8Array {
  const state = {
    name,
    term: 1,
    rule: "majority",
    voterId: 2,
    formerVoterId: 1,
    floor: 0,
    ticks: [],
    recordedAtMs: 0,
  };
  return voterFileOf({ ...state, ...changes } as never);
}

export class VoteStore {
  readonly files: Map<string, Uint8Array> = new Map();
  isExclusive: boolean | undefined = true;
  /** Every call rejects with this error. */
  failure: Error | undefined;

  async maps(): Promise<string[]> {
    return [...this.#access().keys()];
  }

  async read(name: string): Promise<Uint8Array | undefined> {
    return this.#access().get(name);
  }

  async write(name: string, pieces: Iterable<Uint8Array>): Promise<void> {
    this.#access().set(name, Uint8Array.from(Buffer.concat([...pieces])));
  }

  async delete(name: string): Promise<void> {
    this.#access().delete(name);
  }

  /** Writes a vote file as an earlier process did. */
  seed(ring: string, state: Uint8Array = votesIn(ring)): Promise<void> {
    const storage = new ReplicaStorage(this as never, new SteppedClock());
    return new Promise((saved, failed) =>
      new VoterFile(ring, storage, failed).write(state, { saved, failed, found: failed }),
    );
  }

  #access(): Map<string, Uint8Array> {
    if (this.failure !== undefined) throw this.failure;
    return this.files;
  }
}
