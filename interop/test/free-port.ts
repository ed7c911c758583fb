/**
 * Ports for programs that cannot choose a free one themselves.
 *
 * They are below those that the system gives out, so that no other socket gets one before it is used, and each test file has its
 * own. Two files that run at the same time can have the same `VITEST_POOL_ID`, but not the same `VITEST_WORKER_ID`.
 */
import { createServer } from "node:net";

const FIRST_PORT = 10_000;
const PORTS = 22_000;
const PORTS_OF_A_FILE = 500;
const file = Number(process.env["VITEST_WORKER_ID"] ?? 0);
// Other runs on this machine begin elsewhere.
let next = FIRST_PORT + ((7919 * process.ppid + PORTS_OF_A_FILE * file) % PORTS);

/** A port on which nothing listens, and which was not returned before in this file. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = next++;
    if (await isFree(port)) return port;
  }
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
