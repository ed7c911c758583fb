/**
 * One history of agreement as a trial, with its checkers.
 *
 *     during the faults   one actor, growing tokens, no tick twice, and never a `BUG:`
 *     after them          all work continues, by itself unless nothing can prove that the missing voters are gone; then a halt is
 *                         reported, and `forceLeave` ends it
 *     in the end          the calls are linearizable, and lost memory was reported
 *
 * @module
 */
import type { Group } from "../../../../hearsay/src/api/agreement/group.ts";
import type { Ring } from "../../../../hearsay/src/api/index.ts";
import type { Trial } from "../../campaign/index.ts";
import type { NetworkOptions } from "../../network/network-options.ts";
import type { Program, VirtualCluster } from "../../programs/index.ts";
import { ScenarioError } from "../../scenario/scenario-text.ts";
import { Actors, KEYS } from "./actors.ts";
import type { Promised } from "./actors.ts";
import { Fleet } from "./fleet.ts";
import type { Process } from "./fleet.ts";
import { firstIllegalCall, historyAt } from "./linearizability.ts";
import type { Call } from "./linearizability.ts";
import { Memories } from "./memories.ts";
import type { Setup } from "./setup.ts";
import { MAP_GROUP, TICK_MS, work } from "./workload.ts";
import type { Workplace } from "./workload.ts";

/** Counts of many histories, by name. */
export type Tally = Record<string, number>;

interface Watched {
  readonly actors: Actors;
  readonly memories: Memories;
}

/** From the moment at which all nodes see each other. */
const RECOVERY_MS = 40_000;
/** A stream that has lost packets can stall this long. */
const LOSSY_RECOVERY_MS = 200_000;
/** A ring that goes on after `forceLeave` first lets all leases end. */
const DISMISSAL_MS = 10_000;

export class AgreementTrial implements Trial, Workplace {
  readonly setup: Setup;
  readonly fleet: Fleet;
  readonly calls: Call[] = [];
  readonly network: NetworkOptions;
  readonly revives = false;
  readonly #tally: Tally;
  readonly #watched = new Map<string, Watched>();
  readonly #rings = new Map<Process, Ring>();
  readonly #groups = new Map<Process, Group[]>();
  /** Those that have reported a halt. */
  readonly #halted = new Set<Process>();
  #offence: string | undefined;
  #isExcused = false;
  #looks = 0;

