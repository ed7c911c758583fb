/**
 * Helpers that start nodes and clients, for both the message systems and the map systems of
 * `gossip.mjs`.
 * @module
 */
import { randomBytes } from "node:crypto";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { startServer } from "../harness/broker.mjs";

/** The functions that run when the process exits, in reverse order of their registration. */
export const cleanups = [];
process.on("exit", () => cleanups.toReversed().forEach((cleanup) => cleanup()));

export async function startEach(count, start) {
  const nodes = [];
  for (let i = 0; i < count; i++) nodes.push(await start(i, nodes));
  return nodes;
}

/**
 * Starts hearsay nodes, and calls `use(node, library, i)` for each node when it is ready. Resolves
 * with the results of these calls.
 */
export async function startHearsay(create, { count, ports, checkout }, use) {
  const entry = create === "createGossip" ? "gossip.js" : "index.js";
  const library = await import(
    pathToFileURL(resolve(checkout, "packages/hearsay/dist", entry)).href
  );
  const secret = randomBytes(32).toString("base64");
  return startEach(count, async (i) => {
    const node = library[create]({
      name: `node-${i}`,
      bind: `127.0.0.1:${ports(i).own}`,
      advertise: `127.0.0.1:${ports(i).advertised}`,
      seeds: i === 0 ? [] : [`127.0.0.1:${ports(0).advertised}`],
      secret,
    });
    await node.start();
    await node.ready();
    return use(node, library, i);
  });
}

/** Starts a server that is stopped when this process exits. */
export async function startOwnServer(program, args) {
  const server = await startServer(program, args.map(String));
  cleanups.push(server.end);
  return server;
}

/** Starts a NATS server and its clients, and calls `use(client, nats, i)` for each client. */
export async function startNats(args, { count, ports }, use) {
  const nats = await import("nats");
  const address = ["--addr", "127.0.0.1", "--port", ports(0).own];
  const server = await startOwnServer("nats-server", [...address, ...args]);
  const nodes = await startEach(count, async (i) => {
    const client = await nats.connect({
      servers: `127.0.0.1:${ports(0).advertised}`,
      noEcho: true,
      noAsyncTraces: true,
      waitOnFirstConnect: true,
    });
    return use(client, nats, i);
  });
  return { nodes, servers: [server] };
}
