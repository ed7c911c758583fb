/**
 * State exchanges (memberlist's push/pull): periodically, two members send each other their whole
 * member lists.
 *
 * Gossip retransmits an update only a few times, and state exchanges repair what it has missed. A
 * node also joins by a state exchange. In each interval, which is longer in large clusters, this
 * node dials one random alive member. It accepts exchanges from other members at any time.
 *
 *     dialed      dialing ──opened──▶ writing ──▶ reading ──whole──▶ merging
 *     accepted    reading ──whole──▶ writing ──all written──▶ merging
 *                    └── a ping: answered and closed
 *
 * The accepting side checks the state, answers, and then merges it, so that its answer is what it
 * knew before. If it refuses the state, it answers with an error: otherwise the other side would
 * merge, and bring its members by gossip. Neither side waits for the other's end of stream, because
 * all lengths are in the messages.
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
/** Rounds of gossip between a join and its follow-up exchange. An earlier one would repeat the gossip. */
const FOLLOW_UP_GOSSIPS = 8;
/** While members keep returning, the delay of follow-up exchanges grows by at most this factor. */
const MAX_CATCH_UP_BACKOFF = 4;

// As many as one write has. A longer list is merged in steps, since each new member costs events
// and lines of log.
const WHOLE_MERGE_ROWS = 128;
// A newcomer merges a list of any length at once, because it is ready with the first member of that
// list. A node that another node joins is a newcomer too, if it knows fewer members than this.
const NEWCOMER_MEMBERS = 16;
// Open rings read all members after each step with updates, so the number of such steps must not grow with the list.
const STEPS_WITH_UPDATES = 256;
// A row without updates costs a lookup, so a regular exchange needs few steps.
const STEP_ROWS = 256;

/** How a refused state is counted, where it is not malformed. */
const REFUSALS: Readonly<Partial<Record<ExchangeFailure["reason"], string>>> = {
  incompatible: "incompatibleState",
  vetoed: "mergeVetoed",
  otherCluster: "otherCluster",
};

/** The text for the other side, if there is no detail. */
const REFUSAL_TEXTS: Readonly<Partial<Record<ExchangeFailure["reason"], string>>> = {
  vetoed: "this cluster does not admit yours",
  otherCluster: "this is a member of another cluster",
};

export interface PushPullNeeds {
  /** This node's name. A ping for another name gets no answer. */
  readonly name: string;
  readonly limits: StateLimits;
  /** This node's current state, to be written in parts. */
  openState(join: boolean): StateWriter;
  /** Why a received state is refused, if it is. */
  check(
    state: RemoteState,
    exchange: Pick<Session, "role" | "address" | "isJoin">,
  ): ExchangeFailure | undefined;
  /** The member with this name in a state. */
  member(name: string): StateMember | undefined;
  /** Live members with this node. */
  liveCount(): number;
  /** Whether this node is still looking for its cluster. */
  isJoining(): boolean;
  /** Whether some members get updates only by state exchanges. */
  isStreamsOnly(): boolean;
  /** The address of an alive member, chosen at random. */
  exchangeTarget(rng: Rng): Address | undefined;
  /** The next rows of the other side's state, which is complete and checked. */
  merge(rows: readonly PushNodeState[], from: Address): void;
  /** All rows are merged. `joining`: this node has asked for them, to join. */
  merged(state: RemoteState, from: Address, joining: boolean): void;
  /** An exchange that this node opened has ended. */
  exchanged(exchange: ExchangeId, failure: ExchangeFailure | undefined, address: Address): void;
}

export type StreamEffects = Pick<
  TenantEffects,
  "dial" | "write" | "writePart" | "finish" | "abort" | "drop"
>;

type Chunk = Pick<Extract<ExchangeInput, { readonly type: "chunk" }>, "bytes" | "part">;

/** One stream of membership, from its opening to the end of the merge. */
interface Session {
  readonly id: ExchangeId;
  readonly role: "dialed" | "accepted";
  readonly address: Address;
  readonly reader: StreamMessageReader;
  /** Whether the exchange is a join rather than a periodic one. */
  isJoin: boolean;
  receivedBytes: number;
  writer?: StateWriter | undefined;
  /** The other side's state. It is merged when this node's state is written. */
  received?: RemoteState;
  /** Set once a merge in steps has begun, which does not need the stream. */
  mergedRows?: number;
}

