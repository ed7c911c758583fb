/**
 * Runs `hearsay agent` of any version in a separate process, on loopback.
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { commandOf } from "./baseline.mjs";

/**
 * @typedef {object} Agent
 * @property {string} name
 * @property {string} address The address at which other members reach the agent.
 * @property {string} http The address of the agent's HTTP API.
 * @property {(route: string, body?: unknown, method?: string) => Promise<any>} ask
 *   Calls a route and returns the parsed response. Rejects if the status is an error.
 * @property {(signal: NodeJS.Signals) => Promise<void>} end
 *   Sends a signal to the process, and waits until it has exited.
 */

/**
 * Starts an agent and waits until it is ready.
 * @param {import("./baseline.mjs").Project} project The project whose `hearsay agent` is started.
 * @param {string} name
 * @param {readonly string[]} [options] Additional command-line options.
 * @param {string} [cwd]
 * @returns {Promise<Agent>}
 */
export async function startAgent(project, name, options = [], cwd = project.folder) {
  const own = ["--name", name, "--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", "--ready-json"];
  const args = [commandOf(project), "agent", ...own, ...options];
  const child = spawn(process.execPath, args, {
    cwd,
    // An encrypted agent needs a token or this variable.
    env: { ...process.env, HEARSAY_HTTP_OPEN: "true" },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text) => (log += text));
  const closed = once(child, "close");
  const [line] = await Promise.race([once(createInterface(child.stdout), "line"), closed]);
  if (typeof line !== "string") throw new Error(`agent ${name} did not start:\n${log}`);
  const { address, http } = JSON.parse(line);
  return {
    name,
    address,
    http,
    ask: (route, body, method = body === undefined ? "GET" : "POST") =>
      ask(`http://${http}${route}`, body, method),
    async end(signal) {
      child.kill(signal);
      await closed;
    },
  };
}

/**
 * @param {string} url
 * @param {unknown} body
 * @param {string} method
 */
async function ask(url, body, method) {
  // Do not keep the connection alive, because it could time out just as it is reused.
  const type = body === undefined ? {} : { "Content-Type": "application/json" };
  const headers = { Connection: "close", ...type };
  const content = body === undefined ? {} : { body: JSON.stringify(body) };
  const answer = await fetch(url, { method, headers, ...content });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${method} ${url}: ${answer.status} ${text}`);
  return answer.headers.get("content-type")?.includes("json") === true ? JSON.parse(text) : text;
}
