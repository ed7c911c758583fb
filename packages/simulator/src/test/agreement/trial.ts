/**
 * One history of agreement as a trial, with its checkers.
 *
 *     during the faults   one actor, growing tokens, no tick twice, and never a `BUG:`
 *     after them          all work continues, by itself unless nothing can prove that the missing voters are gone; then a halt is
 *                         reported, and `forceLeave` ends it
 *     in the end          the calls are linearizable, no value was taken twice, and lost memory was reported
 *
 * The checkers use only what the test has done, and what the public API has answered.
 *
 * @module
 */
import type { Ring } from "../../../../hearsay/src/coordination/rings/api/ring.ts";
import type { Trial } from "../../campaign/index.ts";
import type { NetworkOptions } from "../../network/network-options.ts";
import type { MakeNode, Program, VirtualCluster } from "../../programs/index.ts";
import { ScenarioError } from "../../scenario/scenario-text.ts";
import { Actors, KEYS } from "./actors.ts";
import type { Evidence, Promised } from "./actors.ts";
import { Census } from "./census.ts";
import type { Loss } from "./census.ts";
import { Fleet } from "./fleet.ts";
import type { Process } from "./fleet.ts";
import { firstIllegalCall, secondTake } from "./linearizability.ts";
import type { Call, Rollback } from "./linearizability.ts";
import { SecondRings } from "./second-rings.ts";
import { hasLeasedKeys, NEW_RING_MS, newRingMsOf } from "./setup.ts";
import type { Setup } from "./setup.ts";
import { expectRefusal, join, MAP_GROUP, repeatCalls, TICK_MS, work } from "./workload.ts";
import type { Work, Workplace } from "./workload.ts";

/** Counts of many histories, by name. */
export type Tally = Record<string, number>;

interface Watched {
  readonly actors: Actors;
  readonly census: Census;
  /** Whether only the instances with the role `worker` are members. */
  readonly hasTags: boolean;
  /** For each time that the ring has forgotten something, the losses that can explain it. */
  readonly lapses: Loss[][];
  /** When a node last reported `ERR_MEMORY_LOST`. */
  reportedMs: number;
}

/** From the moment at which all nodes see each other. */
const RECOVERY_MS = 40_000;
/** A stream that has lost packets can stall this long. */
const LOSSY_RECOVERY_MS = 200_000;
/** A ring that goes on after `forceLeave` first lets all leases end. */
const DISMISSAL_MS = 10_000;
/** After its wait, a new ring has this long to run the job: a repeated election, but no second wait. */
const BOOTSTRAP_MS = 4500;
/** The default of `aloneAfterMs`: so long a silent address in a list delays a node. */
const ALONE_MS = 30_000;

export class AgreementTrial implements Trial, Workplace {
  readonly setup: Setup;
  readonly fleet: Fleet;
  readonly calls: Call[] = [];
  readonly network: NetworkOptions;
  readonly revives = false;
  readonly makeNode: MakeNode;
  readonly #tally: Tally;
  readonly #watched = new Map<string, Watched>();
  readonly #works = new Map<Process, Work>();
  /** The losses after which a fencing token has fallen. */
  readonly #tokenLosses = new Set<Loss>();
  /** Those that have reported a halt, with their reports. */
  readonly #halted = new Map<Process, string>();
  /** Only histories of starts may have any, and an arbiter prevents them. */
  readonly #secondRings: SecondRings<Process> | undefined;
  #hasBegun = false;
  #offence: string | undefined;
  #looks = 0;

