/**
 * State exchanges (memberlist's push/pull): periodically, two members send each other their whole
 * member lists.
 *
 * Gossip retransmits an update only a few times, and state exchanges repair what gossip has missed.
 * A node also joins by a state exchange. In each interval, which is longer in large clusters, this
 * node dials one random alive member. It accepts exchanges from other members at any time.
 *
 *     dialed      dialing ──opened──▶ writing ──▶ reading ──complete──▶ merging
 *     accepted    reading ──complete──▶ writing ──all written──▶ merging
 *                    └── a ping: answered and closed
 *
 * The accepting side checks the received state, answers, and only then merges, so that its answer
 * contains what it knew before the exchange. If it refuses the state, it answers with an error.
 * Otherwise the dialing side would merge, and its members would then arrive by gossip. Neither side
 * waits for the peer to end the stream, because the messages contain all lengths.
 * @see docs/protocols/swim.md, state exchange
 * @module
 */
import {
  assertNever,
  Deadlines,
  DecodeError,
  earlier,
  encode,
  later,
  LazyMap,
  NEVER,
} from "../../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  ExchangeInput,
  Instant,
  Rng,
  TenantEffects,
} from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import { pushPullScale } from "../formulas.ts";
import type { StateMember } from "../members/member.ts";
import { ACK, ERROR_REPLY, NODE_STATE } from "../wire.ts";
import type { Ping, PushNodeState, Alive } from "../wire.ts";
import type { ExchangeFailure } from "./state-check.ts";
import { StreamMessageReader, TableRow } from "./state-stream.ts";
import type { RemoteState, StateLimits, StateWriter, StreamMessage } from "./state-stream.ts";
import type { Claims } from "../claims/claims.ts";
import type { MemberTable } from "../members/member-table.ts";

export type PushPullConfig = Pick<
  MembershipConfig,
  | "pushPullIntervalMs"
  | "probeIntervalMs"
  | "gossipIntervalMs"
  | "streamTimeoutMs"
  | "maxInboundExchanges"
  | "maxInboundBytes"
>;

/**
 * How much more frequent exchanges are while gossip cannot reach some members. An update then takes
 * seconds instead of half a minute.
 */
const STREAMS_ONLY_SPEEDUP = 10;
/**
 * The number of gossip rounds between a join and its follow-up exchange. An earlier exchange would
 * only duplicate the gossip.
 */
const FOLLOW_UP_GOSSIPS = 8;
/** While members keep returning, the delay of follow-up exchanges grows by at most this factor. */
const MAX_CATCH_UP_BACKOFF = 4;
/**
 * The timeout of an exchange restarts each time that this many bytes have arrived. A peer that
 * sends only an occasional byte therefore cannot keep its slot.
 */
const PROGRESS_BYTES = 8 << 10;

// The longest list that is merged at once, which equals the number of rows in one write. A longer
// list is merged in steps, because each new member causes events and log lines.
const WHOLE_MERGE_ROWS = 128;
// A newcomer merges a list of any length at once, because it becomes ready as soon as it has merged
// the first member of that list. A node that knows fewer members than this is also a newcomer, even
// if the peer started the join.
const NEWCOMER_MEMBERS = 16;
// Open rings read all members after each merge step that contains updates, so the number of such
// steps must not grow with the list.
const STEPS_WITH_UPDATES = 256;
// The maximum number of rows in one merge step. An unchanged row costs only a lookup, so a periodic
// exchange needs few steps.
const STEP_ROWS = 256;

/** The drop reasons under which a refused state is counted, unless the state is malformed. */
const REFUSALS: Readonly<Partial<Record<ExchangeFailure["reason"], string>>> = {
  incompatible: "incompatibleState",
  vetoed: "mergeVetoed",
  otherCluster: "otherCluster",
};

/** The error text that is sent to the peer if the failure has no `detail`. */
const REFUSAL_TEXTS: Readonly<Partial<Record<ExchangeFailure["reason"], string>>> = {
  vetoed: "this cluster does not admit yours",
  otherCluster: "this is a member of another cluster",
};

