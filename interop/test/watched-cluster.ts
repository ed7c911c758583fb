/**
 * Members in separate processes, for the tests of crash detection.
 *
 * Their suspicions last a minute, so that a slow machine neither kills a member by a timeout nor
 * lets a timeout overtake a verdict.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { TestContext } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { until } from "./until.ts";
import type { Within } from "./within.ts";

const PROGRAM = join(import.meta.dirname, "watched-member.mjs");
const HERE: Within = (...line) => line;
/** Frequent state exchanges repair a list that has missed a join. */
const TIMING = { suspicionMult: 64, pushPullIntervalMs: 3000 };
/** A state exchange is never silent for this long, whereas a watch is. */
const SILENT_MS = 1000;

export interface Report {
  readonly type: string;
  /** The member's name, the node's address for `started`, or the code of a `trouble` event. */
  readonly about: string;
  readonly reason?: { readonly type: string; readonly by?: string; readonly witnesses?: string[] };
  /** The time of the event, as `Date.now()`. */
  readonly at: number;
}

export interface MemberSettings {
  /** Further options of `createNode`. */
  readonly options?: object;
  readonly within?: Within;
  readonly runtime?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  /** The specifier of the library. */
  readonly library?: string;
}

export class WatchedMember extends TestProcess {
  readonly name: string;
  readonly #within: Within;

  constructor(name: string, seeds: readonly string[], settings: MemberSettings) {
    const { runtime = [process.execPath], library = "hearsay", within = HERE } = settings;
    const defaults = { name, seeds, bind: "127.0.0.1:0", secret: false, membership: TIMING };
    const options = JSON.stringify({ ...defaults, ...settings.options });
    const env = { ...process.env, ...settings.env };
    super([...runtime, PROGRAM, library, options], { within, env });
    this.name = name;
    this.#within = within;
  }

  get address(): string {
    return this.reports("started")[0]?.about ?? "";
  }

  reports(...types: string[]): Report[] {
    const all = this.lines.map((line) => JSON.parse(line) as Report);
    return all.filter(({ type }) => types.includes(type));
  }

  /** Whether the latest event about `name` says that it is alive. */
  sees(name: string): boolean {
    const events = this.reports("join", "alive", "suspect", "leave", "fail");
    const type = events.findLast(({ about }) => about === name)?.type;
    return type === "join" || type === "alive";
  }

  /** Waits for the `leave` or `fail` event about `name`. */
  async misses(name: string): Promise<Report> {
    const find = (): Report | undefined =>
      this.reports("leave", "fail").find(({ about }) => about === name);
    const what = (): string => `${this.name} misses ${name}:\n${this.output}`;
    await until(what, 5000, () => find() !== undefined);
    return find() as Report;
  }

  /** Calls a method of the node, and closes the input of the process. */
  finishWith(method: "close" | "unref"): void {
    this.child.stdin?.end(`${method}\n`);
  }

  /** Counts the connections to this member that it has answered, and that are now silent. */
  async countWatchers(): Promise<number> {
    const filter = ["state", "established", "src", this.address];
    const [program, ...args] = this.#within("ss", "-tinHO", ...filter);
    const { stdout } = await promisify(execFile)(program, args);
    const silences = stdout.matchAll(/bytes_sent:.* lastsnd:(\d+)/gu);
    return [...silences].filter(([, ms]) => Number(ms) >= SILENT_MS).length;
  }
}

export class WatchedCluster {
  /** The running members, in the order of their start. */
  members: WatchedMember[] = [];
  readonly #context: TestContext;

  constructor(context: TestContext) {
    this.#context = context;
  }

  /** Starts `size` members, and returns the last one as soon as it is watched. */
  async start(size: number, settingsOf: (place: number) => MemberSettings): Promise<WatchedMember> {
    const add = async (place: number, seeds: readonly string[]): Promise<WatchedMember> => {
      const member = new WatchedMember(`n${place}`, seeds, settingsOf(place));
      this.members.push(member.killedBy(this.#context.onTestFinished));
      await member.shows(/^\{"type":"started".*\n/mu);
      return member;
    };
    const { address } = await add(0, []);
    const others = Array.from({ length: size - 1 }, (_, i) => add(i + 1, [address]));
    const last = (await Promise.all(others)).at(-1) as WatchedMember;
    await this.watched(last);
    return last;
  }

  /** Waits until all members see each other, and `member` holds its watches. */
  async watched(member: WatchedMember): Promise<void> {
    const { members } = this;
    const logs = (): string => members.map(({ name, output }) => `${name}:\n${output}`).join("");
    await until(logs, 40_000, () =>
      members.every((one) => members.every((other) => one === other || one.sees(other.name))),
    );
    const watchers = Math.min(2, members.length - 1);
    await until(`${member.name} has ${watchers} watchers`, 20_000, async () => {
      return (await member.countWatchers()) >= watchers;
    });
  }

  /**
   * Waits until the other members miss `member`, which `end` ends, and returns their events. The
   * time that the last member needed becomes an annotation of the test.
   */
  async remove(member: WatchedMember, end: () => void = () => member.kill()): Promise<Report[]> {
    this.members = this.members.filter((other) => other !== member);
    const endedAt = Date.now();
    end();
    const events = await Promise.all(this.members.map((other) => other.misses(member.name)));
    const lastAt = Math.max(...events.map(({ at }) => at));
    await this.#context.annotate(`all miss ${member.name} after ${lastAt - endedAt} ms`);
    return events;
  }
}
