/**
 * An operator's machine: an agent of hearsay and one of Serf in one network namespace, each with a
 * small disk. Each fault hits both. Only the nightly run reads what Serf reports, so only it starts Serf.
 */
import { execFile } from "node:child_process";
import { readFileSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import type { NodeReport } from "hearsay";
import { promisify } from "node:util";
import { isNightly } from "../../scripts/gate.mjs";
import { HearsayCommand } from "./hearsay-command.ts";
import type { Namespaces } from "./namespaces.ts";
import { SerfAgent } from "./serf.ts";
import { until } from "./until.ts";
import type { CommandLine, Within } from "./within.ts";

/**
 * What an operator reads on one machine, in a few words. Of logs and findings, only those since the
 * last call.
 */
export interface Sight {
  readonly members: string;
  readonly log: string;
  readonly metrics: string;
  readonly doctor: string;
  readonly serfMembers: string;
  readonly serfLog: string;
}

export interface StartOptions {
  readonly name: string;
  readonly join?: OperatorsMachine;
  /** For both agents. */
  readonly key?: string;
}

const SERF_PORT = 7947;
const KEY = Buffer.alloc(32, 1).toString("base64");
/** Room for one small snapshot. */
const DISK = "size=256k";

export class OperatorsMachine {
  /** Whether the doctor, at the last look, tried the path to a dead member. It does until the agent forgets it. */
  hasTriedDead = false;
  /** The doctor's sentences at the last look. */
  diagnosis = "";
  readonly #network: Namespaces;
  readonly #at: number;
  #agent: HearsayCommand | undefined;
  #serf: SerfAgent | undefined;
  /** How much of the logs was read, and the findings of that time. */
  #read = { agent: 0, serf: 0, findings: new Set<string>() };
  #findings = new Set<string>();

  constructor(network: Namespaces, at: number) {
    this.#network = network;
    this.#at = at;
  }

  get address(): string {
    return this.#network.address(this.#at);
  }

  async start(options: StartOptions): Promise<void> {
    await this.#ended();
    const agent = this.#startAgent(options);
    await this.#startSerf(options);
    await until(`${options.name} is up`, 10_000, () => agent.stdout.includes("is up at"));
    this.#read = { agent: 0, serf: 0, findings: new Set() };
  }

  /** The same, but hearsay's agent gets a SIGHUP as soon as its program runs. */
  async startAndReload(options: StartOptions): Promise<void> {
    const { pid } = this.#startAgent(options);
    await until("the agent catches SIGHUP", 10_000, () => {
      const status = readFileSync(`/proc/${pid}/status`, "utf8");
      const caught = /^SigCgt:\s*(?<mask>\w+)$/mu.exec(status)?.groups?.["mask"] ?? "0";
      return (
        readlinkSync(`/proc/${pid}/exe`) === process.execPath && (BigInt(`0x${caught}`) & 1n) === 1n
      );
    });
    process.kill(pid, "SIGHUP");
    await this.#startSerf(options);
  }

  /** The power fails. */
  crash(): void {
    this.#agent?.kill();
    this.#serf?.kill();
  }

  /** As a service manager does. */
  async stop(): Promise<void> {
    this.#agent?.kill("SIGTERM");
    this.#serf?.kill("SIGTERM");
    await this.#ended();
  }

  async leave(): Promise<void> {
    await this.#run("leave");
    await this.#serf?.leave();
    await this.#ended();
  }

  /** Only then are the ports free for the next start. */
  async #ended(): Promise<void> {
    await until("both agents have ended", 30_000, () => {
      const runs = this.#agent !== undefined && this.#agent.status === undefined;
      return !runs && this.#serf?.hasEnded !== false;
    });
  }

  /** Fills the disks, or frees their room again. */
  fillDisks(isFull = true): void {
    for (const pid of [this.#agent?.pid, this.#serf?.pid]) {
      if (pid === undefined) continue;
      // The disk as the process sees it.
      const filler = resolve(`/proc/${pid}`, "root", "mnt", "filler");
      if (!isFull) {
        rmSync(filler);
        continue;
      }
      try {
        writeFileSync(filler, Buffer.alloc(1_000_000));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
      }
    }
  }

  async writeMap(value: string): Promise<void> {
    await this.#run("kv", "set", "flags", "words", value);
  }

  /** Sends 200 requests for the largest document in one piece, and one with an overlong URL. Resolves with the statuses. */
  async overload(): Promise<string> {
    const ask = `
      const get = (path, more = "") => "GET " + path + " HTTP/1.1\\r\\nHost: 127.0.0.1\\r\\n" + more + "\\r\\n";
      const many = get("/openapi.json").repeat(199) + get("/openapi.json", "Connection: close\\r\\n");
      for (const requests of [many, get("/" + "x".repeat(20000))]) {
        const socket = require("node:net").connect(7980, "127.0.0.1");
        socket.write(requests);
        require("node:stream/consumers").text(socket).then((text) => {
          console.log([...new Set(text.match(/(?<=HTTP\\/1.1 )\\d+/g))].join("\\n"));
        });
      }`;
    return listed(linesOf(await this.#outputOf(process.execPath, "-e", ask)));
  }

  /** `b alive, c dead`, for the other members. */
  async members(): Promise<string> {
    const { members } = JSON.parse((await this.#run("members", "--json")).stdout) as {
      members: { name: string; state: string; address: string }[];
    };
    return listed(members.map(({ name, state }) => `${name} ${state}`));
  }

  async serfMembers(): Promise<string> {
    const members = (await this.#serf?.members()) ?? [];
    return listed(members.map(({ name, status }) => `${name} ${status}`));
  }

  /** From now on, only later entries count as new. */
  turnPage(): void {
    this.#read = {
      agent: linesOf(this.#agent?.stderr).length,
      serf: linesOf(this.#serf?.log).length,
      findings: this.#findings,
    };
  }

  /** The columns that cost no process of Node. */
  async glance(): Promise<Pick<Sight, "log" | "metrics">> {
    return { log: this.#newLines(), metrics: await this.#metrics() };
  }

  async look(): Promise<Sight> {
    const members = await this.members();
    const serfMembers = await this.serfMembers();
    // Last, and so of a state that the members already show.
    const doctor = await this.#run("doctor", "--json");
    const { findings, reports } = JSON.parse(doctor.stdout) as {
      findings: { code: string; about: string[]; sentence: string }[];
      reports: NodeReport[];
    };
    this.diagnosis = findings.map(({ sentence }) => sentence).join("\n");
    this.hasTriedDead = reports.some(({ members: all, paths }) => {
      return all.some(
        ({ name, state }) => state === "dead" && paths.some((to) => to.name === name),
      );
    });
    return {
      members,
      ...(await this.glance()),
      doctor: this.#newFindings(findings.map(({ code, about }) => `${code} ${about.join(" ")}`)),
      serfMembers,
      serfLog: this.#newSerfLines(),
    };
  }

  #newFindings(findings: readonly string[]): string {
    this.#findings = new Set(findings);
    const fresh = findings.filter((finding) => !this.#read.findings.has(finding));
    // With many processes on two cores, each has to wait.
    return listed(fresh.filter((finding) => !finding.startsWith("loop-blocked")));
  }

  #startAgent(options: StartOptions): HearsayCommand {
    this.#agent = new HearsayCommand(this.#onDisk, "agent", ...this.#flags(options));
    return this.#agent;
  }

  async #startSerf({ name, join, key = KEY }: StartOptions): Promise<void> {
    if (!isNightly) return;
    const seeds =
      join === undefined ? [] : [`-retry-join=${join.address}:${SERF_PORT}`, "-retry-interval=1s"];
    const place = { address: `${this.address}:${SERF_PORT}`, within: this.#onDisk };
    const more = [`-encrypt=${key}`, "-snapshot=/mnt/serf", ...seeds];
    this.#serf = await SerfAgent.startWithin(name, place, ...more);
  }

  #flags({ name, join, key = KEY }: StartOptions): string[] {
    const place = ["--name", name, "--bind", `${this.address}:7946`];
    const seeds = join === undefined ? [] : ["--join", `${join.address}:7946`];
    return [...place, ...seeds, "--encrypt", key, "--http-open", "--snapshots", "/mnt"];
  }

  /** The first words of each message, without reasons and cures. */
  #newLines(): string {
    const fresh = linesOf(this.#agent?.stderr).slice(this.#read.agent);
    return listed(fresh.map((line) => firstWords((JSON.parse(line) as { msg: string }).msg)));
  }

  /** Only troubles that an operator should see: other lines depend on the moment. */
  #newSerfLines(): string {
    const fresh = linesOf(this.#serf?.log).slice(this.#read.serf);
    const troubles = /Conflicting address for [\w-]+|No installed keys could decrypt/u;
    return listed(fresh.flatMap((line) => troubles.exec(line)?.[0] ?? []));
  }

  async #metrics(): Promise<string> {
    const stdout = await this.#outputOf("curl", "-sf", "--noproxy", "*", "127.0.0.1:7980/metrics");
    const reported =
      /^hearsay_(?:members\{state="(?<state>\w+)"\}|(?<failing>snapshots_failing)|envelope_drops_total\{reason="(?<reason>\w+)"\}) (?<value>\d+)$/gmu;
    return listed(
      Array.from(stdout.matchAll(reported), ({ groups = {} }) => {
        const { state, failing, reason, value } = groups;
        // A member that is killed while it writes a stream leaves that truncated.
        if (value === "0" || reason === "truncated") return "";
        return state === undefined ? (failing ?? reason ?? "") : `${value} ${state}`;
      }).filter((text) => text !== ""),
    );
  }

  async #outputOf(...command: CommandLine): Promise<string> {
    const [program, ...line] = this.#network.within(this.#at)(...command);
    return (await promisify(execFile)(program, line)).stdout;
  }

  async #run(...line: string[]): Promise<HearsayCommand> {
    const command = new HearsayCommand(this.#network.within(this.#at), ...line);
    await until(`hearsay ${line.join(" ")} ends`, 60_000, () => command.status !== undefined);
    return command;
  }

  readonly #onDisk: Within = (...line) => {
    const mount = `mount -t tmpfs -o ${DISK} tmpfs /mnt && exec "$@"`;
    return this.#network.within(this.#at)("unshare", "--mount", "sh", "-c", mount, "sh", ...line);
  };
}

function linesOf(text = ""): string[] {
  return text.split("\n").slice(0, -1);
}

/** Each once, in order. */
function listed(texts: readonly string[]): string {
  return [...new Set(texts)].toSorted().join(", ");
}

function firstWords(message: string): string {
  return message.replace(/(?:: | \(|\. ).*/su, "");
}
