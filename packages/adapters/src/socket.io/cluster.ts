/**
 * The state that the namespaces of a socket.io server share: the channel to the other servers, and
 * the pending requests to them.
 *
 *     namespace "/"      ─┐                     ┌─▶ server b: namespaces "/", "/admin"
 *     namespace "/admin" ─┴─▶ Cluster ─ channel ┴─▶ server c: …
 *
 * @module
 */
import type { BroadcastFlags } from "socket.io-adapter";
import { AsyncResource } from "node:async_hooks";
import { RESPONSE_MS } from "hearsay/internal";
import { callListener } from "../node/calls.ts";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { decodeMessage, encodeMessage } from "./message-encoding.ts";
import { roomKey, SOCKET_ID } from "./own-rooms.ts";
import { PendingRequests } from "./pending-requests.ts";
import type { Answer, Requester } from "./pending-requests.ts";
import type { Stamp } from "./recovery/journal.ts";
import { Recovery } from "./recovery/recovery.ts";
import type {
  Greeting,
  RecoveryCall,
  RecoveryDependencies,
  Transport,
} from "./recovery/recovery.ts";
import { RoomChannel } from "./room-channel.ts";

/**
 * How long a closing server waits for the latest room announcements of other servers. The timeout
 * is half of the two seconds that `node.stop()` allows.
 */
const LAST_ROOMS_MS = RESPONSE_MS;

/** The sockets of a namespace to which an operation applies. */
export interface Selection {
  readonly rooms: readonly string[];
  readonly except: readonly string[];
  readonly flags: BroadcastFlags;
}

/** An operation that a namespace sends to the same namespace on other servers. */
export type Operation =
  | { readonly type: "emit" | "emitWithAck"; readonly to: Selection; readonly packet: unknown }
  | { readonly type: "join" | "leave"; readonly to: Selection; readonly rooms: string[] }
  | { readonly type: "disconnect"; readonly to: Selection; readonly close: boolean }
  | { readonly type: "fetch"; readonly to: Selection; readonly onlyIds?: boolean }
  | { readonly type: "serverEmit" | "serverEmitWithAck"; readonly args: unknown[] };

/** A namespace, as the cluster sees it. */
export interface ClusterNamespace {
  readonly name: string;
  hasSocket(id: string): boolean;
  /**
   * Applies an operation, and returns the number of times that it will call `answer`.
   * @param position the event's position in the journal
   */
  apply(order: Operation, answer: (value: unknown) => void, position?: number): number;
  /**
   * If recovery is enabled, disconnects the socket with this private id, or all sockets if `pid` is
   * undefined, and returns their transports.
   */
  release(pid: string | undefined): Transport[];
}

/**
 * A message between servers. An `order` carries an operation, and is a request if it has an `id`. A
 * `ping` is answered with the count 0. A server without recovery answers a `recovery` call in the
 * same way, because the call's `nsp` matches no namespace.
 */
type Message =
  | {
      readonly type: "order";
      readonly nsp: string;
      readonly order: Operation;
      readonly id?: number;
      readonly stamp?: Stamp | undefined;
      readonly recovery?: RecoveryCall;
    }
  | Greeting
  | { readonly type: "retired"; readonly isRetired: boolean }
  | { readonly type: "ping"; readonly id: number }
  | Answer;

type Order = Extract<Message, { type: "order" }>;

/** socket.io's `PacketType.EVENT`. */
const EVENT = 2;

/**
 * The server name for this process itself, used when several servers in the process share the
 * adapter. No member has this name.
 */
const HERE = "";

/** The open clusters, indexed by node and key. */
const clusters = /* @__PURE__ */ new WeakMap<object, Map<string, Cluster>>();

export class Cluster {
  /** Closes the channel, and also the node if the adapter created it. */
  readonly close: () => Promise<void>;
  readonly #channel: RoomChannel;
  readonly #requests: PendingRequests;
  /**
   * The namespaces, indexed by name and then by socket.io's namespace object, because
   * `io.adapter()` replaces the adapter of a namespace without closing the old adapter.
   */
  readonly #namespaces = new Map<string, Map<object, ClusterNamespace>>();
  readonly #program: ProgramNode;
  /** This field is set only if a server has the option `connectionStateRecovery`. */
  #recovery: Recovery | undefined;
  #hasDispatched = false;
  #handOver: Promise<void> | undefined;
  /**
   * The number of servers whose HTTP requests may still emit, although their namespaces have
   * closed.
   */
  #holds = 0;
  #retirement: Promise<void> | undefined;
  /** Whether all servers of this process have closed, so that the process only emits events. */
  #isRetired = false;
  /** The other processes whose servers have closed, and which only emit events. */
  readonly #retired = new Set<string>();
  #isClosed = false;

