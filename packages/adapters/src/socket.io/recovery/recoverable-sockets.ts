/**
 * Tracks the connected sockets of a namespace whose server has the option
 * `connectionStateRecovery`. It records which events each socket was sent, and replays the missed
 * events to sockets that reconnect.
 * @module
 */
/* oxlint-disable no-underscore-dangle -- socket.io has no public way to end a socket recoverably. */
import { randomBytes } from "node:crypto";
import { decodeMessage, encodeMessage } from "../message-encoding.ts";
import { SOCKET_ID } from "../own-rooms.ts";
import { eventsFor, isOffset, offsetOf } from "./missed-events.ts";
import type { Recovery, Restored, Transport } from "./recovery.ts";

/**
 * A client can miss events for this long before its server notices: socket.io's `pingInterval` and
 * `pingTimeout`, and a margin.
 */
const UNNOTICED_MS = 60_000;
/**
 * The maximum length of the private id with which a socket.io client requests its session. A client
 * with a longer id is not recovered. socket.io's own ids have 20 characters.
 */
const MAX_PRIVATE_ID_LENGTH = 64;
/** An offset from which no client can resume. */
const NO_OFFSET = "-";

/** The parts of socket.io's socket that this module uses. */
interface Socket {
  readonly id: string;
  pid: string;
  recovered: boolean;
  readonly handshake: { readonly auth?: { readonly offset?: unknown } };
  readonly conn: Transport;
  packet(packet: Packet): void;
  _onclose(reason: string): void;
}

/** The parts of socket.io's namespace that this module uses. */
export interface SocketNamespace {
  readonly name: string;
  readonly sockets: ReadonlyMap<string, Socket>;
  prependOnceListener(event: "connect", listener: () => void): unknown;
}

export interface Packet {
  readonly type: number;
  readonly id?: number;
  readonly data: readonly unknown[];
}

/** The state that socket.io saves for a socket. */
export interface SocketState {
  readonly sid: string;
  readonly pid: string;
  readonly rooms: string[];
  readonly data: unknown;
}

interface Connection {
  readonly socket: Socket;
  readonly since: number;
  readonly first: string | undefined;
  last: string | undefined;
  /** The position of `last`. */
  lastAt: number;
}

export class RecoverableSockets {
  readonly #namespace: SocketNamespace;
  readonly #recovery: Recovery;
  readonly #durationMs: number;
  readonly #connections = new Map<string, Connection>();
  readonly #byPrivateId = new Map<string, Socket>();
  /** The restored sessions of sockets that are still passing through the middlewares. */
  readonly #returning = new Map<string, Restored>();
  #isDelivering = false;

  constructor(namespace: SocketNamespace, recovery: Recovery, durationMs: number) {
    this.#namespace = namespace;
    this.#recovery = recovery;
    // JSON has no `Infinity`.
    this.#durationMs = Math.min(durationMs, Number.MAX_SAFE_INTEGER);
    recovery.journal.keepMs = Math.max(recovery.journal.keepMs, durationMs + UNNOTICED_MS);
  }

