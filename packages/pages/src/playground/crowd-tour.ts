/**
 * The chapters on crowds: fanout, cluster size, a rumor, comparisons, a tree for messages, an
 * average.
 * @module
 */
import type { CrowdMoment } from "@hearsay/lab/crowds";
import type { Chapter, Choice, Frame } from "./chapter.ts";
import { countOf, meanOf, rangeOf, reached } from "./crowd-counts.ts";
import type { CrowdRun } from "./run-crowd.ts";

interface CrowdChapter {
  readonly id: string;
  readonly name: string;
  readonly choices: readonly Choice[];
  frames(run: CrowdRun): readonly Frame[];
  outcome(run: CrowdRun): string;
}

/** Returns how many nodes have the update in this round, such as `280 of 400`. */
function reachedAt({ moments }: CrowdRun, round: number): string {
  const moment = moments[round];
  return moment === undefined ? "" : `${reached(moment)} of ${moment.states.length}`;
}

function last({ moments }: CrowdRun): CrowdMoment {
  const moment = moments.at(-1);
  if (moment === undefined) throw new Error("BUG: a run without a moment");
  return moment;
}

/** The first round from `since` on for which `holds` is true, or the last round. */
function firstRound(
  run: CrowdRun,
  holds: (moment: CrowdMoment) => boolean,
  since: number = 0,
): number {
  return run.moments.find((moment) => moment.round >= since && holds(moment))?.round ?? run.endsAt;
}

function roundsText(rounds: number): string {
  return rounds === 1 ? "1 round" : `${rounds} rounds`;
}

/** Returns the average number of messages that a node has sent. */
function load(run: CrowdRun): string {
  const { sent, states } = last(run);
  return (sent / states.length).toFixed(1);
}

/** Returns the first round after which this fraction of the nodes has the update. */
function roundsToReach(run: CrowdRun, share: number): number {
  return firstRound(run, (moment) => reached(moment) >= share * moment.states.length);
}

/** The simplest gossip: nodes push a message, and never lose interest. */
export function pushScenario(nodes: number, fanout: number, rounds: number): string {
  return `crowd ${nodes} rumor fanout=${fanout} k=Infinity seed=7\npublish n1\nrun ${rounds} rounds`;
}

const fanout: CrowdChapter = {
  id: "fanout",
  name: "Fanout",
  choices: [1, 2, 4].map((peers) => ({
    name: `fanout ${peers}`,
    scenario: pushScenario(100, peers, 20),
  })),
  frames: (run) => [
    {
      at: 0,
      title: `${last(run).states.length} nodes. One of them has a message.`,
      text: "Each square is a node. In every round, each node that has the message sends it to random peers. The number of these peers is the fanout.",
    },
    {
      at: 3,
      title: `After 3 rounds, ${reachedAt(run, 3)} nodes have it.`,
      text: "Every receiver becomes a sender. At first, a round doubles their number with a fanout of 1, and triples it with a fanout of 2.",
    },
    {
      at: roundsToReach(run, 1),
      title: `All nodes have it after ${roundsToReach(run, 1)} rounds.`,
      text: "A larger fanout needs fewer rounds, but each round costs more packets. Near the end, most packets go to nodes that already have the message.",
    },
  ],
  outcome: (run) => `${roundsToReach(run, 1)} rounds until all have it`,
};

const growth: CrowdChapter = {
  id: "growth",
  name: "Growth",
  choices: [1000, 100, 10].map((nodes) => ({
    name: `${nodes} nodes`,
    scenario: pushScenario(nodes, 2, 15),
  })),
  frames: (run) => {
    const [half, all] = [roundsToReach(run, 0.5), roundsToReach(run, 1)];
    return [
      {
        at: 0,
        title: `How long does a message take to reach ${last(run).states.length} nodes?`,
        text: "In every round, each node that has the message sends it to two random peers, regardless of the size of the cluster.",
      },
      {
        at: half,
        title: `After ${half} rounds, ${reachedAt(run, half)} nodes have it.`,
        text: "While few nodes have the message, their number nearly triples in every round.",
      },
      {
        at: all,
        title: `All nodes have it after ${all} rounds.`,
        text: "Ten times as many nodes need only a few more rounds: the time grows with the logarithm of the cluster's size.",
      },
    ];
  },
  outcome: fanout.outcome,
};

