/**
 * `hearsay sim compare`: runs one scenario on loopback sockets and in the simulator.
 * @module
 */
import { EXIT } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { finite } from "../figures/json.ts";
import { asMarkdown, asText } from "../figures/tables.ts";
import type { PageTable } from "../figures/html.ts";
import { withProgress } from "../workers/progress.ts";
import { figure } from "../figures/statistics.ts";
import { compare } from "./compare.ts";
import type { Comparison, ComparisonRow } from "./compare.ts";
import { runOnSockets } from "./real.ts";
import { scenarioOf } from "./scenario.ts";
import { runSimulated } from "./virtual.ts";

export interface CompareFlags {
  readonly n: number;
  readonly seconds: number;
  readonly runs: number;
  readonly seed: number;
  readonly json?: boolean;
  readonly markdown?: boolean;
}

export async function runCompareCommand(flags: CompareFlags, terminal: Terminal): Promise<number> {
  const { n, seconds, runs, seed, json, markdown } = flags;
  const scenario = scenarioOf(n, seconds);
  const simulated = Array.from({ length: runs }, (_, i) => runSimulated(scenario, seed + i));
  const real = await withProgress(terminal, "seconds", async ({ signal, step, expect }) => {
    expect(Math.ceil(seconds));
    const timer = setInterval(step, 1000);
    try {
      return await runOnSockets(scenario, signal);
    } finally {
      clearInterval(timer);
    }
  });
  if (real === undefined) {
    terminal.stderr.write(
      "hearsay: stopped before the run finished, so there is nothing to compare\n",
    );
    return EXIT.failed;
  }
  const comparison = compare(scenario, real, simulated);
  const table = tableOf(comparison);
  const text =
    json === true
      ? JSON.stringify(comparison, finite, 2)
      : markdown === true
        ? asMarkdown(table)
        : asText(table);
  terminal.stdout.write(`${text}\n`);
  return EXIT.ok;
}

function tableOf({ n, seconds, runs, lateMs, rows }: Comparison): PageTable {
  return {
    title: "The same scenario on sockets and in the simulator",
    note: `${n} nodes start, two crash, and one leaves; the run takes ${seconds} s. The simulator's values are means of ${runs} runs, with the variation between runs. In 99% of samples, the event loop of the process with the sockets lagged by at most ${figure(lateMs)} ms.`,
    head: ["", "sockets", "simulator", "± one run", "sockets / simulator"],
    rows: rows.map(({ what, kind, real, simulated, deviation }) => [
      `${what}${UNITS[kind]}`,
      ...[real, simulated, deviation].map((value) => figure(value)),
      figure(real / simulated),
    ]),
  };
}

const UNITS: Readonly<Record<ComparisonRow["kind"], string>> = {
  count: "",
  bytes: " (per node and s)",
  seconds: ", s",
};
