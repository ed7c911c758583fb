/**
 * Detects links that have gone silent, for example because a firewall has dropped its state for the
 * connection. TCP would take a quarter of an hour to time out.
 *
 *     data is sent ──2 s──▶ ping on the link ──2 s──▶ open a test connection
 *                  ──▶ the peer closes the test connection ──3 s──▶ replace the link
 *
 * Any byte from the peer ends this sequence, and an idle link never starts it. On a slow link, the
 * ping is queued behind the data, so a node that only receives data sends an unsolicited pong every
 * second. If an overlay exchanges heartbeats on the link, the ping is also delayed until a
 * heartbeat is overdue.
 *
 * The test connection is a link that is half-closed before its hello. Only a running process closes
 * the other direction, so a link to a paused or partitioned peer is kept, together with its
 * buffered data.
 * @see docs/protocols/sessions.md, Silent links
 * @module
 */
import {
  Deadlines,
  later,
  LazyMap,
  OUTAGE_MS,
  RESPONSE_MS,
  ROUND_TRIP_MS,
} from "../kernel/index.ts";
import type { Instant, PeerId, Peers, StreamFailure, StreamId } from "../kernel/index.ts";
import { frameOf } from "./frames.ts";
import { takeIdle } from "./idle-timers.ts";
import type { NodeCall } from "./node-call.ts";
import { readHeader, RESET, SESSION_FRAME, SESSION_HEADER_BYTES } from "./sessions/wire.ts";
import { SESSION_PING, writeFrame } from "./sessions/wire.ts";
import { LINK_OPENER } from "./streams.ts";
import type { StreamOwner, Streams } from "./streams.ts";

/** The wait before the ping, and before each test connection. It covers one TCP retransmission. */
const SILENCE_MS = 2 * RESPONSE_MS;
/**
 * The longest heartbeat interval by which a ping is delayed. The limit ensures that a silent link
 * is replaced within 10 s.
 */
const MAX_HEARTBEAT_MS = 4 * RESPONSE_MS;
/** The time that a link gets to catch up after the peer has answered a test connection. */
const GRACE_MS = 3 * RESPONSE_MS;
/**
 * If a link ends within this time after a ping from the peer, the peer may have abandoned the link.
 */
const GIVEN_UP_MS = 15 * RESPONSE_MS;
/**
 * The number of received bytes that triggers an unsolicited pong. Acknowledgements and heartbeats
 * are smaller, so they do not trigger one.
 */
const PONG_AFTER_BYTES = 1024;

/**
 * The session ID that a ping uses for both ends. The pong is the `reset` frame with which every
 * node answers a frame of an unknown session.
 */
const NO_SESSION = 0xffff_ffff;

/** The operations on links that the watchdog needs. */
interface WatchedLinks {
  send(peer: PeerId, framed: Uint8Array): void;
  replace(peer: PeerId): void;
}

interface Watch {
  readonly peer: PeerId;
  phase: "idle" | "sent" | "pinged" | "reached";
  /**
   * When the phase ends. The timer may fire earlier, because it is not rescheduled for each frame.
   */
  dueAt: Instant;
  hasTimer: boolean;
  test: StreamId | undefined;
  receivedAt: Instant;
  sentAt: Instant;
  /** When the peer last sent a ping, which it does when it has received nothing. */
  pingedAt: number;
  /** When bytes last arrived after a silence of `GIVEN_UP_MS`. */
  resumedAt: number;
  /** Bytes that have arrived since `sentAt`. */
  unansweredBytes: number;
}

export class LinkWatchdog implements StreamOwner {
  readonly #peers: Peers;
  readonly #streams: Streams;
  readonly #call: NodeCall;
  readonly #links: WatchedLinks;
  #heartbeatMs: ((peer: PeerId) => number) | undefined;
  private readonly watches = new LazyMap<PeerId, Watch>();
  private readonly tests = new LazyMap<StreamId, Watch>();
  private readonly timers = new Deadlines<PeerId>();
  /**
   * Longer grace periods for peers whose link was just replaced. A link can be too slow to show
   * progress in time, and such a link must not be replaced repeatedly.
   */
  private readonly backoffs = new LazyMap<PeerId, { graceMs: number; until: Instant }>();