export interface PushPullNeeds {
  /** This node's name. A ping for another name gets no answer. */
  readonly name: string;
  readonly limits: StateLimits;
  /** Returns a writer that produces this node's current state in parts. */
  openState(join: boolean): StateWriter;
  /**
   * Returns the reason for refusing a received state, or `undefined` if the state is acceptable.
   */
  check(
    state: RemoteState,
    exchange: Pick<Session, "role" | "address" | "isJoin">,
  ): ExchangeFailure | undefined;
  /** Returns the member with this name, as it would appear in this node's state. */
  member(name: string): StateMember | undefined;
  /** Returns the number of live members, including this node. */
  liveCount(): number;
  /** Whether this node is still looking for its cluster. */
  isJoining(): boolean;
  /** Whether some members get updates only by state exchanges. */
  isStreamsOnly(): boolean;
  /** The address of an alive member, chosen at random. */
  exchangeTarget(rng: Rng): Address | undefined;
  /** Merges the next rows of the peer's state, which has been completely received and checked. */
  merge(rows: readonly PushNodeState[], from: Address): void;
  /**
   * Called when all rows are merged. `joining` is true if this node requested the state in order to
   * join.
   */
  merged(state: RemoteState, from: Address, joining: boolean): void;
  /** Called when an exchange that this node opened has ended. */
  exchanged(exchange: ExchangeId, failure: ExchangeFailure | undefined, address: Address): void;
}

export type StreamEffects = Pick<
  TenantEffects,
  "dial" | "write" | "writePart" | "finish" | "abort" | "drop"
>;

type Chunk = Pick<Extract<ExchangeInput, { readonly type: "chunk" }>, "bytes" | "part">;

/** One membership stream, from its opening to the end of the merge. */
interface Session {
  readonly id: ExchangeId;
  readonly role: "dialed" | "accepted";
  readonly address: Address;
  readonly reader: StreamMessageReader;
  /** Whether the exchange is a join rather than a periodic one. */
  isJoin: boolean;
  receivedBytes: number;
  writer?: StateWriter | undefined;
  /** The peer's state, which is merged once this node's state has been written. */
  received?: RemoteState;
  /**
   * The number of rows merged so far. It is set once a stepwise merge has begun, which no longer
   * needs the stream.
   */
  mergedRows?: number;
}

export class PushPull {
  readonly #config: PushPullConfig;
  readonly #needs: PushPullNeeds;
  private readonly sessions = new LazyMap<ExchangeId, Session>();
  private readonly deadlines = new Deadlines<ExchangeId>();
  private next: Instant = NEVER;
  /** The delay of the next follow-up exchange, or 0 if none is planned. */
  private followUpMs = 0;
  /** The number of live members when `#followUp` last ran. */
  private lastLiveCount = 0;
  /** The earliest time at which `exchangeEarly` may open another exchange. */
  private hastenAt = -Infinity as Instant;
  /** The number of live members in the state that the peer sent in the latest exchange. */
  private theirLiveCount = 0;
  private inbound = 0;
  /** The total number of bytes received on the inbound streams that are in flight. */
  private inboundBytes = 0;
  private dialed = 0;

  constructor(config: PushPullConfig, needs: PushPullNeeds) {
    this.#config = config;
    this.#needs = needs;
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return earlier(this.next, this.deadlines.next);
  }

  /** The number of exchanges in flight. */
  get size(): number {
    return this.sessions.size;
  }

