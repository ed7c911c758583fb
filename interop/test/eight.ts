/**
 * Eight members in namespaces of their own, Serf agents and hearsay nodes, and the faults that
 * tests cause.
 *
 *     serf-1 … serf-4      10.77.0.1 … 4   ┐
 *     ours-1 … ours-4      10.77.0.5 … 8   ├─ one bridge, whose rules are the faults
 *     ghosts               10.77.0.9       ┘
 *
 * Another list of kinds makes a cluster of eight Serf agents, with which a mixed one is compared.
 */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { isNightly, LOOPBACK } from "../../scripts/gate.mjs";
import { Namespaces } from "./namespaces.ts";
import { SerfAgent } from "./serf.ts";
import { TellingProcess } from "./telling-process.ts";
import { until } from "./until.ts";

export type Kind = "serf" | "ours";
type Running = SerfAgent | TellingProcess;

export const MIXED: readonly Kind[] = [
  "serf",
  "serf",
  "serf",
  "serf",
  "ours",
  "ours",
  "ours",
  "ours",
];
export const SERF_ALONE: readonly Kind[] = MIXED.map(() => "serf");

const GHOSTS = fileURLToPath(new URL("ghosts.mjs", import.meta.url));
const PORT = 7946;
/** CPU ticks of the system in a second. */
const TICKS = 100;
/** Last parts of the addresses to which members move, in turn. */
const MOVED_FROM = 100;
const MOVED_TO = 250;
/** Timing with which no member is missed, however busy the machine is. Serf has none that waits longer. */
const PATIENT = {
  serf: ["-profile=wan"],
  ours: {
    membership: { ...LOOPBACK.membership, probeIntervalMs: 600_000, probeTimeoutMs: 60_000 },
  },
};

export class Eight {
  readonly #network: Namespaces;
  readonly #kinds: readonly Kind[];
  readonly #timing: Partial<typeof PATIENT>;
  #key = newKey();
  #members: Running[] = [];
  /** Warnings and errors of agents that have been killed. */
  readonly #complaints: string[] = [];
  /** Deaths that killed members had reported. */
  readonly #deathsBefore: Record<Kind, number> = { serf: 0, ours: 0 };
  #ghosts: TestProcess | undefined;
  #moved = 0;

  private constructor(kinds: readonly Kind[], isPatient: boolean) {
    this.#timing = isPatient ? PATIENT : {};
    this.#kinds = kinds;
    this.#network = new Namespaces(kinds.length + 1);
  }

  /** Starts all members with one key; each joins the first. */
  static async start(kinds: readonly Kind[], { isPatient = false } = {}): Promise<Eight> {
    const eight = new Eight(kinds, isPatient);
    try {
      for (const i of kinds.keys()) eight.#members.push(await eight.#start(i));
    } catch (error) {
      eight.end();
      throw error;
    }
    return eight;
  }

  get names(): string[] {
    return this.#members.map(({ name }) => name);
  }

