/**
 * Pictures of membership. Each node has a lane that shows its view of one member over time.
 * @module
 */
import type { MemberState } from "hearsay";
import { runCluster } from "../playground/run-cluster.ts";
import type { ClusterRun } from "../playground/run-cluster.ts";
import { found, scenarioOf } from "./scenes.ts";
import { CENTRED, element, frame, label, lines, MARGIN, WIDTH } from "./svg.ts";
import type { Colour, Picture } from "./svg.ts";

const MEMBER = "n4";
const [LEFT, RIGHT, TOP, LANE] = [38, WIDTH - MARGIN, 62, 24];
const INKS: Partial<Record<MemberState, Colour>> = {
  alive: "green",
  suspect: "amber",
  dead: "red",
};
/** The approximate width of a character. */
const CHARACTER = 6.5;

function timeOf({ marks }: ClusterRun, command: string): number {
  return found(marks.find(({ text }) => text.startsWith(command))).at;
}

/** @param events the times to mark, by their labels */
function lanes(run: ClusterRun, events: Readonly<Record<string, number>>): string {
  const xOf = (at: number): number => LEFT + (at / run.endsAt) * (RIGHT - LEFT);
  const observers = run.names.filter((name) => name !== MEMBER);
  const bottom = TOP + LANE * observers.length;
  const parts: string[] = [];
  for (const [text, at] of Object.entries(events)) {
    parts.push(label([xOf(at), TOP - 14], text, { ...CENTRED, class: "ink" }));
    parts.push(lines([[TOP - 9, bottom].map((y) => [xOf(at), y])], "ink", 1));
  }
  for (const [row, observer] of observers.entries()) {
    const y = TOP + LANE * row;
    const views = run.views.filter(({ node, about }) => node === observer && about === MEMBER);
    const changes = [{ at: 0, state: "alive" } as const, ...views].filter(
      ({ state }, i, all) => state !== all[i - 1]?.state,
    );
    parts.push(label([MARGIN, y + 14], observer));
    for (const [i, { at, state }] of changes.entries()) {
      const x = xOf(at);
      const width = xOf(changes[i + 1]?.at ?? run.endsAt) - x;
      parts.push(element("rect", { class: found(INKS[state]), x, y, width, height: 19, rx: 3 }));
      if (width < state.length * CHARACTER) continue;
      parts.push(label([x + width / 2, y + 14], state, { ...CENTRED, class: "ground" }));
    }
  }
  for (let at = 0; at < run.endsAt; at += 5000) {
    parts.push(label([xOf(at), bottom + 15], `${at / 1000} s`, CENTRED));
  }
  return frame(`What the other nodes believe about ${MEMBER}`, bottom + 28, parts);
}

/** The time from `since` until the last node sees the member in this state. */
function delayUntil(run: ClusterRun, wanted: MemberState, since: number): string {
  const last = run.views.findLast(({ about, state }) => about === MEMBER && state === wanted);
  return `${((found(last).at - since) / 1000).toFixed(1)} seconds`;
}

export function crash(): Picture {
  const [run] = runCluster(scenarioOf("crash"));
  const at = timeOf(run, "kill");
  return {
    svg: lanes(run, { [`${MEMBER} crashes`]: at }),
    facts: [`${delayUntil(run, "dead", at)} after the crash`],
  };
}

export function partition(): Picture {
  const [run] = runCluster(scenarioOf("cut"));
  const [begins, heals] = [timeOf(run, "partition"), timeOf(run, "repair")];
  return {
    svg: lanes(run, { partition: begins, healed: heals }),
    facts: [`for ${(heals - begins) / 1000} seconds`],
  };
}