  /**
   * socket.io joins a socket to its own room just before it confirms the connection to the client.
   */
  joining(id: string): void {
    const socket = this.#namespace.sockets.get(id);
    if (socket === undefined || this.#connections.has(id)) return;
    const packets = this.#missedBy(socket);
    const since = this.#recovery.journal.position;
    const { offset } = socket.handshake.auth ?? {};
    const first = packets.length === 0 && isOffset(offset) ? offset : undefined;
    const last = packets.length === 0 ? first : offsetOf(this.#recovery.run, since);
    this.#connections.set(id, { socket, since, first, last, lastAt: since });
    this.#byPrivateId.set(socket.pid, socket);
    // The socket was still passing through the middlewares when the server disconnected its
    // clients.
    if (this.#recovery.hasReleased) void Promise.resolve().then(() => socket.conn.close());
    if (packets.length === 0) return;
    // Replay only after the connection is confirmed. A client buffers packets that arrive earlier,
    // and would emit them twice if the connection broke before the confirmation.
    this.#namespace.prependOnceListener("connect", () => {
      for (const [i, bytes] of packets.entries()) {
        const { order } = decodeMessage(bytes) as { order: { packet: Packet } };
        // Only the last packet gets a real offset, because the journal has no positions between
        // these packets.
        socket.packet(withOffset(order.packet, i === packets.length - 1 ? last : NO_OFFSET));
      }
    });
  }

  roomChanged(sid: string, room: string, hasJoined: boolean): void {
    if (this.#connections.has(sid)) this.#recovery.journal.add({ sid, room, hasJoined });
  }

  forget(id: string): void {
    this.#byPrivateId.delete(this.#connections.get(id)?.socket.pid ?? "");
    this.#connections.delete(id);
    this.#returning.delete(id);
  }

  /** Calls `send` with the packet and its offset. */
  deliver(
    packet: Packet,
    at: number,
    ids: readonly string[],
    send: (packet: Packet) => void,
  ): void {
    const last = offsetOf(this.#recovery.run, at);
    for (const id of ids) {
      const connection = this.#connections.get(id);
      if (connection === undefined) continue;
      connection.last = last;
      connection.lastAt = at;
    }
    // If an `onAnyOutgoing` listener emits an event, that event overtakes the one being delivered,
    // so the journal's order is no longer valid.
    if (this.#isDelivering) this.#recovery.journal.lose();
    const wasDelivering = this.#isDelivering;
    this.#isDelivering = true;
    try {
      send(withOffset(packet, last));
    } finally {
      this.#isDelivering = wasDelivering;
    }
  }

  persist({ sid, pid, rooms, data: value }: SocketState): void {
    const connection = this.#connections.get(sid);
    if (connection === undefined) return;
    // Events for a room that looks like the id of a connected socket are not sent to other servers,
    // so they could not be replayed there.
    if (rooms.some((room) => room !== sid && SOCKET_ID.test(room))) {
      return this.#recovery.report(
        "skips sockets in a room whose name looks like a socket's id: give such names a prefix, such as doc:",
      );
    }
    const { run, journal, sessions } = this.#recovery;
    const { since, first, lastAt } = connection;
    const last = lastAt < journal.lostAt ? undefined : connection.last;
    const places = { nsp: this.#namespace.name, run, since, until: journal.position, first, last };
    try {
      const data = encodeMessage({ value }, true);
      sessions.save({ sid, pid, rooms, data, ...places }, this.#durationMs);
    } catch (error) {
      this.#recovery.report(
        "skips sockets whose data is not JSON: remove cycles and BigInt values from socket.data",
        error,
      );
    }
  }

  /**
   * Restores the state of a socket. The missed packets are sent only when the socket connects,
   * because more packets can arrive while its middlewares run.
   */
  async restore(pid: string, offset: string): Promise<SocketState | undefined> {
    if (pid.length > MAX_PRIVATE_ID_LENGTH || !isOffset(offset)) return undefined;
    const restored = await this.#recovery.restore(this.#namespace.name, pid, offset);
    if (restored === undefined) return undefined;
    const { sid, rooms, data } = restored.session;
    this.#returning.set(sid, restored);
    return { sid, pid, rooms: [...rooms], data: (decodeMessage(data) as { value: unknown }).value };
  }

  /**
   * Disconnects the socket with this private id, or all sockets, as socket.io does when it loses a
   * client or shuts down.
   */
  release(pid: string | undefined): Transport[] {
    const pids = pid === undefined ? [...this.#byPrivateId.keys()] : [pid];
    const sockets = pids.flatMap((each) => this.#byPrivateId.get(each) ?? []);
    const reason = pid === undefined ? "server shutting down" : "transport close";
    for (const socket of sockets) socket._onclose(reason);
    return sockets.map(({ conn }) => conn);
  }

  #missedBy(socket: Socket): readonly Uint8Array[] {
    const restored = this.#returning.get(socket.id);
    if (restored === undefined) return [];
    this.#returning.delete(socket.id);
    const later = this.#recovery.journal.after(restored.position);
    if (later !== undefined) {
      return [...restored.packets, ...eventsFor(restored.session, later).map(({ bytes }) => bytes)];
    }
    // Events were lost while the middlewares ran. A new private id tells the client that it was not
    // recovered.
    socket.recovered = false;
    socket.pid = randomBytes(15).toString("base64url");
    return [];
  }
}

/**
 * Returns a copy with the offset appended, because the children of a dynamic namespace share one
 * packet.
 */
function withOffset(packet: Packet, offset: string | undefined): Packet {
  return { ...packet, data: [...packet.data, offset] };
}
