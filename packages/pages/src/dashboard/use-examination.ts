/**
 * The findings of `hearsay doctor`, run by this agent.
 *
 * The agent sends packets to up to 64 members, which takes some seconds. So the page asks every
 * 30 s, sooner after a change, and on demand; never from a page in the background.
 * @module
 */
import { useEffect, useRef, useState } from "preact/hooks";
import { diagnose } from "hearsay";
import type { Finding, NodeReport } from "hearsay";
import { askJson } from "./api.ts";

/** No event tells the agent that another member's database or job is failing. */
const REFRESH_MS = 30_000;
/** Least time between two checks that changes cause. A check costs the cluster requests. */
const PAUSE_MS = 20_000;
/**
 * The page waits this long, because a suspect member may still refute the suspicion. Three probe
 * intervals in a LAN.
 */
const SETTLE_MS = 3000;

interface Result {
  readonly at: number;
  readonly findings: readonly Finding[];
  readonly failure?: string;
}

export interface Examination {
  /** The latest result, also while the next examination runs. */
  readonly result: Result | undefined;
  readonly isAsking: boolean;
  examine(): void;
}

/**
 * @param observer `undefined` while no agent answers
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
    // Advice about members that are back, or from another agent, would mislead.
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
