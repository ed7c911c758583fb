/**
 * Pictures that show a crowd of simulated nodes as a grid, with a dot for each node.
 * @module
 */
import type { CrowdMoment } from "@hearsay/lab/crowds";
import { countOf, reached } from "../playground/crowd-counts.ts";
import { found, listed, roundOfShare, roundsOf, scenarioOf } from "./scenes.ts";
import { CENTRED, dots, frame, label, MARGIN, STRONG } from "./svg.ts";
import type { Picture, Point } from "./svg.ts";

const PITCH = 5;

/**
 * Returns the positions of the nodes that have the message and of the nodes that lack it. The nodes
 * form a square whose top centre is `[x, y]`.
 */
function grid({ states }: CrowdMoment, [x, y]: Point): Record<"have" | "lack", Point[]> {
  const side = Math.sqrt(states.length);
  const left = x - ((side - 1) * PITCH) / 2;
  const places = states.map((_, node): Point => [
    left + (node % side) * PITCH,
    y + Math.floor(node / side) * PITCH,
  ]);
  return {
    have: places.filter((_, node) => states[node] !== "susceptible"),
    lack: places.filter((_, node) => states[node] === "susceptible"),
  };
}

export function fanout(): Picture {
  const columns = [1, 3, 5, 7].map((round, i) => ({ round, x: 112.5 + 69 * i }));
  const rows = [1, 2, 4].map((peers, i) => {
    return { peers, y: 62 + 78 * i, rounds: roundsOf(scenarioOf("fanout", `fanout=${peers}`)) };
  });
  const parts = columns.map(({ round, x }) => label([x, 50], `round ${round}`, CENTRED));
  for (const { peers, y, rounds } of rows) {
    parts.push(label([MARGIN, y + 27], `fanout ${peers}`));
    for (const { round, x } of columns) {
      const moment = found(rounds[round]);
      const { have, lack } = grid(moment, [x, y]);
      parts.push(dots(lack, "faint", 3), dots(have, "blue", 4.2));
      parts.push(label([x, y + 62], reached(moment), { ...CENTRED, class: "blue" }));
    }
  }
  return {
    svg: frame("How many of 100 nodes have the message", 294, parts),
    facts: [
      `${listed(rows.map(({ rounds }) => reached(found(rounds[3]))))} of 100 nodes`,
      `${listed(rows.map(({ rounds }) => roundOfShare(rounds, 1)))} rounds`,
    ],
  };
}

export function rumors(): Picture {
  const panels = [
    { name: "rumor, k = 1", scenario: scenarioOf("rumor", "k=1") },
    { name: "rumor, k = 3", scenario: scenarioOf("rumor", "k=3") },
    { name: "anti-entropy", scenario: scenarioOf("compare", "pushPull") },
  ].map(({ name, scenario }) => ({ name, end: found(roundsOf(scenario).at(-1)) }));
  const parts = panels.flatMap(({ name, end }, i) => {
    const x = 64.5 + 115 * i;
    const { have, lack } = grid(end, [x, 62]);
    const colour = lack.length > 0 ? "red" : "green";
    return [
      label([x, 50], name, CENTRED),
      dots(have, "blue", 2),
      dots(lack, "red", 4.6),
      label([x, 177], `${lack.length} missed`, { ...CENTRED, ...STRONG, class: colour }),
    ];
  });
  return {
    svg: frame("Which of 400 nodes never get the update", 192, parts),
    facts: panels.slice(0, 2).map(({ end }) => {
      const cost = (end.sent / end.states.length).toFixed(1);
      return `misses ${countOf(end, "susceptible")} nodes and costs ${cost} messages`;
    }),
  };
}