export class PushPull {
  readonly #config: PushPullConfig;
  readonly #needs: PushPullNeeds;
  private readonly sessions = new LazyMap<ExchangeId, Session>();
  private readonly deadlines = new Deadlines<ExchangeId>();
  private next: Instant = NEVER;
  /** Delay of the next follow-up exchange; 0 if none is planned. */
  private followUpMs = 0;
  /** Live members after that exchange. */
  private lastLiveCount = 0;
  /** When an exchange may be hastened again. */
  private hastenAt = -Infinity as Instant;
  /** Live members that the other side of the latest exchange knew before it. */
  private theirLiveCount = 0;
  private inbound = 0;
  /** Received on all streams that others have opened and that are under way. */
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

  /** Begins to exchange after a random part of an interval. */
  start(now: Instant, rng: Rng): void {
    this.next = later(now, rng.below(this.#config.pushPullIntervalMs));
  }

  /** Ends the periodic exchanges. Running ones complete, and inbound ones are still accepted. */
  stop(): void {
    this.next = NEVER;
  }

  /** Opens an exchange with the node at `address`; `exchanged` follows. */
  open(address: Address, join: boolean, now: Instant, effects: StreamEffects): ExchangeId {
    const id = ++this.dialed as ExchangeId;
    this.#begin(id, "dialed", address, join, now);
    effects.dial(id, address);
    return id;
  }

  /**
   * Opens an exchange in place of gossip, with members that gossip does not reach: once in a probe
   * interval.
   */
  exchangeEarly(address: Address, now: Instant, effects: StreamEffects): void {
    if (now < this.hastenAt) return;
    this.hastenAt = later(now, this.#config.probeIntervalMs);
    this.open(address, false, now, effects);
  }

  /**
   * Many lost members are returning. Gossip needs seconds for so many updates and misses a few, so
   * this node follows up as after a join.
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
        // One step of one merge for each input. What else is due gets the next input.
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
      case "chunk":
        if (this.#hasRoomFor(session, input.part?.size ?? input.bytes.length)) {
          return this.#handleChunk(session, input, now, effects);
        }
        effects.drop("tooManyInboundBytes");
        return this.#fail(session, { reason: "overLimit" }, now, effects);
      case "writable":
        if (session.writer !== undefined) this.#writeMore(session, now, effects);
        return;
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
   * This node was delayed by `lateMs`. Every exchange is extended by that time, and lasts at least
   * one more probe interval, because the peer may be waiting for this node.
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
   * Brings the next exchange forward. Nodes that join at the same time can miss the updates about each other;
   * further exchanges with random members repair that, until nobody has joined since the last one and
   * both sides know the same members.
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

  /** Inbound states are buffered until they are whole, so their total size has a limit. */
  #hasRoomFor(session: Session, bytes: number): boolean {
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

  /** The own state is written and the other one is read: ends the stream, and merges. */
  #close(session: Session, now: Instant, effects: StreamEffects): void {
    effects.finish(session.id);
    const { rows } = session.received as RemoteState;
    const isNewcomer = this.#needs.liveCount() < NEWCOMER_MEMBERS || this.#needs.isJoining();
    // Only simulators pass rows as objects, and they have no event loop to hold.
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

// Merges the state of another member: row by row, by the rules for single claims.
//
//     alive           an alive claim
//     left            a leave
//     suspect, dead   a rumour: the member gets time to refute
//
// The state was checked as a whole before: see `state-check.ts`.
// See docs/protocols/swim.md, state exchange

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
        break;
      }
      default: {
        const rumour = row.state === NODE_STATE.dead ? "dead" : "suspect";
        claims.handleStateRow({ node, incarnation }, rumour, source);
      }
    }
  }
}

/** Whether a row repeats the very claim that the table has for an alive member. */
function isKnown({ aliveClaim, incarnation, state, peer }: TableRow, table: MemberTable): boolean {
  // A lookup by name would double the time. The same claim object proves that the id is right.
  const guess = table.byPeer(peer);
  const member = guess?.aliveClaim === aliveClaim ? guess : table.get(aliveClaim.node);
  const isAlive = state === NODE_STATE.alive && member?.state === "alive";
  return isAlive && member.aliveClaim === aliveClaim && incarnation <= member.incarnation;
}

/** The row as an alive claim; the member's original claim if the row has it. */
function claimOf(row: PushNodeState): Alive {
  const { name: node, addr, port, meta, incarnation, versions } = row;
  if (row instanceof TableRow && row.aliveClaim.incarnation === incarnation) return row.aliveClaim;
  return { type: "alive", incarnation, node, addr, port, meta, versions };
}
