/**
 * Encodes and decodes the single message of a membership stream incrementally.
 *
 *     06 · header · row · row · … · row · user state        push/pull
 *     00 · ping          02 · ack          0d · error
 *
 * The state of a large cluster takes megabytes. The writer encodes a few rows whenever the stream
 * is writable, and each row reflects the member at that moment. The reader decodes row by row, and
 * does not preallocate memory for the sizes that a header declares.
 * @see docs/wire/memberlist.md, push/pull
 * @module
 */
import { NO_BYTES, StreamReader, TYPE_BYTE, Writer } from "../../../core/codec/index.ts";
import type { Reader } from "../../../core/codec/index.ts";
import { DecodeError, NO_PEER, stateClass } from "../../../core/kernel/index.ts";
import type { Incarnation, PeerId, StreamPart } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { StateMember } from "../members/member.ts";
import {
  ERROR_REPLY,
  MAX_STREAM_STRUCT_BYTES,
  NODE_STATE,
  PING,
  PUSH_NODE_STATE,
  PUSH_PULL_HEADER,
} from "../wire.ts";
import type { Alive, ErrorReply, Ping, PushNodeState, PushPullHeader } from "../wire.ts";

/** A copy of a member's row, needed because the member may change while the state is being sent. */
export class TableRow implements PushNodeState {
  static {
    stateClass("TableRow", this);
  }

  readonly aliveClaim: Alive;
  readonly incarnation: Incarnation;
  readonly state: number;
  /**
   * The member's id at the sender. In simulators that share one peer table, it is also the member's
   * id at the receiver.
   */
  readonly peer: PeerId;

  constructor({ aliveClaim, incarnation, state, peer = NO_PEER }: StateMember) {
    this.aliveClaim = aliveClaim;
    this.incarnation = incarnation;
    this.state = NODE_STATE[state];
    this.peer = peer;
  }

  get name(): string {
    return this.aliveClaim.node;
  }

  get addr(): Uint8Array {
    return this.aliveClaim.addr;
  }

  get port(): number {
    return this.aliveClaim.port;
  }

  get meta(): Uint8Array | undefined {
    return this.aliveClaim.meta;
  }

  get versions(): Uint8Array {
    return this.aliveClaim.versions;
  }
}

/** A chunk of the rows of a state. The first part also contains the header. */
export class StatePart implements StreamPart {
  readonly header: PushPullHeader | undefined;
  readonly rows: readonly TableRow[];
  /** The application's user state, which follows the last row. */
  readonly application: Uint8Array;
  readonly size: number;

  constructor(
    header: PushPullHeader | undefined,
    rows: readonly TableRow[],
    rowBytes: number,
    application: Uint8Array = NO_BYTES,
  ) {
    this.header = header;
    this.rows = rows;
    this.application = application;
    const headerBytes = header === undefined ? 0 : 1 + PUSH_PULL_HEADER.sizeOf(header);
    this.size = headerBytes + rowBytes + application.length;
  }

  get opener(): number {
    return TYPE_BYTE.pushPull;
  }

  encode(): Uint8Array {
    const writer = new Writer(new Uint8Array(this.size));
    if (this.header !== undefined) {
      writer.uint8(TYPE_BYTE.pushPull);
      PUSH_PULL_HEADER.write(writer, this.header);
    }
    for (const row of this.rows) PUSH_NODE_STATE.write(writer, row);
    writer.raw(this.application);
    return writer.bytes;
  }
}

/** Encodes this node's state in parts. */
export class StateWriter {
  static {
    stateClass("StateWriter", this);
  }

  private readonly members: readonly StateMember[];
  private readonly rowsPerWrite: number;
  private readonly join: boolean;
  private readonly application: Uint8Array;
  private cursor = -1;

  /** The `join` flag is sent to the peer in the header. */
  constructor(
    members: readonly StateMember[],
    rowsPerWrite: number,
    join: boolean,
    application: Uint8Array = NO_BYTES,
  ) {
    this.members = members;
    this.rowsPerWrite = rowsPerWrite;
    this.join = join;
    this.application = application;
  }

  get isDone(): boolean {
    return this.cursor >= this.members.length;
  }

  /** Returns the next part. Must not be called once `isDone` is true. */
  next(): StatePart {
    const isFirst = this.cursor < 0;
    const start = Math.max(this.cursor, 0);
    const end = Math.min(start + this.rowsPerWrite, this.members.length);
    const rows: TableRow[] = [];
    let bytes = 0;
    for (let i = start; i < end; i++) {
      const member = this.members[i] as StateMember;
      const row = new TableRow(member);
      rows.push(row);
      bytes += member.rowBytes || countRow(member, row);
    }
    this.cursor = end;
    const userStateBytes = this.application.length;
    const header = { nodes: this.members.length, userStateBytes, join: this.join };
    const application = this.isDone ? this.application : NO_BYTES;
    return new StatePart(isFirst ? header : undefined, rows, bytes, application);
  }
}

/**
 * Computes and caches the size of a member's row. A new claim about the member resets the cache.
 */
function countRow(member: { rowBytes?: number }, row: TableRow): number {
  const bytes = PUSH_NODE_STATE.sizeOf(row);
  member.rowBytes = bytes;
  return bytes;
}

