/**
 * An agent with a capped heap, full maps and many members, whose turns are measured while a Serf agent probes it.
 *
 *     ghosts ──"ping it for me"──▶ serf ──ping──▶ agent ◀──HTTP── test
 *
 * Left to itself, Serf would probe one member in a thousand once in a thousand rounds.
 */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { Agent, request } from "node:http";
import type { IncomingMessage } from "node:http";
import { connect } from "node:net";
import type { Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { freePort } from "../../scripts/free-port.mjs";
import { isNightly, sized } from "../../scripts/gate.mjs";
import { HearsayCommand } from "./hearsay-command.ts";
import { SerfAgent } from "./serf.ts";
import { until } from "./until.ts";

export interface Sizes {
  readonly heapMiB: number;
  readonly members: number;
  /** Values of 60 KB in the map `large`. */
  readonly largeValues: number;
  readonly elements: number;
  readonly maps: number;
}

export const KEY = Buffer.alloc(16, 1).toString("base64");
/** The largest value, in the form that costs most to read. */
export const DENSE_VALUE = JSON.stringify(Array.from({ length: 7300 }, (_, i) => ({ a: i % 100 })));

const GHOSTS = fileURLToPath(new URL("ghosts.mjs", import.meta.url));
const METER = new URL("turn-meter.mjs", import.meta.url).href;
/** What a map with one small key counts against `maps.maxBytes`. */
const BYTES_PER_MAP = 21 * 1024;
const WRITES_AT_ONCE = sized(100, 500);

export class FullAgent {
  readonly command: HearsayCommand;
  address = "";
  serf!: SerfAgent;
  /** Keys of the map `small`, which takes all room that is left. */
  smallKeys = 0;
  #ghosts: TestProcess | undefined;
  #monitor: TestProcess | undefined;
  #port = 0;
  /** On a busy machine, the agent may close an idle connection just as it is used again. */
  readonly #client = new Agent({ keepAlive: isNightly });

  readonly #rpc: string;

  /** An agent without members and maps. */
  static async start(name: string, heapMiB: number): Promise<FullAgent> {
    const agent = new FullAgent(name, heapMiB, `127.0.0.1:${await freePort()}`);
    const { address, http } = JSON.parse(await agent.command.firstLine());
    agent.address = address;
    agent.#port = Number(http.split(":")[1]);
    return agent;
  }

  private constructor(name: string, heapMiB: number, rpc: string) {
    this.#rpc = rpc;
    const engine = [`--max-old-space-size=${heapMiB}`, ...sized([], [`--import=${METER}`])];
    const places = ["--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", "--http-rate", "1000000"];
    const flags = [
      "--name",
      name,
      "--rpc-addr",
      rpc,
      "--encrypt",
      KEY,
      "--http-open",
      "--rpc-open",
      "--coordinates",
      "--ready-json",
    ];
    this.command = new HearsayCommand((...line) => line, ...engine, "agent", ...places, ...flags);
  }

  async fill({ members, largeValues, elements, maps }: Sizes): Promise<void> {
    const { address } = this;
    const text = JSON.stringify("x".repeat(60_000));
    // Keys come in no order, and have long beginnings in common.
    const name = (i: number): string => `customers:sessions:${(i * 7919) % 1_048_573}`;
    await this.#put(sized(2, 16), (i) => [`/v1/state/keys/k${i}`, DENSE_VALUE]);
    await this.#put(largeValues, (i) => [`/v1/maps/large/keys/k${i}`, i < 8 ? DENSE_VALUE : text]);
    await this.#put(elements, (i) => [`/v1/sets/set/elements/${name(i)}`, ""]);
    this.smallKeys = await this.#put(1 << 20, (i) => [`/v1/maps/small/keys/${name(i)}`, "1"]);
    // Room for the writes of the test, and for further maps. These come last, since they slow down each write.
    for (let i = 0; i < 2 + (maps * BYTES_PER_MAP) / text.length; i++)
      await this.text("DELETE", `/v1/maps/large/keys/k${8 + i}`);
    await this.#put(maps, (i) => [`/v1/maps/map-${i}/keys/k`, "1"]);
    this.serf = await SerfAgent.start(
      "serf",
      {},
      "-profile=lan",
      `-encrypt=${KEY}`,
      `-join=${address}`,
    );
    const probe = { via: this.serf.address, name: "full", address };
    const how = { host: "127.0.0.1", anyPorts: true, key: KEY, tagBytes: 400, probe };
    const line = JSON.stringify({ ...how, count: members - 2, tell: [address, this.serf.address] });
    this.#ghosts = new TestProcess([process.execPath, GHOSTS, line], { showsErrors: true });
    await until(`${members} members, and an answered probe`, 120_000, async () => {
      const stats = JSON.parse(await this.text("GET", "/v1/stats"));
      const { alive, suspect, dead } = stats.members;
      return alive + sized(suspect + dead, 0) === members && this.probes.answeredMs.length > 0;
    });
    // Until here, Serf itself was busy with the new members.
    this.#ghosts.stdout = "";
  }

  /** What Serf was asked to probe, and how long each answer took. */
  get probes(): { asked: number; answeredMs: number[] } {
    const told = this.#ghosts?.stdout ?? "";
    const answeredMs = [...told.matchAll(/^answered (.+)\n/gmu)].map(([, ms]) => Number(ms));
    return { asked: told.match(/^asked$/gmu)?.length ?? 0, answeredMs };
  }

  /** The ms of CPU time of the longest turn since the last call. Only the nightly run has the meter. */
  async longestTurn(): Promise<number> {
    if (!isNightly) return Number.NaN;
    const from = this.command.stderr.length;
    const found = (): string | undefined =>
      /^turn (.+)\n/mu.exec(this.command.stderr.slice(from))?.[1];
    this.command.kill("SIGUSR2");
    // An answer takes a turn, in which the signal is handled too. That is quicker than a poll.
    await this.text("GET", "/health");
    await until("the agent reports its turns", 30_000, () => found() !== undefined);
    return Number(found());
  }

  /** The same at the end of the process. */
  async longestLastTurn(): Promise<number> {
    await until("the agent ends", 60_000, () => this.command.status === 0);
    return Number([...this.command.stderr.matchAll(/^turn (.+)$/gmu)].at(-1)?.[1]);
  }

  /** Runs Serf's command line against the agent. Resolves with all that it prints, also if it fails. */
  async rpc(command: string, flags: readonly string[] = []): Promise<string> {
    const line = [command, `-rpc-addr=${this.#rpc}`, ...flags];
    const { stdout, stderr } = await promisify(execFile)("serf", line, {
      maxBuffer: Infinity,
    }).catch((error: { stdout: string; stderr: string }) => error);
    return stdout + stderr;
  }

  /** Starts `serf monitor`. */
  monitor(): TestProcess {
    return (this.#monitor = new TestProcess(["serf", "monitor", `-rpc-addr=${this.#rpc}`]));
  }

  async open(method: string, path: string, body = "", more = {}): Promise<IncomingMessage> {
    const headers = { "content-type": "application/json", ...more };
    const options = { host: "127.0.0.1", port: this.#port, agent: this.#client };
    const [answer] = await once(
      request({ ...options, method, path, headers }).end(body),
      "response",
    );
    return (answer as IncomingMessage).setEncoding("utf8");
  }

  async text(method: string, path: string, body?: string): Promise<string> {
    return (await (await this.open(method, path, body)).toArray()).join("");
  }

  /** Sends all requests at once, on a connection of their own. */
  pipeline(requests: readonly (readonly [line: string, body?: string])[]): Socket {
    const texts = requests.map(([line, body = ""]) => {
      return `${line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    });
    return connect(this.#port, "127.0.0.1").setEncoding("latin1").end(texts.join(""));
  }

  end(): void {
    this.command.kill();
    this.serf?.kill();
    this.#ghosts?.kill("SIGKILL");
    this.#monitor?.kill("SIGKILL");
    this.#client.destroy();
  }

  /** Writes until the agent is full, and returns how many writes it took. */
  async #put(count: number, write: (i: number) => [path: string, body: string]): Promise<number> {
    let done = 0;
    while (done < count) {
      const length = Math.min(WRITES_AT_ONCE, count - done);
      const writes = Array.from({ length }, (_, i) => write(done + i));
      const socket = this.pipeline(writes.map(([path, body]) => [`PUT ${path}`, body]));
      const answers = (await socket.toArray()).join("");
      const taken = answers.split("HTTP/1.1 200").length - 1;
      done += taken;
      if (taken === length) continue;
      if (count === 1 << 20 && answers.includes("ERR_QUEUE_FULL")) break;
      throw new Error(`a write was refused: ${answers.slice(-300)}`);
    }
    return done;
  }
}
