/**
 * The problems of the cluster and what to do: `hearsay doctor`, run by this agent.
 *
 * The agent sends packets to each member, which takes some seconds. So the page asks for it when
 * members are suspect or dead, and on demand; at most every 20 s by itself, and never from a page in the
 * background.
 * @module
 */
import { useEffect, useRef, useState } from "preact/hooks";
import { diagnose } from "hearsay";
import type { Finding, NodeReport } from "hearsay";
import { counted } from "../parts/amounts.ts";
import { clockTime } from "../parts/duration.ts";
import { askJson } from "./api.ts";
import { shortSentence } from "./short-finding.ts";

/** Least time between two checks. A check costs the cluster requests. */
const PAUSE_MS = 20_000;
/**
 * The page waits this long, because a suspect member may still refute the suspicion. Three probe
 * intervals in a LAN.
 */
const SETTLE_MS = 3000;

type Result =
  | "asking"
  | { readonly at: number; readonly findings: readonly Finding[]; readonly failure?: string };

/** `trouble` has a line with name and state for each member that is suspect, dead or degraded. */
export function Warnings({ trouble }: { trouble: string }) {
  const [result, setResult] = useState<Result>();
  const askedAt = useRef(-Infinity);
  const examine = (): void => {
    askedAt.current = performance.now();
    setResult("asking");
    askJson<NodeReport>("v1/examination", { method: "POST" }).then(
      (report) =>
        setResult({ at: Date.now(), findings: diagnose({ reports: [report], silent: [] }) }),
      (error: Error) => setResult({ at: Date.now(), findings: [], failure: error.message }),
    );
  };
  useEffect(() => {
    // Advice about members that are back would mislead.
    if (trouble === "") return setResult(undefined);
    const wait = Math.max(SETTLE_MS, askedAt.current + PAUSE_MS - performance.now());
    const timer = setTimeout(() => {
      if (document.visibilityState === "visible") examine();
    }, wait);
    return () => clearTimeout(timer);
  }, [trouble]);
  const isAsking = result === "asking";
  const findings = result === undefined || isAsking ? [] : deathsFirst(result.findings, trouble);
  return (
    <section class="advice" aria-busy={isAsking}>
      <h2>What to do</h2>
      {findings.slice(0, 1).map(cureOf)}
      {findings.length > 1 && (
        <details>
          <summary>{counted(findings.length - 1, "more finding")}</summary>
          {findings.slice(1).map(cureOf)}
        </details>
      )}
      <p class="soft" role="status">
        {resultLabel(result)}{" "}
        {!isAsking && (
          <button type="button" class="link" onClick={examine}>
            {result === undefined ? "Examine the network" : "Examine again"}
          </button>
        )}
      </p>
    </section>
  );
}

/** Only the first finding is unfolded, so it should be the one that explains the headline. */
function deathsFirst(findings: readonly Finding[], trouble: string): Finding[] {
  const lines = new Set(trouble.split("\n"));
  const rank = ({ about, isNote }: Finding): number =>
    isNote !== true && about.some((name) => lines.has(`${name} dead`)) ? 0 : 1;
  return findings.toSorted((a, b) => rank(a) - rank(b));
}

function cureOf(finding: Finding) {
  const { code, about, cure } = finding;
  return (
    <div class="cure" key={`${code} ${about.join(" ")}`}>
      <p>{shortSentence(finding)}</p>
      <p>{withCode(cure)}</p>
    </div>
  );
}

function resultLabel(result: Result | undefined): string {
  if (result === undefined) return "";
  if (result === "asking") return "Checking the connection to each member …";
  if (result.failure !== undefined) return `The check failed: ${result.failure}.`;
  const at = clockTime(result.at, result.at);
  return result.findings.length === 0
    ? `This node found no problem at ${at}.`
    : `Last checked at ${at}.`;
}

/** Shows the text between backticks as code: advice contains commands. */
export function withCode(text: string) {
  return text.split("`").map((part, i) => (i % 2 === 0 ? part : <code key={i}>{part}</code>));
}
