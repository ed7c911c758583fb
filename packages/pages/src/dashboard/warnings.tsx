/**
 * The problems of the cluster, and what to do about them.
 * @module
 */
import type { Finding } from "hearsay";
import { counted } from "../parts/amounts.ts";
import { clockTime, duration } from "../parts/duration.ts";
import { isOutage } from "./headline.ts";
import { shortSentence } from "./short-finding.ts";
import type { Examination } from "./use-examination.ts";

/**
 * `trouble` has one line, with the name and the state, for each member that is suspect, dead or
 * degraded.
 */
export function Warnings({ examination, trouble }: { examination: Examination; trouble: string }) {
  const { checked, isAsking, examine } = examination;
  const findings = headlineFirst(examination.findings, trouble);
  return (
    <section class="advice" aria-busy={isAsking}>
      <h2>What to do</h2>
      {findings.slice(0, 1).map(remedyOf)}
      {findings.length > 1 && (
        <details>
          <summary>{counted(findings.length - 1, "more finding")}</summary>
          {findings.slice(1).map(remedyOf)}
        </details>
      )}
      <p class="soft">
        {/* Screen readers should not announce each periodic examination. */}
        <span role="status" aria-live={examination.isRequested ? "polite" : "off"}>
          {resultLabel(examination)}
        </span>{" "}
        <button type="button" class="link" onClick={examine}>
          {checked === undefined ? "Examine the network" : "Examine again"}
        </button>
      </p>
    </section>
  );
}

/**
 * Only the first finding is expanded, so the finding that explains the headline should come first.
 */
function headlineFirst(findings: readonly Finding[], trouble: string): Finding[] {
  const lines = new Set(trouble.split("\n"));
  const rank = (finding: Finding): number => {
    const { about, isNote } = finding;
    if (isOutage(finding)) return 0;
    return isNote !== true && about.some((name) => lines.has(`${name} dead`)) ? 1 : 2;
  };
  return findings.toSorted((a, b) => rank(a) - rank(b));
}

function remedyOf(finding: Finding) {
  const { code, about, cure, isNote } = finding;
  return (
    <div class="cure" key={`${code} ${about.join(" ")}`}>
      <p>
        {isNote && "Note: "}
        {shortSentence(finding)}
      </p>
      <p>{withCode(cure)}</p>
    </div>
  );
}

function resultLabel({ findings, checked, failure, isAsking, isRunning }: Examination): string {
  if (isAsking) return "Checking the connection to each member …";
  if (failure !== undefined) return `The check failed: ${failure}.`;
  if (checked === undefined) return "";
  const at = clockTime(checked.at, checked.at);
  if (checked.isOutdated)
    return `The cluster has changed since the check at ${at}.${isRunning ? " Checking again …" : ""}`;
  return findings.length === 0 ? `This node found no problem at ${at}.` : `Last checked at ${at}.`;
}

/** The age of the findings, for the header, because the headline of every tab depends on them. */
export function ageLabel({ checked, failure, isRunning }: Examination, now: number): string {
  if (failure !== undefined) return "the doctor's check failed";
  if (checked === undefined) return "the doctor is checking …";
  const age = `doctor's check ${duration(now - checked.at)} ago`;
  if (!checked.isOutdated) return age;
  return isRunning ? `${age}, checking again …` : `${age}, may be outdated`;
}

/** Renders text between backticks as code, because advice contains commands. */
export function withCode(text: string) {
  return text.split("`").map((part, i) => (i % 2 === 0 ? part : <code key={i}>{part}</code>));
}
