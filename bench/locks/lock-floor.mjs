/**
 * A minimal fair lock that a majority of three processes agrees on, which shows the floor (the best
 * achievable figure). It sends only the messages of hearsay's algorithm, as lines of JSON over TCP.
 * There are no leases, elections, retransmissions, options or signals.
 * @module
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { eachLine } from "../harness/json-lines.mjs";

/** The first process of a cluster has no seeds, and is the leader. */
export function minimalLock({ name, seeds }) {
  const waiting = new Map();
  const take = (grants) => {
    for (const [key, holder] of grants) if (holder === name) waiting.get(key)();
  };
  const opened = seeds.length === 0 ? lead(take) : follow(seeds[0], take);
  return opened.then(({ address, send }) => ({
    address,
    counts: { statements: 0 },
    async lock(key, fn) {
      await new Promise((resolve) => {
        waiting.set(key, resolve);
        send(["claim", key, name]);
      });
      await fn();
      send(["release", key]);
    },
  }));
}

async function lead(take) {
  const followers = [];
  /** The queue of each key, which has the lock's holder followed by the waiters. */
  const queues = new Map();
  const changed = new Set();
  let version = 0;
  let uncommitted;
  const receive = (messages) => {
    for (const [type, key, name] of messages) {
      if (type === "accepted") {
        if (key === version && uncommitted !== undefined) take(uncommitted);
        if (key === version) uncommitted = undefined;
        continue;
      }
      const queue = queues.get(key) ?? queues.set(key, []).get(key);
      if (type === "release") queue.shift();
      if (type === "release" || queue.push(name) === 1) changed.add(key);
    }
    if (uncommitted !== undefined || changed.size === 0) return;
    uncommitted = Array.from(changed, (key) => [key, queues.get(key)[0]]);
    changed.clear();
    const line = `${JSON.stringify([++version, uncommitted])}\n`;
    for (const socket of followers) socket.write(line);
  };
  const server = createServer({ noDelay: true }, (socket) => {
    followers.push(socket);
    eachLine(socket, receive);
    socket.write("[0,[]]\n");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { address: server.address().port, send: batched(receive) };
}

async function follow(port, take) {
  const socket = connect({ port, host: "127.0.0.1", noDelay: true });
  const write = (messages) => socket.write(`${JSON.stringify(messages)}\n`);
  eachLine(socket, ([version, grants]) => {
    // Acknowledge first, because the commit must not wait for the lock's callback.
    write([["accepted", version]]);
    take(grants);
  });
  // Wait for the leader's first message, because a grant that the leader sends before it has
  // accepted a follower's connection would never commit.
  await once(socket, "data");
  return { send: batched(write) };
}

function batched(flush) {
  const messages = [];
  return (message) => {
    if (messages.push(message) === 1) process.nextTick(() => flush(messages.splice(0)));
  };
}