const rumor: CrowdChapter = {
  id: "rumor",
  name: "A rumor",
  choices: [1, 2, 3, 4, 5].map((k) => ({
    name: `loses interest after ${k} useless ${k === 1 ? "contact" : "contacts"}`,
    scenario: `crowd 400 rumor k=${k} seed=7\npublish n1\nrun until over max 100 rounds`,
  })),
  frames: (run) => {
    const half = roundsToReach(run, 0.5);
    const end = last(run);
    const missed = countOf(end, "susceptible");
    return [
      {
        at: 0,
        title: `${end.states.length} nodes. One of them has a rumor.`,
        text: "Each square is a node. In every round, each node that spreads the rumor sends it to a random other node.",
      },
      {
        at: half,
        title: `After ${half} rounds, ${reachedAt(run, half)} nodes have it.`,
        text: "The number of nodes that spread the rumor nearly doubles in every round, so ten times as many nodes need only a few more rounds.",
      },
      {
        at: run.endsAt,
        title: `The rumor has died out, and ${missed} nodes never received it.`,
        text: "A node stops when several peers in a row already had the rumor. If nodes stop later, fewer nodes miss the rumor, but each node sends more messages. No setting is certain to reach every node.",
      },
    ];
  },
  outcome: (run) => `${countOf(last(run), "susceptible")} missed, ${load(run)} messages per node`,
};

const DIRECTIONS = [
  ["push", "push: send what the other node lacks"],
  ["pull", "pull: fetch what this node lacks"],
  ["pushPull", "both"],
] as const;

const compare: CrowdChapter = {
  id: "compare",
  name: "Push and pull",
  choices: DIRECTIONS.map(([direction, name]) => ({
    name,
    scenario: `crowd 400 anti-entropy direction=${direction} seed=7\npublish n1\nrun until over max 100 rounds`,
  })),
  frames: (run) => {
    const half = roundsToReach(run, 0.5);
    const nearly = roundsToReach(run, 0.9);
    return [
      {
        at: 0,
        title: "Nodes compare their data, so that no node misses a change.",
        text: "In every round, each node compares its data with one random node, and repairs the differences. This is called anti-entropy. Unlike a rumor it never stops, so it reaches every node.",
      },
      {
        at: half,
        title: `After ${half} rounds, ${reachedAt(run, half)} nodes have the change.`,
        text: "Push is fast at the beginning, because the few nodes that have the change send it immediately. With pull, another node must happen to ask one of those nodes.",
      },
      {
        at: run.endsAt,
        title: `The last 10 % of the nodes take ${roundsText(run.endsAt - nearly)} more.`,
        text: "At the end, pull is faster: a node that lacks the change asks for it, and nearly every node can answer. With push, the node waits until another node chooses it. Push and pull together are fast throughout, so hearsay uses both.",
      },
    ];
  },
  outcome: ({ endsAt }) => `${endsAt} rounds until all have it`,
};

/**
 * The size was chosen by eye: the tree has several levels, and its links are still distinguishable.
 */
const TREE_NODES = 24;

