/**
 * Collects from a node's subsystems how much of each limit is used, and reports calls that a limit
 * has refused. The report is needed because an application often turns such an error into a
 * response, which its operator never sees.
 * @module
 */
import {
  HearsayError,
  REPORT_INTERVAL_MS,
  RESPONSE_MS,
  Throttle,
} from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { describeCapacity, fullestFirst, isNearlyFull } from "../../cluster/diagnosis/api/index.ts";
import type { ReportedCapacity } from "../../cluster/diagnosis/api/index.ts";
import type { Capacity } from "../../runtime/subsystem/capacity.ts";
import type { Subsystem } from "../../runtime/subsystem/subsystem.ts";
import type { NodeRequests } from "../../cluster/requests/api/node-requests.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

/** Each map or ring that `stats` lists becomes a time series, so their number is bounded. */
export const LISTED_NAMES = 16;
const REPORTED_LIMITS = 32;
const NAMED_IN_MESSAGE = 3;
const CAPACITY_REQUESTS = "hearsay.capacities";
const REPORTED_PER_MEMBER = 32;

export class Capacities {
  readonly #subsystems: readonly Subsystem[];
  readonly #host: NodeSubsystemHost;
  readonly #requests: NodeRequests | undefined;
  readonly #reported = new Throttle(REPORT_INTERVAL_MS, REPORTED_LIMITS);

  constructor(
    subsystems: readonly Subsystem[],
    host: NodeSubsystemHost,
    requests: NodeRequests | undefined,
  ) {
    this.#subsystems = subsystems;
    this.#host = host;
    this.#requests = requests;
    requests?.handlers.addBuiltIn(CAPACITY_REQUESTS, () => this.#nearlyFull());
  }

  /** Lists the fullest capacities of each kind, fullest first. */
  list(): Capacity[] {
    const self = this.#host.running?.machine.name;
    if (self === undefined) return [];
    const counts = new Map<string, number>();
    return this.#subsystems
      .flatMap((subsystem) => subsystem.capacities?.(self) ?? [])
      .toSorted(fullestFirst)
      .filter(({ kind }) => {
        const count = counts.get(kind) ?? 0;
        counts.set(kind, count + 1);
        return count < LISTED_NAMES;
      });
  }

  /**
   * Returns the nearly full capacities of a member. The list is empty if the member does not
   * answer, because the doctor reports that in other findings.
   */
  async nearlyFullAt(member: string): Promise<ReportedCapacity[]> {
    const answer =
      member === this.#host.running?.machine.name
        ? this.#nearlyFull()
        : await this.#requests
            ?.survey(member, CAPACITY_REQUESTS, null, { timeoutMs: 2 * RESPONSE_MS })
            .catch(() => undefined);
    if (!Array.isArray(answer)) return [];
    return answer
      .slice(0, REPORTED_PER_MEMBER)
      .filter(isCapacity)
      .map(({ kind, name, used, limit }) => ({ member, kind, name, used, limit }));
  }

  #nearlyFull(): Capacity[] {
    return this.list().filter(isNearlyFull);
  }

  /**
   * Emits a `trouble` event when a limit first refuses a call, and then at most once a minute for
   * each limit.
   */
  refused(cause: HearsayError, now: Instant): void {
    const { option, code } = cause;
    // The error messages for the same limit differ only in their numbers and quoted names.
    const limit = option ?? cause.message.replaceAll(/".*"|\d+/gu, "");
    if (!this.#reported.passes(limit, now)) return;
    const fullest = this.#nearlyFull().slice(0, NAMED_IN_MESSAGE).map(describeCapacity);
    const usage = fullest.length === 0 ? "" : `. This node uses ${fullest.join(", ")}`;
    const message = `a call was refused: ${cause.message}${usage}`;
    this.#host.trouble(new HearsayError(code, message, { cause, ...(option && { option }) }));
  }
}

function isCapacity(value: unknown): value is Capacity {
  const { kind, name = "", used, limit } = (value ?? {}) as Partial<Capacity>;
  return (
    typeof kind === "string" && typeof name === "string" && [used, limit].every(Number.isFinite)
  );
}
