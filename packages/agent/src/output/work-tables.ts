/**
 * Formats the cluster's jobs, locks and rings as tables. Add new columns at the end, because
 * scripts read the existing columns by position.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import { columns } from "@hearsay/terminal/tables";
import type { RingJson, WorkJson } from "../answers/rings.ts";
import { age } from "./members-table.ts";

export type WorkKind = "jobs" | "locks" | "rings";

/** The number of names shown in a table cell. `--json` lists all names. */
const SHOWN_NAMES = 5;

export function workTable(kind: WorkKind, work: WorkJson): string {
  const [head = [], ...rows] = { jobs: jobRows, locks: lockRows, rings: ringRows }[kind](work);
  return columns(
    head,
    rows.map((row) => row.map(printable)),
  );
}

/** One sentence for each reason why the tables are incomplete. */
export function workWarnings({ unanswered, truncated }: WorkJson): string[] {
  const warnings = [...new Set(unanswered.map(({ reason }) => reason))].map((reason) => {
    const members = unanswered.filter((one) => one.reason === reason).map(({ member }) => member);
    return `the work of ${few(members)} is missing: ${reason}`;
  });
  if (truncated.length > 0)
    warnings.push(`the work of ${few(truncated)} is too much to list in full`);
  return warnings.map(printable);
}

function jobRows({ jobs }: WorkJson): string[][] {
  const rows = jobs.map(({ name, runner, halt, heldMs, waiting, failure }) => [
    name,
    runner ?? "-",
    haltText(halt),
    heldText(heldMs),
    few(waiting),
    failureText(failure),
  ]);
  return [["JOB", "RUNNER", "HALTED", "HELD", "WAITING", "LAST ERROR"], ...rows];
}

function lockRows({ locks }: WorkJson): string[][] {
  const rows = locks.map(({ name, ring, holder, heldMs, waiting }) => {
    const waits = waiting.map(
      ({ member, calls, forMs }) =>
        `${member} (${calls > 1 ? `${calls} calls, ` : ""}${age(forMs)})`,
    );
    return [name, ring, holder ?? "-", heldText(heldMs), few(waits)];
  });
  return [["LOCK", "RING", "HOLDER", "HELD", "WAITING"], ...rows];
}

function ringRows({ rings }: WorkJson): string[][] {
  const rows = rings.map(({ name, policy, coordinator, voters, halt, haltedAt }) => [
    name,
    policy,
    coordinator ?? "-",
    String(voters.length),
    haltText(halt),
    few(haltedAt),
  ]);
  return [["RING", "POLICY", "COORDINATOR", "VOTERS", "HALTED", "HALTED AT"], ...rows];
}

function failureText(failure: WorkJson["jobs"][number]["failure"]): string {
  if (failure === undefined) return "";
  const { isFailing, count, member, agoMs, message } = failure;
  return `${isFailing ? `FAILING, ${count} times in a row; ` : ""}${age(agoMs)} ago on ${member}: ${message}`;
}

function haltText(halt: RingJson["halt"]): string {
  return halt === null ? "" : `for ${Math.round(halt.forMs / 1000)} s: ${halt.words}. ${halt.cure}`;
}

function heldText(ms: number | undefined): string {
  return ms === undefined ? "-" : age(ms);
}

function few(names: readonly string[]): string {
  const more = names.length > SHOWN_NAMES ? ` and ${names.length - SHOWN_NAMES} more` : "";
  return names.slice(0, SHOWN_NAMES).join(", ") + more;
}
