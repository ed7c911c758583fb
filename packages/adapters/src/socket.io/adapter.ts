/**
 * The adapter of one namespace. It executes each socket.io call locally, and sends the call to the
 * other servers as an operation.
 * @module
 */
import { AsyncResource } from "node:async_hooks";
import type { EventEmitter } from "node:events";
import type { BroadcastOptions, Session } from "socket.io-adapter";
import { BaseAdapter } from "./base-adapter.ts";
import type { Cluster, ClusterNamespace, Operation, Selection } from "./cluster.ts";
import { RecoverableSockets } from "./recovery/recoverable-sockets.ts";
import type { Packet, SocketNamespace, SocketState } from "./recovery/recoverable-sockets.ts";
import { refuseClients } from "./recovery/refusal.ts";
import type { MiddlewareRunner } from "./recovery/refusal.ts";

/** How long socket.io's own adapters wait for responses from other servers. */
const ANSWER_MS = 5000;

/** A namespace as socket.io passes it to an adapter. */
export interface Namespace {
  readonly name: string;
}

/** The fields of a socket that the adapter reads. */
interface LocalSocket {
  readonly id: string;
  readonly handshake: object;
  readonly rooms: Set<string>;
  readonly data: unknown;
}

/**
 * The adapter of one namespace. socket.io creates it with the function that `createAdapter`
 * returns.
 */
export class HearsayAdapter extends BaseAdapter {
  readonly #cluster: Cluster;
  readonly #namespace: ClusterNamespace;
  /** This field is set only if the server has the option `connectionStateRecovery`. */
  readonly #recoverable: RecoverableSockets | undefined;
  /**
   * The value that `serverCount` returns next. socket.io calls that method right after
   * `broadcastWithAck`, and waits for that many client counts.
   */
  #counts: number | undefined;

  /** The constructor registers the adapter, because socket.io before 4.8.2 never calls `init`. */
  constructor(namespace: Namespace, cluster: Cluster) {
    super(namespace);
    const { name } = namespace;
    this.#cluster = cluster;
    this.#namespace = {
      name,
      hasSocket: (id) => this.rooms.get(id)?.has(id) === true,
      apply: (operation, answer, position) => this.#apply(operation, answer, position),
      release: (pid) => this.#recoverable?.release(pid) ?? [],
    };
    cluster.add(namespace, this.#namespace);
    this.on("join-room", (room: string, id: string) => cluster.joined(name, room, id));
    this.on("leave-room", (room: string, id: string) => cluster.left(name, room, id));
    const options = this.nsp.server.opts?.connectionStateRecovery as
      | { readonly maxDisconnectionDuration: number }
      | undefined;
    if (!options) return;
    const recovery = cluster.enableRecovery();
    refuseClients(
      this.nsp as MiddlewareRunner,
      () => recovery.isClosing && this.nsp.adapter === this,
    );
    const recoverable = new RecoverableSockets(
      namespace as SocketNamespace,
      recovery,
      options.maxDisconnectionDuration,
    );
    this.#recoverable = recoverable;
    this.on("join-room", (room: string, id: string) => recoverable.roomChanged(id, room, true));
    this.on("leave-room", (room: string, id: string) => recoverable.roomChanged(id, room, false));
  }

  /** Does nothing, because the constructor has initialized the adapter. */
  override init(): void {}

  /** Closes this namespace. Closing the last namespace also disconnects from the other servers. */
  override close(): Promise<void> {
    return this.#cluster.remove(this.nsp as object, this.#namespace);
  }

  /** Adds a socket to rooms. */
  override addAll(id: string, rooms: Set<string>): void {
    this.#recoverable?.joining(id);
    void super.addAll(id, rooms);
  }

  /** Removes a socket from all its rooms. */
  override delAll(id: string): void {
    this.#recoverable?.forget(id);
    super.delAll(id);
  }

