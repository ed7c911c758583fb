/**
 * The findings of `hearsay doctor`, run by this agent.
 *
 * The agent sends packets to up to 64 members, which takes several seconds. So the pause between
 * examinations grows with the cluster, and a page in the background continues only while its title
 * shows a finding. The halts are polled separately, because that is cheap in any cluster.
 * @module
 */
import { useRef, useState } from "preact/hooks";
import { diagnose } from "hearsay";
import type { Finding, NodeReport } from "hearsay";
import type { Cluster } from "./cluster.ts";
import { changedSince, currentReport } from "./current-report.ts";
import { hasHeadline } from "./headline.ts";
import { MAX_PAUSE_MS, pauseFor } from "./pace.ts";
import { useAnswer } from "./use-answer.ts";

/** An examination of many unreachable members takes a large part of this time. */
const TIMEOUT_MS = 120_000;

export interface Examination {
  readonly findings: readonly Finding[];
  /** The examination that the findings include. */
  readonly checked: { readonly at: number; readonly isOutdated: boolean } | undefined;
  /** The reason why the latest examination failed. */
  readonly failure: string | undefined;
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
  const [requestedAt, request] = useState(-Infinity);
  const isInTitle = useRef(false);
  const answer = useAnswer<NodeReport>(observer && "v1/examination", {
    method: "POST",
    everyMs: isQuiet ? MAX_PAUSE_MS : pauseFor(members.size),
    timeoutMs: TIMEOUT_MS,
    isForTitle: isInTitle.current,
    version: `${requestedAt} ${isQuiet}`,
    source: observer,
  });
  const polled = useAnswer<Pick<NodeReport, "halts">>(observer && "v1/dashboard/halts", {
    source: observer,
    isForTitle: true,
  });
  const { value: report, at = -Infinity, failure } = answer;
  const isCurrent = failure === undefined && answer.isPaused !== true;
  const examined = report && isCurrent ? { report, at: cluster.agentTime(at) } : undefined;
  const halts = polled.failure === undefined ? polled.value?.halts : undefined;
  const reports =
    observer === undefined ? [] : [currentReport(examined, { observer, members, halts, now })];
  const isAsking = answer.isAsking === true && (!examined || at < requestedAt);
  const findings = diagnose({ reports, silent: [] });
  isInTitle.current = findings.some(hasHeadline);
  return {
    findings,
    checked: examined && { at: examined.at, isOutdated: changedSince(examined, members).size > 0 },
    failure: observer === undefined ? "the node is not responding" : failure,
    isAsking,
    isRequested: at - requestedAt < pauseFor(0),
    examine: () => request(Date.now()),
  };
}
