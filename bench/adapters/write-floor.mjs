/**
 * The floor of a store that every instance holds: a `Map`, whose writes are sent to all other instances and acknowledged, as lines of
 * JSON on TCP. There is no conflict resolution, expiry, eviction, repair, failure detection or timeout.
 * @module
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { eachLine } from "../harness/json-lines.mjs";

/** @param seeds the ports of all earlier instances */
export async function minimalStore(seeds) {
  const values = new Map();
  const peers = [];
  const waiting = new Map();
  let count = 0;
  const add = (socket) => {
    peers.push(socket);
    eachLine(socket, ([id, key, value]) => {
      if (key !== undefined) {
        apply(values, key, value);
        socket.write(`[${id}]\n`);
      } else if (--waiting.get(id).missing === 0) {
        waiting.get(id).resolve(true);
        waiting.delete(id);
      }
    });
  };
  const write = (...change) =>
    new Promise((resolve) => {
      apply(values, ...change);
      waiting.set(++count, { missing: peers.length, resolve });
      const line = `${JSON.stringify([count, ...change])}\n`;
      for (const socket of peers) socket.write(line);
    });
  const server = createServer({ noDelay: true }, add);
  await once(server.listen(0, "127.0.0.1"), "listening");
  for (const port of seeds) {
    const socket = connect({ port, host: "127.0.0.1", noDelay: true });
    await once(socket, "connect");
    add(socket);
  }
  return { address: server.address().port, ...storeOf(values, write) };
}

/** The same store on a node's requests. It shows what the transport costs without any protocol of maps. */
export function storeOnRequests(node) {
  const values = new Map();
  let peers;
  node.handle("write", (change) => void apply(values, ...change));
  return storeOf(values, async (...change) => {
    apply(values, ...change);
    peers ??= node.members().filter(({ name }) => name !== node.name);
    await Promise.all(peers.map(({ name }) => node.requestTo(name, "write", change)));
    return true;
  });
}

function apply(values, key, value) {
  if (value === undefined) values.delete(key);
  else values.set(key, value);
}

function storeOf(values, write) {
  return {
    get: async (key) => values.get(key),
    set: (key, value) => write(key, value),
    delete: (key) => write(key),
    clear: () => Promise.all(Array.from(values.keys(), (key) => write(key))),
  };
}