/** A received state that is complete but not yet validated. */
export interface RemoteState {
  readonly type: "state";
  readonly join: boolean;
  readonly rows: readonly PushNodeState[];
  /** The user state of the peer's application. */
  readonly application?: Uint8Array | undefined;
}

export type StreamMessage = RemoteState | Ping | ErrorReply;

export type StateLimits = Pick<
  MembershipConfig,
  "maxStateRows" | "maxUserStateBytes" | "maxStateBytes"
>;

/** Decodes the peer's message as its bytes arrive. */
export class StreamMessageReader {
  static {
    stateClass("StreamMessageReader", this);
  }

  private readonly limits: StateLimits;
  private readonly stream: StreamReader;
  private received = 0;
  private type: number | undefined;
  private header: PushPullHeader | undefined;
  private readonly rows: PushNodeState[] = [];
  private readonly application: Uint8Array[] = [];
  private userStateLeft = 0;

  constructor(limits: StateLimits) {
    const { maxStateRows, maxUserStateBytes, maxStateBytes } = limits;
    this.limits = { maxStateRows, maxUserStateBytes, maxStateBytes };
    this.stream = new StreamReader(maxStateBytes);
  }

  /**
   * Consumes the next bytes, and returns the message once it is complete. Bytes after the message
   * are ignored.
   * @throws DecodeError if the bytes are not a membership message, or exceed a limit
   */
  push(chunk: Uint8Array): StreamMessage | undefined {
    this.count(chunk.length);
    this.stream.push(chunk);
    this.type ??= this.stream.takeUpTo(1)[0];
    switch (this.type) {
      case undefined:
        return undefined;
      case TYPE_BYTE.pushPull:
        return this.readState();
      case TYPE_BYTE.ping:
        return this.stream.tryRead(readPing, MAX_STREAM_STRUCT_BYTES);
      case TYPE_BYTE.err:
        return this.stream.tryRead(readError, MAX_STREAM_STRUCT_BYTES);
      default:
        throw new DecodeError("misplacedType", `unexpected stream message type ${this.type}`);
    }
  }

  /**
   * Like `push`, but takes the rows of a part directly, without encoding them, unless earlier bytes
   * are still waiting to be decoded.
   * @throws DecodeError
   */
  pushPart(part: StreamPart): StreamMessage | undefined {
    const hasHeader = this.header !== undefined;
    const isWhole = this.stream.available === 0 && (this.type === undefined || hasHeader);
    if (!(part instanceof StatePart && isWhole) || (part.header === undefined) !== hasHeader) {
      return this.push(part.encode());
    }
    this.count(part.size);
    this.type = part.opener;
    if (part.header !== undefined) this.acceptHeader(part.header);
    for (const row of part.rows) this.rows.push(row);
    this.stream.push(part.application);
    return this.readState();
  }

  private readState(): RemoteState | undefined {
    this.header ??= this.readHeader();
    if (this.header === undefined) return undefined;
    while (this.rows.length < this.header.nodes) {
      const row = this.stream.tryRead(readRow, MAX_STREAM_STRUCT_BYTES);
      if (row === undefined) return undefined;
      this.rows.push(row);
    }
    if (!this.readApplication()) return undefined;
    const application = this.application.length === 0 ? undefined : joined(this.application);
    return { type: "state", join: this.header.join, rows: this.rows, application };
  }

  /**
   * Reads the available bytes of the user state, and returns whether the user state is complete.
   */
  private readApplication(): boolean {
    const piece = this.stream.takeUpTo(this.userStateLeft);
    if (piece.length > 0) this.application.push(piece);
    this.userStateLeft -= piece.length;
    return this.userStateLeft === 0;
  }

  private readHeader(): PushPullHeader | undefined {
    const header = this.stream.tryRead(readHeader, MAX_STREAM_STRUCT_BYTES);
    if (header !== undefined) this.acceptHeader(header);
    return header;
  }

  private acceptHeader(header: PushPullHeader): void {
    const { maxStateRows, maxUserStateBytes } = this.limits;
    if (header.nodes > maxStateRows) {
      throw new DecodeError(
        "tooMany",
        `the state has ${header.nodes} members, the limit is ${maxStateRows}`,
      );
    }
    if (header.userStateBytes > maxUserStateBytes) {
      throw new DecodeError(
        "tooLarge",
        `the user state is too large: ${header.userStateBytes} bytes`,
      );
    }
    this.userStateLeft = header.userStateBytes;
    this.header = header;
  }

  private count(bytes: number): void {
    this.received += bytes;
    const { maxStateBytes } = this.limits;
    if (this.received <= maxStateBytes) return;
    throw new DecodeError("tooLarge", `the state is larger than ${maxStateBytes} bytes`);
  }
}

function joined(pieces: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, 0));
  let at = 0;
  for (const piece of pieces) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes;
}

// These functions are shared by all streams. The stream reader recognizes a function by its
// identity, and does not retry it until enough bytes have arrived.
const readHeader = (reader: Reader): PushPullHeader => PUSH_PULL_HEADER.read(reader);
const readRow = (reader: Reader): PushNodeState => PUSH_NODE_STATE.read(reader);
const readPing = (reader: Reader): Ping => PING.read(reader);
const readError = (reader: Reader): ErrorReply => ERROR_REPLY.read(reader);
