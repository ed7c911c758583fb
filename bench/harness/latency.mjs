/**
 * Adds network latency on loopback by running `delay-proxy.mjs` in a separate process.
 * @module
 */
import { fork } from "node:child_process";
import { freePort } from "../../scripts/free-port.mjs";
import { next } from "./children.mjs";

/**
 * Resolves with the first of `count` consecutive free ports.
 * @param {number} count
 * @returns {Promise<number>}
 */
export async function freePortRange(count) {
  let first = await freePort();
  for (let last = first; last - first + 1 < count;) {
    const port = await freePort();
    if (port !== last + 1) first = port;
    last = port;
  }
  return first;
}

/**
 * Starts a proxy that forwards a range of ports to the `count` ports that begin at `target`. If the
 * delay is 0, no proxy is started, and the result has the target port itself.
 * @param {number} target
 * @param {number} count
 * @param {number} delayMs
 * @param {string[]} flags
 * @returns {Promise<{ port: number, end: () => void }>}
 */
export async function startProxy(target, count, delayMs, ...flags) {
  if (delayMs === 0) return { port: target, end() {} };
  const port = await freePortRange(count);
  const args = [target, port, count, delayMs, ...flags].map(String);
  const proxy = fork(new URL("delay-proxy.mjs", import.meta.url), args);
  await next(proxy);
  proxy.send("delay");
  return { port, end: () => void proxy.kill() };
}