  /** Starts the periodic exchanges after a random fraction of an interval. */
  start(now: Instant, rng: Rng): void {
    this.next = later(now, rng.below(this.#config.pushPullIntervalMs));
  }

  /**
   * Stops the periodic exchanges. Exchanges in flight complete, and inbound exchanges are still
   * accepted.
   */
  stop(): void {
    this.next = NEVER;
  }

  /** Opens an exchange with the node at `address`. The result is reported to `exchanged`. */
  open(address: Address, join: boolean, now: Instant, effects: StreamEffects): ExchangeId {
    const id = ++this.dialed as ExchangeId;
    this.#begin(id, "dialed", address, join, now);
    effects.dial(id, address);
    return id;
  }

  /**
   * Opens an exchange with a member that gossip does not reach, as a substitute for gossip. At most
   * one such exchange is opened per probe interval.
   */
  exchangeEarly(address: Address, now: Instant, effects: StreamEffects): void {
    if (now < this.hastenAt) return;
    this.hastenAt = later(now, this.#config.probeIntervalMs);
    this.open(address, false, now, effects);
  }

  /**
   * Schedules follow-up exchanges, as after a join, when many lost members are returning. Gossip
   * needs seconds for so many updates, and misses a few of them.
   */
  catchUp(now: Instant): void {
    if (this.next === NEVER) return;
    const firstMs = FOLLOW_UP_GOSSIPS * this.#config.gossipIntervalMs;
    this.followUpMs = Math.min(Math.max(this.followUpMs, firstMs), MAX_CATCH_UP_BACKOFF * firstMs);
    this.next = earlier(this.next, later(now, this.followUpMs));
  }

  handleTimeout(now: Instant, rng: Rng, effects: StreamEffects): void {
    for (;;) {
      const id = this.deadlines.takeDue(now);
      if (id === undefined) break;
      const session = this.sessions.get(id);
      if (session?.mergedRows !== undefined) {
        this.#mergeMore(session, session.mergedRows, now);
        // Each input runs only one step of one merge. Other due sessions wait for the next input.
        break;
      }
      if (session !== undefined) this.#fail(session, { reason: "timedOut" }, now, effects);
    }
    if (now < this.next) return;
    this.next = later(now, this.#intervalMs);
    const target = this.#needs.exchangeTarget(rng);
    if (target !== undefined) this.open(target, false, now, effects);
  }

  handleExchange(input: ExchangeInput, now: Instant, effects: StreamEffects): void {
    if (input.type === "accepted") return this.#accept(input.exchange, input.from, now, effects);
    const session = this.sessions.get(input.exchange);
    if (session === undefined || session.mergedRows !== undefined) return;
    switch (input.type) {
      case "chunk": {
        const steps = Math.floor(session.receivedBytes / PROGRESS_BYTES);
        if (!this.#hasCapacityFor(session, input.part?.size ?? input.bytes.length)) {
          effects.drop("tooManyInboundBytes");
          return this.#fail(session, { reason: "overLimit" }, now, effects);
        }
        const isProgress = session.receivedBytes >= (steps + 1) * PROGRESS_BYTES;
        if (isProgress && session.received === undefined) this.#restartTimeout(session.id, now);
        return this.#handleChunk(session, input, now, effects);
      }
      case "writable":
        if (session.writer === undefined) return;
        this.#restartTimeout(session.id, now);
        return this.#writeMore(session, now, effects);
      case "opened":
        session.writer = this.#needs.openState(session.isJoin);
        return this.#writeMore(session, now, effects);
      case "ended":
        if (session.received === undefined) this.#fail(session, { reason: "closed" }, now, effects);
        return;
      case "failed":
        return this.#finish(session, { reason: input.reason }, now);
      default:
        assertNever(input);
    }
  }

  /**
   * Gives up an accepted stream on which nothing has been read yet, and returns its source address.
   * Returns `undefined` for any other stream.
   */
  surrender(exchange: ExchangeId, now: Instant): Address | undefined {
    const session = this.sessions.get(exchange);
    if (session?.role !== "accepted" || session.receivedBytes > 0) return undefined;
    this.#finish(session, undefined, now);
    return session.address;
  }

  /**
   * Extends every exchange by `lateMs`, the time for which this node was delayed. Each exchange
   * also gets at least one more probe interval, because the peer may be waiting for this node.
   */
  extendDeadlines(lateMs: number, now: Instant): void {
    const { probeIntervalMs, streamTimeoutMs } = this.#config;
    const minMs = Math.min(probeIntervalMs, streamTimeoutMs);
    for (const [id, at] of this.deadlines.entries()) {
      if (this.sessions.get(id)?.mergedRows !== undefined) continue;
      this.deadlines.set(id, later(now, Math.max(at + lateMs - now, minMs)));
    }
  }

  get #intervalMs(): number {
    const ms = this.#config.pushPullIntervalMs * pushPullScale(this.#needs.liveCount());
    return this.#needs.isStreamsOnly() ? Math.ceil(ms / STREAMS_ONLY_SPEEDUP) : ms;
  }

  /**
   * Brings the next exchange forward. Nodes that join at the same time can miss the updates about
   * each other. Further exchanges with random members repair that, and continue until no node has
   * joined since the previous exchange and both sides know the same number of live members.
   */
  #followUp({ isJoin }: Session, hasFailed: boolean, now: Instant): void {
    if (isJoin && hasFailed) return;
    const liveCount = this.#needs.liveCount();
    const isSettled =
      liveCount === this.lastLiveCount && liveCount === this.theirLiveCount && !hasFailed;
    this.lastLiveCount = liveCount;
    if (isJoin) this.followUpMs = FOLLOW_UP_GOSSIPS * this.#config.gossipIntervalMs;
    else this.followUpMs = isSettled ? 0 : 2 * this.followUpMs;
    if (this.followUpMs > this.#intervalMs) this.followUpMs = 0;
    if (this.next === NEVER || this.followUpMs === 0) return;
    this.next = earlier(this.next, later(now, this.followUpMs));
  }

  /** Inbound states are buffered until they are complete, so their total size is limited. */
  #hasCapacityFor(session: Session, bytes: number): boolean {
    session.receivedBytes += bytes;
    if (session.role === "dialed") return true;
    this.inboundBytes += bytes;
    return this.inboundBytes <= this.#config.maxInboundBytes;
  }

  #accept(id: ExchangeId, from: Address, now: Instant, effects: StreamEffects): void {
    if (this.inbound >= this.#config.maxInboundExchanges) {
      effects.drop("tooManyExchanges");
      return effects.abort(id);
    }
    this.inbound++;
    this.#begin(id, "accepted", from, false, now);
  }

  #begin(
    id: ExchangeId,
    role: Session["role"],
    address: Address,
    isJoin: boolean,
    now: Instant,
  ): void {
    const reader = new StreamMessageReader(this.#needs.limits);
    this.sessions.set(id, { id, role, address, reader, isJoin, receivedBytes: 0 });
    this.#restartTimeout(id, now);
  }

  #restartTimeout(id: ExchangeId, now: Instant): void {
    this.deadlines.set(id, later(now, this.#config.streamTimeoutMs));
  }

  #handleChunk(session: Session, chunk: Chunk, now: Instant, effects: StreamEffects): void {
    if (session.received !== undefined) return;
    let message: StreamMessage | undefined;
    try {
      message =
        chunk.part === undefined
          ? session.reader.push(chunk.bytes)
          : session.reader.pushPart(chunk.part);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      effects.drop(error.reason);
      return this.#fail(session, { reason: "malformed", detail: error.message }, now, effects);
    }
    if (message === undefined) return;
    if (message.type === "state") return this.#onState(session, message, now, effects);
    if (message.type === "ping" && session.role === "accepted")
      return this.#answerPing(session, message, now, effects);
    if (message.type === "err" && session.role === "dialed") {
      return this.#fail(session, { reason: "remoteError", detail: message.error }, now, effects);
    }
    effects.drop("misplacedType");
    this.#fail(
      session,
      { reason: "malformed", detail: `an unexpected ${message.type}` },
      now,
      effects,
    );
  }