  constructor(peers: Peers, streams: Streams, call: NodeCall, links: WatchedLinks) {
    this.#peers = peers;
    this.#streams = streams;
    this.#call = call;
    this.#links = links;
  }

  get deadline(): Instant {
    return this.timers.next;
  }

  /** @param heartbeatMs returns the interval of a peer's heartbeats, or 0 if there are none */
  expectHeartbeats(heartbeatMs: (peer: PeerId) => number): void {
    this.#heartbeatMs = heartbeatMs;
  }

  watch(peer: PeerId): void {
    const { now } = this.#call;
    this.watches.set(peer, {
      peer,
      phase: "idle",
      dueAt: now,
      hasTimer: false,
      test: undefined,
      receivedAt: now,
      sentAt: now,
      pingedAt: -Infinity,
      resumedAt: -Infinity,
      unansweredBytes: 0,
    });
  }

  forget(peer: PeerId): void {
    const watch = this.watches.get(peer);
    if (watch === undefined) return;
    this.#endTest(watch);
    this.watches.delete(peer);
    this.timers.delete(peer);
    // A recent ping from the peer suggests that the outgoing direction has stalled. Pings that
    // arrive just after a long silence do not count, because they were queued during a partition.
    const { now } = this.#call;
    const isBacklog = now - watch.resumedAt < RESPONSE_MS;
    if (now - watch.pingedAt < GIVEN_UP_MS && !isBacklog) this.suspectPath(peer);
  }

  /** Lets the host test whether the path drops large packets, which a new link would not fix. */
  suspectPath(peer: PeerId): void {
    this.#call.host.stalled?.(this.#peers.addressOf(peer), this.#peers.nameOf(peer));
  }

  receivedAt(peer: PeerId): number {
    return this.watches.get(peer)?.receivedAt ?? -Infinity;
  }

  /** Whether bytes have arrived recently. */
  hasReceivedRecently(peer: PeerId): boolean {
    return this.#call.now < this.receivedAt(peer) + SILENCE_MS;
  }