  /** Keeps the state of a socket that has lost its connection. */
  override persistSession(session: SocketState): void {
    this.#recoverable?.persist(session);
  }

  /**
   * Fetches the state of a reconnecting client from whichever server has it, unless the client
   * would miss events.
   */
  override async restoreSession(pid: string, offset: string): Promise<Session> {
    const state = await this.#recoverable?.restore(pid, offset);
    // socket.io's own adapters also return `null`, despite the declared type.
    return (state === undefined ? null : { ...state, missedPackets: [] }) as Session;
  }

  /**
   * Resolves with the number of servers that have the same `key`, as soon as the servers are known.
   */
  override serverCount(): Promise<number> {
    const counts = this.#counts;
    this.#counts = undefined;
    return counts === undefined ? this.#cluster.countServers() : Promise.resolve(counts);
  }

  /** Sends an event to the selected clients of all servers. */
  override broadcast(packet: unknown, options: BroadcastOptions): void {
    const position = this.#dispatch(options, { type: "emit", to: selectionOf(options), packet });
    this.#emit(packet, options, position);
  }

  /**
   * Broadcasts an event that clients acknowledge. The clients of all other servers are reported to
   * socket.io as a single count.
   */
  override broadcastWithAck(
    packet: unknown,
    options: BroadcastOptions,
    countClients: (count: number) => void,
    ack: (value: unknown) => void,
  ): void {
    const isLocal = options.flags?.local === true;
    if (!isLocal) {
      const operation: Operation = { type: "emitWithAck", to: selectionOf(options), packet };
      this.#cluster.ask(this.#namespace, operation, options.flags?.timeout ?? ANSWER_MS, {
        value: ack,
        // Without the count, socket.io reports its own timeout.
        end: (error, count) => void (error === undefined && countClients(count)),
      });
    }
    // A local client's answer arrives in the async context of its connection.
    const caller = new AsyncResource("hearsay");
    super.broadcastWithAck(packet, options, countClients, (value: unknown) => {
      this.#cluster.callApplication(() => caller.runInAsyncScope(ack, undefined, value));
    });
    this.#counts = isLocal ? 1 : 2;
  }

  /** Makes the selected sockets on all servers join rooms. */
  override addSockets(options: BroadcastOptions, rooms: string[]): void {
    this.#dispatch(options, { type: "join", to: selectionOf(options), rooms });
    super.addSockets(options, rooms);
  }

  /** Makes the selected sockets on all servers leave rooms. */
  override delSockets(options: BroadcastOptions, rooms: string[]): void {
    this.#dispatch(options, { type: "leave", to: selectionOf(options), rooms });
    super.delSockets(options, rooms);
  }

  /** Disconnects the selected sockets of all servers. */
  override disconnectSockets(options: BroadcastOptions, close: boolean): void {
    this.#dispatch(options, { type: "disconnect", to: selectionOf(options), close });
    super.disconnectSockets(options, close);
  }

  /** The selected sockets of all servers. */
  override async fetchSockets(options: BroadcastOptions): Promise<unknown[]> {
    const own = super.fetchSockets(options);
    if (options.flags?.local === true) return own;
    const others = await this.#fetchFromOthers(options, false);
    return [...(await own), ...others];
  }

  /** The ids of the sockets of all servers in these rooms, for `allSockets()`. */
  override async sockets(rooms: Set<string>): Promise<Set<string>> {
    const own = super.sockets(rooms);
    const others = (await this.#fetchFromOthers({ rooms }, true)) as { id: string }[];
    return new Set([...(await own), ...others.map(({ id }) => id)]);
  }

  /**
   * Emits an event on the other servers that have this namespace. If `packet` ends with a function,
   * that function receives their responses.
   */
  override serverSideEmit(packet: unknown[]): void {
    const ack = packet.at(-1);
    if (typeof ack !== "function") {
      return void this.#cluster.dispatch(this.#namespace, { type: "serverEmit", args: packet });
    }
    const answers: unknown[] = [];
    const operation: Operation = { type: "serverEmitWithAck", args: packet.slice(0, -1) };
    this.#cluster.ask(this.#namespace, operation, ANSWER_MS, {
      value: (answer) => void answers.push(answer),
      end: (error) => ack(error ?? null, answers),
    });
  }

  #fetchFromOthers(options: BroadcastOptions, onlyIds: boolean): Promise<unknown[]> {
    return new Promise((resolve, reject) => {
      const lists: unknown[] = [];
      const operation: Operation = { type: "fetch", to: selectionOf(options), onlyIds };
      this.#cluster.ask(this.#namespace, operation, options.flags?.timeout || ANSWER_MS, {
        value: (list) => void lists.push(list),
        end: (error) => (error === undefined ? resolve(lists.flat()) : reject(error)),
      });
    });
  }

  /**
   * Sends an operation to the other servers, unless it is local. Returns the event's position in
   * the journal, if the event was recorded there.
   */
  #dispatch({ flags }: BroadcastOptions, operation: Operation): number | undefined {
    if (flags?.local === true) return this.#cluster.keepLocal(this.#namespace, operation);
    return this.#cluster.dispatch(this.#namespace, operation);
  }

  /** Sends an event to the selected clients of this server. */
  #emit(packet: unknown, options: BroadcastOptions, position: number | undefined): void {
    if (this.#recoverable === undefined || position === undefined) {
      return super.broadcast(packet, options);
    }
    const ids: string[] = [];
    // The base class selects the recipients with this private method.
    this["apply"](options, ({ id }: LocalSocket) => ids.push(id));
    this.#recoverable.deliver(packet as Packet, position, ids, (withOffset) =>
      super.broadcast(withOffset, options),
    );
  }

  #apply(operation: Operation, answer: (value: unknown) => void, position?: number): number {
    let count = 0;
    switch (operation.type) {
      case "emit":
        this.#emit(operation.packet, optionsOf(operation.to), position);
        break;
      case "emitWithAck":
        super.broadcastWithAck(
          operation.packet,
          optionsOf(operation.to),
          (n) => (count = n),
          answer,
        );
        break;
      case "join":
        super.addSockets(optionsOf(operation.to), operation.rooms);
        break;
      case "leave":
        super.delSockets(optionsOf(operation.to), operation.rooms);
        break;
      case "disconnect":
        super.disconnectSockets(optionsOf(operation.to), operation.close);
        break;
      case "fetch":
        void super
          .fetchSockets(optionsOf(operation.to))
          .then((all) => answer(all.map(operation.onlyIds === true ? idOf : detailsOf)));
        return 1;
      case "serverEmit":
        this.#emitAtServer(operation.args);
        break;
      case "serverEmitWithAck":
        this.#emitAtServer([...operation.args, (value: unknown) => count++ === 0 && answer(value)]);
        return 1;
      default:
    }
    return count;
  }

  /**
   * Calls the listeners one by one, because an emitter would discard the promise of an `async`
   * listener.
   */
  #emitAtServer([event, ...args]: unknown[]): void {
    const namespace = this.nsp as EventEmitter;
    for (const listener of namespace.rawListeners(event as string)) {
      this.#cluster.callApplication(() => listener.apply(namespace, args));
    }
  }
}

function selectionOf({ rooms, except = new Set(), flags = {} }: BroadcastOptions): Selection {
  return { rooms: [...rooms], except: [...except], flags };
}

function optionsOf({ rooms, except, flags }: Selection): BroadcastOptions {
  return { rooms: new Set(rooms), except: new Set(except), flags };
}

function idOf({ id }: LocalSocket): object {
  return { id };
}

function detailsOf({ id, handshake, rooms, data }: LocalSocket): object {
  // express-session puts its store into the handshake, and the store may contain circular
  // references.
  return { id, handshake: { ...handshake, sessionStore: undefined }, rooms: [...rooms], data };
}
