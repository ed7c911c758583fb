/**
 * Runs a server from a Debian package, such as redis-server or nats-server, as a child process.
 * @module
 */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../../scripts/free-port.mjs";

/** The number of kernel clock ticks per second. /proc reports CPU time in these ticks. */
const TICKS = 100;

/** Starts a program that accepts `--port` on a free port. */
export async function startBroker(program, args) {
  const port = await freePort();
  return { port, ...(await startServer(program, ["--port", String(port), ...args])) };
}

export async function startServer(program, args) {
  const server = spawn(program, args, { stdio: "ignore" });
  const ended = new Promise((resolve) => server.once("exit", resolve));
  await sleep(500);
  if (server.exitCode !== null) throw new Error(`${program} does not start: is it installed?`);
  return {
    /** Returns the server's user and system CPU time, in µs. */
    cpu() {
      const fields = readFileSync(`/proc/${server.pid}/stat`, "utf8").split(") ")[1].split(" ");
      return ((Number(fields[11]) + Number(fields[12])) * 1e6) / TICKS;
    },
    /** Stops the server, and resolves when its port is free. */
    end() {
      server.kill();
      return ended;
    },
  };
}