const tree: CrowdChapter = {
  id: "tree",
  name: "A tree",
  choices: [
    {
      name: "Plumtree",
      scenario: [
        `crowd ${TREE_NODES} plumtree seed=7`,
        "publish n1",
        "run until over max 30 rounds",
        "publish n1",
        "run until over max 30 rounds",
        "kill n5",
        "publish n1",
        "run until over max 30 rounds",
        "publish n1",
        "run until over max 30 rounds",
      ].join("\n"),
    },
  ],
  frames: (run) => {
    const published = run.marks.filter(({ text }) => text.startsWith("publish"));
    const [, second = 0, third = 0, fourth = 0] = published.map(({ round }) => round);
    const copiesAt = (round: number): number => payloadsBetween(run, 0, round);
    const first = copiesAt(second - 1);
    const cut = firstRound(run, ({ messages = [] }) => messages.length === 0, third + 1);
    const grafts = firstRound(
      run,
      ({ messages = [] }) => messages.some(({ type }) => type === "graft"),
      third,
    );
    return [
      {
        at: 0,
        title: "n1 publishes a message. It goes out on all links.",
        text: `Each of the ${TREE_NODES} nodes has links to 4 other nodes. A node that receives the message for the first time forwards it.`,
      },
      {
        at: second - 1,
        title: `All nodes have the message, but ${first} copies were sent where ${TREE_NODES - 1} would be enough.`,
        text: "A node that receives a duplicate answers with a prune. From then on, that link carries only short announcements. The remaining links form a tree.",
      },
      {
        at: third - 1,
        title: `The second message needs ${payloadsBetween(run, second, third - 1)} copies, one for each other node.`,
        text: "The message travels along the tree. The thin links only announce it, in case the tree breaks.",
      },
      {
        at: cut,
        title: "n5 crashes, and the nodes behind it miss the third message.",
        text: "But those nodes have received announcements of the message on their other links. They wait a moment, because the message may only be late.",
      },
      {
        at: grafts,
        title: "A node without the message requests it from a neighbour.",
        text: "This is called a graft. The neighbour sends the message, and from now on their link belongs to the tree.",
      },
      {
        at: run.endsAt,
        title: "The tree is repaired.",
        text: `The next message needs ${payloadsBetween(run, fourth, run.endsAt)} copies, again one for each other node. No node knows the whole tree: each knows only its own links.`,
      },
    ];
  },
  outcome: () => "",
};

/** Returns the number of payload copies that were sent in these rounds. */
export function payloadsBetween({ moments }: CrowdRun, from: number, to: number): number {
  return moments
    .slice(from, to + 1)
    .flatMap(({ messages = [] }) => messages.filter(({ type }) => type === "gossip")).length;
}

const average: CrowdChapter = {
  id: "average",
  name: "An average",
  choices: [
    { name: "no message is lost", scenario: "crowd 400 average seed=7\nrun 20 rounds" },
    {
      name: "20 % of messages are lost",
      scenario: "crowd 400 average loss=20% seed=7\nrun 20 rounds",
    },
  ],
  frames: (run) => {
    const size = last(run).states.length;
    const [min, max] = rangeOf(run.moments[5] ?? last(run));
    return [
      {
        at: 0,
        title: `Each node has a number, from 1 to ${size}. What is their average?`,
        text: "The stronger the colour of a square, the larger its number. No node collects the numbers. In every round, each node contacts a random node, and both take the mean of their two numbers.",
      },
      {
        at: Math.min(5, run.endsAt),
        title: `After 5 rounds the numbers are between ${min.toFixed(0)} and ${max.toFixed(0)}.`,
        text: "An exchange changes both numbers, but not their sum, so the average stays the same while the differences shrink.",
      },
      {
        at: run.endsAt,
        title: `After ${run.endsAt} rounds every node has the average: ${meanOf(last(run)).toFixed(1)}.`,
        text: "The variance shrinks to less than a third in every round, regardless of the number of nodes. If an answer is lost, only one of the two nodes changes its number, and the result is slightly off.",
      },
    ];
  },
  outcome: (run) => `${meanOf(last(run)).toFixed(2)} after ${run.endsAt} rounds`,
};

export const CROWD_CHAPTERS: readonly Chapter[] = [
  fanout,
  growth,
  rumor,
  compare,
  tree,
  average,
].map(({ id, name, choices, frames, outcome }) => ({
  id,
  name,
  choices,
  frames: (run) => (run.type === "crowd" ? frames(run) : []),
  outcome: (run) => (run.type === "crowd" ? outcome(run) : ""),
}));
