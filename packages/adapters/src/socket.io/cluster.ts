/**
 * What the namespaces of one socket.io server share: the channel to the other servers.
 *
 *     namespace "/"      ─┐                     ┌─▶ server b: namespaces "/", "/admin"
 *     namespace "/admin" ─┴─▶ Cluster ─ channel ┴─▶ server c: …
 *
 * @module
 */
import type { ReliableChannel } from "hearsay";
import { MessageType } from "socket.io-adapter";
import type { ClusterMessage, ClusterResponse } from "socket.io-adapter";
import { reportOldInstances } from "../node/instances-of-9fb040c.ts";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { reportLoss, unsentReporter } from "../node/troubles.ts";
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
  /** The name of this server. */
  readonly server: string;
  readonly #channel: ReliableChannel<Uint8Array>;
  readonly #namespaces = new Map<string, ClusterNamespace>();
  readonly #unsent: (error: unknown) => void;
  readonly #close: () => Promise<void>;
  /** Whether other servers may count this one. */
  #isKnown = false;
  #isClosing = false;

  constructor(program: ProgramNode, key: string) {
    const name = `sockets ${key}`;
    this.server = program.node.name;
    this.#unsent = unsentReporter(program, name);
    this.#channel = program.node.channel<Uint8Array>(name, {
      up: (server) => {
        for (const namespace of this.#namespaces.values()) namespace.greet(server);
      },
      down: (server, lost) => {
        this.#lose(server);
        reportLoss(program, name, server, lost);
      },
      message: (bytes) => {
        const message = decodeMessage(bytes) as ServerMessage;
        this.#namespaces.get(message.nsp)?.receive(message);
      },
    });
    const stopReporting = reportOldInstances(program, key);
    this.#close = endWithNode(program, name, async () => {
      stopReporting();
      this.#isClosing = true;
      const servers = this.#channel.members();
      await this.#channel.close();
      // The server may outlive its node, and must not wait for answers of the others then.
      for (const server of servers) this.#lose(server);
    });
  }

  open(name: string, namespace: ClusterNamespace): void {
    this.#namespaces.set(name, namespace);
    for (const server of this.#channel.members()) namespace.greet(server);
  }

  /** The last namespace closes the channel, and the node if it is the adapter's own. */
  async close(name: string): Promise<void> {
    if (this.#namespaces.delete(name) && this.#namespaces.size === 0) await this.#close();
  }

  /** Does not wait for room: socket.io would hold back the event from the clients of this server meanwhile. */
  publish(message: ServerMessage): void {
    if (this.#isNeedless(message)) return;
    this.#isKnown = true;
    this.#channel.publish(encodeMessage(message)).catch(this.#unsent);
  }

  send(server: string, message: ServerMessage): void {
    if (this.#isNeedless(message)) return;
    this.#isKnown = true;
    this.#channel.send(server, encodeMessage(message)).catch(this.#unsent);
  }

  /** The end of the channel says goodbye, too. A server that has sent nothing needs no goodbye, and must not wait for its cluster. */
  #isNeedless({ type }: ServerMessage): boolean {
    if (type === MessageType.ADAPTER_CLOSE) {
      return this.#isClosing || !this.#isKnown || this.#namespaces.size === 1;
    }
    const isGreeting = type === MessageType.INITIAL_HEARTBEAT || type === MessageType.HEARTBEAT;
    return isGreeting && this.#isClosing;
  }

  #lose(server: string): void {
    for (const namespace of this.#namespaces.values()) namespace.lose(server);
  }
}
