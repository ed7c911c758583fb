/**
 * Whether the session to a peer has room for topics, and which streams wait for that.
 *
 * What waits stays in the log: a slow peer costs a position for each stream, and no copy.
 * @module
 */
import { Deadlines, later, NEVER } from "../kernel/index.ts";
import type { Instant, PeerId, Peers } from "../kernel/index.ts";
import type { PubSubTurn } from "./turn.ts";
import type { PubSubMessage } from "./wire.ts";

/** Unacknowledged bytes of topics for one peer, from which on streams wait: two of the steps in which a session acknowledges. */
export const LANE_BYTES: number = 256 << 10;
/** Publishers wait so long for a subscriber that reads nothing, while others read. */
const PATIENCE_MS = 1000;
/** A subscriber whose address refuses connections is tried again after this time, until it is known to be dead. */
const RETRY_MS = 1000;
/** A session counts at least this for each message. */
const MESSAGE_BYTES = 128;

/** `slow` and `stuck` are full, for less or more than `PATIENCE_MS`. */
export type LaneState = "free" | "slow" | "stuck" | "down";

interface Lane {
  state: LaneState;
  /** Ids of streams. */
  readonly waiting: Set<number>;
  /** Bytes posted during the input `input`: a session says only afterwards that it is full. */
  bytes: number;
  input: number;
}

export interface SavedLanes {
  readonly lanes: readonly (readonly [PeerId, LaneState, readonly number[]])[];
  readonly timers: readonly (readonly [PeerId, Instant])[];
}

export class Lanes {
  readonly #peers: Peers;
  readonly #lanes = new Map<PeerId, Lane>();
  readonly #timers = new Deadlines<PeerId>();
  #input = 0;

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  get deadline(): Instant {
    return this.#timers.next;
  }

  nextInput(): void {
    this.#input++;
  }

  stateOf(peer: PeerId): LaneState {
    return this.#lanes.get(peer)?.state ?? "free";
  }

  /** If not, the stream waits for `release`. */
  hasRoom(peer: PeerId, stream: number): boolean {
    const lane = this.#lanes.get(peer);
    if (lane === undefined) return this.#peers.has(peer);
    if (lane.state === "free" && (lane.input !== this.#input || lane.bytes < LANE_BYTES)) {
      return true;
    }
    lane.waiting.add(stream);
    return false;
  }

  /** Posts to a member, with or without room. */
  post(peer: PeerId, message: PubSubMessage, bytes: number, { effects }: PubSubTurn): void {
    const lane = this.#laneOf(peer);
    lane.bytes = (lane.input === this.#input ? lane.bytes : 0) + MESSAGE_BYTES + bytes;
    lane.input = this.#input;
    effects.post(peer, message);
  }

  onFull(peer: PeerId, now: Instant): void {
    const lane = this.#lanes.get(peer);
    if (lane?.state !== "free") return;
    lane.state = "slow";
    this.#timers.set(peer, later(now, PATIENCE_MS));
  }

  /** The session has ended, and these streams may have lost messages with it. */
  onDown(peer: PeerId, isReachable: boolean, streams: Iterable<number>, now: Instant): void {
    const lane = this.#lanes.get(peer);
    if (lane === undefined) return;
    lane.state = "down";
    for (const id of streams) lane.waiting.add(id);
    this.#timers.set(peer, later(now, isReachable ? 0 : RETRY_MS));
  }

  /** The lane has room again. Returns the streams that have waited. */
  release(peer: PeerId): readonly number[] {
    const lane = this.#lanes.get(peer);
    if (lane === undefined) return [];
    const waiting = [...lane.waiting];
    lane.waiting.clear();
    lane.state = "free";
    this.#timers.delete(peer);
    return waiting;
  }

  /** The next lane whose time has come: it is `stuck` now, or `down` and to be released. */
  takeDue(now: Instant): PeerId | undefined {
    const peer = this.#timers.next === NEVER ? undefined : this.#timers.takeDue(now);
    const lane = peer === undefined ? undefined : this.#lanes.get(peer);
    if (lane?.state === "slow") lane.state = "stuck";
    return peer;
  }

  forget(peer: PeerId): void {
    this.#lanes.delete(peer);
    this.#timers.delete(peer);
  }

  save(): SavedLanes {
    const lanes = Array.from(this.#lanes, ([peer, { state, waiting }]) => {
      return [peer, state, [...waiting]] as const;
    });
    return { lanes, timers: this.#timers.entries() };
  }

  restore({ lanes, timers }: SavedLanes): void {
    for (const [peer, state, waiting] of lanes) {
      this.#lanes.set(peer, { state, waiting: new Set(waiting), bytes: 0, input: -1 });
    }
    for (const [peer, at] of timers) this.#timers.set(peer, at);
  }

  #laneOf(peer: PeerId): Lane {
    let lane = this.#lanes.get(peer);
    if (lane === undefined) {
      lane = { state: "free", waiting: new Set(), bytes: 0, input: -1 };
      this.#lanes.set(peer, lane);
    }
    return lane;
  }
}
