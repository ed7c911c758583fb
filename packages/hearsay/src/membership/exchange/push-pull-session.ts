/**
 * One stream of membership, from its opening to its end.
 *
 *     dialed      dialing ──opened──▶ writing ──▶ reading ──whole──▶ merging
 *     accepted    reading ──whole──▶ writing ──all written──▶ merging
 *                    └── a ping: answered and closed
 *
 * The accepting side checks the state, answers, and then merges it, so that its answer is what it
 * knew before. If it refuses the state, it answers with an error: otherwise the other side would
 * merge, and bring its members by gossip. Neither side waits for the other's end of stream, because
 * all lengths are in the messages.
 * @module
 */
import { DecodeError, encode } from "../../kernel/index.ts";
import type {
  Address,
  ExchangeId,
  ExchangeInput,
  StreamFailure,
  TenantEffects,
} from "../../kernel/index.ts";
import type { StateMember } from "../members/member.ts";
import { ACK, ERROR_REPLY, NODE_STATE } from "../wire.ts";
import type { Ping, PushNodeState } from "../wire.ts";
import type { ExchangeFailure } from "./state-check.ts";
import { plainRow, StateWriter, StreamMessageReader, TableRow } from "./state-stream.ts";
import type {
  RemoteState,
  SavedStateWriter,
  SavedStreamMessage,
  StateLimits,
  StreamMessage,
} from "./state-stream.ts";

export type CheckedExchange = Pick<PushPullSession, "role" | "address" | "isJoin">;

export interface SessionNeeds {
  /** This node's name. A ping for another name gets no answer. */
  readonly name: string;
  readonly limits: StateLimits;
  /** Our state as of now, to be written piece by piece. */
  openState(join: boolean): StateWriter;
  /** Why a received state is refused, if it is. */
  check(state: RemoteState, exchange: CheckedExchange): ExchangeFailure | undefined;
  /** The member with this name in a state. */
  member(name: string): StateMember | undefined;
  /** Living members with this node. */
  living(): number;
}

export interface PushPullSessionEffects extends Pick<
  TenantEffects,
  "write" | "writePart" | "finish" | "abort" | "drop"
> {
  /** The next rows of the other side's state, which is whole and checked. */
  merge(rows: readonly PushNodeState[], from: Address): void;
  /** Asks for `handleTimeout` at once, to merge further rows. */
  yieldTurn(exchange: ExchangeId): void;
  /** All rows are merged. `joining`: this node has asked for them, to join. */
  merged(state: RemoteState, from: Address, joining: boolean): void;
  /** Nothing more happens in this session. */
  done(session: PushPullSession, failure: ExchangeFailure | undefined): void;
}

type Chunk = Pick<Extract<ExchangeInput, { readonly type: "chunk" }>, "bytes" | "part">;

// As many as one write has. A longer list is merged in steps, since each new member costs events
// and lines of log.
const WHOLE_MERGE_ROWS = 128;
// A node is ready with its first members, and the directory takes them for the cluster. So a
// newcomer merges its list whole. Twice the largest cluster that default options are for; and a few
// members may have come by gossip before.
const NEWCOMER_MERGE_ROWS = 1024;
const NEWCOMER_MEMBERS = 16;
// Open rings read all members after each step with news, so the number of such steps must not grow with the list.
const STEPS_WITH_NEWS = 256;
// A row without news costs a lookup, so a regular exchange needs few steps.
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

export interface SavedPushPullSession {
  readonly id: ExchangeId;
  readonly role: "dialed" | "accepted";
  readonly address: Address;
  readonly join: boolean;
  readonly receivedBytes: number;
  readonly reader: SavedStreamMessage;
  readonly writer: SavedStateWriter | undefined;
  readonly received: RemoteState | undefined;
  readonly mergedRows: number | undefined;
}

export class PushPullSession {
  readonly id: ExchangeId;
  readonly role: "dialed" | "accepted";
  readonly address: Address;
  readonly #needs: SessionNeeds;
  readonly #reader: StreamMessageReader;
  /** Counted by the caller. */
  receivedBytes = 0;
  #join: boolean;
  #writer: StateWriter | undefined;
  /** The other side's state. It is merged when the own one is written. */
  #received: RemoteState | undefined;
  /** Set once a merge in steps has begun. */
  #mergedRows: number | undefined;

  constructor(
    id: ExchangeId,
    role: "dialed" | "accepted",
    address: Address,
    join: boolean,
    needs: SessionNeeds,
  ) {
    this.id = id;
    this.role = role;
    this.address = address;
    this.#join = join;
    this.#needs = needs;
    this.#reader = new StreamMessageReader(needs.limits);
  }

  /** Whether the exchange is a join rather than the regular one. */
  get isJoin(): boolean {
    return this.#join;
  }

  /** Whether only the rest of the merge remains, which does not need the stream. */
  get isMerging(): boolean {
    return this.#mergedRows !== undefined;
  }

  handleOpened(effects: PushPullSessionEffects): void {
    this.#writer = this.#needs.openState(this.#join);
    this.#writeMore(effects);
  }

