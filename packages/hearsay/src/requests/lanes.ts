/**
 * Sends requests and answers to each peer, on the links that all protocols of a node share.
 *
 *     absent ──send──▶ linking ──linkUp──▶ open ──much was sent──▶ full ──linkFree──▶ open
 *                         │                  └─linkDown─▶ linking, if something waits; else absent
 *                         └─linkDown─▶ absent: what waited is not sent
 *
 * A lane is full until its link has sent everything. So a slow peer makes its askers wait, and does
 * not fill this node's memory. The limit is below the one at which a link counts as congested,
 * which would delay topics.
 *
 * Both sides hold the link. Otherwise the side that dialed could close it before an answer.
 * @module
 */
import type { PeerId, TenantEffects } from "../kernel/index.ts";
import type { RequestsMessage } from "./wire.ts";

/** Bytes after which a link gets no more until it has sent everything. */
const LANE_BYTES: number = 128 << 10;
/** Bytes of a message beside its payload, at most. */
const MESSAGE_BYTES = 128;

type Effects = TenantEffects<RequestsMessage>;

/** What lanes need of `Requests`. */
export interface LaneUser {
  /** Whether a message that has waited is still needed. */
  isWanted(message: RequestsMessage): boolean;
  /** Called when the message is sent. */
  sent(message: RequestsMessage): void;
}

interface Lane {
  isUp: boolean;
  /** Bytes given to the link since it was last free. */
  givenBytes: number;
  waiting: RequestsMessage[];
}

export interface SavedLane extends Readonly<Lane> {
  readonly peer: PeerId;
}

export class Lanes {
  readonly #user: LaneUser;
  /** The least recently used one first, as far as requests of this node go. */
  readonly #lanes = new Map<PeerId, Lane>();
  #waitingBytes = 0;

  constructor(user: LaneUser) {
    this.#user = user;
  }

  get size(): number {
    return this.#lanes.size;
  }

  /** Bytes that wait for links. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  has(peer: PeerId): boolean {
    return this.#lanes.has(peer);
  }

  /** The peers with a lane, the oldest lane first. */
  peers(): Iterable<PeerId> {
    return this.#lanes.keys();
  }

  /** Sends the message as soon as the link has room. */
  send(peer: PeerId, message: RequestsMessage, effects: Effects): void {
    const lane = this.#lanes.get(peer) ?? this.#open(peer, false, effects);
    if (lane.isUp && lane.waiting.length === 0 && lane.givenBytes < LANE_BYTES) {
      return this.#give(peer, lane, message, effects);
    }
    this.#waitingBytes += roomFor(message);
    lane.waiting.push(message);
  }

  /** A message has come from this peer: its link is up, and is held from now on. */
  hear(peer: PeerId, effects: Effects): void {
    if (!this.#lanes.has(peer)) this.#open(peer, true, effects);
  }

  linkUp(peer: PeerId, effects: Effects): void {
    const lane = this.#lanes.get(peer);
    if (lane === undefined || lane.isUp) return;
    lane.isUp = true;
    lane.givenBytes = 0;
    this.#flush(peer, lane, effects);
  }

  linkFree(peer: PeerId, effects: Effects): void {
    const lane = this.#lanes.get(peer);
    if (lane === undefined) return;
    lane.givenBytes = 0;
    this.#flush(peer, lane, effects);
  }

  /**
   * The link is closed. Requests that had not been sent wait for a new one, if this one was ever
   * up. Returns whether they do.
   */
  linkDown(peer: PeerId, effects: Effects): boolean {
    const lane = this.#lanes.get(peer);
    if (lane === undefined) return false;
    this.#forget(peer, lane);
    if (!lane.isUp) return false;
    const requests = lane.waiting.filter((message) => message.type === "request");
    const wanted = requests.filter((message) => this.#user.isWanted(message));
    for (const message of wanted) this.send(peer, message, effects);
    return wanted.length > 0;
  }

  /** Closes a lane. Messages that wait are not sent. */
  close(peer: PeerId, effects: Effects): void {
    const lane = this.#lanes.get(peer);
    if (lane === undefined) return;
    this.#forget(peer, lane);
    effects.unlink(peer);
  }

  save(): SavedLane[] {
    return [...this.#lanes].map(([peer, { isUp, givenBytes, waiting }]) => {
      return { peer, isUp, givenBytes, waiting: [...waiting] };
    });
  }

  restore(saved: readonly SavedLane[]): void {
    for (const { peer, isUp, givenBytes, waiting } of saved) {
      this.#lanes.set(peer, { isUp, givenBytes, waiting: [...waiting] });
      for (const message of waiting) this.#waitingBytes += roomFor(message);
    }
  }

  #open(peer: PeerId, isUp: boolean, effects: Effects): Lane {
    const lane: Lane = { isUp, givenBytes: 0, waiting: [] };
    this.#lanes.set(peer, lane);
    effects.link(peer);
    return lane;
  }

  #give(peer: PeerId, lane: Lane, message: RequestsMessage, effects: Effects): void {
    this.#user.sent(message);
    effects.sendLinked(peer, message);
    lane.givenBytes += roomFor(message);
    if (lane.givenBytes >= LANE_BYTES) effects.awaitLink(peer);
  }

  #flush(peer: PeerId, lane: Lane, effects: Effects): void {
    let sent = 0;
    for (const message of lane.waiting) {
      if (lane.givenBytes >= LANE_BYTES) break;
      sent++;
      this.#waitingBytes -= roomFor(message);
      if (this.#user.isWanted(message)) this.#give(peer, lane, message, effects);
    }
    if (sent > 0) lane.waiting = lane.waiting.slice(sent);
  }

  #forget(peer: PeerId, { waiting }: Lane): void {
    this.#lanes.delete(peer);
    for (const message of waiting) this.#waitingBytes -= roomFor(message);
  }
}

/** Bytes that a message takes of memory and of a link's limit. */
export function roomFor(message: RequestsMessage): number {
  return "payload" in message && message.payload !== undefined
    ? MESSAGE_BYTES + message.payload.length
    : MESSAGE_BYTES;
}
