/**
 * What the policy of one ring guarantees, from the instances that have opened it, closed it and
 * crashed since its last steady state. It never asks a ring who votes, because a ring that had
 * wrongly shrunk to one voter would then excuse its own loss.
 * @see docs/advanced/quorums.md
 * @module
 */
import { isStatic, ruleOf, seedMachines } from "../plan/plan.ts";
import { overlaps } from "../run/history.ts";
import type { History, Instance, Period, RingConditions } from "../run/history.ts";
import { exitKnownMs } from "../run/providers.ts";
import { NEW_RING_MS } from "./conditions.ts";
import type { Conditions, Split } from "./conditions.ts";

/** An instance can serve just before it votes, and a leave takes a few round trips. */
const CHANGE_MS = 2000;
/** An acknowledgement can arrive after its sender has crashed. */
const IN_FLIGHT_MS = 200;
/** The manual: a default ring recovers 20 s after discovery has dropped its missing voters. */
const UNLISTED_MS = 20_000;
/** The manual: a default ring continues within this time of a crash. */
const CRASHED_MS = 9000;
/** Detection, an election, and the end of the old leases. */
const TAKEOVER_MS = 13_000;
/** A first ring waits up to 30 s for a silent address, and then for its election. */
const BOOTSTRAP_MS = 45_000;
/** The rows of PostgreSQL's registry expire within this time. */
const EXPIRY_MS = 30_000;

type Rule = ReturnType<typeof ruleOf>;

/** The time in which an instance has had a ring open. */
export class Voter {
  readonly instance: Instance;
  readonly fromMs: number;
  /** When the program closed the ring, and continued to run. */
  leftMs = Infinity;

  constructor(instance: Instance, fromMs: number) {
    this.instance = instance;
    this.fromMs = fromMs;
  }

  get readyMs(): number {
    const { readyMs } = this.instance;
    return this.fromMs <= readyMs ? readyMs : this.fromMs + CHANGE_MS;
  }

  get endMs(): number {
    return Math.min(this.leftMs, this.instance.endMs);
  }

  get goneMs(): number {
    return Math.min(this.leftMs + CHANGE_MS, this.instance.exitMs);
  }

  get isCrash(): boolean {
    return this.instance.isCrash && this.instance.exitMs <= this.goneMs;
  }
}

/** At one moment of this period, the ring may forget what it has acknowledged. */
export interface Loss extends Period {
  readonly cause: "majorityLost" | "allGone";
}

/** What has happened to the voters between the last steady state and some time. */
interface Count {
  readonly steady: readonly Voter[];
  readonly departed: readonly Voter[];
  /** The departures that the other voters may not know of. */
  readonly vanished: readonly Voter[];
  readonly isDisturbed: boolean;
}

export class Census implements RingConditions {
  readonly voters: Voter[] = [];
  /** The periods in which the ring certainly worked, such as those of successful calls. */
  readonly service: Period[] = [];
  readonly #history: History;
  readonly #given: () => Conditions;
  readonly #rule: Rule;
  readonly #keepsVotesAtClose: boolean;
  readonly #steadyTimes = new WeakMap<Conditions, number[]>();

  /**
   * @param keepsVotesAtClose whether a closing voter leaves the state on its disk, as for a map
   * @param fallback the policy that an adapter passes if the program names none
   */
  constructor(
    history: History,
    given: () => Conditions,
    keepsVotesAtClose = false,
    fallback: Rule = "default",
  ) {
    const rule = ruleOf(history.service);
    this.#rule = rule === "default" ? fallback : rule;
    this.#history = history;
    this.#given = given;
    this.#keepsVotesAtClose = keepsVotesAtClose;
    history.rings.push(this);
  }

