/**
 * A hearsay node in its own process, which reports its events, and on request the members that it
 * sees.
 */
import { evaluating, TestProcess } from "@hearsay/terminal/test/test-process";
import { LOOPBACK } from "../../scripts/gate.mjs";
import { until } from "./until.ts";
import type { Within } from "./within.ts";

const PROGRAM = `
import { createInterface } from "node:readline";
import { createNode } from "hearsay";
const node = createNode(JSON.parse(process.argv[1]));
const tell = (line) => process.stdout.write(JSON.stringify(line) + "\\n");
for (const type of ["join", "suspect", "alive", "update", "leave", "fail", "udpBlocked", "udpRestored"]) {
  node.on(type, ({ member, reason }) => {
    tell({ type, about: member.name, reason: reason?.type, by: reason?.by });
  });
}
await node.start();
tell({ type: "started", about: node.address });
createInterface({ input: process.stdin }).on("line", (line) => {
  const [word, key] = line.split(" ");
  if (word === "leave") return node.leave().then(() => process.exit());
  if (key !== undefined) return word === "remove" ? node.keys.remove(key) : node.keys[word](key);
  const alive = node.members().filter(({ state }) => state === "alive");
  const { drops, envelopeDrops } = node.stats();
  tell({ type: "alive members", about: alive.map(({ name }) => name).sort().join(" "), drops, envelopeDrops });
});
`;

/** One line of a node: an event, its address, or the members that it sees alive. */
export interface Told {
  readonly type: string;
  readonly about: string;
  /**
   * For an event about a member: the type of its reason, and the member that accused it, if another
   * one did.
   */
  readonly reason?: string;
  readonly by?: string;
  /** For an answer. */
  readonly drops?: Readonly<Record<string, number>>;
  readonly envelopeDrops?: Readonly<Record<string, number>>;
}

/** Options of `createNode` that JSON can carry. */
export interface TellingOptions {
  readonly seeds?: readonly string[];
  readonly bind?: string;
  readonly advertise?: string;
  readonly tags?: Readonly<Record<string, string>>;
  readonly secret?: undefined;
  readonly tcpOnly?: boolean;
  readonly label?: string;
  readonly encryption?: { readonly keys: readonly string[] };
  readonly membership?: Readonly<Record<string, number>>;
}

export class TellingProcess extends TestProcess {
  readonly name: string;
  /** All lines so far. */
  readonly told: Told[] = [];

  constructor(name: string, options: TellingOptions = {}, within: Within = (...line) => line) {
    const argument = JSON.stringify({ name, ...LOOPBACK, secret: false, ...options });
    super(evaluating(PROGRAM, argument), { within, cwd: import.meta.dirname, showsErrors: true });
    this.name = name;
    this.onLine((line) => this.told.push(JSON.parse(line) as Told));
  }

  get address(): string | undefined {
    return this.told.find(({ type }) => type === "started")?.about;
  }

  /**
   * The members that it sees alive now, and its counters. Rejects if it does not answer because it
   * is stopped.
   */
  async look(): Promise<Told> {
    const since = this.told.length;
    const answer = (): Told | undefined =>
      this.told.slice(since).find(({ type }) => type === "alive members");
    this.tell("?");
    await until(`${this.name} answers`, 5000, () => answer() !== undefined);
    return answer() as Told;
  }

  /** Changes the keys of the node. */
  key(change: "install" | "use" | "remove", key: string): void {
    this.tell(`${change} ${key}`);
  }

  /** Leaves the cluster and ends. */
  leave(): void {
    this.tell("leave");
  }

  /** Suspicions and deaths since line `since`, reported by itself and by others. */
  accusations(since = 0): Told[] {
    return this.told.slice(since).filter(({ type }) => ["suspect", "fail"].includes(type));
  }
}