  /** @param makeOld creates the nodes until the command `upgrade` */
  constructor(setup: Setup, tally: Tally, makeOld?: MakeNode) {
    this.setup = setup;
    this.network = { latencyMs: setup.latencyMs };
    this.#tally = tally;
    this.fleet = new Fleet(setup, {
      program: this.program,
      stopped: (process) => this.#stopped(process),
      closing: (process) => {
        this.#secondRings?.closing(process, MAP_GROUP);
        for (const [ring, { census }] of this.#watched) {
          census.leaving(process, ring === MAP_GROUP && setup.hasDisks);
        }
      },
      exited: (process, isCrash) => {
        if (isCrash) this.#secondRings?.crashed(process);
        for (const { census } of this.#watched.values()) census.exited(process, isCrash);
      },
      roleChanged: (process) => {
        if (this.#workOf(process) !== undefined) this.#noteMembership(process, process.isWorker);
      },
      open: (process) => this.#open(process, true),
      reopen: (process, closedMs) => this.#reopen(process, closedMs),
      returned: () => this.#watched.get(MAP_GROUP)?.census.replicaReturned(),
      diskFailed: (process) => {
        for (const { census } of this.#watched.values()) census.diskFailed(process);
      },
      diskErased: (memory) => {
        for (const { census } of this.#watched.values()) census.diskErased(memory);
      },
    });
    this.fleet.startsOld = makeOld !== undefined;
    this.makeNode = (...given) => (this.fleet.startsOld ? makeOld?.(...given) : undefined);
    const now = (): number => this.fleet.cluster.now();
    for (const ring of ["job", "work", ...(setup.hasMap ? ["hearsay.maps", MAP_GROUP] : [])]) {
      this.#watched.set(ring, {
        actors: new Actors(now, (promised, description, evidence) => {
          if (this.#isOfSecondRing(ring, evidence)) return true;
          this.#judge(ring, promised, description, evidence);
          return false;
        }),
        census: new Census(setup, now),
        hasTags: ring === "job" || ring === "work",
        lapses: [],
        reportedMs: -Infinity,
      });
    }
    if (setup.start === undefined || setup.late !== undefined || setup.policy === "arbiter") return;
    this.#secondRings = new SecondRings<Process>({
      rings: this.#watched.size,
      now,
      running: () => [...this.fleet.running.values()],
      addressesOf: (name) => this.fleet.addressesOf(name),
      connects: (name, address) => this.fleet.connects(name, address),
      isDisturbed: () => this.fleet.isDisturbed,
      sees: ({ node }, { name }) => node.member(name)?.state === "alive",
      follows: ({ node }, { name }) =>
        node.rings().some(({ halt, coordinator }) => halt === undefined && coordinator === name),
      ringsOf: (process) => {
        const names = [...this.#watched.keys()].filter((name) => this.#serves(process, name));
        return setup.hasMap && servesMap(process) ? [...names, MAP_GROUP] : names;
      },
      votersOf: ({ node }, ring) => node.rings().find(({ name }) => name === ring)?.voters ?? [],
    });
  }

  readonly options = (name: string) => this.fleet.options(name);

  readonly begin = (cluster: VirtualCluster, names: readonly string[]): void => {
    this.fleet.begin(cluster, names);
  };

  readonly program: Program = (node, platform) => {
    const process = this.fleet.enter(node, platform);
    node.on("trouble", ({ error }) => {
      const said = `${error.message} ${String(error.cause)}`;
      const { code } = error as { code?: string };
      if (said.includes("BUG:") || code === undefined) this.#offend(`${node.name}: ${error.stack}`);
      if (code === "ERR_HALTED") {
        this.#halted.set(process, `${this.#halted.get(process) ?? ""}${error.message}\n`);
      }
      if (code !== "ERR_MEMORY_LOST") return;
      this.#count("memoryLost");
      for (const [ring, watched] of this.#watched) {
        if (!error.message.includes(`ring ${ring} `)) continue;
        watched.reportedMs = this.fleet.cluster.now();
        if (error.received === "foundedApart") this.#secondRings?.yielded(process, ring);
        watched.census.lossReported(error.received === "restarted");
      }
    });
    if (this.#hasBegun) this.#secondRings?.started(process);
    if (this.fleet.joins(node.name)) return join(process).then(() => this.#open(process));
    return this.fleet.opensAtStart(node.name) ? this.#open(process) : undefined;
  };

  readonly obey = async (
    line: string,
    cluster: VirtualCluster,
    usual: () => Promise<void>,
  ): Promise<void> => {
    // The times of a plan count from when the first ring may begin, with a list and with seeds.
    const waitMs = this.#hasBegun || this.fleet.startsOld ? 0 : newRingMsOf(this.setup);
    this.#hasBegun = true;
    if (waitMs > 0 && this.setup.start === undefined) await cluster.sleep(waitMs);
    await this.fleet.obey(line, line === "bootstrap" ? () => this.#awaitBootstrap(cluster) : usual);
    this.#noteFaults();
  };

  readonly always = (): void => {
    this.#noteFaults();
    // A node is also asked at each change that it reports. Asking all costs the square of their number.
    if (this.#looks++ % Math.ceil(this.setup.nodes / 10) === 0) {
      for (const process of this.fleet.running.values()) this.#ask(process);
      this.#noteService();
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
    const hasOpened = (): boolean => fleet.staying.every((one) => this.#works.has(one));
    if (!hasOpened()) await cluster.until(hasOpened);
    if (this.#isOutnumbered) await this.#removeRetiredAddresses(cluster);
    if ((await this.#recover(cluster)) !== undefined) await this.#forceLeave(cluster);
    await cluster.until(() => this.#secondRings?.isOpen !== true);
    const last = fleet.staying.findLast(({ isWorker }) => isWorker) as Process;
    await repeatCalls(last, this.#workOf(last) as Ring, this);
    this.#checkLocks();
    if (setup.hasMap) this.#checkMap();
    if (setup.policy !== "all") this.#checkReports();
    this.#checkMeetings();
    this.always();
    const watched = [...this.#watched.values()];
    const causes = watched.flatMap(({ census }) => census.losses.map(({ cause }) => cause));
    const seconds = this.#secondRings?.all.map(() => "unreached") ?? [];
    for (const cause of new Set([...causes, ...seconds])) this.#count(cause);
    if (watched.some(({ lapses }) => lapses.length > 0)) this.#count("forgot");
    if (causes.length + seconds.length === 0) this.#count(`no loss permitted: ${setup.policy}`);
    for (const { f, returnedMs } of this.calls) this.#count(returnedMs === null ? "unknown" : f);
    this.#count("histories");
    this.#count("ticks", this.actorsOf("work").ticks.size);
  };

  readonly actorsOf = (ring: string): Actors => (this.#watched.get(ring) as Watched).actors;

  readonly served = (process: Process, calledMs: number): void => {
    this.#watched.get(MAP_GROUP)?.census.served(process, calledMs);
  };

  #open(process: Process, isLate = false): void {
    if (process.isEnding) return;
    for (const { census } of this.#watched.values()) census.started(process, isLate);
    this.#works.set(process, work(process, this));
    this.#workOf(process)?.watch(() => this.#ask(process));
  }

  /** A ring serves an instance if it names the owner of a key. A default ring always does, so it must name a leader. */
  #serves(process: Process, name: string): boolean {
    const ring = this.#works.get(process)?.rings.get(name);
    if (ring === undefined) return false;
    if (this.setup.policy !== "default") return namesOwner(ring);
    const view = process.node.rings().find((one) => one.name === name);
    return view?.coordinator !== undefined && view.halt === undefined;
  }

  /** `undefined` while the ring is closed. */
  #workOf(process: Process): Ring | undefined {
    return this.#works.get(process)?.rings.get("work");
  }

  /** A process enters or leaves the rings of the job and of the locks, and continues to run. */
  #noteMembership(process: Process, isMember: boolean): void {
    for (const { census, hasTags } of this.#watched.values()) {
      if (hasTags) census[isMember ? "started" : "leaving"](process);
    }
  }

  async #reopen(process: Process, closedMs: number): Promise<void> {
    if (process.isEnding) return;
    const own = this.#works.get(process) as Work;
    this.#noteMembership(process, false);
    own.close();
    if (closedMs > 0) await process.platform.sleep(closedMs);
    if (process.isEnding) return;
    if (process.isWorker) this.#noteMembership(process, true);
    await own.reopen();
    this.#workOf(process)?.watch(() => this.#ask(process));
    this.#count("reopened");
  }

  #isOfSecondRing(ring: string, evidence: Evidence): boolean {
    const rings = this.#secondRings;
    rings?.review();
    const second =
      typeof evidence === "number" ? rings?.since(evidence, ring) : rings?.between(...evidence);
    second?.acted.add(ring);
    return second !== undefined;
  }

  /** A promise was broken: that fails the history, unless a loss since the evidence excuses it. */
  #judge(ring: string, promised: Promised, description: string, evidence: Evidence): void {
    const { fleet, setup } = this;
    const { census, lapses } = this.#watched.get(ring) as Watched;
    const isLease = typeof evidence !== "number";
    // Without a policy, every side of a partition continues.
    if (setup.policy === "all" && !fleet.isOrderly) return;
    // An arbiter stores the tokens and the ticks. Its ticks expire by the wall clock, so they need assumption 3 of the manual.
    const isStored = setup.policy === "arbiter" && !(promised === "memory" && fleet.hasWrongClock);
    // In a graceful deployment, the ticks stay in the cluster even if the ring ends.
    if (isLease || isStored || setup.late === "rollout") return this.#offend(description);
    const losses = census
      .lossesBetween(evidence, fleet.cluster.now())
      .filter((loss) => promised === "memory" || this.#mayLowerTokens(loss));
    if (losses.length === 0) return this.#offend(description);
    lapses.push(losses);
    if (promised === "token" && ring === "work")
      for (const loss of losses) this.#tokenLosses.add(loss);
  }

  /** Without a survivor, tokens continue from the wall clock. */
  #mayLowerTokens({ survivors }: Loss): boolean {
    return survivors.size === 0 ? this.fleet.hasSkew : this.fleet.hasWrongClock;
  }

  /** Keys that follow gossip can have two owners. */
  #ask(process: Process): void {
    const ring = this.#workOf(process);
    if (hasLeasedKeys(this.setup) && ring !== undefined) this.actorsOf("work").ask(process, ring);
  }

  #stopped(process: Process): void {
    for (const turn of this.actorsOf("work").turns) if (turn.process === process) turn.stopped?.();
  }

  #noteFaults(): void {
    this.#secondRings?.review();
    // The instances of a second ring do not vote in the first, as if a partition separated them.
    if (!this.fleet.isDisturbed && this.#secondRings?.isOpen !== true) return;
    for (const { census } of this.#watched.values()) census.disturbed();
  }

  /** Whether silent addresses keep the running instances from bootstrapping a ring. */
  get #isOutnumbered(): boolean {
    const { retiredAddresses, running } = this.fleet;
    return this.setup.policy !== "arbiter" && retiredAddresses.length >= running.size;
  }

  async #awaitBootstrap(cluster: VirtualCluster): Promise<void> {
    if (this.#isOutnumbered) return;
    const { by, retired = 0 } = this.setup.start ?? {};
    // Discovery has a margin of the same length, also with an arbiter.
    const waitMs = by === "list" ? (retired > 0 ? ALONE_MS : NEW_RING_MS) : newRingMsOf(this.setup);
    // On a slow network, elections can collide several times.
    const withinMs = waitMs + (this.setup.latencyMs[1] < 10 ? BOOTSTRAP_MS : RECOVERY_MS);
    const endsAt = cluster.now() + withinMs;
    while (this.actorsOf("job").turns.size === 0) {
      if (cluster.now() >= endsAt) throw new Error(`no job runs after ${withinMs} ms`);
      await cluster.sleep(100);
    }
  }

  /** As an operator: removes the silent addresses, which a halt must name. */
  async #removeRetiredAddresses(cluster: VirtualCluster): Promise<void> {
    const { retiredAddresses } = this.fleet;
    await cluster.sleep(ALONE_MS + RECOVERY_MS);
    if (this.actorsOf("job").turns.size > 0) {
      throw new Error(`a new ring acts beside ${retiredAddresses.length} silent addresses`);
    }
    for (const process of this.fleet.staying) {
      // A report shortens a long list, which may have included instances that have returned since.
      const reports = this.#halted.get(process);
      const shown = process.node.rings().map(({ halt }) => halt?.words);
      const said = reports === undefined ? "" : [reports, ...shown].join();
      if (retiredAddresses.some((one) => said.includes(one))) continue;
      throw new Error(`${process.name} reports no halt that names a silent address`);
    }
    this.#count("outnumbered");
    await this.fleet.removeRetiredAddresses();
  }

  #noteService(): void {
    const { staying, running, cluster } = this.fleet;
    for (const [name, { census }] of this.#watched) {
      for (const process of staying) {
        if (this.#serves(process, name)) census.served(process, cluster.now());
      }
      if (staying.length === running.size) census.advance();
    }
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

  /** What an operator is told. A halt can fail a history, but never excuses one. */
  #halts() {
    return this.fleet.staying.flatMap((process) => {
      return process.node
        .rings()
        .flatMap(({ name, halt }) =>
          halt ? { process, name, words: halt.words, missing: halt.missing } : [],
        );
    });
  }

  #lack(since: number): string | undefined {
    const { fleet, setup } = this;
    const [halt] = this.#halts();
    if (halt !== undefined) return `${halt.name} halts at ${halt.process.node.name}: ${halt.words}`;
    const runners = this.actorsOf("job").turns.size;
    if (runners !== 1) return `the job has ${runners} runners`;
    const rings = fleet.staying.map((process) => this.#workOf(process));
    const owners = (key: string): number => {
      if (hasLeasedKeys(setup)) return this.actorsOf("work").ownersOf(key);
      return rings.filter((ring) => ring?.isMine(key)).length;
    };
    const key = KEYS.find((one) => owners(one) !== 1);
    if (key !== undefined) return `${key} has ${owners(key)} owners`;
    if (Math.max(...this.actorsOf("work").ticks.keys()) * TICK_MS < since) return "no tick runs";
    const done = this.calls.filter(({ returnedMs }) => (returnedMs ?? 0) > since);
    const mayLock = hasLeasedKeys(setup) && fleet.staying.every(({ isWorker }) => isWorker);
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
    const storesVotes = setup.hasDisks && setup.policy !== "default";
    const hasProof = setup.hasList && !storesVotes && setup.policy !== "none";
    const isGraceful = fleet.isOrderly && !fleet.hasKilled;
    const isOwed = isAutomatic || hasProof || isGraceful || halts().length === 0;
    for (const { process, name } of halts()) {
      const { census } = this.#watched.get(name) as Watched;
      if (census.hasQuorum(fleet.staying)) throw new Error(`a quorum has survived, but ${lack}`);
      if (!this.#halted.has(process))
        throw new Error(`${process.node.name} reports no halt: ${lack}`);
    }
    if (isOwed) throw new Error(`no operator should be needed, but ${lack}`);
    this.#count("forced");
    // What the removed members alone knew is lost.
    for (const { name } of halts()) this.#watched.get(name)?.census.forced();
    const removed = new Set<string>();
    // Two views may be in force, and a halt names the members of one.
    for (let round = 0; round < 3 && halts().length > 0; round++) {
      for (const { process, missing } of halts()) {
        // A halt can name a voter whose answer is in flight, and `forceLeave` refuses a live member.
        const isDown = (one: string): boolean => process.node.member(one)?.state !== "alive";
        for (const name of missing.filter((one) => !removed.has(one) && isDown(one))) {
          removed.add(name);
          await process.node.forceLeave(name);
        }
      }
      await cluster.sleep(DISMISSAL_MS);
    }
    const rest = await this.#recover(cluster);
    if (rest !== undefined) throw new Error(`after forceLeave of ${[...removed].join()}, ${rest}`);
  }

  #checkLocks(): void {
    this.#checkOrder("work", this.calls.filter(isOfLock), [...this.#tokenLosses]);
  }

  #checkMap(): void {
    const { census, lapses } = this.#watched.get(MAP_GROUP) as Watched;
    const calls = this.calls.filter((call) => !isOfLock(call));
    const epochs = census.continuations.map((period) => ({ ...period, keepsValues: true }));
    if (firstIllegalCall(calls, epochs) === undefined) return;
    this.#checkOrder(MAP_GROUP, calls, [...census.losses, ...epochs]);
    if (firstIllegalCall(calls, [...this.#splits, ...epochs]) !== undefined)
      lapses.push(census.losses);
    const twice = secondTake(calls);
    if (twice !== undefined) this.#offend(`taken twice: ${JSON.stringify(twice)}`);
  }

  get #splits() {
    const seconds = this.#secondRings?.all ?? [];
    return seconds.map(({ fromMs, toMs }) => ({ splitMs: fromMs, fromMs: toMs, toMs }));
  }

  #checkOrder(ring: string, calls: readonly Call[], losses: readonly Rollback[]): void {
    let illegal = firstIllegalCall(calls, losses);
    const seconds = this.#secondRings?.all ?? [];
    if (illegal !== undefined && seconds.length > 0) {
      illegal = firstIllegalCall(calls, [...losses, ...this.#splits]);
      seconds[0]?.acted.add(ring);
    }
    if (illegal === undefined) return;
    const times = losses.map(({ toMs }) => `${Math.round(toMs)} ms`).join(", ") || "none";
    this.#offend(`not linearizable: ${JSON.stringify(illegal)}; losses: ${times}`);
  }

  /** A loss that had an effect must be reported, if an instance has survived it. An earlier report does not count. */
  #checkReports(): void {
    for (const [ring, { lapses, reportedMs }] of this.#watched) {
      const [silent] = lapses.flatMap(([first]) =>
        first === undefined || first.fromMs <= reportedMs ? [] : Array.from(first.survivors),
      );
      if (silent !== undefined) this.#offend(`${silent.name} reports no lost memory of ${ring}`);
    }
  }

  #checkMeetings(): void {
    for (const { acted, fromMs } of this.#secondRings?.witnessed() ?? []) {
      for (const ring of acted) {
        const { reportedMs } = this.#watched.get(ring) as Watched;
        if (reportedMs < fromMs) this.#offend(`nobody reports that two rings ${ring} have met`);
        this.#count("meetings");
      }
    }
  }

  #offend(description: string): void {
    this.#offence ??= `at ${Math.round(this.fleet.cluster.now())} ms, ${description}`;
  }

  #count(name: string, count = 1): void {
    this.#tally[name] = (this.#tally[name] ?? 0) + count;
  }
}

function isOfLock({ f }: Call): boolean {
  return f === "acquire" || f === "release";
}

/** The ring of a map has no handle that could name an owner. */
function servesMap({ node }: Process): boolean {
  return node.rings().some(({ name, halt }) => name === MAP_GROUP && halt === undefined);
}

function namesOwner(ring: Ring): boolean {
  try {
    ring.owner("key");
    return true;
  } catch (error) {
    expectRefusal(error);
    return false;
  }
}