  enter(instance: Instance): Voter {
    const voter = new Voter(instance, this.#history.now());
    this.voters.push(voter);
    return voter;
  }

  /** The periods in which the ring's memory may be lost. A database loses nothing. */
  losses(): Loss[] {
    if (this.#rule === "database") return [];
    const losses = this.voters.flatMap((voter): Loss | [] => {
      const { endMs, goneMs } = voter;
      if (endMs === Infinity) return [];
      const period = { fromMs: endMs, toMs: goneMs + IN_FLIGHT_MS };
      const count = this.#countAt(goneMs);
      const lost = count.vanished.filter((it) => !this.#resumesFromDisk(it));
      if (!this.voters.some((it) => it.readyMs <= endMs && goneMs < it.endMs)) {
        const isKept = count.departed.every((it) => this.#resumesFromDisk(it));
        return isKept ? [] : { ...period, cause: "allGone" };
      }
      return this.#mayBeQuorum(count, lost.length) ? { ...period, cause: "majorityLost" } : [];
    });
    for (const { what, atMs } of this.#history.interventions) {
      if (what === "forceLeave") losses.push({ cause: "majorityLost", fromMs: atMs, toMs: atMs });
    }
    return losses;
  }

  /** The periods in which instances that could not know of the ring may run a second ring. */
  secondRings(): Split[] {
    const given = this.#given();
    const { service, instances } = this.#history;
    if (this.#rule === "database" || this.#rule === "arbiter") return [];
    const outnumbersSilence = ({ machine, startMs }: Instance, atMs: number): boolean => {
      const isSilent = (other: string): boolean => given.isSilent(other, machine, startMs, atMs);
      const members = instances.filter((it) => it.runs(atMs) && !isSilent(it.machine));
      return members.length > service.retired + seedMachines(service).filter(isSilent).length;
    };
    // A node that has met an older member during its wait knows that the cluster is not new.
    const hasMetVoter = ({ startMs, metMs }: Instance): boolean =>
      this.voters.some(({ instance, readyMs, endMs }) => {
        const atMs = metMs.get(instance.name) ?? Infinity;
        const isSettled =
          readyMs + NEW_RING_MS + CHANGE_MS <= startMs && !given.mayBeApart(instance, startMs);
        return (
          isSettled && atMs < startMs + NEW_RING_MS - IN_FLIGHT_MS && startMs + NEW_RING_MS < endMs
        );
      });
    return given.splits.flatMap((split) => {
      if (hasMetVoter(split.founder)) return [];
      const lastMs = Math.min(split.toMs, this.#history.now());
      for (let fromMs = split.fromMs + NEW_RING_MS; fromMs < lastMs; fromMs += 250) {
        if (outnumbersSilence(split.founder, fromMs + 250))
          return { founder: split.founder, fromMs, toMs: split.toMs };
      }
      return [];
    });
  }

  /** Whether the ring may lack at `toMs` what it has acknowledged at `fromMs`. */
  mayForget(fromMs: number, toMs: number): boolean {
    return [...this.losses(), ...this.secondRings()].some((it) => overlaps(it, fromMs, toMs));
  }

  /** The manual: a new voter that continues a map from its closing voters refuses the older tokens. */
  mayReportLoss(atMs: number): boolean {
    const entersAtClose = ({ fromMs }: Voter): boolean =>
      fromMs <= atMs &&
      this.voters.some(({ endMs, goneMs }) => endMs <= fromMs && fromMs <= goneMs);
    return this.mayForget(0, atMs) || (this.#hasVotesOnDisk && this.voters.some(entersAtClose));
  }

  /** Whether the ring must work at some time, without an operator. */
  mustWork(atMs: number): boolean {
    // A fixed quorum is restored only when the instance that completes it has joined the ring.
    const joinMs = this.#least > 1 ? CHANGE_MS : 0;
    const present = this.voters.filter((it) => it.fromMs + joinMs <= atMs && atMs < it.endMs);
    if (present.length < this.#least || !this.#given().isCalm(atMs)) return false;
    const { interventions } = this.#history;
    if (interventions.some((it) => it.atMs <= atMs && atMs < it.atMs + 2 * TAKEOVER_MS))
      return false;
    return this.#bootstrappedMs(atMs) <= atMs && this.#recoveredMs(atMs) <= atMs;
  }

  /** The opposite of `mustWork`, at some time of a period. */
  readonly mayHalt = (fromMs: number, toMs: number): boolean => {
    for (let atMs = fromMs; atMs < toMs; atMs += 1000) if (!this.mustWork(atMs)) return true;
    return !this.mustWork(toMs);
  };

  readonly needsOperator = (): boolean => {
    const now = this.#history.now();
    return this.#recoveredMs(now) === Infinity || this.#isOutnumbered(now);
  };

  /** Whether the ring has had all the time that the manual gives it without an operator. */
  readonly isDue = (): boolean => this.needsOperator() || this.mustWork(this.#history.now());

  get #least(): number {
    return this.#rule === "quorum" ? this.#history.service.quorum : 1;
  }

  get #hasVotesOnDisk(): boolean {
    const isQuorum = !["default", "all", "arbiter", "database"].includes(this.#rule);
    return isQuorum && this.#history.service.diskMs > 0;
  }

  /** When the ring that exists at some time must have had its first leader. */
  #bootstrappedMs(atMs: number): number {
    const isPresent = (ms: number) => (it: Voter) => it.fromMs <= ms && ms < it.endMs;
    const ends = this.voters.flatMap(({ endMs, goneMs }) => {
      const isLast = !this.voters.some((it) => it.readyMs <= endMs && goneMs < it.endMs);
      return endMs <= atMs && isLast ? endMs : [];
    });
    const emptyMs = Math.max(0, ...ends);
    if (this.service.some((it) => emptyMs < it.fromMs && it.fromMs <= atMs)) return emptyMs;
    if (this.#isOutnumbered(atMs)) return Infinity;
    const lastStartMs = Math.max(...this.voters.filter(isPresent(atMs)).map((it) => it.fromMs));
    return Math.max(emptyMs, lastStartMs) + BOOTSTRAP_MS;
  }

  /** The manual: a new ring waits while silent seeds could be a majority. */
  #isOutnumbered(atMs: number): boolean {
    const { service, silences, instances, interventions } = this.#history;
    if (!isStatic(service) || this.#rule === "database" || this.#rule === "arbiter") return false;
    const isCleaned = interventions.some((it) => it.what === "unlist" && it.atMs <= atMs);
    const seeds = seedMachines(service);
    const silent = silences.filter((it) => overlaps(it, atMs) && seeds.includes(it.machines[0]!));
    const running = instances.filter((it) => it.runs(atMs));
    // An explicit quorum does not take a refusal for absence, so a lone instance waits for a seed.
    const isExplicit = !["default", "listed-majority", "all"].includes(this.#rule);
    const isLone = (one: Instance): boolean =>
      seeds.some((seed) => seed !== one.machine) &&
      instances.every(
        (it) => it === one || atMs < it.startMs || it.endMs < one.startMs + NEW_RING_MS,
      );
    if ((isExplicit || this.#hasPreviousRelease) && running.every(isLone)) return true;
    return (isCleaned ? 0 : service.retired) + silent.length >= running.length;
  }

  /** When a ring that has lost its quorum must have recovered; `Infinity` if it needs an operator. */
  #recoveredMs(atMs: number): number {
    if (["all", "arbiter", "database"].includes(this.#rule)) return 0;
    if (this.voters.some((it) => this.#holdsLastVotes(it, atMs))) return Infinity;
    const count = this.#countAt(atMs);
    // An unreachable instance loses its vote only if three other voters remain.
    const earlier = count.steady.length < 3 || this.#rule === "none" ? this.#unreplaced(count) : [];
    // The policy "none" needs every voter, so it cannot commit a leave beside a crash.
    const isStuck = this.#rule === "none" && count.vanished.length + earlier.length > 0;
    const missing = [...earlier, ...(isStuck ? count.departed : count.vanished)];
    const hasChanged = earlier.length > 0 && count.departed.length > 0;
    const isFragile = isStuck || (this.#rule === "quorum" && count.isDisturbed);
    if (!hasChanged && !isFragile && !this.#mayBeQuorum(count, count.vanished.length)) return 0;
    return Math.max(0, ...missing.map((voter) => this.#accountedMs(voter, atMs) + TAKEOVER_MS));
  }

  /**
   * The manual: a map waits for the disk of its last voter, if that voter has closed beside
   * instances that had not opened the map.
   */
  #holdsLastVotes({ instance, endMs, goneMs }: Voter, atMs: number): boolean {
    if (!this.#keepsVotesAtClose || !this.#hasVotesOnDisk || atMs < instance.exitMs) return false;
    const { instances, interventions } = this.#history;
    return (
      !this.voters.some((it) => it.fromMs <= goneMs && goneMs < it.endMs) &&
      instances.some((it) => it !== instance && it.runs(endMs, goneMs) && goneMs < it.endMs) &&
      !instances.some((it) => it.machine === instance.machine && it.runs(atMs)) &&
      !interventions.some((it) => it.member === instance.name && it.atMs <= atMs)
    );
  }

  /** Whether the other voters may not know of a departure. A shutdown that has timed out says so. */
  #isUnheard({ isCrash, endMs, goneMs, instance }: Voter): boolean {
    const isCutShort = instance.reports.some(
      ({ atMs, message }) => atMs >= instance.closeMs && message.includes("the leave from ring"),
    );
    return isCrash || isCutShort || !this.#given().isConnected(endMs, goneMs);
  }

  /** The voters that had vanished before the last steady state, since the ring had three voters. */
  #unreplaced({ steady }: Count): Voter[] {
    const steadyMs = Math.min(...steady.map(({ endMs }) => endMs), this.#history.now());
    return this.voters.filter(
      (it) => !steady.includes(it) && it.goneMs <= steadyMs && this.#isUnheard(it),
    );
  }

  /** From when the other voters can tell that a vanished voter acts no more. */
  #accountedMs({ instance, goneMs }: Voter, atMs: number): number {
    const { service, instances, interventions } = this.#history;
    const { machine, name, exitMs } = instance;
    const calmMs = (fromMs: number): number => this.#given().calmFrom(fromMs);
    // An instance that has only closed the ring answers for itself.
    if (exitMs > atMs) return calmMs(goneMs);
    const removal = interventions.findLast((it) => it.member === name && it.atMs >= exitMs);
    if (removal !== undefined && removal.atMs <= atMs) return removal.atMs;
    const heir = instances.find((it) => it.machine === machine && it.runs(atMs));
    const heirMs = heir === undefined ? Infinity : calmMs(heir.startMs) + BOOTSTRAP_MS;
    if (service.names === "fixed" && heir !== undefined) return heirMs;
    if (this.#hasVotesOnDisk || this.#rule === "none") return Infinity;
    const isDefault = this.#rule === "default" || this.#rule === "listed-majority";
    if (isDefault && this.#isWatched(instance)) return exitMs + CRASHED_MS - TAKEOVER_MS;
    if (service.find === "kubernetes") return calmMs(exitKnownMs(this.#history, instance));
    if (!isDefault) return Infinity;
    // The manual: a ring recovers when its missing voters restart at their addresses.
    if (isStatic(service)) return this.#hasPreviousRelease ? Infinity : heirMs;
    return calmMs(exitMs + (service.find === "dns" ? service.dropMs : EXPIRY_MS)) + UNLISTED_MS;
  }

  get #hasPreviousRelease(): boolean {
    return this.#history.instances.some(({ release }) => release !== "current");
  }

  /** Whether an instance has crashed on a running host, in sight of all others, and alone. */
  #isWatched({ isCrash, machine, exitMs, closeMs }: Instance): boolean {
    const fromMs = exitMs - CHANGE_MS;
    const [fault, ...others] = this.#given().faultsAround(fromMs, exitMs + CRASHED_MS);
    if (!isCrash || closeMs < Infinity || others.length > 0 || this.#hasPreviousRelease)
      return false;
    const isSettled = ({ startMs, readyMs, endMs, exitMs: goneMs }: Instance): boolean =>
      exitMs <= startMs || goneMs < fromMs || (readyMs <= fromMs && exitMs <= endMs);
    const isClosed = fault?.machines[0] === machine && fault.details[0] !== "lose";
    return isClosed && this.#history.instances.every(isSettled);
  }

  /** Whether a voter's disk returns before an instance without the ring's state starts. */
  #resumesFromDisk({ instance, isCrash, leftMs }: Voter): boolean {
    const { instances, interventions, faults } = this.#history;
    const isSaved = this.#keepsVotesAtClose || (isCrash && instance.closeMs === Infinity);
    if (!this.#hasVotesOnDisk || !isSaved || leftMs < Infinity) return false;
    if (interventions.length > 0 || faults.some(({ kind }) => kind === "disk")) return false;
    const later = instances.filter(({ startMs }) => startMs >= instance.endMs);
    const heir = later.find(({ machine }) => machine === instance.machine);
    return heir !== undefined && later.every(({ startMs }) => startMs >= heir.startMs);
  }

  /** Whether so many of the departed voters may have been a quorum, after the other departures. */
  #mayBeQuorum({ steady, departed, isDisturbed }: Count, count: number): boolean {
    if (count === 0) return false;
    const rule = this.#rule;
    // Silence alone can reduce the voters, though never below the policy's minimum.
    const isMajority = rule === "majority" || rule === "listed-majority" || rule === "default";
    const least = isDisturbed && rule !== "none" ? (isMajority ? 3 : this.#least) : Infinity;
    const voters = Math.min(steady.length, least) - (departed.length - count);
    if (rule === "none") return count >= voters;
    return 2 * count >= voters || (rule === "oldest" && count >= 2);
  }

  #countAt(atMs: number): Count {
    const given = this.#given();
    const times = this.#steadyTimes.getOrInsertComputed(given, () => this.#findSteadyTimes());
    const steadyMs = times.findLast((ms) => ms <= atMs) ?? 0;
    const steady = this.voters.filter((it) => it.fromMs <= steadyMs && steadyMs < it.endMs);
    const departed = this.voters.filter(({ endMs }) => steadyMs < endMs && endMs <= atMs);

    const isDisturbed = !given.isConnected(steadyMs, atMs);
    return {
      steady,
      departed,
      vanished: departed.filter((it) => this.#isUnheard(it)),
      isDisturbed,
    };
  }

  /** A ring is steady when it works, and nothing has changed or failed for a while. */
  #findSteadyTimes(): number[] {
    const given = this.#given();
    const changes = this.voters.flatMap((it) => [
      { fromMs: it.fromMs, toMs: Math.min(it.readyMs, it.goneMs) + CHANGE_MS },
      { fromMs: it.endMs, toMs: it.goneMs + CHANGE_MS },
    ]);
    const unrest = [...changes, ...given.disturbances];
    const isRestless = (ms: number): boolean =>
      unrest.some((it) => it.fromMs <= ms && ms < it.toMs);
    const times = unrest.flatMap(({ toMs }) => {
      const working = this.service.filter((it) => toMs <= it.toMs);
      const atMs = Math.min(...working.map(({ fromMs }) => Math.max(toMs, fromMs)));
      return atMs < Infinity && !isRestless(atMs) ? atMs : [];
    });
    return times.toSorted((a, b) => a - b);
  }
}
