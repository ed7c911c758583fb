/**
 * Plots of how a message spreads through a crowd of simulated nodes, round by round.
 * @module
 */
import { countOf } from "../playground/crowd-counts.ts";
import { pushScenario } from "../playground/crowd-tour.ts";
import { found, listed, roundOfShare, roundsOf, scenarioOf, shareOf, untilAll } from "./scenes.ts";
import { CENTRED, dots, frame, label, lines, RIGHT_ALIGNED, STRONG } from "./svg.ts";
import type { Colour, Picture, Point } from "./svg.ts";

const [LEFT, RIGHT, TOP, BOTTOM] = [54, 340, 46, 186];
const INKS: readonly Colour[] = ["blue", "amber", "ink", "green"];

interface Curve {
  readonly name: string;
  /** The height after each round, from 0 to 1. */
  readonly heights: readonly number[];
}

type Tick = readonly [height: number, text: string];

function plot(
  title: string,
  ticks: readonly Tick[],
  curves: readonly Curve[],
  legendX: number,
): string {
  const lastRound = Math.max(...curves.map(({ heights }) => heights.length - 1));
  const place = (round: number, height: number): Point => [
    LEFT + (round / lastRound) * (RIGHT - LEFT),
    BOTTOM - height * (BOTTOM - TOP),
  ];
  const parts = [label([(LEFT + RIGHT) / 2, BOTTOM + 36], "rounds", CENTRED)];
  for (let round = 0; round <= lastRound; round += 2) {
    parts.push(label([place(round, 0)[0], BOTTOM + 19], round, CENTRED));
  }
  for (const [height, text] of ticks) {
    parts.push(lines([[place(0, height), place(lastRound, height)]], "faint", 0.7));
    parts.push(label([LEFT - 8, place(0, height)[1] + 4], text, RIGHT_ALIGNED));
  }
  for (const [i, { name, heights }] of curves.entries()) {
    const ink = found(INKS[i]);
    const points = heights.map((height, round) => place(round, height));
    parts.push(lines([points], ink, 2), dots(points.slice(-1), ink, 7));
    parts.push(
      label([legendX, BOTTOM + 8 - 15 * (curves.length - i)], name, { ...STRONG, class: ink }),
    );
  }
  return frame(title, BOTTOM + 48, parts);
}

export function growth(): Picture {
  const scenes = [10, 100, 1000].map((nodes) => scenarioOf("growth", `crowd ${nodes} `));
  const runs = [...scenes, pushScenario(10_000, 2, 15)].map(roundsOf).map(untilAll);
  const curves = runs.map((rounds) => ({
    name: `${found(rounds[0]).states.length.toLocaleString("en")} nodes`,
    heights: rounds.map(shareOf),
  }));
  const ticks = [0, 0.5, 1].map((share): Tick => [share, `${100 * share}%`]);
  return {
    svg: plot("Share of the nodes that have the message", ticks, curves, RIGHT - 96),
    facts: [0.5, 1].map((share) => {
      return `after ${listed(runs.map((rounds) => roundOfShare(rounds, share)))} rounds`;
    }),
  };
}

/** A logarithmic scale that can also represent zero. */
function heightOf(nodes: number): number {
  return Math.log1p(nodes) / Math.log1p(400);
}

function missing(name: string, direction: string): Curve {
  const rounds = untilAll(roundsOf(scenarioOf("compare", `direction=${direction} `)));
  return { name, heights: rounds.map((one) => heightOf(countOf(one, "susceptible"))) };
}

export function pushAndPull(): Picture {
  const curves = [
    missing("push", "push"),
    missing("pull", "pull"),
    missing("push-pull", "pushPull"),
  ];
  const ticks = [0, 10, 100, 400].map((nodes): Tick => [heightOf(nodes), String(nodes)]);
  return {
    svg: plot("Nodes that still lack the update (log scale)", ticks, curves, LEFT + 4),
    facts: curves.map(({ name, heights }) => `${heights.length - 1} rounds with ${name}`),
  };
}