  constructor(program: ProgramNode, key: string) {
    const name = `sockets ${key}`;
    this.#program = program;
    this.#requests = new PendingRequests(program, () => this.#channel.ready());
    this.#channel = new RoomChannel(program, name, {
      up: (server) => {
        this.#recovery?.greet(server);
        if (this.#isRetired) this.#send(server, { type: "retired", isRetired: true });
        // The new server may have missed the request, so ping it with the same id. If it did
        // receive the request, the count for the request arrives before the count for the ping.
        for (const id of this.#requests.include(server)) this.#send(server, { type: "ping", id });
      },
      down: (server) => {
        this.#retired.delete(server);
        this.#recovery?.down(server);
        this.#requests.lose(server);
      },
      message: (bytes, server) => this.#receive(bytes, server),
    });
    const end = async (): Promise<void> => {
      this.#isClosed = true;
      await (this.#retirement ?? this.#finishServing());
      await this.#channel.close();
    };
    this.close = endWithNode(program, name, end, {
      drain: () => this.#channel.stopWithholding(),
      hasWork: () =>
        !this.#isRetired && (this.#recovery !== undefined || this.#channel.mayOweMessages),
      hasClients: () => this.#recovery?.isClosing === false,
    });
  }

  /**
   * Opens a cluster. A channel can be open only once, so a new server reuses the cluster of a
   * closed server.
   */
  static open(program: ProgramNode, key: string): Cluster {
    const ofNode = clusters.get(program.node) ?? new Map<string, Cluster>();
    const known = ofNode.get(key);
    if (known !== undefined && known.#isRetired && !known.#isClosed) return known.#resume();
    const cluster = new Cluster(program, key);
    clusters.set(program.node, ofNode.set(key, cluster));
    return cluster;
  }

  async #finishServing(): Promise<void> {
    this.#channel.stopWithholding();
    if (this.#recovery !== undefined) await this.#handOverOnce();
    if (this.#channel.mayOweMessages) await this.#pingAll();
    this.#recovery?.sayGoodbye();
  }

  /**
   * Retires the cluster after the last server has closed. That server's `disconnect` handlers may
   * still emit, so the channel stays open as long as the program's node does.
   */
  async #retire(): Promise<void> {
    if (this.#program.isOwn || this.#isClosed) return this.close();
    await (this.#retirement ??= this.#finishServing());
    if (this.#isClosed) return this.close();
    // The announcement is not awaited: one slow server would use up the grace period that
    // `node.close()` needs next.
    const flushed = this.#channel.flush();
    this.#setRetired(true);
    await flushed;
  }

  #resume(): this {
    this.#retirement = this.#handOver = undefined;
    this.#setRetired(false);
    this.#channel.startWithholding();
    this.#recovery?.resume();
    return this;
  }

  #setRetired(isRetired: boolean): void {
    this.#isRetired = isRetired;
    // Servers that join later are notified when they come up. `publish` is avoided because it would
    // wait for the cluster.
    for (const server of this.#channel.servers) this.#send(server, { type: "retired", isRetired });
  }

  add(owner: object, namespace: ClusterNamespace): void {
    const all = this.#namespaces.get(namespace.name) ?? new Map<object, ClusterNamespace>();
    this.#namespaces.set(namespace.name, all.set(owner, namespace));
  }

  /** Removes a namespace. Removing the last namespace retires the cluster. */
  async remove(owner: object, namespace: ClusterNamespace): Promise<void> {
    const all = this.#namespaces.get(namespace.name);
    if (all?.get(owner) === namespace) all.delete(owner);
    if (all?.size === 0) this.#namespaces.delete(namespace.name);
    if (this.#namespaces.size > 0) return;
    await (this.#holds === 0 ? this.#retire() : this.#handOverOnce());
  }

  /** Delays the retirement until the returned function is called. */
  hold(): () => Promise<void> {
    this.#holds++;
    return async () => {
      if (--this.#holds === 0 && this.#namespaces.size === 0) await this.#retire();
    };
  }

  #handOverOnce(): Promise<void> | undefined {
    return (this.#handOver ??= this.#recovery?.handOver());
  }

  /**
   * Enables recovery. Afterwards this server sends its events to all servers, and keeps a journal.
   */
  enableRecovery(): Recovery {
    const dependencies: RecoveryDependencies = {
      servers: () => this.#channel.servers,
      greet: (greeting, server) => this.#sendOrPublish(server, greeting),
      call: this.#callForRecovery.bind(this),
      release: (pid) => {
        const all = [...this.#namespaces.values()].flatMap((some) => Array.from(some.values()));
        return all.flatMap((namespace) => this.callApplication(() => namespace.release(pid)) ?? []);
      },
    };
    return (this.#recovery ??= new Recovery(this.#program, dependencies, this.#hasDispatched));
  }

  /** Resolves with the number of servers, including this server. */
  async countServers(): Promise<number> {
    await this.#channel.ready();
    return 1 + this.#channel.servers.length - this.#retired.size;
  }

  /**
   * The room that is named after a socket's id is not announced, so that a new connection costs the
   * other servers nothing.
   */
  joined(namespace: string, room: string, id: string): void {
    if (room !== id || !SOCKET_ID.test(id)) this.#channel.join(roomKey(namespace, room));
  }

  left(namespace: string, room: string, id: string): void {
    if (room !== id || !SOCKET_ID.test(id)) this.#channel.leave(roomKey(namespace, room));
    else this.#channel.dropSocket(id);
  }

  /**
   * Sends an operation to the other servers. Returns the event's position in the journal, if the
   * event was recorded there.
   * @throws TypeError for a value that cannot be serialized as JSON
   */
  dispatch(from: ClusterNamespace, order: Operation): number | undefined {
    const rooms = "to" in order ? order.to.rooms : [];
    const ids = rooms.filter((room) => SOCKET_ID.test(room) && !from.hasSocket(room));
    // Replayable events go to all servers, because a client may reconnect to any of them. The
    // exception is `socket.emit`, which addresses a local client.
    const isDirect = rooms.length === 1 && ids.length === 0 && SOCKET_ID.test(rooms[0] as string);
    const stamp = isReplayable(order) && !isDirect ? this.#recovery?.nextStamp : undefined;
    const message = { type: "order", nsp: from.name, order, stamp } as const;
    const bytes = encodeMessage(message, isForClients(order));
    const position = this.#record(message, bytes);
    this.#hasDispatched = true;
    if (rooms.length === 0 || stamp !== undefined) this.#channel.publish(bytes);
    else {
      const keys = rooms.map((room) => roomKey(from.name, room));
      this.#channel.sendToRooms(keys, ids, bytes);
    }
    if (this.#hasSiblings(from)) this.#receive(bytes, HERE, from, position);
    return position;
  }

  /** Like `dispatch`, for an operation with the flag `local`. */
  keepLocal({ name: nsp }: ClusterNamespace, order: Operation): number | undefined {
    if (this.#recovery === undefined || !isReplayable(order)) return undefined;
    const message = { type: "order", nsp, order } as const;
    try {
      return this.#record(message, encodeMessage(message, true));
    } catch (error) {
      // Do not throw, because the server's parser may still be able to send the event.
      this.#recovery.report("cannot keep a local event that is not JSON", error);
      this.#recovery.journal.lose();
      return undefined;
    }
  }

  /**
   * Sends a request to every server, because only a server's response proves that it has no
   * matching client.
   * @throws TypeError for a value that cannot be serialized as JSON
   */
  ask(from: ClusterNamespace, order: Operation, timeoutMs: number, requester: Requester): void {
    const id = this.#requests.nextId();
    const bytes = encodeMessage({ type: "order", nsp: from.name, order, id }, isForClients(order));
    const here = this.#hasSiblings(from) ? [HERE] : [];
    const caller = new AsyncResource("hearsay");
    const guarded: Requester = {
      value: (value) =>
        this.callApplication(() => caller.runInAsyncScope(() => requester.value(value))),
      end: (error, count) =>
        this.callApplication(() => caller.runInAsyncScope(() => requester.end(error, count))),
    };
    if (!this.#requests.open(id, [...this.#channel.servers, ...here], timeoutMs, guarded)) return;
    this.#channel.publish(bytes);
    if (here.length > 0) this.#receive(bytes, HERE, from);
  }

  /**
   * Runs code that calls the application's listeners. If the code throws, reports the exception and
   * returns `undefined`.
   */
  callApplication<T>(call: () => T): T | undefined {
    let result: T | undefined;
    void callListener(this.#program.node, "a listener of socket.io", () => (result = call()));
    return result;
  }

  #hasSiblings(namespace: ClusterNamespace): boolean {
    const all = this.#namespaces.get(namespace.name)?.values() ?? [];
    for (const other of all) if (other !== namespace) return true;
    return false;
  }

  #record({ nsp, order, stamp }: Order, bytes: Uint8Array): number | undefined {
    if (this.#recovery === undefined || !isReplayable(order)) return undefined;
    const { rooms, except } = order.to;
    // Copy the bytes, so that the journal does not keep a larger network buffer in memory.
    return this.#recovery.journal.add({ nsp, rooms, except, stamp, bytes: new Uint8Array(bytes) });
  }

  #callForRecovery(
    recovery: RecoveryCall,
    timeoutMs: number,
    server?: string,
  ): Promise<unknown[] | undefined> {
    return new Promise((resolve) => {
      const id = this.#requests.nextId();
      const answers: unknown[] = [];
      const requester: Requester = {
        value: (answer) => void answers.push(answer),
        end: (error) => resolve(error === undefined ? answers : undefined),
      };
      const servers = server === undefined ? this.#channel.servers : [server];
      if (!this.#requests.open(id, servers, timeoutMs, requester)) return;
      const order: Operation = { type: "serverEmit", args: [] };
      this.#sendOrPublish(server, { type: "order", nsp: "", order, id, recovery });
    });
  }

  async #answerForRecovery(call: RecoveryCall, id: number, server: string): Promise<void> {
    const value = await this.#recovery?.answer(call);
    if (value !== undefined) this.#send(server, { type: "value", id, value });
    this.#send(server, { type: "count", id, count: value === undefined ? 0 : 1 });
  }

  /**
   * Pings all servers to learn their latest rooms. A server announces its new rooms before it
   * responds.
   */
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

  #sendOrPublish(server: string | undefined, message: Message): void {
    if (server === undefined) this.#channel.publish(encodeMessage(message, false));
    else this.#send(server, message);
  }

  #receive(bytes: Uint8Array, server: string, sender?: ClusterNamespace, position?: number): void {
    try {
      const message = decodeMessage(bytes) as Message;
      if (message.type === "ping") this.#send(server, { type: "count", id: message.id, count: 0 });
      else if (message.type === "hello" || message.type === "bye") {
        this.#recovery?.receiveGreeting(message, server);
      } else if (message.type === "retired") {
        if (message.isRetired) this.#retired.add(server);
        else this.#retired.delete(server);
      } else if (message.type !== "order") this.#requests.take(message, server);
      else if (message.recovery === undefined) {
        if (message.stamp !== undefined && server !== HERE)
          this.#recovery?.meet(server, message.stamp);
        this.#apply(message, server, sender, position ?? this.#record(message, bytes));
      } else void this.#answerForRecovery(message.recovery, message.id as number, server);
    } catch (error) {
      // The application has not caused this error, and later messages must still be delivered.
      this.#program.node.dispatchEvent({ type: "trouble", error: error as Error });
    }
  }

  /**
   * socket.io keeps the returned function until a client acknowledges or disconnects, so the
   * function must not hold a reference to the event.
   */
  #answerTo(server: string, id: number | undefined, keepsTypes: boolean): (value: unknown) => void {
    return (value: unknown): void => {
      if (id === undefined) return;
      try {
        this.#send(server, { type: "value", id, value }, keepsTypes);
      } catch (error) {
        this.#send(server, { type: "failure", id, words: String(error) });
      }
    };
  }

  #apply(
    { nsp, order, id }: Order,
    server: string,
    sender: ClusterNamespace | undefined,
    position: number | undefined,
  ): void {
    const answer = this.#answerTo(server, id, isForClients(order));
    const rooms = "to" in order && id === undefined && server !== HERE ? order.to.rooms : [];
    let count = 0;
    for (const namespace of Array.from(this.#namespaces.get(nsp)?.values() ?? [])) {
      if (namespace === sender) continue;
      for (const room of rooms) {
        if (SOCKET_ID.test(room) && namespace.hasSocket(room)) {
          this.#channel.claimSocket(room, server);
        }
      }
      // Copy the packet, because encoding it for the clients mutates it. If a listener throws, its
      // response is still counted as outstanding.
      const own = "packet" in order ? { ...order, packet: { ...(order.packet as object) } } : order;
      count += this.callApplication(() => namespace.apply(own, answer, position)) ?? 1;
    }
    if (id !== undefined) this.#send(server, { type: "count", id, count });
  }
}

/**
 * Events for clients, and their acknowledgements, preserve the types that a custom parser may
 * support. Values exchanged between servers are plain JSON, as with Redis.
 */
function isForClients({ type }: Operation): boolean {
  return type === "emit" || type === "emitWithAck";
}

/**
 * As in socket.io's own adapters, recovery leaves out volatile events and those with an
 * acknowledgement.
 */
function isReplayable(order: Operation): order is Extract<Operation, { packet: unknown }> {
  if (order.type !== "emit" || order.to.flags.volatile !== undefined) return false;
  const { type, id } = order.packet as { type: number; id?: number };
  return type === EVENT && id === undefined;
}
