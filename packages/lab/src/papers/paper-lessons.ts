/**
 * The lessons of each paper. A lesson consists of a one-sentence finding, its explanation, and the
 * figures that show it.
 * @module
 */
import { AVERAGING } from "../experiments/aggregation/averaging.ts";
import type { CurveSpec } from "../experiments/experiment.ts";
import type { PaperFigure, ValuePlace } from "./paper-figures.ts";

export interface PaperLesson {
  /** The main finding, in one sentence. */
  readonly title: string;
  readonly text: string;
  readonly figures: readonly PaperFigure[];
}

/** Maps each item to the case value that is plotted for it. */
function each<T>(items: readonly T[], place: (item: T) => ValuePlace): readonly ValuePlace[] {
  return items.map((item) => place(item));
}

/** Each list of numbers in this file must match the variants of the cases that its figure shows. */
const SIZES = [16, 56, 128] as const;
const GROUPS = [16, 28, 56, 100] as const;
const LOSSES = [2, 10, 20] as const;

const SWIM: readonly PaperLesson[] = [
  {
    title: "Neither the load on a member nor the time to detect a crash grows with the cluster.",
    text: "Each member pings one other member per period, regardless of the size of the cluster, so some member notices a crash within a period or two. If a ping gets no answer, the member asks k other members to try. Each of them makes it less likely that packet loss hides a healthy member.",
    figures: [
      {
        kind: "values",
        title: "Messages that a member sends",
        xLabel: "members",
        yLabel: "in a period",
        x: SIZES.map(String),
        lines: {
          hearsay: each(SIZES, (n) => ["S4", `messages sent per period, n = ${n}`]),
        },
      },
      {
        kind: "values",
        title: "Until a crash is noticed",
        xLabel: "members",
        yLabel: "periods until the first suspicion",
        x: GROUPS.map(String),
        lines: {
          "members probe at random times": each(GROUPS, (n) => [
            "S2",
            `crash to the first suspicion, T', n = ${n}`,
          ]),
          "all probe at the same moments": each(GROUPS, (n) => [
            "S2b",
            `crash to the first suspicion, T', n = ${n}`,
          ]),
        },
      },
      {
        kind: "values",
        title: "Healthy members that seem silent",
        xLabel: "packets lost, %",
        yLabel: "share of probes",
        scale: "log",
        x: LOSSES.map(String),
        lines: Object.fromEntries(
          ([0, 1, 3] as const).map((k) => [
            k === 0 ? "no helpers" : `k = ${k}`,
            each(LOSSES, (loss) => ["S5", `loss ${loss} %, k = ${k}`]),
          ]),
        ),
      },
      {
        kind: "values",
        title: "Until all members have an update",
        xLabel: "members",
        yLabel: "periods",
        x: ["16", "56", "100"],
        lines: {
          hearsay: each([16, 56, 100], (n) => [
            "S6",
            `periods until all members have it, n = ${n}`,
          ]),
        },
      },
    ],
  },
];

const DEAD: CurveSpec = {
  kind: "curve",
  title: "Members that have declared a crashed node dead",
  x: "afterMs",
  y: "dead",
  stays: true,
};
const PARTS = ["LHA-Probe", "Buddy", "LHA-Suspicion", "Lifeguard"] as const;

const LIFEGUARD: readonly PaperLesson[] = [
  {
    title: "A member that may be slow itself waits before it accuses others.",
    text: "A suspicion starts with a long timeout, and each member that confirms the suspicion shortens it. Nobody confirms the suspicions of a member that is slow or cut off, so the accused members have time to refute them. Real crashes are confirmed quickly.",
    figures: [
      {
        kind: "values",
        title: "How long a suspicion lasts",
        xLabel: "confirmations",
        yLabel: "s",
        x: ["0", "1", "2", "3"],
        lines: { hearsay: each([0, 1, 2, 3], (c) => ["L1", `c = ${c}, s`]) },
      },
      {
        kind: "values",
        title: "Healthy members declared dead",
        xLabel: "part of Lifeguard",
        yLabel: "% of what SWIM alone declares dead",
        x: PARTS,
        bars: true,
        lines: { hearsay: each(PARTS, (part) => ["L4", `${part}, %`]) },
      },
      {
        kind: "curve",
        spec: DEAD,
        yLabel: "share",
        lines: Object.fromEntries(
          ["SWIM", "Lifeguard", "Lifeguard, α = 4", "Lifeguard, α = 2"].map((variant) => [
            variant,
            { of: "L2", variant },
          ]),
        ),
      },
    ],
  },
];

