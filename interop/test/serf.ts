/**
 * Real Serf agents, as processes with ports of their own on loopback.
 */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { freePort } from "../../scripts/free-port.mjs";
import { isNightly, lacksProgram, PATIENCE_MS, sized } from "../../scripts/gate.mjs";
import { until } from "./until.ts";
import { isLateness } from "./usual-complaints.ts";
import type { Within } from "./within.ts";

const HERE: Within = (...line) => line;

const run = promisify(execFile);

/** With `-join`, an agent ends if its seed does not answer within a second. In the gate it asks again. */
function patiently(flag: string): string[] {
  if (isNightly || !flag.startsWith("-join=")) return [flag];
  return [`-retry${flag}`, "-retry-interval=1s"];
}

export const lacksSerf: boolean = lacksProgram("serf");

/**
 * Runs `serf query` until it has printed all `expected` strings, and returns its output. The command itself always waits for its
 * whole timeout, so a timeout that is long enough for a busy machine would make every test slow.
 */
export async function queryUntil(
  rpc: string,
  words: readonly string[],
  expected: readonly string[],
): Promise<string> {
  const line = ["query", `-rpc-addr=${rpc}`, `-timeout=${PATIENCE_MS}ms`, ...words];
  const query = new TestProcess(["serf", ...line], { showsErrors: true });
  try {
    for (const part of expected) await query.shows(part, 2 * PATIENCE_MS);
    return query.stdout;
  } finally {
    query.kill();
  }
}

export interface SerfMember {
  readonly name: string;
  readonly addr: string;
  readonly status: string;
  readonly tags: Readonly<Record<string, string>>;
}

export class SerfAgent extends TestProcess {
  readonly name: string;
  readonly address: string;
  /** The address at which `serf` reaches the agent. */
  readonly rpc: string;
  readonly #within: Within;

  private constructor(
    place: { name: string; address: string; rpc: string },
    line: string[],
    within: Within,
  ) {
    super(line, { within });
    this.name = place.name;
    this.address = place.address;
    this.rpc = place.rpc;
    this.#within = within;
  }

  /** Starts an agent and waits until it answers. */
  static async start(
    name: string,
    tags: Record<string, string> = {},
    ...more: string[]
  ): Promise<SerfAgent> {
    const address = `127.0.0.1:${await freePort()}`;
    const rpc = `127.0.0.1:${await freePort()}`;
    const tagFlags = Object.entries(tags).map(([key, value]) => `-tag=${key}=${value}`);
    return SerfAgent.#startAt({ name, address, rpc }, HERE, [...tagFlags, ...more]);
  }

  /** With a folder of configuration files, and ports that were chosen before. */
  static startFrom(
    config: string,
    place: { readonly name: string; readonly address: string; readonly rpc: string },
  ): Promise<SerfAgent> {
    return SerfAgent.#startAt(place, HERE, [`-config-dir=${config}`]);
  }

  /** The same inside a namespace, where all ports are free. */
  static startWithin(
    name: string,
    { address, within }: { readonly address: string; readonly within: Within },
    ...more: string[]
  ): Promise<SerfAgent> {
    return SerfAgent.#startAt({ name, address, rpc: "127.0.0.1:7373" }, within, more);
  }