  /** The places of the members of one kind. */
  places(kind: Kind): number[] {
    return [...this.#kinds.keys()].filter((i) => this.#kinds[i] === kind);
  }

  /** The members that the member at a place sees alive. */
  async alive(place: number): Promise<string[]> {
    const member = this.#member(place);
    if (member instanceof TellingProcess) return (await member.look()).about.split(" ");
    const members = await member.members();
    return members
      .filter(({ status }) => status === "alive")
      .map(({ name }) => name)
      .toSorted();
  }

  /**
   * Waits until those at `places` see each other alive, and no others. Returns the ms that it took.
   */
  agreed(boundMs: number, places: readonly number[] = [...this.#kinds.keys()]): Promise<number> {
    const names = places
      .map((place) => this.#member(place).name)
      .toSorted()
      .join(" ");
    return until(`all see ${names} alive`, boundMs, async () => {
      const seen = await Promise.all(places.map((place) => this.alive(place)));
      return seen.every((list) => list.join(" ") === names);
    });
  }

  signal(place: number, signal: NodeJS.Signals): void {
    this.#member(place).kill(signal);
  }

  /**
   * Restarts a member that has ended, at its old address. It joins the member at another place.
   */
  async restart(place: number, seed = 0): Promise<void> {
    const before = this.#member(place);
    await until(`${before.name} has ended, and its port is free`, 30_000, () => before.hasEnded);
    if (before instanceof SerfAgent) this.#complaints.push(...before.complaints);
    this.#deathsBefore[this.#kinds[place] as Kind] += deathsTold(before);
    this.#members[place] = await this.#start(place, seed);
  }

  /** Like `restart`, but at another address. */
  async restartElsewhere(place: number): Promise<void> {
    const last = MOVED_FROM + (++this.#moved % (MOVED_TO - MOVED_FROM));
    this.#network.move(place, `10.77.0.${last}`);
    await this.restart(place);
  }

  async leave(place: number): Promise<void> {
    await this.#member(place).leave();
  }

  /** Drops everything between those at `places` and the others. */
  partition(places: readonly number[]): void {
    const side = (some: readonly number[]) =>
      `{ ${some.map((i) => this.#network.address(i)).join(", ")} }`;
    const rest = [...this.#kinds.keys()].filter((i) => !places.includes(i));
    this.#network.rules(
      `ip saddr ${side(places)} ip daddr ${side(rest)} counter drop`,
      `ip saddr ${side(rest)} ip daddr ${side(places)} counter drop`,
    );
  }

  /**
   * Drops this share of packets, in per cent, each by chance. Streams have to send theirs again.
   */
  lose(percent: number): void {
    this.#network.rules(`numgen random mod 100 < ${percent} counter drop`);
  }

  heal(): void {
    this.#network.rules();
  }

  /** Announces members that only answer pings and pass nothing on. They end with the cluster. */
  async inject(count: number): Promise<void> {
    const place = this.#kinds.length;
    const tell = [...this.#kinds.keys()].map((i) => this.#seed(i));
    const how = JSON.stringify({ host: this.#network.address(place), count, key: this.#key, tell });
    const within = this.#network.within(place);
    this.#ghosts = new TestProcess([process.execPath, GHOSTS, how], { within, showsErrors: true });
    await this.#ghosts.firstLine();
  }

  /**
   * Changes the key of all members in three rounds, as an operator does. Each agent gets every
   * command directly, because Serf's own way, by gossip, may miss one.
   */
  async rotate(): Promise<void> {
    const next = newKey();
    for (const change of ["install", "use", "remove"] as const) {
      const key = change === "remove" ? this.#key : next;
      const changed = this.#members.map((member) => {
        if (member instanceof SerfAgent) return member.keys(`-${change}`, key);
        member.key(change, key);
        // It reads its commands in order, so it has the key when it answers.
        return member.look();
      });
      await Promise.all(changed);
    }
    this.#key = next;
  }

  /** Deaths that the members of each kind have reported so far, also before restarts. */
  deaths(): Record<Kind, number> {
    const sums = { ...this.#deathsBefore };
    for (const [place, kind] of this.#kinds.entries())
      sums[kind] += deathsTold(this.#member(place));
    return sums;
  }

  /** Warnings in the logs of Serf agents, without the parts that differ from run to run. */
  complaints(): Set<string> {
    const agents = this.#members.filter((member) => member instanceof SerfAgent);
    const lines = [...this.#complaints, ...agents.flatMap(({ complaints }) => complaints)];
    return new Set(lines.map(kindOf));
  }

  /**
   * What hearsay nodes could not decrypt, by reason. It is empty unless a key is missing somewhere.
   * If a sender was killed while it wrote a stream, that stream is only truncated. On a busy machine a
   * packet can outlive its key during `rotate`, so only the nightly run counts those. In the gate,
   * members that restart with the new key alone show that all have it.
   */
  async unopened(): Promise<string[]> {
    const drops: string[] = [];
    for (const member of this.#members) {
      if (!(member instanceof TellingProcess)) continue;
      const { envelopeDrops = {} } = await member.look();
      for (const [reason, count] of Object.entries(envelopeDrops)) {
        const isExcused = reason === "truncated" || (reason === "undecryptable" && !isNightly);
        if (count > 0 && !isExcused) drops.push(`${member.name}: ${reason} ${count}`);
      }
    }
    return drops;
  }

  /** Memory of each member, and its CPU time since its start, as the system reports them. */
  costs(): { name: string; rssMiB: number; cpuPercent: number }[] {
    const [uptime = "0"] = readFileSync("/proc/uptime", "utf8").split(" ");
    return this.#members.map(({ name, pid }) => {
      const [, rssPages = "0"] = readFileSync(`/proc/${pid}/statm`, "utf8").split(" ");
      const times = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
      const cpuSeconds = (Number(times[11]) + Number(times[12])) / TICKS;
      const seconds = Number(uptime) - Number(times[19]) / TICKS;
      const rssMiB = (Number(rssPages) * 4096) / (1 << 20);
      return { name, rssMiB, cpuPercent: (100 * cpuSeconds) / seconds };
    });
  }

  end(): void {
    for (const member of this.#members) member.kill("SIGKILL");
    this.#ghosts?.kill("SIGKILL");
    this.#network.remove();
  }

  async #start(place: number, seed = 0): Promise<Running> {
    const kind = this.#kinds[place] as Kind;
    const name = `${kind}-${1 + place}`;
    const address = `${this.#network.address(place)}:${PORT}`;
    const seeds = place === seed ? [] : [this.#seed(seed)];
    const within = this.#network.within(place);
    if (kind === "serf") {
      const more = [...seeds.map((to) => `-join=${to}`), ...(this.#timing.serf ?? [])];
      return SerfAgent.startWithin(name, { address, within }, `-encrypt=${this.#key}`, ...more);
    }
    const node = new TellingProcess(
      name,
      { bind: address, seeds, encryption: { keys: [this.#key] }, ...this.#timing.ours },
      within,
    );
    await until(`${name} has started`, 10_000, () => node.address !== undefined);
    return node;
  }

  #seed(place: number): string {
    return `${this.#network.address(place)}:${PORT}`;
  }

  #member(place: number): Running {
    const member = this.#members[place];
    if (member === undefined) throw new Error(`BUG: nobody at ${place}`);
    return member;
  }
}

function deathsTold(member: Running): number {
  if (member instanceof SerfAgent) return member.log.split("EventMemberFailed").length - 1;
  return member.told.filter(({ type }) => type === "fail").length;
}

function newKey(): string {
  return randomBytes(16).toString("base64");
}

/** A line of Serf's log without its time, names, addresses and numbers. */
function kindOf(line: string): string {
  return line
    .replace(/^\s*\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d /u, "")
    .replaceAll(/(?:serf|ours|ghost)-\d+/gu, "NAME")
    .replaceAll(/\d+\.\d+\.\d+\.\d+(?::\d+)?/gu, "ADDRESS")
    .replaceAll(/\d+/gu, "N");
}
