/**
 * The chapters on membership: a crash, a pause, a cut network.
 * @module
 */
import type { Chapter, Frame } from "./chapter.ts";
import type { StoryRun, StoryView } from "./run-story.ts";

interface ClusterChapter {
  readonly id: string;
  readonly name: string;
  readonly story: string;
  frames(run: StoryRun): readonly Frame[];
}

const VICTIM = "n4";
/** Ms. The reader first sees some probes that succeed. */
const DOWN_AT = 2000;

/** Reports by other nodes that a node has this state, from a time on. */
function reportsOf(
  run: StoryRun,
  state: StoryView["state"],
  about = VICTIM,
  from = DOWN_AT,
): StoryView[] {
  return run.views.filter(
    (view) =>
      view.state === state && view.about === about && view.node !== about && view.at >= from,
  );
}

/** `n2, n3 and n5` */
function listed(names: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(names);
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

const crash: ClusterChapter = {
  id: "crash",
  name: "A crash",
  story: `cluster n1..n5 preset=local indirectChecks=3 seed=7 latency=20ms
run 2s
kill ${VICTIM}
run 10s`,
  frames: (run) => {
    const asks = run.packets.find(({ kind, at }) => kind === "indirectPing" && at > DOWN_AT);
    const suspected = reportsOf(run, "suspect");
    const dead = reportsOf(run, "dead");
    const first = suspected[0];
    const helpers = run.packets
      .filter(
        ({ kind, at, from }) => kind === "indirectPing" && at === asks?.at && from === asks?.from,
      )
      .map(({ to }) => to)
      .toSorted();
    return [
      {
        at: 1000,
        title: "How do five programs notice that one of them has crashed?",
        text: "Each circle is a node: a program on a machine of its own. No server watches them. Each node pings one other at a time, and waits for the answer. News travels inside these packets.",
      },
      {
        at: DOWN_AT + 10,
        title: `${VICTIM} crashes.`,
        text: "It cannot inform the others, so they still see it as alive. Each row of the table shows what one node thinks.",
      },
      {
        at: (asks?.at ?? 0) + 60,
        title: `${VICTIM} does not answer ${asks?.from}, so ${asks?.from} asks others to try.`,
        text: `Perhaps only one packet was lost, or only the path between these two is broken. So ${asks?.from} asks ${listed(helpers)} to ping ${VICTIM}, and tries TCP itself.`,
      },
      {
        at: (first?.at ?? 0) + 60,
        title: `${first?.node} suspects ${VICTIM}.`,
        text: `No node got an answer. But ${VICTIM} may only be slow, so it gets time to refute the suspicion, which spreads with the next pings.`,
      },
      {
        at: (dead[0]?.at ?? 0) + 10,
        title: `After ${seconds((dead[0]?.at ?? 0) - (first?.at ?? 0))} without an answer, ${dead[0]?.node} declares ${VICTIM} dead.`,
        text: "The more nodes confirm a suspicion with pings of their own, the shorter this time is.",
      },
      {
        at: (dead.at(-1)?.at ?? 0) + 10,
        title: `All ${dead.length} others know it, ${seconds((dead.at(-1)?.at ?? 0) - DOWN_AT)} after the crash.`,
        text: "Each node that receives news passes it on a few times. That is gossip: the news reaches all nodes soon, and none of them has much to do.",
      },
    ];
  },
};

const pause: ClusterChapter = {
  id: "pause",
  name: "A pause",
  story: `cluster n1..n5 preset=local indirectChecks=3 seed=7 latency=20ms
run 2s
pause ${VICTIM}
run 3500ms
resume ${VICTIM}
run 6s`,
  frames: (run) => {
    const suspected = reportsOf(run, "suspect");
    const refuted = run.views.find(
      ({ node, about, state, at }) =>
        node === VICTIM && about === VICTIM && state === "alive" && at > DOWN_AT,
    );
    const alive = reportsOf(run, "alive");
    return [
      {
        at: DOWN_AT + 10,
        title: `${VICTIM} pauses.`,
        text: "Its process exists, but does nothing. The reason may be a long garbage collection, an overloaded machine, or a laptop that sleeps.",
      },
      {
        at: (suspected[0]?.at ?? 0) + 60,
        title: `${suspected[0]?.node} suspects ${VICTIM}, as after a crash.`,
        text: "From outside, a paused node and a dead one look the same.",
      },
      {
        // The news has not reached the others yet.
        at: (refuted?.at ?? 5500) + 5,
        title: `${VICTIM} continues, receives the suspicion, and refutes it.`,
        text: "It raises its incarnation number. Only the node itself may do that, so the others will see that this news is newer than the suspicion.",
      },
      {
        at: (alive.at(-1)?.at ?? run.endsAt) + 10,
        title: `All nodes see ${VICTIM} as alive again.`,
        text: "No node declared it dead. Without the time to refute, the cluster would lose a member at each short pause.",
      },
    ];
  },
};

const cut: ClusterChapter = {
  id: "cut",
  name: "A cut network",
  story: `cluster n1..n5 preset=local indirectChecks=3 seed=7 latency=20ms
run 2s
partition n1..n3 | n4 n5
run 15s
repair
run until agreed max 60s
run 1s`,
  frames: (run) => {
    const repaired = run.marks.find(({ text }) => text === "repair")?.at ?? 0;
    const dead = run.views.filter(({ state, at }) => state === "dead" && at > DOWN_AT);
    const back = run.views.findLast(({ state, at }) => state === "alive" && at > repaired);
    return [
      {
        at: DOWN_AT + 200,
        title: "The network breaks: n1 to n3 cannot reach n4 and n5.",
        text: "Packets from one side to the other are lost. The nodes on both sides continue to work.",
      },
      {
        at: (dead.at(-1)?.at ?? 0) + 10,
        title: "Each side has declared the other dead.",
        text: "Both are right, as far as they can see. There is no majority and no leader: hearsay shows which nodes can be reached, not which side may act.",
      },
      {
        at: repaired + 300,
        title: "The network works again.",
        text: "Nodes still try to reach dead members now and then. One answer is enough.",
      },
      {
        at: (back?.at ?? 0) + 10,
        title: `${seconds((back?.at ?? 0) - repaired)} later, all five are one cluster.`,
        text: "The two sides exchange their lists of members. Each node refutes its own death, and this news spreads.",
      },
    ];
  },
};

export const CLUSTER_CHAPTERS: readonly Chapter[] = [crash, pause, cut].map(
  ({ id, name, story, frames }) => ({
    id,
    name,
    choices: [{ name, story }],
    frames: (run) => (run.type === "cluster" ? frames(run) : []),
    outcome: () => "",
  }),
);
