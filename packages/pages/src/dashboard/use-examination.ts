/**
 * The findings of `hearsay doctor`, run by this agent.
 *
 * The agent decides when to examine, and shares each report among its dashboards. The page polls
 * that state, and reads a report when it is new. A page in the background continues only while its
 * title shows a finding. The halts are polled separately, because that is cheap in any cluster.
 * @module
 */
import { useRef, useState } from "preact/hooks";
import { diagnose } from "hearsay";
import type { Finding, NodeReport } from "hearsay";
import type {
  DoctorJson,
  ExaminedJson,
} from "../../../agent/src/http/dashboard/dashboard-doctor.ts";
import { MAX_PAUSE_MS } from "../../../agent/src/http/dashboard/pace.ts";
import { askJson } from "./api.ts";
import type { Cluster } from "./cluster.ts";
import { changedSince, currentReport } from "./current-report.ts";
import { hasHeadline } from "./headline.ts";
import { useAnswer } from "./use-answer.ts";

/** An examination of many unreachable members takes a large part of this time. */
const TIMEOUT_MS = 120_000;
const POLL_MS = 1000;
/** How long after a requested examination its result is announced to screen readers. */
const ANNOUNCED_MS = 3000;

export interface Examination {
  readonly findings: readonly Finding[];
  /** The examination that the findings include. `at` is its end, by the agent's clock. */
  readonly checked: { readonly at: number; readonly isOutdated: boolean } | undefined;
  /** The reason why the latest examination failed. */
  readonly failure: string | undefined;
  /** Whether the agent is examining, or the page is reading the result. */
  readonly isRunning: boolean;
  /** Whether the user is waiting for an examination. A periodic examination does not count. */
  readonly isAsking: boolean;
  /** Whether the latest examination is one that the user has requested. */
  readonly isRequested: boolean;
  examine(): void;
}

/**
 * @param observer the agent's name, or `undefined` while no agent responds
 * @param now the time by the agent's clock
 * @param isQuiet whether to examine rarely, so that the tests do not drown the node's own traffic
 */
export function useExamination(
  observer: string | undefined,
  cluster: Cluster,
  now: number,
  isQuiet: boolean,
): Examination {
  const { members } = cluster;
  // The end of the requested examination, which is `Infinity` while it runs.
  const [answeredAt, setAnsweredAt] = useState(-Infinity);
  const isInTitle = useRef(false);
  const doctor = useAnswer<DoctorJson>(observer && "v1/dashboard/doctor", {
    query: isQuiet ? "?quiet=true" : "",
    everyMs: POLL_MS,
    isForTitle: isInTitle.current,
    version: answeredAt,
    source: observer,
  });
  const state = doctor.value;
  const answer = useAnswer<Omit<ExaminedJson, "report"> & { readonly report: NodeReport }>(
    state?.endedAt && "v1/dashboard/report",
    { everyMs: MAX_PAUSE_MS, isForTitle: true, version: state?.endedAt, source: observer },
  );
  const polled = useAnswer<Pick<NodeReport, "halts">>(observer && "v1/dashboard/halts", {
    source: observer,
    isForTitle: true,
  });
  const failure = doctor.failure ?? state?.failure ?? answer.failure;
  const latest = failure === undefined && doctor.isPaused !== true ? answer.value : undefined;
  const examined = latest && { report: latest.report, at: Date.parse(latest.beganAt) };
  const halts = polled.failure === undefined ? polled.value?.halts : undefined;
  const reports =
    observer === undefined ? [] : [currentReport(examined, { observer, members, halts, now })];
  const findings = diagnose({ reports, silent: [] });
  isInTitle.current = findings.some(hasHeadline);
  const isRunning = state?.isRunning === true || answer.isAsking === true;
  const hasChanged = examined !== undefined && changedSince(examined, members).size > 0;
  const isOutdated = hasChanged || state?.isOutdated === true;
  const isWaiting = (doctor.at ?? 0) < answeredAt && doctor.failure === undefined;
  const examine = (): void => {
    setAnsweredAt(Infinity);
    // The next poll gets the report or the failure, as it does on every other dashboard.
    void askJson("v1/examination", { method: "POST", timeoutMs: TIMEOUT_MS })
      .catch(() => {})
      .then(() => setAnsweredAt(Date.now()));
  };
  return {
    findings,
    checked: latest && { at: Date.parse(latest.endedAt), isOutdated },
    failure: observer === undefined ? "the node is not responding" : failure,
    isRunning,
    isAsking: isWaiting || (isRunning && latest === undefined && failure === undefined),
    isRequested: Date.now() - answeredAt < ANNOUNCED_MS,
    examine,
  };
}
