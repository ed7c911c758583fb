/**
 * Measures the minimum CPU time that idle members can use on Node.js. It has the packets,
 * connections and timers of the `lan` preset, but no protocol: it encodes and decodes nothing.
 *
 *     node bench/membership/cluster.mjs 100 1 --rest-only --together \
 *         --peer floor=bench/membership/idle-floor.mjs
 *
 * Each node sends one ping per second, waits for the ack with a timeout, and answers pings. It
 * exchanges as many bytes as a state exchange over TCP, once within the first 30 s, and then at the
 * same interval as hearsay.
 * @module
 */
import { createSocket } from "node:dgram";
import { connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

const [size, restSeconds] = process.argv.slice(2).map(Number);
const HOST = "127.0.0.1";
const PROBE_MS = 1000;
const TIMEOUT_MS = 500;
const EXCHANGE_MS = 30_000;
const EXCHANGE_SCALE = 1 + Math.max(0, Math.ceil(Math.log2(size) - 5));
/** This is about as long as a real cluster takes to join and settle. */
const SETTLE_MS = 8000;
const [PING, ACK, STATE] = [Buffer.alloc(76, 0), Buffer.alloc(19, 2), Buffer.alloc(100 * size)];

const nodes = [];
const anyNode = () => nodes[Math.floor(Math.random() * nodes.length)];

/** The errors of a send are reported only to its callback. */
function sent(error) {
  if (error) throw error;
}

async function startNode() {
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (stream) => {
    stream.once("data", () => stream.end(STATE));
  });
  const socket = createSocket({ type: "udp4", lookup: (host, _, done) => done(null, host, 4) });
  await new Promise((resolve) => server.listen(0, HOST, resolve));
  await new Promise((resolve) => socket.bind(0, HOST, resolve));
  nodes.push({ udp: socket.address().port, tcp: server.address().port });

  let timer;
  const probe = () => {
    socket.send(PING, 0, PING.length, anyNode().udp, HOST, sent);
    timer = setTimeout(probe, TIMEOUT_MS);
  };
  socket.on("message", (bytes, { port, address }) => {
    if (bytes[0] === PING[0]) return socket.send(ACK, 0, ACK.length, port, address, sent);
    clearTimeout(timer);
    timer = setTimeout(probe, PROBE_MS);
  });
  timer = setTimeout(probe, Math.random() * PROBE_MS);
  setTimeout(exchange, Math.random() * EXCHANGE_MS);
}

function exchange() {
  connect({ host: HOST, port: anyNode().tcp, noDelay: true }).resume().write(STATE);
  setTimeout(exchange, EXCHANGE_SCALE * EXCHANGE_MS);
}

for (let i = 0; i < size; i++) await startNode();
await sleep(SETTLE_MS);
const before = process.cpuUsage();
await sleep(restSeconds * 1000);
const { user, system } = process.cpuUsage(before);
console.log(JSON.stringify({ cpuUs: (user + system) / size / restSeconds }));
process.exit(0);