  /**
   * Records that data was sent. No response is expected to an answer, because the peer notices the
   * silence if the answer is lost.
   */
  sent(peer: PeerId, isAnswer: boolean): void {
    const watch = this.watches.get(peer);
    if (watch === undefined) return;
    watch.sentAt = this.#call.now;
    watch.unansweredBytes = 0;
    if (isAnswer || watch.phase !== "idle") return;
    const heartbeatMs = Math.min(this.#heartbeatMs?.(peer) ?? 0, MAX_HEARTBEAT_MS);
    const overdueAt = watch.receivedAt + heartbeatMs + ROUND_TRIP_MS;
    this.#enter(watch, "sent", Math.max(SILENCE_MS, overdueAt - watch.sentAt));
  }

  /**
   * Records that bytes have arrived, which may be only a part of a frame. A count of 0 means that a
   * part of an encrypted record has arrived.
   */
  received(peer: PeerId, bytes: number): void {
    const watch = this.watches.get(peer);
    if (watch === undefined) return;
    // Cancel the timer in two cases. A grace period may end later than the next phase would, so its
    // timer would fire too late. On a quiet link, a needless wake-up costs more than setting a new
    // timer.
    const isQuiet = watch.hasTimer && this.#call.now - watch.receivedAt >= RESPONSE_MS;
    if (watch.phase === "reached" || isQuiet) {
      this.timers.delete(peer);
      watch.hasTimer = false;
    }
    this.#endTest(watch);
    watch.phase = "idle";
    if (this.#call.now - watch.receivedAt >= GIVEN_UP_MS) watch.resumedAt = this.#call.now;
    watch.receivedAt = this.#call.now;
    watch.unansweredBytes += bytes === 0 ? PONG_AFTER_BYTES : bytes;
    const isDue = later(watch.sentAt, RESPONSE_MS) <= this.#call.now;
    if (isDue && watch.unansweredBytes >= PONG_AFTER_BYTES) this.#write(watch, RESET);
  }

  /**
   * Handles a ping or a pong, and returns false for any other frame.
   * @throws DecodeError
   */
  takes(peer: PeerId, frame: Uint8Array): boolean {
    if (frame[0] !== SESSION_FRAME || frame.length !== SESSION_HEADER_BYTES) return false;
    const { kind, from, to } = readHeader(frame);
    const watch = from === NO_SESSION && to === NO_SESSION ? this.watches.get(peer) : undefined;
    if (watch !== undefined && kind === SESSION_PING) {
      watch.pingedAt = this.#call.now;
      this.#write(watch, RESET);
    }
    return watch !== undefined;
  }

  timeout(): void {
    const { now } = this.#call;
    const { timers, watches } = this;
    const isIdle = (peer: PeerId): boolean => watches.get(peer)?.phase === "idle";
    for (let peer; (peer = timers.takeDue(now) ?? takeIdle(timers, isIdle)) !== undefined;) {
      const watch = this.watches.get(peer) as Watch;
      watch.hasTimer = false;
      if (watch.phase === "idle") continue;
      if (now < watch.dueAt) this.#setTimer(watch);
      else if (watch.phase === "sent") this.#ping(watch);
      else if (watch.phase === "pinged") this.#beginTest(watch);
      else this.#giveUp(peer);
    }
  }

  // This method and the next three handle the events of test connections.

  opened(stream: StreamId): void {
    this.#streams.write(stream, Uint8Array.of(LINK_OPENER));
    this.#streams.finish(stream);
  }

  ended(): void {
    // This side has finished already, so `closed` follows.
  }

  closed(stream: StreamId): void {
    this.#onTested(stream, true);
  }

  /** A peer that has reached `maxLinks` resets the connection. */
  failed(stream: StreamId, reason: StreamFailure): void {
    this.#onTested(stream, reason === "reset");
  }

  #ping(watch: Watch): void {
    this.#write(watch, SESSION_PING);
    this.#enter(watch, "pinged", SILENCE_MS);
  }

  #beginTest(watch: Watch): void {
    watch.test = this.#streams.dial(this, this.#peers.addressOf(watch.peer), false);
    this.tests.set(watch.test, watch);
  }

  #onTested(stream: StreamId, hasAnswered: boolean): void {
    const watch = this.tests.get(stream);
    if (watch === undefined) return;
    this.#endTest(watch);
    if (!hasAnswered) return this.#enter(watch, "pinged", SILENCE_MS);
    this.#enter(watch, "reached", this.#graceMs(watch.peer));
    this.suspectPath(watch.peer);
  }

  #endTest(watch: Watch): void {
    if (watch.test === undefined) return;
    this.#streams.abort(watch.test);
    this.tests.delete(watch.test);
    watch.test = undefined;
  }

  #giveUp(peer: PeerId): void {
    const { now } = this.#call;
    for (const [other, { until }] of this.backoffs) if (until <= now) this.backoffs.delete(other);
    // With this factor, a second silent link is still replaced within 10 s.
    const graceMs = Math.min(1.75 * this.#graceMs(peer), OUTAGE_MS);
    this.backoffs.set(peer, { graceMs, until: later(now, 4 * graceMs) });
    this.#links.replace(peer);
  }

  #graceMs(peer: PeerId): number {
    const backoff = this.backoffs.get(peer);
    return backoff !== undefined && this.#call.now < backoff.until ? backoff.graceMs : GRACE_MS;
  }

  /**
   * Enters a phase. Its duration counts from now, so that no phase is skipped after this process
   * has been paused.
   */
  #enter(watch: Watch, phase: Watch["phase"], ms: number): void {
    watch.phase = phase;
    watch.dueAt = later(this.#call.now, ms);
    if (!watch.hasTimer) this.#setTimer(watch);
  }

  #setTimer(watch: Watch): void {
    watch.hasTimer = true;
    this.timers.set(watch.peer, watch.dueAt);
  }

  #write(watch: Watch, kind: number): void {
    const header = { kind, from: NO_SESSION, to: NO_SESSION, received: 0, count: 0 };
    const framed = frameOf(SESSION_HEADER_BYTES, (target, at) =>
      writeFrame(header, [], target, at),
    );
    this.#links.send(watch.peer, framed);
  }
}
