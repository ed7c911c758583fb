/**
 * The RPC server that lets Serf's CLI work with this agent: `serf members`, `serf event` and the
 * other commands.
 *
 *     client ──▶ header {Command, Seq} · body ──▶ RpcConnection ──▶ rpc-commands.ts
 *            ◀── header {Seq, Error} · body ◀──┘
 *
 * @see docs/serf.md
 * @module
 */
import { createServer } from "node:net";
import type { Server } from "node:net";
import { CommandError } from "@hearsay/terminal";
import type { HostPort } from "../configuration/host-port.ts";
import { formatHostPort } from "../configuration/host-port.ts";
import { RpcConnection } from "./rpc-connection.ts";
import type { RpcHost } from "./rpc-call.ts";

/**
 * The maximum number of concurrent RPC clients, which is a quarter of the usual limit of 1,024 open
 * files. A further client replaces an idle client.
 */
const MAX_CLIENTS = 256;

const FULL = `The agent has ${MAX_CLIENTS} clients`;

/** The sequence number of the first request that Serf's client sends. */
const HANDSHAKE_SEQ = 1;

export interface RpcServer {
  readonly address: string;
  close(): Promise<void>;
}

/** @throws CommandError when the port cannot be opened */
export async function serveRpc(host: RpcHost, at: HostPort): Promise<RpcServer> {
  const connections = new Set<RpcConnection>();
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
    // A socket error affects only this client's connection.
    socket.on("error", () => socket.destroy());
    const connection = new RpcConnection(socket, host);
    if (connections.size >= MAX_CLIENTS && !freeCapacity(connections)) {
      return connection.refuse(
        `${FULL}, and all follow streams: disconnect one first`,
        HANDSHAKE_SEQ,
      );
    }
    connections.add(connection);
    socket.on("close", () => connections.delete(connection));
    void connection.run();
  });
  await listen(server, at);
  const bound = server.address();
  const port = typeof bound === "object" && bound !== null ? bound.port : at.port;
  return {
    address: formatHostPort({ host: at.host, port }),
    close: async () => {
      const closed = new Promise((resolve) => server.close(resolve));
      for (const connection of connections) connection.close();
      await closed;
    },
  };
}

/**
 * Closes the oldest of the connections with the lowest `stake`. Returns false, and closes nothing,
 * if every connection has a stream.
 */
function freeCapacity(connections: Set<RpcConnection>): boolean {
  const [min] = [...connections].toSorted((a, b) => a.stake - b.stake);
  if (min === undefined || min.stake === 2) return false;
  connections.delete(min);
  min.refuse(`${FULL}, and a new client has replaced this one`);
  return true;
}

function listen(server: Server, { host, port }: HostPort): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", (error) => {
      reject(new CommandError(`--rpc-addr: cannot listen on ${host}:${port}: ${error.message}`));
    });
    server.listen(port, host, resolve);
  });
}