const REACHED: CurveSpec = {
  kind: "curve",
  title: "Survivors that each broadcast reaches",
  x: "broadcast",
  y: "reached",
};

const HYPARVIEW: readonly PaperLesson[] = [
  {
    title: "Five links per node are enough, even after most nodes have crashed.",
    text: "In addition to its links, a node keeps a passive view of other nodes. When neighbours crash, the node connects to peers from that view, so broadcasts reach nearly all survivors again after one or two cycles.",
    figures: [
      {
        kind: "values",
        title: "Broadcasts after a mass crash",
        xLabel: "nodes crashed, %",
        yLabel: "share of survivors reached",
        x: ["50", "80", "90", "95"],
        lines: {
          hearsay: each([50, 80, 90, 95], (share) => ["H2", `mean reliability, ${share} % dead`]),
        },
      },
      {
        kind: "curve",
        spec: REACHED,
        yLabel: "share; links to the dead break after the first broadcast",
        lines: Object.fromEntries(
          [50, 70, 80].map((share) => [`${share} % crashed`, { of: "H3", variant: `${share} %` }]),
        ),
      },
    ],
  },
];

const CRASHED = [10, 30, 50, 60, 70, 80] as const;

const PLUMTREE: readonly PaperLesson[] = [
  {
    title: "A message needs only one copy per node.",
    text: "The first message floods all links. Links that deliver a duplicate are pruned, and the remaining links form a tree. The pruned links carry announcements. A node that sees an announcement but does not receive the message requests it, which repairs the tree.",
    figures: [
      {
        kind: "values",
        title: "Broadcasts after a mass crash",
        xLabel: "nodes crashed, %",
        yLabel: "share of survivors reached",
        x: CRASHED.map(String),
        lines: {
          "the first, before neighbours notice": each(CRASHED, (share) => [
            "P6",
            `reliability, ${share} % crashed`,
          ]),
          "the next, one cycle later": each(CRASHED, (share) => [
            "P7",
            `reliability, ${share} % crashed`,
          ]),
        },
      },
      { kind: "tree", title: "The tree of one publisher", of: "P2" },
    ],
  },
];

const SAMPLING: readonly PaperLesson[] = [
  {
    title: "Dropping the oldest entries first removes dead nodes fastest.",
    text: "Nodes exchange parts of their lists of peers. Only a live node puts fresh entries for itself into circulation, so the entries of dead nodes grow old. Healer drops the oldest entries. Swapper keeps the entries that it receives, which spreads entries more evenly but keeps dead nodes for longer.",
    figures: [
      {
        kind: "curve",
        spec: {
          kind: "curve",
          title: "After half of the nodes have crashed",
          x: "cycle",
          y: "dead",
        },
        yLabel: "dead entries in a list of 30",
        lines: Object.fromEntries(
          ["healer", "cyclon", "swapper", "blind"].map((variant) => [
            variant,
            { of: "G7", variant },
          ]),
        ),
      },
    ],
  },
];

const STATES: CurveSpec = {
  kind: "curve",
  title: "A rumor among 1,000 nodes",
  x: "cycle",
  y: "susceptible",
  stays: true,
};
const KS = [1, 2, 3, 4, 5] as const;

const DEMERS: readonly PaperLesson[] = [
  {
    title: "A rumor dies out before all nodes have it.",
    text: "A rumor spreads quickly, but most nodes soon contact peers that already have it, and lose interest. The more useless contacts (k) a node accepts before it stops, the fewer nodes are missed, and the more messages are sent.",
    figures: [
      {
        kind: "curve",
        spec: STATES,
        yLabel: "share of nodes, k = 1",
        colours: [0, 1, 5],
        lines: {
          "without it": { of: "D1.1" },
          "spreading it": { of: "D1.1", measure: "infective" },
          "have stopped": { of: "D1.1", measure: "removed" },
        },
      },
      {
        kind: "values",
        title: "Nodes that never get it",
        xLabel: "k",
        yLabel: "share",
        scale: "log",
        x: KS.map(String),
        lines: {
          "push, counts useless contacts": each(KS, (k) => [`D1.${k}`, "residue"]),
          "push, stops by chance": each(KS, (k) => [`D2.${k}`, "residue"]),
          "pull, counts useless contacts": each([1, 2, 3], (k) => [`D3.${k}`, "residue"]),
        },
      },
    ],
  },
  {
    title: "Push is fast at the beginning, pull at the end.",
    text: "With push, the last nodes wait until another node chooses them. With pull, a node that lacks a change asks for it, and nearly every node can answer. Push and pull together take half as long as push.",
    figures: [
      {
        kind: "curve",
        spec: { ...STATES, title: "Nodes without a change", scale: "log" },
        yLabel: "share",
        lines: {
          push: { of: "D7.push" },
          pull: { of: "D7.pull" },
          both: { of: "D7.both" },
        },
      },
    ],
  },
];

