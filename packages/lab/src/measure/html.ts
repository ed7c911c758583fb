/**
 * Renders a measurement report as an HTML page.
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
      "Many members that SWIM declares dead are alive, because the accuser itself is slow or cut off. With Lifeguard, a member first considers that it may be at fault, and hearsay also contacts the suspect once more. Real crashes are detected nearly as fast.",
    about:
      "A comparison in virtual time of plain SWIM, each part of Lifeguard, all of Lifeguard, and hearsay's defaults. " +
      `The protocol code is the same as in production. Preset lan, latency 1–10 ms, ${seeds} per cell, starting at seed ${axes.seed}.`,
    command,
    machine,
    legend: axes.configs.map(configurationTitle),
    plots: reportPlots(report),
    tables: reportTables(report),
    data: report,
  });
}
