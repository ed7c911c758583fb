/** Instances of examples/chat, and the story that each platform must pass. */
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import { Agent, request } from "node:http";
import type { IncomingMessage } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { io } from "socket.io-client";
import type { Socket } from "socket.io-client";
import { expect } from "vitest";
import { sized } from "../../scripts/gate.mjs";
import { removeFolder } from "./remove-folder.ts";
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

/** A platform with four places, of which at most three stay in use. */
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
  { door }: Instance,
  route: string,
  cookie = "",
  body?: object,
): Promise<{ status: number | undefined; body: string; cookie: string }> {
  const [method, path] = route.split(" ");
  const headers = { "content-type": "application/json", cookie };
  const sent = request({ ...door, method, path, headers, agent: false }).end(JSON.stringify(body));
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  const given = response.headers["set-cookie"]?.[0]?.split(";")[0] ?? "";
  return { status: response.statusCode, body: await text(response), cookie: given };
}

export function ticksIn(output: string): string[] {
  return output.match(/^tick \S+$/gmu) ?? [];
}

export class Instance {
  output = "";
  readonly door: { readonly socketPath: string };
  readonly child: ChildProcess;
  readonly ended: Promise<unknown[]>;

  constructor(platform: Platform, place: number, socketPath: string) {
    const { line, env } = platform.at(place, [process.execPath, DESCRIBED_CHAT]);
    const [program, ...more] = line;
    const all = {
      PATH: process.env["PATH"],
      ...CHAT_ENV,
      HEARSAY_SECRET,
      PORT: socketPath,
      ...env,
    };
    this.door = { socketPath };
    this.child = spawn(program, more, { env: all, stdio: ["ignore", "pipe", "pipe"] });
    this.ended = once(this.child, "close");
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.on("data", (chunk: Buffer) => (this.output += chunk.toString()));
    }
  }

  async listens(): Promise<void> {
    const hasSaid = (): boolean => ["listening", " is at "].every((s) => this.output.includes(s));
    const isOver = (): boolean => hasSaid() || this.child.exitCode !== null;
    await until(() => `it listens: ${this.output}`, START_MS, isOver);
  }
}

/** Three instances, or two in the gate, start at once, and are replaced one by one while requests go on. */
export async function playChat(platform: Platform): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-chat-"));
  const all: Instance[] = [];
  const serving = new Map<number, Instance>();
  const start = async (place: number): Promise<void> => {
    const instance = new Instance(platform, place, join(folder, `${all.length}`));
    all.push(instance);
    await instance.listens();
    expect(instance.output).toMatch(platform.says);
    serving.set(place, instance);
  };
  const ticks = (): string[] => all.flatMap(({ output }) => ticksIn(output));
  const answers = new Set<string>();
  const ticksAgain = async (): Promise<void> => {
    const before = ticks().length;
    await until("the task runs", START_MS, async () => {
      for (const { door } of serving.values()) answers.add(await call(door, "GET").catch(String));
      return ticks().length > before;
    });
    expect([...answers]).toEqual(["200 true"]);
  };
  try {
    const places = sized([0, 1], [0, 1, 2]);
    await platform.list?.(places);
    await Promise.all(places.map(start));
    const [first, second] = all as [Instance, Instance];
    await chat(first, second);
    await mute([first.door, ...all.slice(1).map(({ door }) => door)]);
    await ticksAgain();
    for (const stale of places) {
      // The first new instance has a place of its own, and each further one takes that of the last old one.
      const fresh = stale === 0 ? places.length : stale - 1;
      const old = serving.get(stale) as Instance;
      await platform.list?.([...serving.keys(), fresh]);
      await start(fresh);
      serving.delete(stale);
      old.child.kill("SIGTERM");
      await ticksAgain();
      expect(await old.ended, old.output).toEqual([0, null]);
    }
    await ticksAgain();
    expect(ticks()).toEqual([...new Set(ticks())]);
  } finally {
    for (const { child } of all) child.kill("SIGKILL");
    await Promise.all(all.map(({ ended }) => ended));
    removeFolder(folder);
  }
}

/** A client of socket.io. */
export function connectTo(socketPath: string, more: Parameters<typeof io>[1]): Socket {
  const agent = Object.assign(new Agent(), { createConnection: () => connect(socketPath) });
  const options = { agent: agent as never, transports: ["websocket"], timeout: START_MS };
  return io("http://localhost", { ...options, forceNew: true, ...more });
}

/** What a client says at one instance reaches its room at another, and no other room. */
async function chat(here: Instance, there: Instance): Promise<void> {
  const heard: string[] = [];
  const clients = (
    [
      [here, "a"],
      [there, "a"],
      [there, "b"],
    ] as const
  ).map(([{ door }, room], i) => {
    const client = connectTo(door.socketPath, { query: { room } });
    return client.on("said", (said: string) => heard.push(`${i} ${said}`));
  });
  try {
    await until("the clients are connected", START_MS, () => clients.every((one) => one.connected));
    await until("the room hears it", START_MS, () => {
      clients[0]?.emit("say", "hello");
      return heard.includes("1 hello");
    });
    expect(heard).not.toContain("2 hello");
  } finally {
    for (const client of clients) client.close();
  }
}

/** Runs a program with a file or a folder mounted over another. `ip netns exec` has given it mounts of its own. */
export function mounting(script: string, ...line: readonly string[]): CommandLine {
  return ["sh", "-c", `${script} && shift && exec "$@"`, "sh", ...line];
}
