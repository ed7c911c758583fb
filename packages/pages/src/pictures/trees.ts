/**
 * Pictures of Plumtree: nodes, their links, and the links that carry a message.
 * @module
 */
import type { CrowdLink, CrowdMoment, NodeState } from "@hearsay/lab/crowds";
import { countOf, reached } from "../playground/crowd-counts.ts";
import { payloadsBetween } from "../playground/crowd-tour.ts";
import { runCrowd } from "../playground/run-crowd.ts";
import { treePlaces } from "../playground/tree-places.ts";
import { found, roundsOf, scenarioOf, untilAll } from "./scenes.ts";
import {
  CENTRED,
  dots,
  element,
  frame,
  label,
  lines,
  MARGIN,
  RIGHT_ALIGNED,
  STRONG,
  WIDTH,
} from "./svg.ts";
import type { Picture, Point } from "./svg.ts";

function layOut(
  rounds: readonly CrowdMoment[],
  [left, top]: Point,
  [width, height]: Point,
): Point[] {
  return treePlaces(rounds).map(([x, y]) => [left + x * width, top + y * height]);
}

function endsOf(links: readonly CrowdLink[], places: readonly Point[]): Point[][] {
  return links.map(({ from, to }) => [found(places[from]), found(places[to])]);
}

function treeOf({ links = [] }: CrowdMoment): CrowdLink[] {
  return links.filter(({ isTree }) => isTree);
}

function nodesIn(
  { states }: CrowdMoment,
  places: readonly Point[],
  ...wanted: NodeState[]
): Point[] {
  return places.filter((_, node) => wanted.includes(found(states[node])));
}

/** Fades a hop in after the earlier hops. Without the animation, all hops are visible. */
function appearing(hop: number, parts: readonly string[]): string {
  const name = `hop${hop}`;
  const start = 8 + 11 * hop;
  const rules = `@keyframes ${name}{12%,${start}%{opacity:0}8%,${start + 5}%{opacity:1}}#${name}{animation:${name} 8s infinite}`;
  const style = `<style>@media(prefers-reduced-motion:no-preference){${rules}}</style>`;
  return (hop > 0 ? style : "") + element("g", { id: name }, parts.join(""));
}

export function spread(): Picture {
  const rounds = roundsOf("crowd 40 plumtree seed=7\npublish n1\nrun until over max 30 rounds");
  const [hops, end] = [untilAll(rounds), found(rounds.at(-1))];
  const places = layOut(rounds, [MARGIN + 6, 44], [226, 140]);
  const hopOf = (node: number): number =>
    hops.findIndex(({ states }) => states[node] === "infective");
  const layers = hops.map((moment, hop) => {
    const colour = found((["ink", "red", "amber", "green", "blue"] as const)[hop]);
    const links = treeOf(end).filter(({ from, to }) => Math.max(hopOf(from), hopOf(to)) === hop);
    const y = 78 + 24 * hop;
    return appearing(hop, [
      lines(endsOf(links, places), colour, 1.5),
      dots(nodesIn(moment, places, "infective"), colour, hop === 0 ? 13 : 8),
      label([276, y], hop === 0 ? "start" : `hop ${hop}`, { class: colour }),
      label([WIDTH - MARGIN, y], reached(moment), { ...RIGHT_ALIGNED, ...STRONG }),
    ]);
  });
  const fact = `${reached(end)} nodes in ${hops.length - 1} hops`;
  return {
    svg: frame(`One message reaches ${fact}`, 200, [
      lines(endsOf(found(end.links), places), "faint", 0.5),
      dots(places, "faint", 7),
      label([WIDTH - MARGIN, 54], "reached", RIGHT_ALIGNED),
      ...layers.toReversed(),
    ]),
    facts: [fact],
  };
}

export function tree(): Picture {
  const run = runCrowd(scenarioOf("tree"));
  const { moments, marks, endsAt } = run;
  const publications = marks.filter(({ text }) => text.startsWith("publish"));
  const startOf = (message: number): number => publications[message]?.round ?? endsAt + 1;
  const endOf = (message: number): CrowdMoment => found(moments[startOf(message + 1) - 1]);
  const copiesOf = (message: number): string =>
    `${payloadsBetween(run, startOf(message), endOf(message).round)} copies`;
  const broken = found(moments.slice(startOf(2)).find(({ messages }) => messages?.length === 0));
  const waiting = `${countOf(broken, "susceptible")} nodes wait`;
  const panels = [
    { name: `Flood: ${copiesOf(0)}`, moment: endOf(0), used: treeOf(found(moments[0])) },
    { name: `Tree: ${copiesOf(1)}`, moment: endOf(1) },
    { name: `Crash: ${waiting}`, moment: broken },
    { name: `Repaired: ${copiesOf(3)}`, moment: endOf(3) },
  ];
  const parts = panels.flatMap(({ name, moment, used = treeOf(moment) }, i) => {
    const [x, y] = [MARGIN + 174 * (i % 2), 50 + 152 * Math.floor(i / 2)];
    const places = layOut(moments, [x + 5, y + 15], [142, 108]);
    const waits = nodesIn(moment, places, "susceptible");
    return [
      label([x, y], `${i + 1}. ${name}`),
      lines(endsOf(found(moment.links), places), "faint", 0.6),
      lines(endsOf(used, places), "blue", 1.2),
      dots(nodesIn(moment, places, "infective", "removed"), "blue", 7),
      dots(waits, "amber", 9),
      dots(waits, "ground", 5),
      dots(places.slice(0, 1), "ink", 11),
      nodesIn(moment, places, "dead").map(cross).join(""),
    ];
  });
  return {
    svg: frame("Four messages among 24 nodes", 342, parts),
    facts: [copiesOf(0), copiesOf(1), waiting],
  };
}

function cross([x, y]: Point): string {
  return label([x, y + 6], "×", { ...CENTRED, ...STRONG, class: "red", "font-size": 20 });
}
