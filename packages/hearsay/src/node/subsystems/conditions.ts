/**
 * Collects a node's local problems (its conditions), and asks other members for theirs. The doctor
 * must ask, because an agent often has neither the application's database nor its maps.
 * @see docs/internals/doctor.md#conditions
 * @module
 */
import { MINUTE_MS, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { RECENT_MS } from "../../runtime/driver/recent-troubles.ts";
import type { ReportedCondition } from "../../cluster/diagnosis/api/index.ts";
import type { Clock } from "../../runtime/host/clock.ts";
import { LISTED_NAMES } from "./capacities.ts";
import type { MadeSubsystems } from "./make-subsystems.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

type Condition = Omit<ReportedCondition, "member">;

const CONDITION_REQUESTS = "hearsay.conditions";
const REPORTED_PER_MEMBER = 64;
/**
 * How long a database error counts as recent. It is longer than the interval between two clean-ups,
 * which are the only database calls of an idle cluster.
 */
const FAILING_MS = 30_000;
/**
 * How long a transient condition must last to be reported. Healthy nodes also load maps and miss
 * probes, but not for this long.
 */
const LASTING_MS = MINUTE_MS;

export class Conditions {
  readonly #made: MadeSubsystems;
  readonly #host: NodeSubsystemHost;
  readonly #clock: Clock;
  #sampledAt: Instant;
  /** For each transient condition, the time since which it has been present in every sample. */
  #since: ReadonlyMap<string, Instant> | undefined;
  /**
   * The number of dropped messages, and the times of the two samples between which the number last
   * grew.
   */
  #drops = { count: 0, after: -Infinity, before: -Infinity };

  constructor(made: MadeSubsystems, host: NodeSubsystemHost, clock: Clock) {
    this.#made = made;
    this.#host = host;
    this.#clock = clock;
    this.#sampledAt = clock.now();
    made.requests?.handlers.addBuiltIn(CONDITION_REQUESTS, () => this.sample());
  }

  /** The latest error of the database, if it is recent. */
  get databaseError(): string | undefined {
    const failures = [this.#made.rowCalls?.failure, this.#made.groups.databaseFailure];
    return failures.find((one) => one && this.#clock.now() - one.at < FAILING_MS)?.message;
  }

  /**
   * Returns the node's current conditions. Each scrape of the metrics takes a sample, so the doctor
   * sees the same durations as the alerts.
   */
  sample(): Condition[] {
    const { running } = this.#host;
    if (running === undefined) return [];
    const now = this.#clock.now();
    const since = new Map<string, Instant>();
    // Samples that are far apart say nothing about the time between them.
    const earlier = now - this.#sampledAt <= RECENT_MS ? this.#since : undefined;
    const isNew = (key: string): boolean => {
      const at = earlier?.get(key) ?? now;
      since.set(key, at);
      return now - at < LASTING_MS;
    };
    const { maps } = this.#made;
    const all: Condition[] = [];
    const error = this.databaseError;
    if (error !== undefined) all.push({ kind: "database", detail: error });
    for (const { name, reason } of maps?.behind().slice(0, LISTED_NAMES) ?? []) {
      if (reason === "loading" && isNew(`map ${name}`)) continue;
      all.push({ kind: "replica", name, detail: reason });
    }
    for (const { map, reason } of maps?.snapshots?.troubles.slice(0, LISTED_NAMES) ?? []) {
      all.push({ kind: "snapshots", name: map, detail: reason });
    }
    if (running.membership.localHealth > 0 && !isNew("slow")) all.push({ kind: "slow" });
    const queues = Object.values(running.machine.stats().queues);
    const count = queues.reduce((sum, { dropped }) => sum + dropped, 0);
    if (count > this.#drops.count) this.#drops = { count, after: this.#sampledAt, before: now };
    if (now - this.#drops.before <= RECENT_MS) {
      all.push({ kind: "dropped", isNote: now - this.#drops.after > RECENT_MS });
    }
    all.push(...this.#made.sizeLimits.conditions());
    this.#since = since;
    this.#sampledAt = now;
    return all;
  }

  /**
   * Returns the conditions of a member. The list is empty if the member does not answer,
   * because the doctor reports that in other findings.
   */
  async at(member: string): Promise<ReportedCondition[]> {
    const answer =
      member === this.#host.running?.machine.name
        ? this.sample()
        : await this.#made.requests
            ?.survey(member, CONDITION_REQUESTS, null, { timeoutMs: 2 * RESPONSE_MS })
            .catch(() => undefined);
    if (!Array.isArray(answer)) return [];
    return answer
      .slice(0, REPORTED_PER_MEMBER)
      .filter(isCondition)
      .map(({ kind, name, detail, isNote }) => ({ member, kind, name, detail, isNote }));
  }
}

function isCondition(value: unknown): value is Condition {
  const { kind, name = "", detail = "", isNote = false } = (value ?? {}) as Partial<Condition>;
  const areStrings = [kind, name, detail].every((each) => typeof each === "string");
  return areStrings && typeof isNote === "boolean";
}
