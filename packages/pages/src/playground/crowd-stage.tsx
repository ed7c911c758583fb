/**
 * The picture of a crowd in one round: a square for each node, or the tree along which messages
 * travel.
 * @module
 */
import type { CrowdMoment, CrowdProtocolName, NodeState } from "@hearsay/lab/crowds";
import { countOf, meanOf, rangeOf } from "./crowd-counts.ts";
import type { CrowdRun } from "./run-crowd.ts";
import { treePlaces } from "./tree-places.ts";

// All sizes are in pixels of the picture.
const WIDTH = 600;
/** Sizes in the picture of a tree. */
const [HEIGHT, MARGIN, NODE] = [524, 24, 17];
/** While playback is paused, a message is drawn at this fraction of its path. */
const REST = 0.4;

type Labels = readonly (readonly [state: NodeState, label: string])[];

/**
 * The labels of the node states for each protocol. A protocol without labels shows numbers instead.
 */
const LABELS: Partial<Record<CrowdProtocolName, Labels>> = {
  rumor: [
    ["susceptible", "without it"],
    ["infective", "spreading it"],
    ["removed", "have stopped"],
  ],
  "anti-entropy": [
    ["susceptible", "without it"],
    ["infective", "have it"],
  ],
  plumtree: [
    ["susceptible", "without it"],
    ["infective", "just got it"],
    ["removed", "have it"],
  ],
};
const MESSAGES = [
  ["gossip", "message"],
  ["announce", "announcement"],
  ["graft", "graft or prune"],
] as const;

export interface CrowdStageProps {
  readonly run: CrowdRun;
  readonly at: number;
  readonly chosen: string | undefined;
}

export function CrowdStage({ run, at, chosen }: CrowdStageProps) {
  const moment = run.moments[Math.floor(at)];
  if (moment === undefined) return null;
  return (
    <figure class={`crowd ${moment.protocol}`}>
      {moment.links === undefined ? (
        <Squares {...{ moment, chosen }} most={rangeOf(run.moments[0] ?? moment)[1]} />
      ) : (
        <Tree {...{ run, moment, chosen }} passed={at - Math.floor(at)} />
      )}
      <figcaption aria-live="polite">
        {moment.values === undefined ? <Legend moment={moment} /> : valuesText(moment)}
      </figcaption>
    </figure>
  );
}

function valuesText(moment: CrowdMoment): string {
  const [min, max] = rangeOf(moment).map((value) => value.toFixed(1));
  return `Values from ${min} to ${max}, on average ${meanOf(moment).toFixed(1)}`;
}

function Legend({ moment }: { moment: CrowdMoment }) {
  const labels = LABELS[moment.protocol] ?? [];
  const dead = countOf(moment, "dead");
  return (
    <ul>
      {labels.map(([state, text]) => (
        <li key={state}>
          <i class={state} aria-hidden="true" /> {countOf(moment, state)} {text}
        </li>
      ))}
      {dead > 0 && (
        <li>
          <i class="dead" aria-hidden="true" /> {dead} dead
        </li>
      )}
      {moment.protocol === "plumtree" &&
        MESSAGES.map(([type, text]) => (
          <li key={type}>
            <i class={type} aria-hidden="true" /> {text}
          </li>
        ))}
    </ul>
  );
}

interface SquaresProps {
  readonly moment: CrowdMoment;
  /** The largest initial value. */
  readonly most: number;
  readonly chosen: string | undefined;
}

function Squares({ moment, most, chosen }: SquaresProps) {
  const { states, values } = moment;
  const columns = Math.ceil(Math.sqrt(states.length));
  const step = WIDTH / columns;
  const rows = Math.ceil(states.length / columns);
  return (
    <svg class="stage" viewBox={`0 0 ${WIDTH} ${rows * step}`} aria-hidden="true">
      {states.map((state, node) => (
        <rect
          key={node}
          class={classOf(state, node, chosen)}
          data-node={nameOf(node)}
          x={(node % columns) * step + step * 0.08}
          y={Math.floor(node / columns) * step + step * 0.08}
          width={step * 0.84}
          height={step * 0.84}
          rx={step * 0.16}
          fill-opacity={values === undefined ? 1 : 0.06 + (0.94 * (values[node] ?? 0)) / most}
        />
      ))}
    </svg>
  );
}

interface TreeProps {
  readonly run: CrowdRun;
  readonly moment: CrowdMoment;
  /** The fraction of the round that has elapsed, from 0 to 1. */
  readonly passed: number;
  readonly chosen: string | undefined;
}

function Tree({ run, moment, passed, chosen }: TreeProps) {
  const { states, messages = [] } = moment;
  // Links of the tree are drawn above the others.
  const links = (moment.links ?? []).toSorted((a, b) => Number(a.isTree) - Number(b.isTree));
  const places = treePlaces(run.moments).map(
    ([x, y]) => [MARGIN + x * (WIDTH - 2 * MARGIN), MARGIN + y * (HEIGHT - 2 * MARGIN)] as const,
  );
  const way = REST + (1 - REST) * passed;
  const size = states.length > 40 ? NODE / 2 : NODE;
  return (
    <svg class="stage tree" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} aria-hidden="true">
      {links.map(({ from, to, isTree }) => {
        const [[x1, y1], [x2, y2]] = [places[from] ?? [0, 0], places[to] ?? [0, 0]];
        return (
          <path key={`${from} ${to}`} class={isTree ? "on" : ""} d={`M${x1} ${y1}L${x2} ${y2}`} />
        );
      })}
      {messages.map(({ from, to, type }, i) => {
        const [[x1, y1], [x2, y2]] = [places[from] ?? [0, 0], places[to] ?? [0, 0]];
        const [x, y] = [x1 + way * (x2 - x1), y1 + way * (y2 - y1)];
        return <circle key={i} class={type} cx={x} cy={y} r={type === "gossip" ? 7 : 4} />;
      })}
      {states.map((state, node) => {
        const [x, y] = places[node] ?? [0, 0];
        return (
          <g
            key={node}
            class={classOf(state, node, chosen)}
            data-node={nameOf(node)}
            transform={`translate(${x} ${y})`}
          >
            <circle r={size} />
            {size === NODE && <text dy="4.5">{nameOf(node)}</text>}
          </g>
        );
      })}
    </svg>
  );
}

function nameOf(node: number): string {
  return `n${node + 1}`;
}

function classOf(state: NodeState, node: number, chosen: string | undefined): string {
  return nameOf(node) === chosen ? `${state} chosen` : state;
}
