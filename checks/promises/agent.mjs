/**
 * Runs `hearsay agent` of any version in a separate process, on loopback.
 * @module
 */
import { TestProcess } from "../../packages/terminal/src/test/test-process.ts";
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
  // An encrypted agent needs a token or the first variable. The second is an upgrade step.
  const hasKey = options.some((flag) => /^--?(?:encrypt|keyring|secret|.*config)/u.test(flag));
  const plain = hasKey ? {} : { HEARSAY_SECRET: "false" };
  const env = { ...process.env, HEARSAY_HTTP_OPEN: "true", ...plain };
  const agent = new TestProcess(
    [process.execPath, commandOf(project), "agent", ...own, ...options],
    { cwd, env },
  );
  const { address, http } = JSON.parse(await agent.firstLine());
  return {
    name,
    address,
    http,
    ask: (route, body, method = body === undefined ? "GET" : "POST") =>
      ask(`http://${http}${route}`, body, method),
    end: async (signal) => void (await agent.stop(signal)),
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
