/**
 * Allocates ports for tests, checks and benchmarks whose programs cannot choose a free port
 * themselves.
 *
 * The ports lie below the system's ephemeral range, so no other socket is assigned one of them
 * before it is used, or while its program restarts. Each process takes its ports from its own
 * blocks. It reserves a block by listening on the block's first port until it exits.
 * @module
 */
import { createSocket } from "node:dgram";
import { createServer } from "node:net";

const FIRST_PORT = 10_000;
const BLOCKS = 220;
const PORTS_OF_A_BLOCK = 100;

const ports = freePorts();

/**
 * Returns a port that is free for TCP and UDP on 127.0.0.1, and that this function has not given to
 * any running process.
 * @returns {Promise<number>}
 */
export async function freePort() {
  const { value } = await ports.next();
  if (value === undefined) throw new Error(`all ports from ${FIRST_PORT} on are taken`);
  return value;
}

/** @returns {AsyncGenerator<number, undefined>} */
async function* freePorts() {
  for (let i = 0; i < BLOCKS; i++) {
    // Do not always start with the lowest block, because programs of its previous owner may still
    // be shutting down.
    const first = FIRST_PORT + ((process.pid + i) % BLOCKS) * PORTS_OF_A_BLOCK;
    const lock = await listenOn(first);
    if (lock === undefined) continue;
    lock.unref();
    for (let port = first + 1; port < first + PORTS_OF_A_BLOCK; port++) {
      if ((await isFreeForTcp(port)) && (await isFreeForUdp(port))) yield port;
    }
  }
}

/**
 * @param {number} port
 * @returns {Promise<import("node:net").Server | undefined>}
 */
function listenOn(port) {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", () => resolve(undefined));
    server.listen(port, "127.0.0.1", () => resolve(server));
  });
}

/**
 * @param {number} port
 * @returns {Promise<boolean>}
 */
async function isFreeForTcp(port) {
  const server = await listenOn(port);
  return server !== undefined && new Promise((resolve) => server.close(() => resolve(true)));
}

/**
 * @param {number} port
 * @returns {Promise<boolean>}
 */
function isFreeForUdp(port) {
  return new Promise((resolve) => {
    const socket = createSocket("udp4");
    socket.once("error", () => socket.close(() => resolve(false)));
    socket.bind(port, "127.0.0.1", () => socket.close(() => resolve(true)));
  });
}
