/**
 * The floor for sessions without a server: the least that instances must do if a write is to survive the crash of one of them.
 * It has a fixed leader, and no timeouts, encryption, expiry or failure detection.
 *
 *     read    instance ──▶ leader ──▶ instance
 *     write   instance ──▶ leader ──▶ all followers ──a majority──▶ leader ──▶ instance
 *
 * @see sessions.mjs
 * @module
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";

const sessions = new Map();
const waiting = new Map();
const followers = [];
let count = 0;
/** Sends a call to the leader. */
let call;

function linesOf(socket, receive) {
  const send = (message) => socket.write(`${JSON.stringify(message)}\n`);
  let rest = "";
  socket.setNoDelay(true).setEncoding("utf8");
  socket.on("error", () => process.exit());
  socket.on("data", (chunk) => {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop();
    for (const line of lines) receive(JSON.parse(line), send);
  });
  return send;
}

function serve({ id, key, value }, answer) {
  if (value === undefined) return answer({ id, value: sessions.get(key) });
  const write = ++count;
  let missing = (followers.length + 1) >> 1;
  waiting.set(write, () => {
    if (--missing > 0) return;
    waiting.delete(write);
    sessions.set(key, value);
    answer({ id });
  });
  for (const send of followers) send({ write, key, value });
}

function settle({ id, value }) {
  waiting.get(id)(value);
  waiting.delete(id);
}

function ask(key, value) {
  return new Promise((resolve) => {
    waiting.set(++count, resolve);
    call({ id: count, key, value });
  });
}

function onFollowerMessage(message, send) {
  if (message.accepted === undefined) serve(message, send);
  else waiting.get(message.accepted)?.();
}

function onLeaderMessage(message, send) {
  if (message.write === undefined) return settle(message);
  sessions.set(message.key, message.value);
  send({ accepted: message.write });
}

export function open() {
  return {
    async lead() {
      call = (message) => serve(message, settle);
      const server = createServer((socket) => followers.push(linesOf(socket, onFollowerMessage)));
      await once(server.listen(0, "127.0.0.1"), "listening");
      return server.address().port;
    },
    async follow(port) {
      const socket = connect(port, "127.0.0.1");
      call = linesOf(socket, onLeaderMessage);
      await once(socket, "connect");
    },
    async login(user) {
      await ask(user, { user, cookie: { expires: new Date(Date.now() + 3_600_000) } });
      return true;
    },
    logout: (user) => ask(user, null).then(() => true),
    request: async (user) => (await ask(user))?.user === user,
  };
}
