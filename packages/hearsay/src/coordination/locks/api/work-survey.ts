/**
 * Implements `node.work`, which asks every member for its jobs, locks and rings, and answers such
 * requests from other members. Nothing is sent or stored until `node.work` is called.
 * @module
 */
import { describeThrown, NO_CHANNELS, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { ReportedJob } from "../../../cluster/diagnosis/api/index.ts";
import { channelsIn } from "../../../gossip/swim/index.ts";
import { isLargeCluster, nextTurn, paced, workersFor } from "../../../runtime/calls/pacing.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { Rings } from "../../rings/api/rings.ts";
import { WorkTable } from "./cluster-work.ts";
import type { ClusterWork } from "./cluster-work.ts";
import type { Locks } from "./locks.ts";
import { boundedWork, isMemberWork } from "./member-work.ts";
import type { MemberWork } from "./member-work.ts";
import type { Singles } from "./singles.ts";

const WORK_REQUESTS = "hearsay.work";
const ANSWER_MS = 2 * RESPONSE_MS;
/**
 * No further member is asked after this time, so that the result arrives before a command's timeout
 * of 15 s.
 */
const SURVEY_MS = 8 * RESPONSE_MS;

/** The payload of a request, which selects all work or only the failing jobs. */
type Scope = "all" | "failing";

export class WorkSurvey implements Subsystem {
  readonly #rings: Rings;
  readonly #singles: Singles;
  readonly #locks: Locks;
  #running: Promise<ClusterWork> | undefined;

  constructor(rings: Rings, singles: Singles, locks: Locks) {
    this.#rings = rings;
    this.#singles = singles;
    this.#locks = locks;
  }

  /** Concurrent callers share one survey, so that many dashboards cannot flood the cluster. */
  gather(): Promise<ClusterWork> {
    return (this.#running ??= this.#rings.host.calls
      .detached(() => this.#survey())
      .finally(() => (this.#running = undefined)));
  }

  /**
   * Returns a member's failing jobs. The list is empty if the member does not answer, because the
   * doctor reports that in other findings.
   */
  async failingJobsOf(member: string): Promise<ReportedJob[]> {
    const work =
      member === this.#rings.self ? this.#own("failing") : await this.#ask(member, "failing");
    if (typeof work === "string") return [];
    return work.jobs.flatMap(({ name, failure }) =>
      failure?.isFailing ? { member, name, count: failure.count, message: failure.message } : [],
    );
  }

  start(): void {
    this.#rings
      .requests()
      ?.handlers.addBuiltIn(WORK_REQUESTS, (scope) =>
        boundedWork(this.#own(scope === "failing" ? scope : "all")),
      );
  }

  deliver(): boolean {
    return false;
  }

  close(): void {}

  async #survey(): Promise<ClusterWork> {
    const { self, host, clock } = this.#rings;
    const { membership } = host.need();
    const pause = (): Promise<void> | undefined =>
      isLargeCluster(membership) ? nextTurn(clock) : undefined;
    const endsAt = clock.now() + SURVEY_MS;
    const table = new WorkTable(self, this.#own("all"));
    await pause();
    const others = membership
      .members()
      .filter(({ name, state }) => name !== self && (state === "alive" || state === "suspect"));
    const addMember = async ({ name, meta }: (typeof others)[number]): Promise<void> => {
      // Yield in a large cluster, because steps that finish immediately would otherwise all run in
      // one event-loop iteration.
      await pause();
      // Serf and memberlist have no jobs, locks or rings.
      if (channelsIn(meta) === NO_CHANNELS) return;
      const work =
        clock.now() < endsAt ? await this.#ask(name, "all") : "not asked, because time ran out";
      if (typeof work === "string") table.addUnanswered(name, work);
      else table.add(name, work);
    };
    await paced(others, clock, addMember, workersFor(others.length, SURVEY_MS / ANSWER_MS));
    // Throw if this node has stopped in the meantime, so that the missing answers are not blamed on
    // the members.
    host.need();
    return table.result;
  }

  #own(scope: Scope): MemberWork {
    const jobs = this.#singles.work();
    if (scope === "all")
      return { jobs, locks: this.#locks.work(), rings: this.#rings.views(), isTruncated: false };
    const failing = jobs.filter(({ failure }) => failure?.isFailing);
    return { jobs: failing, locks: [], rings: [], isTruncated: false };
  }

  /** Resolves with the answer, or with the reason why there is none. */
  async #ask(member: string, scope: Scope): Promise<MemberWork | string> {
    const requests = this.#rings.requests();
    if (requests === undefined) return "not asked, because this node has requests turned off";
    try {
      const answer = await requests.survey(member, WORK_REQUESTS, scope, {
        timeoutMs: ANSWER_MS,
      });
      return isMemberWork(answer) ? answer : "malformed answer";
    } catch (error) {
      const { code } = describeThrown(error);
      if (code === "ERR_PEER_INCAPABLE") return "requests are turned off";
      return `no answer (${code})`;
    }
  }
}
