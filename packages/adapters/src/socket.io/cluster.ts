/**
 * What the namespaces of one socket.io server share: the bus to the other servers.
 *
 *     namespace "/"      ─┐                 ┌─▶ server b: namespaces "/", "/admin"
 *     namespace "/admin" ─┴─▶ Cluster ─ bus ┴─▶ server c: …
 *
 * @module
 */
import type { ClusterMessage, ClusterResponse } from "socket.io-adapter";
import { Bus } from "../bus/bus.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { decodeMessage, encodeMessage } from "./message-encoding.ts";

/** What servers say to each other. */
export type ServerMessage = ClusterMessage | ClusterResponse;

/** A namespace, as the cluster sees it. */
export interface ClusterNamespace {
  /** Another server is there: it has to learn that this one has the namespace. */
  greet(server: string): void;
  /** Another server is gone. */
  lose(server: string): void;
  receive(message: ServerMessage): void;
}

export class Cluster {
  readonly #program: ProgramNode;
  readonly #bus: Bus;
  readonly #namespaces = new Map<string, ClusterNamespace>();

  constructor(program: ProgramNode, key: string) {
    this.#program = program;
    this.#bus = new Bus(program, key, {
      up: (server) => {
        for (const namespace of this.#namespaces.values()) namespace.greet(server);
      },
      down: (server) => {
        for (const namespace of this.#namespaces.values()) namespace.lose(server);
      },
      message: (bytes) => {
        const message = decodeMessage(bytes) as ServerMessage;
        this.#namespaces.get(message.nsp)?.receive(message);
      },
    });
  }

  /** The name of this server. */
  get server(): string {
    return this.#program.node.name;
  }

  open(name: string, namespace: ClusterNamespace): void {
    this.#namespaces.set(name, namespace);
    for (const server of this.#bus.instances) namespace.greet(server);
  }

  /** The last namespace ends the bus, and the node if it is the adapter's own. */
  async close(name: string): Promise<void> {
    if (!this.#namespaces.delete(name) || this.#namespaces.size > 0) return;
    await this.#bus.finish();
    await this.#program.release();
  }

  publish(message: ServerMessage): void {
    this.#bus.publish(encodeMessage(message));
  }

  send(server: string, message: ServerMessage): void {
    this.#bus.send(server, encodeMessage(message));
  }
}
