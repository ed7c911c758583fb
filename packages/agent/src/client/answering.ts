/**
 * Implements `hearsay handle`, which runs a program to answer each request.
 *
 *     request ──▶ standard input ──▶ the program ──▶ standard output ──▶ response
 *                                         └─ a status other than 0 ──▶ error
 *
 * @module
 */
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import type { Socket } from "node:net";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import type { Environment, Terminal } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import { handlerEventSchema } from "../answers/requests.ts";
import type { HandlerEventJson } from "../answers/requests.ts";
import { anything } from "../answers/validation.ts";
import { segment } from "./agent-client.ts";
import type { AgentClient } from "./agent-client.ts";
import { REOPEN_MS } from "./event-source.ts";
import { followHeld } from "./held-stream.ts";
import { startProgram } from "./shell-parent.ts";

type Request = Extract<HandlerEventJson, { type: "request" }>;

export interface Answering {
  readonly name: string;
  readonly command: readonly string[];
  readonly env: Environment;
  /** Converts the program's output to the body of the response. */
  bodyOf(output: string): object;
}

/**
 * The number of programs that `hearsay handle` runs concurrently. Further requests fail with
 * `ERR_HANDLER`, so that a burst cannot exhaust the machine's processes.
 */
const MAX_ANSWERING_PROGRAMS = 64;
/** The size of the largest response that the agent accepts. */
const OUTPUT_BYTES = 64 * 1024;
/**
 * How long output is still collected after the program has exited, if one of its children keeps the
 * pipe open. As with event handlers, the time is long enough for `tee`.
 */
const AFTER_EXIT_MS = 200;

/**
 * Answers requests until `stop` is aborted.
 * @throws CommandError if no agent responds to the first attempt
 */
export async function runAnswering(
  agent: AgentClient,
  answering: Answering,
  terminal: Terminal,
  stop: AbortSignal,
): Promise<void> {
  const note = (text: string): void => void terminal.stderr.write(`hearsay: ${printable(text)}\n`);
  const running = new Map<string, AbortController>();
  const answer = async (request: Request): Promise<void> => {
    const path = `/v1/answers/${segment(request.id)}`;
    const cancelled = new AbortController();
    running.set(request.id, cancelled);
    try {
      if (running.size > MAX_ANSWERING_PROGRAMS)
        throw new Error("too many handler programs are already running");
      const output = await outputOf(answering, request, cancelled.signal);
      const body = request.bytes === undefined ? answering.bodyOf(output.toString()) : output;
      await agent.call("POST", path, anything, body);
    } catch (error) {
      if (cancelled.signal.aborted) return;
      const { message } = error as Error;
      note(`a request from ${request.from} failed: ${message}`);
      await agent.call("POST", `${path}/error`, anything, { message }).catch(() => {});
    } finally {
      running.delete(request.id);
    }
  };
  const path = `/v1/handlers/${segment(answering.name)}`;
  for (let isFirst = true; !stop.aborted; isFirst = false) {
    try {
      const why = await followHeld(agent, path, handlerEventSchema, stop, (event) => {
        if (event.type === "open") note(`answering requests for ${event.name}`);
        else if (event.type === "request") void answer(event);
        else running.get(event.id)?.abort();
      });
      if (!stop.aborted) note(`${why}; reconnecting`);
    } catch (error) {
      if (isFirst) throw error;
    }
    for (const cancelled of running.values()) cancelled.abort();
    await sleep(REOPEN_MS, undefined, { signal: stop }).catch(() => {});
  }
}

/** Returns the program's input: bytes and strings as they are, and other values as JSON. */
function inputOf({ value, bytes }: Request): Uint8Array | string {
  if (bytes !== undefined) return Buffer.from(bytes, "base64");
  if (value === undefined) return "";
  return `${typeof value === "string" ? value : JSON.stringify(value)}\n`;
}

function outputOf(
  { command, env: inherited }: Answering,
  request: Request,
  signal: AbortSignal,
): Promise<Buffer> {
  const about = { HEARSAY_REQUEST_FROM: request.from, HEARSAY_REQUEST_KEY: request.key ?? "" };
  const env = { ...inherited, ...about };
  return new Promise((resolve, reject) => {
    const started = startProgram(command, "pipe", { env });
    const child = started.child as ChildProcessWithoutNullStreams;
    signal.addEventListener("abort", () => {
      reject(signal.reason);
      started.terminate();
    });
    const pieces: Buffer[] = [];
    let bytes = 0;
    child.on("error", reject);
    // A program need not read its input.
    child.stdin.on("error", () => {}).end(inputOf(request));
    const collect = (piece: Buffer): void => {
      pieces.push(piece);
      bytes += piece.length;
      if (bytes <= OUTPUT_BYTES) return;
      reject(new Error(`expected at most ${OUTPUT_BYTES} bytes of output, got more`));
      child.stdout.destroy();
      started.terminate();
    };
    child.stdout.on("data", collect);
    const closed = new Promise((done) => child.on("close", done));
    child.on("exit", async (status, by) => {
      // Wait for one more event-loop iteration, because after a long iteration, timers run before
      // pending output is read.
      await Promise.race([closed, sleep(AFTER_EXIT_MS).then(() => nextTurn())]);
      // Keep the pipe open, because a background child may continue to write, and a closed pipe
      // would kill it with SIGPIPE.
      (child.stdout.off("data", collect).resume() as Socket).unref();
      if (status === 0) resolve(Buffer.concat(pieces));
      else reject(new Error(`${command[0]} exited with ${by ?? `status ${status}`}`));
    });
  });
}
