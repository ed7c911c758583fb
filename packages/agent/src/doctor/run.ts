/**
 * `hearsay doctor`: collects the reports of agents, and prints the problems with their remedies.
 *
 *     --http a --http b ─▶ awake? ─▶ examination ─▶ reports ─┐
 *                            └─ no answer ─▶ silent ─────────┴─▶ diagnose ─▶ sentences, or JSON
 *
 * @see docs/troubleshooting.md#doctor
 * @module
 */
import { diagnose } from "hearsay";
import type { DiagnoseOptions, Finding, NodeReport, Observations } from "hearsay";
import { EXIT } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import { AgentClient } from "../client/agent-client.ts";
import type { Flags } from "../configuration/option-sources.ts";
import { doctorSettings } from "../configuration/client-settings.ts";
import { readToken } from "../secrets/token.ts";

/**
 * @returns the exit status: 3 if there is a finding that is more than a note, or if one of several
 * agents cannot be reached
 * @throws UsageError, CommandError
 */
export async function runDoctor(
  flags: Flags,
  { env, stdout, stderr }: Terminal,
  options: DiagnoseOptions = {},
): Promise<number> {
  const settings = doctorSettings(flags, env);
  const { token } = readToken(settings);
  const clients = settings.http.map((at) => new AgentClient(at, token));
  const { failures, ...observations } = await observe(clients);
  for (const { message } of failures) stderr.write(`hearsay: skipped an agent: ${message}\n`);
  const findings = diagnose(observations, options);
  const isJson = flags["json"] === true;
  stdout.write(isJson ? json(observations, findings) : reportText(observations, findings));
  return failures.length === 0 && findings.every(({ isNote }) => isNote) ? EXIT.ok : EXIT.found;
}

/** @throws CommandError if none of the agents can be reached */
async function observe(
  clients: readonly AgentClient[],
): Promise<Observations & { failures: Error[] }> {
  const reports: NodeReport[] = [];
  const silent: string[] = [];
  const outcomes = await Promise.allSettled(
    clients.map(async (client) => {
      const report = (await client.isAwake()) ? await client.examine() : undefined;
      if (report === undefined) silent.push(client.at);
      else if (reports.every(({ name }) => name !== report.name)) reports.push(report);
    }),
  );
  const failures = outcomes.flatMap((one) =>
    one.status === "rejected" ? (one.reason as Error) : [],
  );
  if (failures.length === clients.length) throw failures[0];
  const byName = (a: NodeReport, b: NodeReport): number => (a.name < b.name ? -1 : 1);
  return { reports: reports.toSorted(byName), silent: silent.toSorted(), failures };
}

function json(observations: Observations, findings: readonly Finding[]): string {
  return `${JSON.stringify({ findings, ...observations }, undefined, 2)}\n`;
}

function reportText({ reports, silent }: Observations, findings: readonly Finding[]): string {
  const tried = new Set(reports.flatMap(({ paths }) => paths.map(({ name }) => name))).size;
  const asked = `${count(reports.length + silent.length, "agent")} asked, ${count(tried, "member")} tried`;
  if (findings.length === 0) return `No problem found: ${asked}.\n${unseen(reports)}`;
  const shown = findings.map(({ code, sentence, cure, isNote }) => {
    return `${isNote ? "note, " : ""}${code}: ${printable(sentence)}\n  ${printable(cure)}`;
  });
  const notes = findings.filter(({ isNote }) => isNote).length;
  const sum =
    notes === findings.length ? "No new problem found" : count(findings.length - notes, "finding");
  return `${shown.join("\n\n")}\n\n${sum}${notes === 0 ? "" : `, ${count(notes, "note")}`}: ${asked}.\n`;
}

/**
 * Describes the members that were not examined. An agent sees only its own connections and its own
 * process, so "no problem" applies only to the agents that were asked.
 */
function unseen(reports: readonly NodeReport[]): string {
  const others = new Set(
    reports.flatMap(({ members }) => {
      return members.flatMap(({ name, state }) => (state === "alive" ? name : []));
    }),
  );
  for (const { name } of reports) others.delete(name);
  if (others.size === 0) return "";
  return (
    `${count(others.size, "member")} not asked. A blocked link between two other members, a slow process, or a wrong clock or cluster name ` +
    "may be visible only there: add their agents with `--http`.\n"
  );
}

function count(n: number, what: string): string {
  return `${n} ${what}${n === 1 ? "" : "s"}`;
}
