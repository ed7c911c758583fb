/**
 * What the namespaces of a socket.io server share: the channel to the other servers, and the
 * pending requests to them.
 *
 *     namespace "/"      ─┐                     ┌─▶ server b: namespaces "/", "/admin"
 *     namespace "/admin" ─┴─▶ Cluster ─ channel ┴─▶ server c: …
 *
 * @module
 */
import type { BroadcastFlags } from "socket.io-adapter";
import { RESPONSE_MS } from "hearsay/kernel";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { decodeMessage, encodeMessage } from "./message-encoding.ts";
import { roomKey } from "./own-rooms.ts";
import { PendingRequests } from "./pending-requests.ts";
import type { Answer, Requester } from "./pending-requests.ts";
import { RoomChannel } from "./room-channel.ts";

/**
 * How long a closing server waits for rooms that others have just announced. Half of the two
 * seconds that `node.stop()` allows.
 */
const LAST_ROOMS_MS = RESPONSE_MS;

/** The ids that socket.io makes. Nearly all have a capital letter, and few names of rooms with this length have one. */
const SOCKET_ID = /^(?=.*[A-Z])[\w-]{20}$/u;

/** Which sockets of a namespace are meant. */
export interface Selection {
  readonly rooms: readonly string[];
  readonly except: readonly string[];
  readonly flags: BroadcastFlags;
}

/** What a namespace asks of the same namespace at other servers. */
export type Operation =
  | { readonly type: "emit" | "emitWithAck"; readonly to: Selection; readonly packet: unknown }
  | { readonly type: "join" | "leave"; readonly to: Selection; readonly rooms: string[] }
  | { readonly type: "disconnect"; readonly to: Selection; readonly close: boolean }
  | { readonly type: "fetch"; readonly to: Selection }
  | { readonly type: "serverEmit" | "serverEmitWithAck"; readonly args: unknown[] };

/** A namespace, as the cluster sees it. */
export interface ClusterNamespace {
  readonly name: string;
  hasSocket(id: string): boolean;
  /** Returns how often it will call `answer`. */
  apply(order: Operation, answer: (value: unknown) => void): number;
}

/**
 * An `order` carries an operation. With an `id`, it is a request. A `ping` is answered with the
 * count 0.
 */
type Message =
  | {
      readonly type: "order";
      readonly nsp: string;
      readonly order: Operation;
      readonly id?: number;
    }
  | { readonly type: "ping"; readonly id: number }
  | Answer;

/** Stands for this process, if several of its servers share the adapter. No member has this name. */
const HERE = "";

export class Cluster {
  /** Closes the channel, and the node if it is the adapter's own. */
  readonly close: () => Promise<void>;
  readonly #channel: RoomChannel;
  readonly #requests: PendingRequests;
  /** By name, and by socket.io's object: `io.adapter()` replaces the adapter of a namespace without closing it. */
  readonly #namespaces = new Map<string, Map<object, ClusterNamespace>>();
  readonly #program: ProgramNode;

  constructor(program: ProgramNode, key: string) {
    const name = `sockets ${key}`;
    this.#program = program;
    this.#requests = new PendingRequests(program.platform, () => this.#channel.ready());
    this.#channel = new RoomChannel(program, name, {
      up: (server) => {
        // If it has got the request, its count comes before that of the ping.
        for (const id of this.#requests.include(server)) this.#send(server, { type: "ping", id });
      },
      down: (server) => this.#requests.lose(server),
      message: (bytes, server) => this.#receive(bytes, server),
    });
    this.close = endWithNode(program, name, async () => {
      this.#channel.stopWithholding();
      if (this.#channel.mayOweMessages) await this.#pingAll();
      await this.#channel.close();
    });
  }

  add(owner: object, namespace: ClusterNamespace): void {
    const all = this.#namespaces.get(namespace.name) ?? new Map<object, ClusterNamespace>();
    this.#namespaces.set(namespace.name, all.set(owner, namespace));
  }

