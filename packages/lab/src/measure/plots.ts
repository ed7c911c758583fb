/**
 * The plots of a report. Each measure has its own plots, with one line per configuration.
 * @module
 */
import { configurationTitle } from "../experiments/configurations.ts";
import type { Plot } from "../figures/plot.ts";
import type { Trouble } from "../experiments/swim/anomalies.ts";
import type { TableCell, Report } from "./report.ts";

const GROUPS = {
  full: ["Crash: time until all nodes know", "s, median"],
  loss: ["False positives from packet loss alone", "per node-hour"],
  news: ["Update: time until all nodes know", "s, p99"],
  join: ["Join: time until all nodes know", "s, median"],
  bytes: ["Traffic per member", "bytes per second"],
} as const;

const KINDS: Readonly<Record<Trouble, string>> = {
  cut: "cut off for 1–20 s",
  block: "blocked for 1–20 s",
  stop: "stopped for 1–20 s",
  slow: "120 ms per input",
};

export function reportPlots(report: Report): Plot[] {
  const { axes, life, trouble } = report;
  const plots: Plot[] = [];
  const byLoss = (key: keyof typeof GROUPS, measure: string, wide = false): void => {
    for (const n of axes.n) {
      plots.push({
        ...labels(key, wide),
        title: `${n} nodes`,
        xLabel: "packets lost, %",
        x: axes.loss.map((_, index) => index),
        xNames: axes.loss.map((loss) => String(Math.round(1000 * loss) / 10)),
        series: lines(report, axes.loss, (config, loss) =>
          valueOf(life, { config, n, loss }, measure),
        ),
      });
    }
  };
  const traffic = (title: string, measure: string): void => {
    const [loss = 0] = axes.loss;
    plots.push({
      ...labels("bytes", false),
      title,
      xLabel: `nodes; ${Math.round(100 * loss)} % lost`,
      x: axes.n.map((_, index) => index),
      xNames: axes.n.map(String),
      series: lines(report, axes.n, (config, n) => valueOf(life, { config, n, loss }, measure)),
    });
  };
  if (life.length > 0) {
    byLoss("full", "fullP50");
    byLoss("loss", "falsePositives", true);
    byLoss("news", "newsP99");
    byLoss("join", "joinP50");
    traffic("in steady state", "restBytes");
    traffic("under churn", "churnBytes");
  }
  for (const kind of trouble.length > 0 ? axes.trouble : []) {
    for (const [measure, where] of [
      ["atHealthy", "reported by healthy nodes"],
      ["atSick", "reported by impaired nodes"],
    ] as const) {
      plots.push({
        group: `Impaired nodes: false positives ${where}`,
        title: KINDS[kind],
        xLabel: `impaired nodes out of ${axes.of}`,
        yLabel: "per node-hour",
        scale: "wide",
        x: axes.troubled.map((_, index) => index),
        xNames: axes.troubled.map(String),
        series: lines(report, axes.troubled, (config, troubled) =>
          valueOf(
            trouble,
            troubled === 0 ? { config, troubled } : { config, trouble: kind, troubled },
            measure,
          ),
        ),
      });
    }
  }
  // Order the plots by group, because the plots of a group are shown side by side.
  const groups = [...new Set(plots.map(({ group }) => group))];
  return groups.flatMap((group) => plots.filter((plot) => plot.group === group));
}

function labels(key: keyof typeof GROUPS, wide: boolean): Pick<Plot, "group" | "yLabel" | "scale"> {
  const [group, yLabel] = GROUPS[key];
  return { group, yLabel, scale: wide ? "wide" : "linear" };
}

function lines<X>(
  { axes }: Report,
  xs: readonly X[],
  value: (config: TableCell["config"], x: X) => number | null,
): Plot["series"] {
  return axes.configs.map((config) => ({
    name: configurationTitle(config),
    y: xs.map((x) => value(config, x)),
  }));
}

function valueOf(
  cells: readonly TableCell[],
  place: Partial<TableCell>,
  measure: string,
): number | null {
  const wanted = Object.entries(place);
  const cell = cells.find((one) =>
    wanted.every(([key, value]) => one[key as keyof TableCell] === value),
  );
  const value = cell?.values[measure];
  return value === undefined || !Number.isFinite(value) ? null : value;
}