  #onState(session: Session, state: RemoteState, now: Instant, effects: StreamEffects): void {
    session.received = state;
    if (session.role === "accepted") session.isJoin = state.join;
    const failure = this.#needs.check(state, session);
    if (failure !== undefined) return this.#refuse(session, failure, now, effects);
    if (session.role === "dialed") return this.#close(session, now, effects);
    session.writer = this.#needs.openState(session.isJoin);
    this.#writeMore(session, now, effects);
  }

  #writeMore(session: Session, now: Instant, effects: StreamEffects): void {
    const writer = session.writer as StateWriter;
    effects.writePart(session.id, writer.next());
    if (!writer.isDone) return;
    session.writer = undefined;
    if (session.role === "accepted") this.#close(session, now, effects);
  }

  /**
   * Ends the stream and starts the merge, once this node's state is written and the peer's state is
   * read.
   */
  #close(session: Session, now: Instant, effects: StreamEffects): void {
    effects.finish(session.id);
    const { rows } = session.received as RemoteState;
    const isNewcomer = this.#needs.liveCount() < NEWCOMER_MEMBERS || this.#needs.isJoining();
    // Only simulators pass rows as objects, and simulators have no event loop that a long merge
    // could block.
    if (rows.length > WHOLE_MERGE_ROWS && !isNewcomer && !(rows[0] instanceof TableRow)) {
      session.mergedRows = 0;
      return this.deadlines.set(session.id, now);
    }
    this.#needs.merge(rows, session.address);
    this.#endMerge(session, now);
  }

  #mergeMore(session: Session, start: number, now: Instant): void {
    const { rows } = session.received as RemoteState;
    if (start === rows.length) return this.#endMerge(session, now);
    let updatesLeft = rows.length / STEPS_WITH_UPDATES;
    let end = start;
    while (end < Math.min(rows.length, start + STEP_ROWS) && updatesLeft > 0) {
      const { name, incarnation, state } = rows[end++] as PushNodeState;
      const known = this.#needs.member(name);
      if (known?.incarnation !== incarnation || NODE_STATE[known.state] !== state) updatesLeft--;
    }
    session.mergedRows = end;
    this.#needs.merge(rows.slice(start, end), session.address);
    this.deadlines.set(session.id, now);
  }

  #endMerge(session: Session, now: Instant): void {
    const state = session.received as RemoteState;
    this.#needs.merged(state, session.address, session.role === "dialed" && session.isJoin);
    this.theirLiveCount = state.rows.filter(isLive).length;
    this.#finish(session, undefined, now);
  }

  #refuse(session: Session, failure: ExchangeFailure, now: Instant, effects: StreamEffects): void {
    const { reason, detail = REFUSAL_TEXTS[reason] ?? reason } = failure;
    if (session.role === "accepted") {
      const reply = { type: "err", error: `state refused: ${detail}` } as const;
      effects.write(session.id, encode(ERROR_REPLY, reply));
    }
    effects.finish(session.id);
    if (reason !== "left") effects.drop(REFUSALS[reason] ?? "malformedState");
    this.#finish(session, failure, now);
  }

  #answerPing(session: Session, ping: Ping, now: Instant, effects: StreamEffects): void {
    if (ping.node === "" || ping.node === this.#needs.name) {
      const ack = { type: "ack", seq: ping.seq, payload: undefined } as const;
      effects.write(session.id, encode(ACK, ack));
    } else effects.drop("pingOfAnother");
    effects.finish(session.id);
    this.#finish(session, undefined, now);
  }

  #fail(session: Session, failure: ExchangeFailure, now: Instant, effects: StreamEffects): void {
    effects.abort(session.id);
    this.#finish(session, failure, now);
  }

  #finish(session: Session, failure: ExchangeFailure | undefined, now: Instant): void {
    if (session.role === "dialed") this.#followUp(session, failure !== undefined, now);
    this.sessions.delete(session.id);
    this.deadlines.delete(session.id);
    if (session.role === "accepted") {
      this.inbound--;
      this.inboundBytes -= session.receivedBytes;
    } else this.#needs.exchanged(session.id, failure, session.address);
  }
}

