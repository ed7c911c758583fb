/**
 * Charts of a crowd by round: the states or values of the nodes, and their traffic. The charts
 * appear above the slider that selects the round.
 * @module
 */
import type { CrowdMoment, NodeState } from "@hearsay/lab/crowds";
import { useMemo } from "preact/hooks";
import type { PlotLine } from "../parts/plot.tsx";
import { Chart } from "./chart.tsx";
import { countOf, meanOf, rangeOf } from "./crowd-counts.ts";
import type { CrowdRun } from "./run-crowd.ts";
import { bytesText } from "./traffic-plot.tsx";
import type { ScenarioPlotProps } from "./traffic-plot.tsx";

export function CrowdCurves({ run, at, onTime }: ScenarioPlotProps<CrowdRun>) {
  const { moments, endsAt } = run;
  const { states, traffic, mostStates, mostMessages } = useMemo(() => {
    const [about, sent] = [stateLines(moments), trafficLines(moments)];
    const max = (lines: readonly PlotLine[]): number =>
      Math.max(
        1,
        ...lines.filter(({ hasOwnScale }) => !hasOwnScale).flatMap(({ values }) => values),
      );
    return { states: about, traffic: sent, mostStates: max(about), mostMessages: max(sent) };
  }, [run]);
  const shared = {
    x: moments.map(({ round }) => round),
    // A bar is as wide as a round, and centred on it.
    from: -0.5,
    to: endsAt + 0.5,
    now: at,
    xText: (round: number) => `round ${round}`,
    onPick: (round: number) => onTime(Math.min(endsAt, Math.max(0, Math.round(round)))),
  };
  return (
    <>
      {states.length > 0 && (
        <Chart
          {...shared}
          unit={moments[0]?.values === undefined ? "nodes" : "estimate of the average"}
          key={`states ${states.length}`}
          label={`over the rounds: ${states.map(({ name }) => name).join(", ")}`}
          lines={states}
          range={[0, mostStates]}
          height={84}
        />
      )}
      <Chart
        {...shared}
        unit="messages per round"
        axis={{ name: "time in rounds", unit: 1 }}
        key={`traffic ${traffic.length}`}
        label={`messages and bytes in each round; at most ${mostMessages} messages`}
        lines={traffic}
        range={[0, mostMessages]}
        height={52}
      />
    </>
  );
}

function stateLines(moments: readonly CrowdMoment[]): PlotLine[] {
  const [first] = moments;
  // Plumtree has no chart of states, because the picture of the tree shows them and each message
  // resets them.
  if (first === undefined || first.links !== undefined) return [];
  if (first.values !== undefined) {
    const line = (name: string, colour: string, of: (moment: CrowdMoment) => number): PlotLine => {
      return {
        name,
        colour,
        values: moments.map(of),
        text: (value) => `${name} ${value.toFixed(1)}`,
      };
    };
    return [
      line("largest", "soft", (moment) => rangeOf(moment)[1]),
      line("mean", "ask", meanOf),
      line("smallest", "soft", (moment) => rangeOf(moment)[0]),
    ];
  }
  const line = (state: NodeState, colour: string, label: string): PlotLine => {
    const values = moments.map((moment) => countOf(moment, state));
    return { name: label, colour, values, text: (value) => `${value} ${label}` };
  };
  return first.protocol === "anti-entropy"
    ? [line("susceptible", "soft", "without it"), line("infective", "well", "have it")]
    : [
        line("susceptible", "soft", "without it"),
        line("infective", "suspect-fill", "spreading it"),
        line("removed", "well", "have stopped"),
      ];
}

function trafficLines(moments: readonly CrowdMoment[]): PlotLine[] {
  const inRound = (of: (moment: CrowdMoment) => number): number[] =>
    moments.map((moment, i) => {
      const before = moments[i - 1];
      return of(moment) - (before === undefined ? 0 : of(before));
    });
  const all: PlotLine = {
    name: "messages",
    values: inRound(({ sent }) => sent),
    colour: "faint",
    fill: "faint",
    shape: "bars",
    text: (count) => `${count} ${count === 1 ? "message" : "messages"}`,
  };
  const bytes: PlotLine = {
    name: "bytes",
    values: inRound((moment) => moment.bytes),
    colour: "ask",
    hasOwnScale: true,
    text: bytesText,
  };
  if (moments[0]?.links === undefined) return [all, bytes];
  const payloads: PlotLine = {
    name: "copies",
    values: moments.map(
      ({ messages = [] }) => messages.filter(({ type }) => type === "gossip").length,
    ),
    colour: "ask",
    fill: "ask",
    shape: "bars",
    text: (count) => `${count} of them copies`,
  };
  return [all, payloads, { ...bytes, colour: "soft" }];
}
