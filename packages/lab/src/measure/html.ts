/**
 * A report as a page.
 * @module
 */
import { configurationTitle } from "../experiments/configurations.ts";
import { htmlPage } from "../figures/html.ts";
import { reportPlots } from "./plots.ts";
import type { Report } from "./report.ts";
import { reportTables } from "./tables.ts";

export function asHtml(report: Report, command: string): string {
  const { axes, machine } = report;
  const seeds = `${axes.seeds} ${axes.seeds === 1 ? "seed" : "seeds"}`;
  return htmlPage({
    title: "hearsay, measured",
    lesson:
      "Many members that SWIM declares dead are alive: the member that accuses them is slow or cut off itself. Lifeguard lets a member doubt itself first, and hearsay calls the accused once more. Real crashes are found nearly as fast.",
    about:
      "SWIM alone, each part of Lifeguard alone, all of Lifeguard, and what a hearsay node does by default, in virtual time. " +
      `The machines are those that run in production. Preset lan, latency 1–10 ms, ${seeds} a cell from ${axes.seed} on.`,
    command,
    machine,
    legend: axes.configs.map(configurationTitle),
    plots: reportPlots(report),
    tables: reportTables(report),
    data: report,
  });
}