function isLive({ state }: PushNodeState): boolean {
  return state === NODE_STATE.alive || state === NODE_STATE.suspect;
}

// A peer's state is merged row by row, by the same rules as single claims:
//
//     alive           an alive claim
//     left            a graceful leave
//     suspect, dead   a suspicion, so that the member has time to refute it
//
// The whole state has already been validated by `state-check.ts`. See docs/protocols/swim.md, state
// exchange.

/** Merges some rows of the state that came from `from`. */
export function mergeRows(
  rows: readonly PushNodeState[],
  from: Address,
  table: MemberTable,
  claims: Claims,
): void {
  const source = { via: "pushPull", address: from } as const;
  for (const row of rows) {
    if (row instanceof TableRow && isKnown(row, table)) continue;
    const { name: node, incarnation } = row;
    switch (row.state) {
      case NODE_STATE.alive:
        claims.handleAlive(claimOf(row), source);
        break;
      case NODE_STATE.left: {
        const claim = { type: "dead", incarnation, node, from: node } as const;
        claims.handleDead(claim, source);
        claims.signalUnmet(row, "left");
        break;
      }
      default: {
        const rumour = row.state === NODE_STATE.dead ? "dead" : "suspect";
        claims.handleStateRow({ node, incarnation }, rumour, source);
        claims.signalUnmet(row, "dead");
      }
    }
  }
}

/** Returns whether a row repeats the same claim object that the table has for an alive member. */
function isKnown({ aliveClaim, incarnation, state, peer }: TableRow, table: MemberTable): boolean {
  // Try the peer id first, because a lookup by name would take twice as long. An identical claim
  // object proves that the id refers to the right member.
  const guess = table.byPeer(peer);
  const member = guess?.aliveClaim === aliveClaim ? guess : table.get(aliveClaim.node);
  const isAlive = state === NODE_STATE.alive && member?.state === "alive";
  return isAlive && member.aliveClaim === aliveClaim && incarnation <= member.incarnation;
}

/** Converts a row to an alive claim, reusing the member's original claim if the row has it. */
function claimOf(row: PushNodeState): Alive {
  const { name: node, addr, port, meta, incarnation, versions } = row;
  if (row instanceof TableRow && row.aliveClaim.incarnation === incarnation) return row.aliveClaim;
  return { type: "alive", incarnation, node, addr, port, meta, versions };
}
