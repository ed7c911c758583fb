/**
 * The commands of scenario files, with examples. `hearsay sim run --help` and docs/scenarios.md
 * list them.
 * @module
 */
import { columns } from "@hearsay/terminal/tables";

export interface ScenarioUsage {
  readonly examples: readonly string[];
  readonly effect: string;
}

function usage(effect: string, ...examples: readonly string[]): ScenarioUsage {
  return { effect, examples };
}

/** The commands of a scenario that begins with `cluster`. */
export const CLUSTER_USAGE: readonly ScenarioUsage[] = [
  usage(
    "starts a cluster in which all nodes have joined the first node; accepts any membership option",
    "cluster a b n1..n8 preset=tiny seed=7 latency=1..10ms loss=5% suspicionMult=5",
    "cluster a b latency=lognormal:20ms:0.8 seeds=a,b",
  ),
  usage("the same, with encryption and a label", "cluster a b key=k1 label=dc1"),
  usage(
    "with watches, as `createNode` has them: all nodes know of a `kill` within a second; for a lost host, `isolate` the node first",
    "cluster a b c watches=true",
  ),
  usage(
    "a topic, as `createNode` runs it; `topics` checks that every subscriber has received each message or reported its loss",
    "cluster a b c topics=pubsub",
    "publish a",
    "topics",
  ),
  usage(
    "a topic on toolkit protocols, Plumtree over an overlay, which `createNode` does not run; `topics` checks that all nodes have all messages",
    "cluster a b c topics=randomLinks",
    "cluster a b c topics=hyparview",
  ),
  usage(
    "a second failure detector (heartbeat, phi or gems); `judgements` checks its verdicts for half a minute",
    "cluster a b c detector=gems",
    "judgements",
  ),
  usage(
    "an aggregate; `aggregates` checks the mean, count, minimum and maximum",
    "cluster a b c aggregates=on",
    "aggregates",
  ),
  usage(
    "a map (on or observed-remove), a set or a counter, as `createNode` runs them; `set a x=5` adds five to a counter; `maps` checks that all replicas are equal and complete",
    "cluster a b c maps=on",
    "cluster a b c maps=counter",
    "set a x=1 y=2",
    "delete b x",
    "maps",
  ),
  usage(
    "node state; `tell` makes these nodes set or delete a key, and `state` checks that all nodes read the same state",
    "cluster a b c state=on",
    "tell a b",
    "state",
  ),
  usage(
    "half-broken nodes declare themselves degraded, which `members` shows",
    "cluster a b c degradation=on",
  ),
  usage(
    "adds nodes that have not joined; `as` gives a node the name of another node",
    "add d e",
    "add d at 10.0.0.9:7946",
    "add d2 as d",
  ),
  usage(
    "the first node joins through the others; with `via`, the nodes before it join through the nodes after it",
    "join d a",
    "join n2..n9 a",
    "join d e via a b",
  ),
  usage("a node leaves, or changes its tags", "leave d", "tags d role=db"),
  usage("steps of a key rotation", "keys a b install k2", "keys a use k2", "keys a remove k1"),
  usage(
    "sets a different key or label, or none; the setting survives restarts",
    "keys x only k9",
    "keys x only none",
    "label x dc2",
    "label x none",
  ),
  usage(
    "from its next start, the node supports memberlist's protocol up to this version; below 5 it cannot read checksums",
    "version d 4",
  ),
  usage("saves and restores all running nodes", "renew"),
  usage(
    "crashes and restarts; a node without memory must join again, and old-memory is the data from its first crash",
    "kill d",
    "restart d",
    "restart d at 10.0.0.9:7946 with memory",
    "restart d with old-memory",
    "restart d with torn-memory",
  ),
  usage(
    "pauses a process, or makes it take this long for each input; 0ms restores the normal speed",
    "pause d",
    "pause d for 30s",
    "resume d",
    "slow d 100ms",
  ),
  usage("a pause during which all dials hang", "pause d for 30s with full-queue"),
  usage("a crash that also removes the node's address, until a node starts there", "vanish d"),
  usage("a proxy closes the node's connections, and refuses dials for a time", "proxy d down 2s"),
  usage("blocks the event loop repeatedly", "stall d for 500ms every 1s", "stall d off"),
  usage(
    "makes the wall clock jump, or the monotonic clock run fast or slow",
    "clock d +1h",
    "clock d -30s",
    "drift d 2%",
    "drift d -0.5%",
  ),
  usage(
    "NAT: other nodes see the node at a different address",
    "nat d",
    "nat d at 203.0.113.9:7946",
    "nat d off",
  ),
  usage(
    "the topology: a partition, groups that reach only their neighbours, or a ring; each replaces the previous topology",
    "partition a b | c d",
    "bridge a b | c | d e",
    "ring a b c d",
  ),
  usage(
    "cuts these links, in addition to the topology",
    "isolate a",
    "cut a -> b",
    "cut a b <-> c",
  ),
  usage("cuts links repeatedly, until `repair`", "flap a for 10s every 20s"),
  usage("restores all links, or only the given links", "repair", "repair a", "repair a -> b"),
  usage(
    "packet loss everywhere, in one direction, or around a node",
    "loss 10%",
    "loss a -> b 80%",
    "loss a 50%",
  ),
  usage(
    "a fixed latency, an exponential latency (minimum and mean), or a lognormal latency (median and sigma)",
    "latency 5ms",
    "latency a <-> b 50ms",
    "latency exponential 5..20ms",
    "latency a lognormal 20ms 0.8",
  ),
  usage(
    "datagrams are reordered, duplicated, replayed or corrupted",
    "jitter 50ms",
    "duplicate 5%",
    "replay 10%",
    "corrupt 2%",
  ),
  usage(
    "bits per second, for each pair of nodes",
    "bandwidth 1mbit",
    "bandwidth a -> b 64kbit",
    "bandwidth off",
  ),
  usage(
    "one line that all traffic of a node shares; it drops packets that would wait longer than the queue (400ms)",
    "line a 512kbit",
    "line a b 2mbit queue 50ms",
    "line a off",
  ),
  usage("bytes of the largest datagram", "mtu 1200", "mtu a -> b 1200", "mtu off"),
  usage(
    "like `mtu`, but a larger write also stalls its connection",
    "blackhole a 1400",
    "blackhole off",
  ),
  usage(
    "open connections deliver nothing more, but new connections work",
    "silence",
    "silence a -> b",
  ),
  usage(
    "holds packets, and then delivers them together",
    "clog a -> b",
    "clog a for 2s",
    "unclog",
    "unclog a",
  ),
  usage("a firewall", "block udp", "block tcp a b", "block udp a -> b", "unblock", "unblock udp"),
  usage("a firewall that refuses dials, until `unblock`", "reject reset", "reject icmp a -> b"),
  usage("clears all faults, but does not restart crashed nodes", "calm"),
  usage(
    "advances time by a duration, or until all live nodes (or the given nodes) see exactly the live nodes",
    "run 1500ms",
    "run until agreed max 10s",
    "run until agreed among a b max 10s",
  ),
  usage(
    "prints one node's member list, the differences between the lists, or the fault counters",
    "members a",
    "agree",
    "counts",
  ),
];

