/**
 * Formats a report as tables, with a row for each combination of size and loss rate, and a column
 * for each configuration.
 * @module
 */
import { configurationTitle } from "../experiments/configurations.ts";
import type { PageTable } from "../figures/html.ts";
import { figure } from "../figures/statistics.ts";
import type { Trouble } from "../experiments/swim/anomalies.ts";
import type { TableCell, Report } from "./report.ts";

const TROUBLES: Readonly<Record<Trouble, string>> = {
  cut: "cut off 1–20 s",
  block: "blocked 1–20 s",
  stop: "stopped 1–20 s",
  slow: "120 ms per input",
};

export function reportTables(report: Report): PageTable[] {
  const { life, trouble } = report;
  const crashes = life[0]?.values["crashes"] ?? 0;
  const tables = [
    byLoss(
      report,
      "Crash: first declaration, s",
      `Median / p99 of ${crashes} crashes.`,
      ({ values }) => pair(values, "firstP50", "firstP99"),
    ),
    byLoss(
      report,
      "Crash: all know, s",
      "Median / p99. In brackets: crashes that some nodes had not detected after half a minute, or after two minutes without SWIM.",
      ({ values }) => pair(values, "fullP50", "fullP99", "incomplete"),
    ),
    byLoss(
      report,
      "False positives per node-hour, by loss alone",
      "All nodes are healthy; each `fail` or `failed` at any node counts.",
      ({ values }) => figure(values["falsePositives"] ?? NaN),
    ),
    byLoss(
      report,
      "Update: all know, s",
      "A change of tags. Median / p99. In brackets: changes that did not reach all nodes in half a minute.",
      ({ values }) => pair(values, "newsP50", "newsP99", "newsMissed"),
    ),
    byLoss(
      report,
      "Join: the new node and all others know each other, s",
      "Median / worst. In brackets: joins that some nodes had not seen after half a minute.",
      ({ values }) => pair(values, "joinP50", "joinP99", "joinsMissed"),
    ),
    byLoss(
      report,
      "Simultaneous start: all nodes know each other, s",
      "Without loss.",
      ({ values }) => figure(values["formed"] ?? NaN),
      true,
    ),
    byLoss(
      report,
      "Datagrams sent per member and second",
      "In steady state / while one node crashes and another returns every 5 s.",
      ({ values }) => pair(values, "restMessages", "churnMessages"),
    ),
    byLoss(
      report,
      "Bytes sent per member and second",
      "The same two conditions. Includes state exchanges on streams, but not IP, UDP or TCP headers.",
      ({ values }) => pair(values, "restBytes", "churnBytes"),
    ),
  ];
  return [...(life.length > 0 ? tables : []), ...(trouble.length > 0 ? troubleTables(report) : [])];
}

function byLoss(
  { life, axes }: Report,
  title: string,
  note: string,
  cellOf: (cell: TableCell) => string,
  onlyWithoutLoss = false,
): PageTable {
  const losses = onlyWithoutLoss ? axes.loss.slice(0, 1) : axes.loss;
  const head = [onlyWithoutLoss ? "n" : "n, loss", ...titles(axes.configs)];
  const rows = axes.n.flatMap((n) =>
    losses.map((loss) => {
      const name = onlyWithoutLoss ? String(n) : `${n}, ${figure(100 * loss)} %`;
      return [name].concat(
        axes.configs.map((config) => {
          const cell = life.find(
            (one) => one.config === config && one.n === n && one.loss === loss,
          );
          return cell === undefined ? "" : cellOf(cell);
        }),
      );
    }),
  );
  return { title, note, head, rows };
}

function troubleTables({ trouble, axes }: Report): PageTable[] {
  const table = (title: string, note: string, cellOf: (cell: TableCell) => string): PageTable => {
    const rows = axes.trouble.flatMap((kind, index) =>
      axes.troubled
        .filter((troubled) => troubled > 0 || index === 0)
        .map((troubled) => {
          const name =
            troubled === 0 ? `none of ${axes.of}` : `${troubled} of ${axes.of} ${TROUBLES[kind]}`;
          return [name].concat(
            axes.configs.map((config) => {
              const cell = trouble.find(
                (one) => one.config === config && one.trouble === kind && one.troubled === troubled,
              );
              return cell === undefined ? "" : cellOf(cell);
            }),
          );
        }),
    );
    return { title, note, head: ["troubled", ...titles(axes.configs)], rows };
  };
  return [
    table(
      "False positives per node-hour, with some nodes impaired",
      "Healthy nodes that were declared dead, by healthy nodes / by impaired nodes. Impaired nodes recover for 1–5 s between anomalies.",
      ({ values }) => pair(values, "atHealthy", "atSick"),
    ),
    table(
      "Crash of a healthy node, with some nodes impaired, s",
      "First declaration / all healthy nodes know, as medians of a few crashes. In brackets: crashes that some nodes never detected.",
      ({ values }) => pair(values, "firstP50", "fullP50", "incomplete"),
    ),
  ];
}

function titles(configs: Report["axes"]["configs"]): string[] {
  return configs.map((config) => configurationTitle(config));
}

function pair(
  values: Readonly<Record<string, number>>,
  a: string,
  b: string,
  missed?: string,
): string {
  const lost = missed === undefined ? 0 : (values[missed] ?? 0);
  const text = `${figure(values[a] ?? NaN)} / ${figure(values[b] ?? NaN)}`;
  return lost === 0 ? text : `${text} (${lost})`;
}
