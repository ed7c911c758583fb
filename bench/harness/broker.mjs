/**
 * A server of Debian, such as redis-server or nats-server, as a child process.
 * @module
 */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../../scripts/free-port.mjs";

/** Ticks of the kernel's clock in a second, in which /proc counts. */
const TICKS = 100;

/** Starts a program that takes `--port`. */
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
    /** User and system time, in µs. */
    cpu() {
      const fields = readFileSync(`/proc/${server.pid}/stat`, "utf8").split(") ")[1].split(" ");
      return ((Number(fields[11]) + Number(fields[12])) * 1e6) / TICKS;
    },
    /** Resolves when its port is free. */
    end() {
      server.kill();
      return ended;
    },
  };
}