/** The commands of a scenario that begins with `crowd`. */
export const CROWD_USAGE: readonly ScenarioUsage[] = [
  usage("a rumor; accepts any option of rumor mongering", "crowd 400 rumor k=2 direction=pull"),
  usage(
    "each node compares its data with one other node: push, pull or pushPull",
    "crowd 400 anti-entropy direction=push",
  ),
  usage(
    "node n7 starts with the number 7, and the nodes compute the average of all numbers",
    "crowd 400 average",
  ),
  usage(
    "Plumtree on random links; a message crosses one link per round; accepts any option of Plumtree",
    "crowd 24 plumtree degree=4",
  ),
  usage(
    "the random seed, and packet loss (not for Plumtree, whose links are reliable)",
    "crowd 400 rumor seed=7 loss=5%",
  ),
  usage("one node publishes an update; nodes crash", "publish n1", "kill n5 n7..n20"),
  usage(
    "runs rounds of 100 ms; over means that more rounds would change nothing",
    "run 12 rounds",
    "run until over max 100 rounds",
  ),
];

/** Formats both lists of commands for a terminal. */
export function scenarioUsageText(): string {
  const table = (usages: readonly ScenarioUsage[]): string => {
    const rows = usages.map(({ examples, effect }) => [`  ${examples.join("\n  ")}`, effect]);
    return columns([], rows);
  };
  return [
    "Commands of a scenario that begins with cluster:",
    table(CLUSTER_USAGE),
    "\nCommands of a scenario that begins with crowd:",
    table(CROWD_USAGE),
  ].join("\n");
}
