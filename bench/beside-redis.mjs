/**
 * What the comparisons with Redis share: a redis-server of Debian on a free port.
 * @module
 */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../scripts/free-port.mjs";

/** Ticks of the kernel's clock in a second, in which /proc counts. */
const TICKS = 100;

/** Starts a server on 127.0.0.1 without persistence. */
export async function startRedis(...more) {
  const port = await freePort();
  const options = `--port ${port} --bind 127.0.0.1 --appendonly no --save`.split(" ");
  const server = spawn("redis-server", [...options, "", ...more], { stdio: "ignore" });
  const ended = new Promise((resolve) => server.once("exit", resolve));
  await sleep(500);
  if (server.exitCode !== null) throw new Error("redis-server does not start: is it installed?");
  return {
    port,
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