  handleWritable(effects: PushPullSessionEffects): void {
    if (this.#writer !== undefined) this.#writeMore(effects);
  }

  handleChunk(chunk: Chunk, effects: PushPullSessionEffects): void {
    if (this.#received !== undefined) return;
    let message: StreamMessage | undefined;
    try {
      message =
        chunk.part === undefined
          ? this.#reader.push(chunk.bytes)
          : this.#reader.pushPart(chunk.part);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      effects.drop(error.reason);
      return this.#fail({ reason: "malformed", detail: error.message }, effects);
    }
    if (message === undefined) return;
    if (message.type === "state") return this.#onState(message, effects);
    if (message.type === "ping" && this.role === "accepted")
      return this.#answerPing(message, effects);
    if (message.type === "err" && this.role === "dialed") {
      return this.#fail({ reason: "remoteError", detail: message.error }, effects);
    }
    effects.drop("misplacedType");
    this.#fail({ reason: "malformed", detail: `an unexpected ${message.type}` }, effects);
  }

  /** The other side has finished writing. */
  handleEnded(effects: PushPullSessionEffects): void {
    if (this.#received === undefined) this.#fail({ reason: "closed" }, effects);
  }

  /** The stream is gone. */
  handleFailed(reason: StreamFailure, effects: PushPullSessionEffects): void {
    effects.done(this, { reason });
  }

  /** There is no room for the incoming data. */
  handleOverload(effects: PushPullSessionEffects): void {
    this.#fail({ reason: "overLimit" }, effects);
  }

  /** The session has taken too long, or has asked to go on with its merge. */
  handleTimeout(effects: PushPullSessionEffects): void {
    if (this.#mergedRows !== undefined) return this.#mergeMore(this.#mergedRows, effects);
    this.#fail({ reason: "timedOut" }, effects);
  }

  save(): SavedPushPullSession {
    const received = this.#received;
    return {
      id: this.id,
      role: this.role,
      address: this.address,
      join: this.#join,
      receivedBytes: this.receivedBytes,
      reader: this.#reader.save(),
      writer: this.#writer?.save((member) => this.#needs.member(member.aliveClaim.node) === member),
      received: received && { ...received, rows: received.rows.map(plainRow) },
      mergedRows: this.#mergedRows,
    };
  }

  static restored(
    saved: SavedPushPullSession,
    needs: SessionNeeds,
    rowsPerWrite: number,
  ): PushPullSession {
    const session = new PushPullSession(saved.id, saved.role, saved.address, saved.join, needs);
    session.receivedBytes = saved.receivedBytes;
    session.#reader.restore(saved.reader);
    session.#received = saved.received;
    session.#mergedRows = saved.mergedRows;
    if (saved.writer === undefined) return session;
    const rows = saved.writer.rows.map((row) => {
      return typeof row === "string" ? (needs.member(row) as StateMember) : row;
    });
    session.#writer = new StateWriter(
      rows,
      rowsPerWrite,
      saved.writer.join,
      saved.writer.application,
    );
    session.#writer.restore(saved.writer);
    return session;
  }

  #onState(state: RemoteState, effects: PushPullSessionEffects): void {
    this.#received = state;
    if (this.role === "accepted") this.#join = state.join;
    const failure = this.#needs.check(state, this);
    if (failure !== undefined) return this.#refuse(failure, effects);
    if (this.role === "dialed") return this.#close(effects);
    this.#writer = this.#needs.openState(this.#join);
    this.#writeMore(effects);
  }

  #writeMore(effects: PushPullSessionEffects): void {
    const writer = this.#writer as StateWriter;
    effects.writePart(this.id, writer.next());
    if (!writer.isDone) return;
    this.#writer = undefined;
    if (this.role === "accepted") this.#close(effects);
  }

  /** The own state is written and the other one is read: ends the stream, and merges. */
  #close(effects: PushPullSessionEffects): void {
    effects.finish(this.id);
    const { rows } = this.#received as RemoteState;
    const isNewcomer = this.#needs.living() < NEWCOMER_MEMBERS;
    const wholeRows = isNewcomer ? NEWCOMER_MERGE_ROWS : WHOLE_MERGE_ROWS;
    // Only simulators pass rows as objects, and they have no event loop to hold.
    if (rows.length > wholeRows && !(rows[0] instanceof TableRow)) {
      this.#mergedRows = 0;
      return effects.yieldTurn(this.id);
    }
    effects.merge(rows, this.address);
    this.#endMerge(effects);
  }

  #mergeMore(start: number, effects: PushPullSessionEffects): void {
    const { rows } = this.#received as RemoteState;
    if (start === rows.length) return this.#endMerge(effects);
    let newsLeft = rows.length / STEPS_WITH_NEWS;
    let end = start;
    while (end < Math.min(rows.length, start + STEP_ROWS) && newsLeft > 0) {
      const { name, incarnation, state } = rows[end++] as PushNodeState;
      const known = this.#needs.member(name);
      if (known?.incarnation !== incarnation || NODE_STATE[known.state] !== state) newsLeft--;
    }
    this.#mergedRows = end;
    effects.merge(rows.slice(start, end), this.address);
    effects.yieldTurn(this.id);
  }

  #endMerge(effects: PushPullSessionEffects): void {
    const state = this.#received as RemoteState;
    effects.merged(state, this.address, this.role === "dialed" && this.#join);
    effects.done(this, undefined);
  }

  #refuse(failure: ExchangeFailure, effects: PushPullSessionEffects): void {
    const { reason, detail = REFUSAL_TEXTS[reason] ?? reason } = failure;
    if (this.role === "accepted") {
      const reply = { type: "err", error: `state refused: ${detail}` } as const;
      effects.write(this.id, encode(ERROR_REPLY, reply));
    }
    effects.finish(this.id);
    effects.drop(REFUSALS[reason] ?? "malformedState");
    effects.done(this, failure);
  }

  #answerPing(ping: Ping, effects: PushPullSessionEffects): void {
    if (ping.node === "" || ping.node === this.#needs.name) {
      const ack = { type: "ack", seq: ping.seq, payload: undefined } as const;
      effects.write(this.id, encode(ACK, ack));
    } else effects.drop("pingOfAnother");
    effects.finish(this.id);
    effects.done(this, undefined);
  }

  #fail(failure: ExchangeFailure, effects: PushPullSessionEffects): void {
    effects.abort(this.id);
    effects.done(this, failure);
  }
}
