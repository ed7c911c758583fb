/**
 * The chapters on membership: a crash, a lost host, a pause, a partition, a flapping member.
 * @module
 */
import type { Chapter, Frame } from "./chapter.ts";
import { loseHost } from "./lost-host.ts";
import type { ClusterRun, ScenarioView } from "./run-cluster.ts";

interface ClusterChapter {
  readonly id: string;
  readonly name: string;
  readonly scenario: string;
  frames(run: ClusterRun): readonly Frame[];
}

const VICTIM = "n4";
/**
 * The time of the fault, in milliseconds. The delay lets the reader first see some successful
 * probes.
 */
const DOWN_AT = 2000;

/**
 * Returns the reports, from time `from` onwards, in which other nodes see the node `about` in this
 * state.
 */
function reportsOf(
  run: ClusterRun,
  state: ScenarioView["state"],
  about = VICTIM,
  from = DOWN_AT,
): ScenarioView[] {
  return run.views.filter(
    (view) =>
      view.state === state && view.about === about && view.node !== about && view.at >= from,
  );
}

/** Formats a list such as `n2, n3 and n5`. */
function listed(names: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(names);
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

const crash: ClusterChapter = {
  id: "crash",
  name: "A crash",
  scenario: `cluster n1..n5 preset=local indirectChecks=3 seed=7 latency=20ms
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
        text: "Each circle is a node: a program on its own machine. No server watches the nodes. Each node pings one other node at a time, and waits for the answer. Membership updates travel inside these packets.",
      },
      {
        at: DOWN_AT + 10,
        title: `${VICTIM} crashes.`,
        text: "The crashed node cannot inform the others, so they still see it as alive. Each row of the table shows the view of one node. In this chapter, the nodes rely on pings alone.",
      },
      {
        at: (asks?.at ?? 0) + 60,
        title: `${VICTIM} does not answer ${asks?.from}, so ${asks?.from} asks others to try.`,
        text: `Perhaps only one packet was lost, or only the path between these two nodes is broken. So ${asks?.from} asks ${listed(helpers)} to ping ${VICTIM}, and also tries TCP.`,
      },
      {
        at: (first?.at ?? 0) + 60,
        title: `${first?.node} suspects ${VICTIM}.`,
        text: `No node got an answer. But ${VICTIM} may only be slow, so it gets time to refute the suspicion, which spreads with the next pings.`,
      },
      {
        at: (dead[0]?.at ?? 0) + 10,
        title: `After ${seconds((dead[0]?.at ?? 0) - (first?.at ?? 0))} without an answer, ${dead[0]?.node} declares ${VICTIM} dead.`,
        text: "The more nodes confirm a suspicion with their own pings, the shorter this timeout is.",
      },
      {
        at: (dead.at(-1)?.at ?? 0) + 10,
        title: `All ${dead.length} other nodes know, ${seconds((dead.at(-1)?.at ?? 0) - DOWN_AT)} after the crash.`,
        text: "Each node that receives an update forwards it a few times. That is gossip: the update soon reaches all nodes, and no node has much work to do.",
      },
    ];
  },
};

const CRASHED = "n2";
const LOST = "n5";

const host: ClusterChapter = {
  id: "host",
  name: "A lost host",
  scenario: `cluster n1..n6 preset=local indirectChecks=3 seed=7 latency=20ms watches=true
run 2s
kill ${CRASHED}
${loseHost(LOST)}
run 8s`,
  frames: (run) => {
    const asks = run.packets.find(({ kind }) => kind === "witnessRequest");
    const crashKnownAt = reportsOf(run, "dead", CRASHED).at(-1)?.at ?? 0;
    const [suspected] = reportsOf(run, "suspect", LOST);
    const lossKnownAt = reportsOf(run, "dead", LOST).at(-1)?.at ?? 0;
    return [
      {
        at: 1000,
        title: "Pings take seconds to find a crash. The operating system knows at once.",
        text: "By default, each hearsay node also keeps an idle TCP connection to two other nodes. Such a connection is called a watch.",
      },
      {
        at: DOWN_AT + 10,
        title: `The process of ${CRASHED} crashes, and ${LOST} loses its whole host.`,
        text: `The kernel of ${CRASHED} still runs, and closes the connections of the process. The host of ${LOST} has lost power, and sends nothing.`,
      },
      {
        at: (asks?.at ?? 0) + 60,
        title: `${asks?.from} sees its watch on ${CRASHED} end, and asks for witnesses.`,
        text: `One node's view is not enough, because a firewall could mislead that node. So other nodes also ping ${CRASHED} and connect to it. Their connections are refused.`,
      },
      {
        at: crashKnownAt + 10,
        title: `After ${seconds(crashKnownAt - DOWN_AT)}, all nodes know that ${CRASHED} has crashed.`,
        text: `Each node forwards the verdict immediately. But no watch on ${LOST} has ended, so all nodes still see ${LOST} as alive.`,
      },
      {
        at: (suspected?.at ?? 0) + 60,
        title: `${LOST} answers no pings, so ${suspected?.node} suspects it.`,
        text: "A lost host looks the same as a short outage of the network, so the node gets the whole time to refute the suspicion.",
      },
      {
        at: lossKnownAt + 10,
        title: `The lost host took ${seconds(lossKnownAt - DOWN_AT)} to detect, and the crash ${seconds(crashKnownAt - DOWN_AT)}.`,
        text: `Select a cell in the columns of ${CRASHED} and ${LOST} to compare the reasons.`,
      },
    ];
  },
};

