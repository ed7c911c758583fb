/** Instances of examples/chat. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Agent, request } from "node:http";
import type { IncomingMessage } from "node:http";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { io } from "socket.io-client";
import type { Socket } from "socket.io-client";
import { expect } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { until } from "./until.ts";
import type { CommandLine } from "./within.ts";

export const CHAT: string = fileURLToPath(new URL("../../examples/chat/chat.mjs", import.meta.url));
const DESCRIBED_CHAT = join(import.meta.dirname, "described-chat.mjs");
export const CHAT_ENV = { SCHEDULE: "* * * * * *", LIMIT: "1000000" } as const;
export const HEARSAY_SECRET = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
/** A process takes long to start on a busy machine. */
export const START_MS = 120_000;

/** Options of a test of a deployment. Each step has a bound of its own, whose error says more. */
export const DEPLOYMENT = { timeout: 900_000 };

export function fileOfChat(name: string): string {
  return readFileSync(join(CHAT, "..", name), "utf8");
}

/** A platform with numbered places, each for one instance at a time. */
export interface Platform {
  /** The command that runs a program at a place, and its variables. */
  at(place: number, program: CommandLine): { line: CommandLine; env: Record<string, string> };
  /** These places have an instance from now on. */
  list?(places: readonly number[]): Promise<void> | void;
  /** What each instance must say of itself. */
  readonly says: RegExp;
}

/** Where an instance answers: a port of loopback, or a Unix socket, which is reached from any namespace. */
export type Door = { readonly port: number } | { readonly socketPath: string };

export async function call(door: Door, method: string, body?: string): Promise<string> {
  const headers = { "content-type": "application/json" };
  const place = { host: "127.0.0.1", ...door };
  const sent = request({ ...place, method, path: "/muted", headers, agent: false }).end(body);
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return `${response.statusCode} ${await text(response)}`.trim();
}

/**
 * Sets the flag, and waits until a request at each door reads it. On a busy machine the write can time out, or pass over a silent
 * instance, which gets it later.
 */
export async function mute(doors: readonly [Door, ...Door[]]): Promise<void> {
  await until("it is set", START_MS, async () => (await call(doors[0], "PUT", "true")) === "204");
  await until("all read it", START_MS, async () => {
    for (const door of doors) if ((await call(door, "GET")) !== "200 true") return false;
    return true;
  });
}

/** Sends a request such as `GET /me`. */
export async function ask(
  { door }: { readonly door: Door },
  route: string,
  cookie = "",
  body?: object,
): Promise<{ status: number | undefined; body: string; cookie: string }> {
  const [method, path] = route.split(" ");
  const headers = { "content-type": "application/json", cookie };
  const sent = request({ host: "127.0.0.1", ...door, method, path, headers, agent: false }).end(
    JSON.stringify(body),
  );
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  const given = response.headers["set-cookie"]?.[0]?.split(";")[0] ?? "";
  return { status: response.statusCode, body: await text(response), cookie: given };
}

export function ticksIn(output: string): string[] {
  return output.match(/^tick \S+$/gmu) ?? [];
}

export class Instance extends TestProcess {
  readonly door: { readonly socketPath: string };

  constructor(platform: Platform, place: number, socketPath: string) {
    const { line, env } = platform.at(place, [process.execPath, DESCRIBED_CHAT]);
    const all = { PATH: process.env["PATH"], ...CHAT_ENV, HEARSAY_SECRET, PORT: socketPath };
    super(line, { env: { ...all, ...env } });
    this.door = { socketPath };
  }

  async listens(): Promise<void> {
    const hasSaid = (): boolean => ["listening", " is at "].every((s) => this.output.includes(s));
    const isFinished = (): boolean => hasSaid() || this.child.exitCode !== null;
    await until(() => `it listens: ${this.output}`, START_MS, isFinished);
  }
}

/** A client of socket.io. */
export function connectTo(socketPath: string, more: Parameters<typeof io>[1]): Socket {
  const agent = Object.assign(new Agent(), { createConnection: () => connect(socketPath) });
  const options = { agent: agent as never, transports: ["websocket"], timeout: START_MS };
  return io("http://localhost", { ...options, forceNew: true, ...more });
}

/** What a client says at one instance reaches its room at another, and no other room. */
export async function chat(here: Instance, there: Instance): Promise<void> {
  const received: string[] = [];
  const clients = (
    [
      [here, "a"],
      [there, "a"],
      [there, "b"],
    ] as const
  ).map(([{ door }, room], i) => {
    const client = connectTo(door.socketPath, { query: { room } });
    return client.on("said", (said: string) => received.push(`${i} ${said}`));
  });
  try {
    await until("the clients are connected", START_MS, () => clients.every((one) => one.connected));
    await until("the room hears it", START_MS, () => {
      clients[0]?.emit("say", "hello");
      return received.includes("1 hello");
    });
    expect(received).not.toContain("2 hello");
  } finally {
    for (const client of clients) client.close();
  }
}

/** Runs a program with a file or a folder mounted over another. `ip netns exec` has given it mounts of its own. */
export function mounting(script: string, ...line: readonly string[]): CommandLine {
  return ["sh", "-c", `${script} && shift && exec "$@"`, "sh", ...line];
}
