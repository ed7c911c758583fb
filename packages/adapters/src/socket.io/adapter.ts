/**
 * The adapter of one namespace: socket.io's own `ClusterAdapterWithHeartbeat`, with the cluster's members in place of heartbeats.
 * @module
 */
import { ClusterAdapterWithHeartbeat, MessageType } from "socket.io-adapter";
import type { ClusterMessage, ClusterResponse } from "socket.io-adapter";
import type { Cluster, ServerMessage } from "./cluster.ts";

/** The base class counts a server as gone when it was silent for so long. Here the cluster detects that. */
const NEVER_MS: number = 2 ** 31 - 1;

/** A namespace as socket.io hands it over. */
export interface Namespace {
  readonly name: string;
}

export class HearsayAdapter extends ClusterAdapterWithHeartbeat {
  /** The server's name in the cluster, in place of a random one. */
  declare protected readonly uid: string;
  readonly #cluster: Cluster;
  readonly #namespace: string;

  constructor(namespace: Namespace, cluster: Cluster) {
    super(namespace, { heartbeatInterval: NEVER_MS, heartbeatTimeout: Infinity });
    this.uid = cluster.server;
    this.#cluster = cluster;
    this.#namespace = namespace.name;
  }

  override init(): void {
    this.#cluster.open(this.#namespace, {
      greet: (server) => this.#cluster.send(server, this.#greeting()),
      lose: (server) => {
        const nsp = this.#namespace;
        this.onMessage({ type: MessageType.ADAPTER_CLOSE, uid: server, nsp });
      },
      receive: (message) => this.#receive(message),
    });
  }

  override async close(): Promise<void> {
    super.close();
    await this.#cluster.close(this.#namespace);
  }

  protected override async doPublish(message: ClusterMessage): Promise<string> {
    this.#cluster.publish(message);
    return "";
  }

  protected override async doPublishResponse(
    server: string,
    response: ClusterResponse,
  ): Promise<void> {
    this.#cluster.send(server, response);
  }

  /** A server that has the namespace answers it. Its own greeting may have come before this one had the namespace. */
  #greeting(): ClusterMessage {
    return { type: MessageType.INITIAL_HEARTBEAT, uid: this.uid, nsp: this.#namespace };
  }

  /** Responses come the same way as messages; the base class distinguishes them. */
  #receive(message: ServerMessage): void {
    this.onMessage(message as ClusterMessage);
  }
}