  constructor(setup: Setup, tally: Tally) {
    this.setup = setup;
    this.network = { latencyMs: setup.latencyMs };
    this.#tally = tally;
    this.fleet = new Fleet(setup, { program: this.program, stopped: (one) => this.#stopped(one) });
    for (const ring of ["job", "work", ...(setup.hasMap ? ["hearsay.maps", MAP_GROUP] : [])]) {
      const memories = new Memories(ring, setup, this.fleet);
      const actors = new Actors((promised, words) => {
        memories.review();
        this.#judge(promised, memories, words);
      });
      this.#watched.set(ring, { actors, memories });
    }
  }

  readonly options = () => this.fleet.options();

  readonly begin = (cluster: VirtualCluster, names: readonly string[]): void => {
    this.fleet.begin(cluster, names);
  };

  readonly program: Program = (node, platform) => {
    const process = this.fleet.enter(node, platform);
    node.on("trouble", ({ error }) => {
      const said = `${error.message} ${String(error.cause)}`;
      const { code } = error as { code?: string };
      if (said.includes("BUG:") || code === undefined) this.#offend(`${node.name}: ${error.stack}`);
      if (code === "ERR_HALTED") this.#halted.add(process);
      if (code !== "ERR_MEMORY_LOST") return;
      this.#count("memoryLost");
      for (const [ring, { memories }] of this.#watched) {
        memories.isReported ||= error.message.includes(`ring ${ring} `);
      }
    });
    work(process, this);
  };

  readonly obey = (line: string, _: VirtualCluster, usual: () => Promise<void>): Promise<void> => {
    this.#review();
    return this.fleet.obey(line, usual);
  };

  readonly always = (): void => {
    // A node is also asked at each change that it reports. Asking all costs the square of their number.
    if (this.#looks++ % Math.ceil(this.setup.nodes / 10) === 0) {
      this.#review();
      for (const [process, ring] of this.#rings) this.#ask(process, ring);
    }
    for (const { actors } of this.#watched.values()) actors.reviewTurns();
    if (this.#offence !== undefined) throw new Error(this.#offence);
  };

  readonly check = async (cluster: VirtualCluster): Promise<void> => {
    const { fleet, setup } = this;
    if (!fleet.isRevived) throw new ScenarioError(0, "end with calm and revive");
    const idle = fleet.staying.filter(({ isWorker }) => !isWorker);
    const lacking = setup.least - (fleet.running.size - idle.length);
    for (const one of idle.slice(0, Math.max(0, lacking))) fleet.setTag(one, "role", "worker");
    if ((await this.#recover(cluster)) !== undefined) await this.#forceLeave(cluster);
    this.#checkCalls();
    for (const [ring, { memories }] of this.#watched) {
      const silent = memories.silentSurvivor?.node.name;
      if (silent !== undefined) this.#offend(`${silent} reports no lost memory of ${ring}`);
    }
    this.always();
    const losses = [...this.#watched.values()].flatMap(({ memories }) => memories.loss ?? []);
    for (const excuse of new Set(losses.map((loss) => loss.excuse))) this.#count(excuse);
    if (setup.policy !== "all") this.#count(this.#isExcused ? "excused" : "judged");
    this.#count("histories");
    this.#count("ticks", this.actorsOf("work").ticks.size);
  };

  readonly actorsOf = (ring: string): Actors => (this.#watched.get(ring) as Watched).actors;

  opened(process: Process, group: Group, ring?: Ring): void {
    this.#watched.get(group.name)?.memories.follow(process, () => group.state);
    this.#groups.set(process, [...(this.#groups.get(process) ?? []), group]);
    if (ring === undefined) return;
    this.#rings.set(process, ring);
    ring.watch(() => this.#ask(process, ring));
  }

  /** A promise was broken: that fails the history, unless the ring has lost its memory. */
  #judge(promised: Promised, memories: Memories, words: string): void {
    const { policy } = this.setup;
    // Without a policy, every side of a partition continues.
    if (policy === "all" && !this.fleet.isOrderly) return;
    // After a loss, tokens continue from the wall clock or from the arbiter's record.
    const needsMemory =
      promised === "memory" ||
      (promised === "token" && policy !== "arbiter" && this.fleet.hasWrongClock);
    if (!needsMemory || memories.loss === undefined) return this.#offend(words);
    this.#isExcused = memories.isEvident = true;
  }

  /** Under `all`, keys follow gossip, and two own one for a moment. */
  #ask(process: Process, ring: Ring): void {
    if (this.setup.policy !== "all") this.actorsOf("work").ask(process, ring);
  }

  #stopped(process: Process): void {
    this.#review();
    if (process.isOver) this.#rings.delete(process);
    for (const turn of this.actorsOf("work").turns) if (turn.process === process) turn.stopped?.();
  }

  #review(): void {
    for (const { memories } of this.#watched.values()) memories.review();
  }

  /** Returns what still lacks. */
  async #recover(cluster: VirtualCluster): Promise<string | undefined> {
    const since = cluster.now();
    let lack = this.#lack(since);
    const endsAt = since + (this.fleet.wasLossy ? LOSSY_RECOVERY_MS : RECOVERY_MS);
    while (lack !== undefined && cluster.now() < endsAt) {
      await cluster.sleep(250);
      lack = this.#lack(since);
    }
    return lack;
  }

  #halts() {
    return this.fleet.staying.flatMap((process) => {
      const halted = this.#groups.get(process)?.filter(({ isHalted }) => isHalted) ?? [];
      return halted.map(({ name, halt: { words, missing } }) => ({
        process,
        name,
        words,
        missing,
      }));
    });
  }

  #lack(since: number): string | undefined {
    const { fleet, setup } = this;
    const [halt] = this.#halts();
    if (halt !== undefined) return `${halt.name} halts at ${halt.process.node.name}: ${halt.words}`;
    const runners = this.actorsOf("job").turns.size;
    if (runners !== 1) return `the job has ${runners} runners`;
    const rings = [...this.#rings.values()];
    const owners = (key: string): number => {
      if (setup.policy !== "all") return this.actorsOf("work").ownersOf(key);
      return rings.filter((ring) => ring.isMine(key)).length;
    };
    const key = KEYS.find((one) => owners(one) !== 1);
    if (key !== undefined) return `${key} has ${owners(key)} owners`;
    if (Math.max(...this.actorsOf("work").ticks.keys()) * TICK_MS < since) return "no tick runs";
    const done = this.calls.filter(({ returnedMs }) => (returnedMs ?? 0) > since);
    const mayLock = setup.policy !== "all" && fleet.staying.every(({ isWorker }) => isWorker);
    if (mayLock && done.every(({ f }) => f !== "acquire")) return "no lock is granted";
    const isChanged = done.some(({ f }) => f === "add" || f === "update");
    return setup.hasMap && !isChanged ? "no number changes" : undefined;
  }

  /** As an operator: removes the members that the halts name. */
  async #forceLeave(cluster: VirtualCluster): Promise<void> {
    const { fleet, setup } = this;
    const lack = this.#lack(cluster.now() - RECOVERY_MS);
    const halts = () => this.#halts();
    const isAutomatic = setup.policy === "all" || setup.policy === "arbiter";
    // A voter's disk can outlive its process, and "none" asks for an operator.
    const hasProof = setup.hasList && !setup.hasDisks && setup.policy !== "none";
    const isGraceful = fleet.isOrderly && !fleet.hasKilled;
    const isOwed = isAutomatic || hasProof || isGraceful || halts().length === 0;
    for (const { process, name } of halts()) {
      const { memories } = this.#watched.get(name) as Watched;
      if (memories.hasSurvived) throw new Error(`a quorum has survived, but ${lack}`);
      if (!this.#halted.has(process))
        throw new Error(`${process.node.name} reports no halt: ${lack}`);
    }
    if (isOwed) throw new Error(`no operator should be needed, but ${lack}`);
    this.#count("forced");
    // What the removed members alone knew is lost.
    for (const { name } of halts()) this.#watched.get(name)?.memories.lose("majorityLost");
    const removed = new Set<string>();
    // Two views may be in force, and a halt names the members of one.
    for (let round = 0; round < 3 && halts().length > 0; round++) {
      for (const { process, missing } of halts()) {
        for (const name of missing.filter((one) => !removed.has(one))) {
          removed.add(name);
          await process.node.forceLeave(name);
        }
      }
      await cluster.sleep(DISMISSAL_MS);
    }
    const rest = await this.#recover(cluster);
    if (rest !== undefined) throw new Error(`after forceLeave of ${[...removed].join()}, ${rest}`);
  }

  #checkCalls(): void {
    for (const [ring, promised, kinds] of [
      ["work", "token", ["acquire", "release"]],
      [MAP_GROUP, "memory", ["add", "update", "take", "latest"]],
    ] as const) {
      const memories = this.#watched.get(ring)?.memories;
      if (memories === undefined) continue;
      const calls = this.calls.filter(({ f }) => kinds.some((kind) => kind === f));
      const illegal = firstIllegalCall(calls);
      if (illegal !== undefined) {
        const words = `not linearizable: ${JSON.stringify(illegal)}`;
        // A loss excuses nothing that happened before it.
        const isEarlier =
          firstIllegalCall(historyAt(calls, memories.loss?.atMs ?? 0)) !== undefined;
        if (isEarlier) this.#offend(words);
        else this.#judge(promised, memories, words);
      }
      for (const { f, returnedMs } of calls) this.#count(returnedMs === null ? "unknown" : f);
    }
  }

  #offend(words: string): void {
    this.#offence ??= `at ${Math.round(this.fleet.cluster.now())} ms, ${words}`;
  }

  #count(name: string, count = 1): void {
    this.#tally[name] = (this.#tally[name] ?? 0) + count;
  }
}