const CONVERGENCE = AVERAGING.plots?.find((plot) => plot.kind === "curve") as CurveSpec;
const FAILURES = [0, 0.2, 0.4, 0.6, 0.8] as const;

const AGGREGATION: readonly PaperLesson[] = [
  {
    title: "The nodes converge to the average at the same rate, regardless of their number.",
    text: "Each exchange makes two values equal and preserves their sum, so the variance falls by the same factor in every cycle. The factor depends on how the pairs are chosen, and on how many exchanges fail.",
    figures: [
      {
        kind: "curve",
        spec: { ...CONVERGENCE, title: "Variance between the nodes" },
        yLabel: "relative to the initial variance",
        lines: {
          "perfect matchings": { of: "A1", variant: "pm" },
          "each node once": { of: "A1", variant: "each" },
          "random pairs": { of: "A1", variant: "rand" },
        },
      },
      {
        kind: "values",
        title: "What is left of the variance after a cycle",
        xLabel: "exchanges that fail",
        yLabel: "factor",
        x: FAILURES.map((share) => `${Math.round(100 * share)} %`),
        lines: { hearsay: each(FAILURES, (share) => ["A5", `factor, P = ${share}`]) },
      },
    ],
  },
];

const PHIS = [1, 2, 3, 5, 8, 10, 12] as const;
const DIFFERING = [1, 10, 100, 1000] as const;

const STATE: readonly PaperLesson[] = [
  {
    title: "A silence is judged by how regular the node's heartbeats have been.",
    text: "φ is the negative decimal logarithm of the probability that a live node is silent for that long, so φ = 3 is wrong once in 1,000 times. If heartbeats arrive regularly, a short silence is enough.",
    figures: [
      {
        kind: "values",
        title: "Silence until φ has a value",
        xLabel: "φ",
        yLabel: "ms, with a heartbeat every 1000 ± 100 ms",
        x: PHIS.map(String),
        lines: { hearsay: each(PHIS, (phi) => ["PH1", `φ = ${phi} after, ms`]) },
      },
    ],
  },
  {
    title: "Two replicas find their differences without sending all their data.",
    text: "The replicas compare checksums of key ranges, and split only the ranges that differ. The more keys differ, the more of these steps the differences share.",
    figures: [
      {
        kind: "values",
        title: "Checksums sent for each difference",
        xLabel: "keys that differ",
        yLabel: "checksums",
        x: DIFFERING.map(String),
        lines: Object.fromEntries(
          (
            [
              ["ranges in 16 parts", "R4"],
              ["ranges in 2 parts", "R4.2"],
              ["Merkle tree, 2 children", "R5"],
              ["Merkle tree, 16 children", "R5.16"],
            ] as const
          ).map(([name, id]) => [
            name,
            each(DIFFERING, (count) => [id, `sums per difference, ${count} differ`]),
          ]),
        ),
      },
    ],
  },
];

const FANOUTS = [6, 7, 8, 9, 10] as const;

const LAWS: readonly PaperLesson[] = [
  {
    title: "A small change of the fanout decides whether a message reaches all nodes.",
    text: "Each node forwards a message once, to f peers. With f = 6, some nodes are nearly always missed; with f = 10, almost never. The threshold is near the logarithm of the number of nodes.",
    figures: [
      {
        kind: "values",
        title: "Messages that reach all 1,000 nodes",
        xLabel: "peers that a node sends to, f",
        yLabel: "share",
        x: FANOUTS.map(String),
        lines: { hearsay: each(FANOUTS, (f) => [`R8.${f}`, "share of runs which reach all"]) },
      },
    ],
  },
];

/** The lessons, keyed by the paper names that `hearsay papers` accepts. */
export const PAPER_LESSONS = {
  swim: SWIM,
  lifeguard: LIFEGUARD,
  hyparview: HYPARVIEW,
  plumtree: PLUMTREE,
  sampling: SAMPLING,
  demers: DEMERS,
  aggregation: AGGREGATION,
  state: STATE,
  laws: LAWS,
} as const satisfies Readonly<Record<string, readonly PaperLesson[]>>;