const pause: ClusterChapter = {
  id: "pause",
  name: "A pause",
  scenario: `cluster n1..n5 preset=local indirectChecks=3 seed=7 latency=20ms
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
        text: "The process exists, but does not run. The cause may be a long garbage collection, an overloaded machine, or a sleeping laptop.",
      },
      {
        at: (suspected[0]?.at ?? 0) + 60,
        title: `${suspected[0]?.node} suspects ${VICTIM}, as if its host were lost.`,
        text: "A paused node answers no pings, and closes no connection.",
      },
      {
        // At this time, the refutation has not yet reached the other nodes.
        at: (refuted?.at ?? 5500) + 5,
        title: `${VICTIM} resumes, receives the suspicion, and refutes it.`,
        text: "The node raises its incarnation number. Only the node itself may do that, so the other nodes can tell that this update is newer than the suspicion.",
      },
      {
        at: (alive.at(-1)?.at ?? run.endsAt) + 10,
        title: `All nodes see ${VICTIM} as alive again.`,
        text: "No node declared it dead. Without time to refute a suspicion, the cluster would lose a member at every short pause.",
      },
    ];
  },
};

const cut: ClusterChapter = {
  id: "cut",
  name: "A partition",
  scenario: `cluster n1..n5 preset=local indirectChecks=3 seed=7 latency=20ms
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
        title: "The network is partitioned: n1 to n3 cannot reach n4 and n5.",
        text: "Packets from one side to the other are lost. The nodes on both sides continue to work.",
      },
      {
        at: (dead.at(-1)?.at ?? 0) + 10,
        title: "Each side has declared the other dead.",
        text: "Each side is right, as far as it can see. Membership has no majority and no leader: it shows which nodes are reachable, not which side may act.",
      },
      {
        at: repaired + 50,
        title: "The partition heals.",
        text: "Nodes still try to reach dead members periodically. One answer is enough to reconnect the two sides.",
      },
      {
        at: (back?.at ?? 0) + 10,
        title: `${seconds((back?.at ?? 0) - repaired)} later, all five are one cluster.`,
        text: "The two sides exchange their member lists. Each node refutes the claim that it is dead, and the refutations spread.",
      },
    ];
  },
};

const flap: ClusterChapter = {
  id: "flap",
  name: "Flapping",
  scenario: `cluster n1..n5 preset=local indirectChecks=3 seed=7 latency=20ms degradation=on
run 2s
flap ${VICTIM} for 10s every 20s
run 58s
members n1
repair
run 3m`,
  frames: (run) => {
    const [degraded, recovered] = run.conditions;
    const repaired = run.marks.find(({ text }) => text === "repair")?.at ?? 0;
    return [
      {
        at: DOWN_AT + 200,
        title: `${VICTIM} loses its network for 10 s in every 20 s.`,
        text: "The process runs, but its link keeps going down and up. This is called flapping.",
      },
      {
        at: DOWN_AT + 9900,
        title: `The other nodes have declared ${VICTIM} dead.`,
        text: "They take over its work. The node will return and take the work back, only to fail again.",
      },
      {
        at: (degraded?.at ?? 0) + 10,
        title: `After repeated outages, ${VICTIM} declares itself degraded.`,
        text: "One outage can happen to any node, but repeated outages predict more. The declaration spreads by gossip.",
      },
      {
        at: repaired + 10,
        title: `The link is repaired. ${VICTIM} is alive, but still degraded.`,
        text: "A degraded node remains a member and keeps its vote, but leaves keys and leadership to healthy nodes. Its outages therefore no longer move work back and forth.",
      },
      {
        at: (recovered?.at ?? 0) + 10,
        title: `${seconds((recovered?.at ?? 0) - repaired)} later, ${VICTIM} has recovered.`,
        text: "The node takes its share of the work again only after a long time without symptoms.",
      },
    ];
  },
};

export const CLUSTER_CHAPTERS: readonly Chapter[] = [crash, host, pause, cut, flap].map(
  ({ id, name, scenario, frames }) => ({
    id,
    name,
    choices: [{ name, scenario }],
    frames: (run) => (run.type === "cluster" ? frames(run) : []),
    outcome: () => "",
  }),
);
