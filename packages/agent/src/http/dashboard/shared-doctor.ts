/**
 * One doctor for all dashboards of a node. It keeps the latest examination and decides when the
 * next one is due, so the load on the cluster does not depend on the number of dashboards. It has
 * no timer, and does nothing while no dashboard polls.
 * @see docs/internals/agent.md#dashboard
 * @module
 */
import type { HearsayEvent, HearsayNode, NodeReport, ReportedHalt } from "hearsay";
import { MAX_PAUSE_MS, pauseFor } from "./pace.ts";

export type DoctorNode = Pick<HearsayNode, "examine"> &
  Partial<Pick<HearsayNode, "degraded" | "halts">>;

export interface Examined {
  readonly report: NodeReport;
  readonly beganAt: number;
  readonly endedAt: number;
}

export interface DoctorState {
  readonly latest: Examined | undefined;
  /** Whether something that can change the findings has happened since `latest` began. */
  readonly isOutdated: boolean;
  readonly isRunning: boolean;
  /** The reason why the last examination failed. */
  readonly failure: string | undefined;
}

/** The events that can change the findings. */
const CAUSES: readonly HearsayEvent["type"][] = [
  "join",
  "suspect",
  "alive",
  "fail",
  "leave",
  "conflict",
  "udpBlocked",
  "udpRestored",
  "ready",
  "trouble",
];
/**
 * The number of examinations in a row that changes may start early: one each for a suspicion, the
 * death and a halt that follows. After them, changes start one examination per pause.
 */
const BURST = 3;
/** The shortest time between two examinations that dashboards cause. */
const GAP_MS = 1000;
/** An older report is left from an earlier visit or command, and is not shown. */
const KEPT_MS = 2 * MAX_PAUSE_MS;
/** How long the halts are reused. A page asks for them less often. */
const HALTS_MS = 2000;

export class SharedDoctor {
  readonly #node: DoctorNode;
  readonly #eventCounts: ReadonlyMap<string, number>;
  readonly #now: () => number;
  #latest: Examined | undefined;
  #failure: string | undefined;
  #running: Promise<NodeReport> | undefined;
  /** When the last examination ended or failed, and the fingerprint from its start. */
  #last = { endedAt: -Infinity, fingerprint: "" };
  /** The time from which a whole burst is allowed again. */
  #restedAt = -Infinity;
  #survey: { readonly halts: Promise<ReportedHalt[]>; endedAt: number } | undefined;
  #halted: readonly string[] = [];

  /** @param eventCounts a live view of the number of the node's events, by type */
  constructor(
    node: DoctorNode,
    eventCounts: ReadonlyMap<string, number>,
    now: () => number = () => performance.now(),
  ) {
    this.#node = node;
    this.#eventCounts = eventCounts;
    this.#now = now;
  }

  /** Examines at once. `hearsay doctor` comes this way, so the dashboards show its findings too. */
  examine(): Promise<NodeReport> {
    return (this.#running ??= this.#run().finally(() => (this.#running = undefined)));
  }

  /**
   * Starts an examination if one is due.
   * @param isQuiet whether periodic examinations should be as rare as in a large cluster
   */
  poll(isQuiet: boolean): DoctorState {
    const now = this.#now();
    const isOutdated = this.#fingerprint() !== this.#last.fingerprint;
    if (this.#running === undefined) {
      const idleMs = now - this.#last.endedAt;
      if (idleMs > KEPT_MS) [this.#latest, this.#failure] = [undefined, undefined];
      const pauseMs = pauseFor(this.#latest?.report.members.length ?? 0);
      const isDue = idleMs >= (isQuiet ? MAX_PAUSE_MS : pauseMs);
      const mayHurry = idleMs >= GAP_MS && this.#restedAt - now <= (BURST - 1) * pauseMs;
      const isEarly = !isDue && isOutdated && mayHurry;
      if (isEarly) this.#restedAt = Math.max(this.#restedAt, now) + pauseMs;
      // A failure is part of the state.
      if (isDue || isEarly) this.examine().catch(() => {});
    }
    const isRunning = this.#running !== undefined;
    return { latest: this.#latest, isOutdated, isRunning, failure: this.#failure };
  }

  get latest(): Examined | undefined {
    return this.#latest;
  }

  /** Asks a few members for their halts, unless a recent survey has done so. */
  halts(): Promise<ReportedHalt[]> {
    if (this.#survey === undefined || this.#now() - this.#survey.endedAt >= HALTS_MS) {
      const halts = this.#askHalts().finally(() => (survey.endedAt = this.#now()));
      const survey = { halts, endedAt: Infinity };
      this.#survey = survey;
    }
    return this.#survey.halts;
  }

  async #askHalts(): Promise<ReportedHalt[]> {
    const halts = (await this.#node.halts?.()) ?? [];
    // The members are left out, because each survey asks different ones.
    this.#halted = [...new Set(halts.map(({ kind, name }) => `${kind} ${name}`))].toSorted();
    return halts;
  }

  async #run(): Promise<NodeReport> {
    const [beganAt, fingerprint] = [this.#now(), this.#fingerprint()];
    try {
      const report = await this.#node.examine();
      [this.#latest, this.#failure] = [{ report, beganAt, endedAt: this.#now() }, undefined];
      return report;
    } catch (error) {
      this.#failure = (error as Error).message;
      throw error;
    } finally {
      this.#last = { endedAt: this.#now(), fingerprint };
    }
  }

  /** A string that changes with whatever this node knows to affect the findings. */
  #fingerprint(): string {
    const events = CAUSES.map((type) => this.#eventCounts.get(type) ?? 0);
    const degraded = this.#node.degraded?.().map(({ name }) => name);
    return JSON.stringify([events, degraded, this.#halted]);
  }
}
