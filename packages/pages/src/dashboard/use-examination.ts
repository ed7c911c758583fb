/**
 * The findings of `hearsay doctor`, run by this agent.
 *
 * The agent sends packets to up to 64 members, which takes several seconds. So the page requests an
 * examination only every 30 s, sooner after a change, and on demand. A page in the background
 * requests none.
 * @module
 */
import { useEffect, useRef, useState } from "preact/hooks";
import { diagnose } from "hearsay";
import type { Finding, NodeReport } from "hearsay";
import { askJson } from "./api.ts";

/**
 * The page must poll, because no event tells the agent that another member's database or job is
 * failing.
 */
const REFRESH_MS = 30_000;
/**
 * The minimum time between two examinations that are triggered by changes, because each examination
 * sends requests to the cluster.
 */
const PAUSE_MS = 20_000;
/**
 * The page waits this long, which is three probe intervals in a LAN, because a suspect member may
 * still refute the suspicion.
 */
const SETTLE_MS = 3000;

interface Result {
  readonly at: number;
  readonly findings: readonly Finding[];
  readonly failure?: string;
}

export interface Examination {
  /** The latest result. It stays available while the next examination runs. */
  readonly result: Result | undefined;
  readonly isAsking: boolean;
  examine(): void;
}

/**
 * @param observer the agent's name, or `undefined` while no agent responds
 * @param trouble the problems that the page knows without an examination; empty if there are none
 */
export function useExamination(observer: string | undefined, trouble: string): Examination {
  const [result, setResult] = useState<Result>();
  const [isAsking, setAsking] = useState(false);
  const troubleExaminedAt = useRef(-Infinity);
  const latest = useRef(0);
  const examine = (): void => {
    const id = ++latest.current;
    const finish = (outcome: Omit<Result, "at">): void => {
      if (id !== latest.current) return;
      setResult({ at: Date.now(), ...outcome });
      setAsking(false);
    };
    if (trouble !== "") troubleExaminedAt.current = performance.now();
    setAsking(true);
    askJson<NodeReport>("v1/examination", { method: "POST" })
      .then((report) => finish({ findings: diagnose({ reports: [report], silent: [] }) }))
      .catch((error: Error) => finish({ findings: [], failure: error.message }));
  };
  useEffect(() => {
    // Discard the advice, because it would mislead if the members have recovered or another agent
    // is selected.
    latest.current++;
    setResult(undefined);
    setAsking(false);
  }, [observer, trouble === ""]);
  useEffect(() => {
    if (observer === undefined) return;
    let timer: ReturnType<typeof setTimeout>;
    const examineIn = (ms: number): void => {
      timer = setTimeout(() => {
        const isVisible = document.visibilityState === "visible";
        if (isVisible) examine();
        examineIn(isVisible ? REFRESH_MS : SETTLE_MS);
      }, ms);
    };
    examineIn(Math.max(SETTLE_MS, troubleExaminedAt.current + PAUSE_MS - performance.now()));
    return () => clearTimeout(timer);
  }, [observer, trouble]);
  return { result, isAsking, examine };
}
