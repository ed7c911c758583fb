/**
 * The adapter of one namespace: it runs each call of socket.io here, and sends it to the other
 * servers as an operation.
 * @module
 */
import type { BroadcastOptions } from "socket.io-adapter";
import { BaseAdapter } from "./base-adapter.ts";
import type { Cluster, ClusterNamespace, Operation, Selection } from "./cluster.ts";

/** How long socket.io's own adapters wait for the answers of servers, ms. */
const ANSWER_MS = 5000;

/** A namespace as socket.io hands it over. */
export interface Namespace {
  readonly name: string;
}

/** What the adapter reads of a socket. */
interface LocalSocket {
  readonly id: string;
  readonly handshake: object;
  readonly rooms: Set<string>;
  readonly data: unknown;
}

/** The adapter of one namespace. socket.io makes it, with the function that `createAdapter` returns. */
export class HearsayAdapter extends BaseAdapter {
  readonly #cluster: Cluster;
  readonly #namespace: ClusterNamespace;
  /** What `serverCount` returns next: socket.io calls it right after `broadcastWithAck`, and waits for so many counts of clients. */
  #counts: number | undefined;

  /** It registers here, because socket.io before 4.8.2 never calls `init`. */
  constructor(namespace: Namespace, cluster: Cluster) {
    super(namespace);
    const { name } = namespace;
    this.#cluster = cluster;
    this.#namespace = {
      name,
      hasSocket: (id) => this.rooms.get(id)?.has(id) === true,
      apply: (operation, answer) => this.#apply(operation, answer),
    };
    cluster.add(namespace, this.#namespace);
    this.on("join-room", (room: string, id: string) => cluster.joined(name, room, id));
    this.on("leave-room", (room: string, id: string) => cluster.left(name, room, id));
  }

  /** Does nothing: the adapter works from its construction on. */
  override init(): void {}

  /** Ends this namespace. The last one also ends the connection to the other servers. */
  override close(): Promise<void> {
    return this.#cluster.remove(this.nsp as object, this.#namespace);
  }

  /** The number of servers with the same `key`, as soon as they are known. */
  override serverCount(): Promise<number> {
    const counts = this.#counts;
    this.#counts = undefined;
    return counts === undefined ? this.#cluster.countServers() : Promise.resolve(counts);
  }

  /** Sends an event to the selected clients of all servers. */
  override broadcast(packet: unknown, options: BroadcastOptions): void {
    this.#dispatch(options, { type: "emit", to: selectionOf(options), packet });
    super.broadcast(packet, options);
  }

  /** The same, for an event that clients acknowledge. The other servers report their clients as one count. */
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
    super.broadcastWithAck(packet, options, countClients, ack);
    this.#counts = isLocal ? 1 : 2;
  }

  /** Lets the selected sockets of all servers join rooms. */
  override addSockets(options: BroadcastOptions, rooms: string[]): void {
    this.#dispatch(options, { type: "join", to: selectionOf(options), rooms });
    super.addSockets(options, rooms);
  }

  /** Lets the selected sockets of all servers leave rooms. */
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
    const others = await new Promise<unknown[]>((resolve, reject) => {
      const lists: unknown[] = [];
      const operation: Operation = { type: "fetch", to: selectionOf(options) };
      this.#cluster.ask(this.#namespace, operation, options.flags?.timeout || ANSWER_MS, {
        value: (list) => void lists.push(list),
        end: (error) => (error === undefined ? resolve(lists.flat()) : reject(error)),
      });
    });
    return [...(await own), ...others];
  }

  /** Emits an event at the other servers that have this namespace. A function at the end of `packet` gets their answers. */
  override serverSideEmit(packet: unknown[]): void {
    const ack = packet.at(-1);
    if (typeof ack !== "function") {
      return this.#cluster.dispatch(this.#namespace, { type: "serverEmit", args: packet });
    }
    const answers: unknown[] = [];
    const operation: Operation = { type: "serverEmitWithAck", args: packet.slice(0, -1) };
    this.#cluster.ask(this.#namespace, operation, ANSWER_MS, {
      value: (answer) => void answers.push(answer),
      end: (error) => void ack(error ?? null, answers),
    });
  }

  #dispatch({ flags }: BroadcastOptions, operation: Operation): void {
    if (flags?.local !== true) this.#cluster.dispatch(this.#namespace, operation);
  }

  #apply(operation: Operation, answer: (value: unknown) => void): number {
    let count = 0;
    switch (operation.type) {
      case "emit":
        super.broadcast(operation.packet, optionsOf(operation.to));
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
        void super.fetchSockets(optionsOf(operation.to)).then((all) => answer(all.map(detailsOf)));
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

  #emitAtServer(args: unknown[]): void {
    // oxlint-disable-next-line no-underscore-dangle -- socket.io has this method for its adapters.
    this.nsp._onServerSideEmit(args);
  }
}

function selectionOf({ rooms, except = new Set(), flags = {} }: BroadcastOptions): Selection {
  return { rooms: [...rooms], except: [...except], flags };
}

function optionsOf({ rooms, except, flags }: Selection): BroadcastOptions {
  return { rooms: new Set(rooms), except: new Set(except), flags };
}

function detailsOf({ id, handshake, rooms, data }: LocalSocket): object {
  // express-session puts its store there, which may have circles.
  return { id, handshake: { ...handshake, sessionStore: undefined }, rooms: [...rooms], data };
}