  /** The last namespace closes the cluster. */
  async remove(owner: object, namespace: ClusterNamespace): Promise<void> {
    const all = this.#namespaces.get(namespace.name);
    if (all?.get(owner) === namespace) all.delete(owner);
    if (all?.size === 0) this.#namespaces.delete(namespace.name);
    if (this.#namespaces.size === 0) await this.close();
  }

  /** This server included. */
  async countServers(): Promise<number> {
    await this.#channel.ready();
    return 1 + this.#channel.servers.length;
  }

  /** The own room of a socket is not announced, so a connection costs the other servers nothing. */
  joined(namespace: string, room: string, id: string): void {
    if (room !== id || !SOCKET_ID.test(id)) this.#channel.join(roomKey(namespace, room));
  }

  left(namespace: string, room: string, id: string): void {
    if (room !== id || !SOCKET_ID.test(id)) this.#channel.leave(roomKey(namespace, room));
    else this.#channel.dropSocket(id);
  }

  /** @throws TypeError for a value that JSON cannot write */
  dispatch(from: ClusterNamespace, order: Operation): void {
    const bytes = encodeMessage({ type: "order", nsp: from.name, order }, isForClients(order));
    const rooms = "to" in order ? order.to.rooms : [];
    if (rooms.length === 0) this.#channel.publish(bytes);
    else {
      const keys = rooms.map((room) => roomKey(from.name, room));
      const ids = rooms.filter((room) => SOCKET_ID.test(room) && !from.hasSocket(room));
      this.#channel.sendToRooms(keys, ids, bytes);
    }
    if (this.#hasSiblings(from)) this.#receive(bytes, HERE, from);
  }

  /**
   * Asks every server, because only an answer proves that it has no such client.
   * @throws TypeError for a value that JSON cannot write
   */
  ask(from: ClusterNamespace, order: Operation, timeoutMs: number, requester: Requester): void {
    const id = this.#requests.nextId();
    const bytes = encodeMessage({ type: "order", nsp: from.name, order, id }, isForClients(order));
    const here = this.#hasSiblings(from) ? [HERE] : [];
    const guarded: Requester = {
      value: (value) => callApplication(() => requester.value(value)),
      end: (error, count) => callApplication(() => requester.end(error, count)),
    };
    if (!this.#requests.open(id, [...this.#channel.servers, ...here], timeoutMs, guarded)) return;
    this.#channel.publish(bytes);
    if (here.length > 0) this.#receive(bytes, HERE, from);
  }

  #hasSiblings(namespace: ClusterNamespace): boolean {
    const all = this.#namespaces.get(namespace.name)?.values() ?? [];
    for (const other of all) if (other !== namespace) return true;
    return false;
  }

  /** A server announces its new rooms before it answers. */
  #pingAll(): Promise<void> {
    return new Promise((resolve) => {
      const id = this.#requests.nextId();
      const requester = { value() {}, end: () => resolve() };
      this.#requests.open(id, this.#channel.servers, LAST_ROOMS_MS, requester);
      this.#channel.publish(encodeMessage({ type: "ping", id }, false));
    });
  }

  #send(server: string, message: Message, keepsTypes = false): void {
    const bytes = encodeMessage(message, keepsTypes);
    if (server === HERE) this.#receive(bytes, HERE);
    else this.#channel.send(server, bytes);
  }

  #receive(bytes: Uint8Array, server: string, sender?: ClusterNamespace): void {
    try {
      const message = decodeMessage(bytes) as Message;
      if (message.type === "order") this.#apply(message, server, sender);
      else if (message.type !== "ping") this.#requests.take(message, server);
      else this.#send(server, { type: "count", id: message.id, count: 0 });
    } catch (error) {
      // The application has not caused this error, and later messages must still be delivered.
      this.#program.node.dispatchEvent({ type: "trouble", error: error as Error });
    }
  }

  #apply(
    { nsp, order, id }: Extract<Message, { type: "order" }>,
    server: string,
    sender: ClusterNamespace | undefined,
  ): void {
    const answer = (value: unknown): void => {
      if (id === undefined) return;
      try {
        this.#send(server, { type: "value", id, value }, isForClients(order));
      } catch (error) {
        this.#send(server, { type: "failure", id, words: String(error) });
      }
    };
    const rooms = "to" in order && id === undefined && server !== HERE ? order.to.rooms : [];
    let count = 0;
    for (const namespace of Array.from(this.#namespaces.get(nsp)?.values() ?? [])) {
      if (namespace === sender) continue;
      for (const room of rooms) {
        if (SOCKET_ID.test(room) && namespace.hasSocket(room)) {
          this.#channel.claimSocket(room, server);
        }
      }
      // Encoding a packet for the clients changes it. A listener that has thrown still owes its answer.
      const own = "packet" in order ? { ...order, packet: { ...(order.packet as object) } } : order;
      count += callApplication(() => namespace.apply(own, answer)) ?? 1;
    }
    if (id !== undefined) this.#send(server, { type: "count", id, count });
  }
}

/** What clients get and answer keeps the types that their parser may have. Between servers values are JSON, as with Redis. */
function isForClients({ type }: Operation): boolean {
  return type === "emit" || type === "emitWithAck";
}

/** An exception becomes an unhandled rejection, as with socket.io's Redis adapter. */
function callApplication<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch (error) {
    void Promise.reject(error as Error);
    return undefined;
  }
}