  static async #startAt(
    place: { name: string; address: string; rpc: string },
    within: Within,
    more: readonly string[],
  ): Promise<SerfAgent> {
    const { name, address, rpc } = place;
    const flags = [
      `-node=${name}`,
      `-bind=${address}`,
      `-rpc-addr=${rpc}`,
      "-profile=local",
      "-log-level=debug",
    ];
    const agent = new SerfAgent(
      place,
      ["serf", "agent", ...flags, ...more.flatMap(patiently)],
      within,
    );
    const silence = (): string => `${name} answers\n${agent.log}`;
    await until(silence, 10_000, async () => (await agent.members()).length > 0);
    return agent;
  }

  get log(): string {
    return this.output;
  }

  /**
   * Lines of the log that would alarm an operator, up to the end of the agent's leave. After that,
   * memberlist's `Shutdown` closes the sockets before it stops probing and answering, so each send
   * in progress logs an error, whatever the peers do.
   */
  get complaints(): string[] {
    const [running = ""] = this.output.split("[INFO] agent: requesting serf shutdown");
    return running.split("\n").filter((line) => /\[(ERR|WARN)\]|panic/.test(line));
  }

  /** The complaints that fail a test. In the gate, those about a late answer do not. */
  get alarms(): string[] {
    return this.complaints.filter((line) => isNightly || !isLateness(line));
  }

  /** Waits until a member has answered a probe of this agent. It must keep coordinates: they are the proof. */
  async probed(name: string): Promise<void> {
    await until(`${name} answers a probe of ${this.name}`, 30_000, async () => {
      await this.#ask("rtt", name);
      return true;
    });
  }

  /** As `serf members` prints them. */
  async members(): Promise<SerfMember[]> {
    const { stdout } = await this.#ask("members", "-format=json");
    return (JSON.parse(stdout) as { members: SerfMember[] }).members;
  }

  async member(name: string): Promise<SerfMember | undefined> {
    return (await this.members()).find((member) => member.name === name);
  }

  /**
   * `serf join`. The profile `local` waits one second for the other side, and Serf has no option
   * for that: the gate asks again after this limit, and after no other error.
   */
  async join(address: string): Promise<void> {
    const end = performance.now() + sized(PATIENCE_MS, 0);
    for (;;) {
      try {
        return void (await this.#ask("join", address));
      } catch (error) {
        const { stdout = "", stderr = "" } = error as { stdout?: string; stderr?: string };
        if (!`${stdout}${stderr}`.includes("i/o timeout") || performance.now() > end) throw error;
      }
    }
  }

  /** `serf tags` on a running agent. */
  async setTag(key: string, value: string): Promise<void> {
    await this.#ask("tags", "-set", `${key}=${value}`);
  }

  async deleteTag(key: string): Promise<void> {
    await this.#ask("tags", "-delete", key);
  }

  /**
   * `serf keys`. An error because a member did not answer is ignored: members need not be Serf
   * agents.
   */
  async keys(command: "-install" | "-use" | "-remove", key: string): Promise<void> {
    const reported = this.#ask("keys", `${command}=${key}`);
    await reported.catch((error: { stdout?: string; stderr?: string }) => {
      const words = `${error.stdout ?? ""}${error.stderr ?? ""}`;
      if (!words.includes("nodes reported success")) throw error;
    });
  }

  /** `serf event`, which members may not combine with others. */
  async event(name: string, payload = ""): Promise<void> {
    await this.#ask("event", "-coalesce=false", name, payload);
  }

  /** `serf event`, of which members may keep the latest only. */
  async coalescedEvent(name: string, payload = ""): Promise<void> {
    await this.#ask("event", name, payload);
  }

  /** Names of user events that the agent has delivered, in order. */
  get userEvents(): string[] {
    return [...this.output.matchAll(/Received event: user-event: (\S+)/g)].map(
      ([, name = ""]) => name,
    );
  }

  /** Answers to `serf query`, by name of the member. */
  async query(name: string, ...flags: string[]): Promise<Readonly<Record<string, string>>> {
    const { stdout } = await this.#ask("query", "-format=json", ...flags, name);
    return (JSON.parse(stdout) as { Responses: Record<string, string> }).Responses;
  }

  async forceLeave(name: string): Promise<void> {
    await this.#ask("force-leave", name);
  }

  async leave(): Promise<void> {
    await this.#ask("leave");
  }

  /** Runs a command of `serf` where the agent is. */
  #ask(command: string, ...more: readonly string[]): Promise<{ stdout: string; stderr: string }> {
    const [program, ...line] = this.#within("serf", command, `-rpc-addr=${this.rpc}`, ...more);
    return run(program, line);
  }
}
