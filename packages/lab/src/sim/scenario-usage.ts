/**
 * The commands of scenario files, with examples. `hearsay sim run --help` and docs/scenarios.md list them.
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

/** Commands of a scenario that begins with `cluster`. */
export const CLUSTER_USAGE: readonly ScenarioUsage[] = [
  usage(
    "starts a cluster: all nodes join the first, then time begins; takes any option of membership",
    "cluster a b n1..n8 preset=tiny seed=7 latency=1..10ms loss=5% suspicionMult=5",
    "cluster a b latency=lognormal:20ms:0.8 seeds=a,b",
  ),
  usage("the same with encrypted packets that have a label", "cluster a b key=k1 label=dc1"),
  usage(
    "topics over randomLinks or hyparview; `topics` checks that all nodes have all messages",
    "cluster a b c topics=randomLinks",
    "publish a",
    "topics",
  ),
  usage(
    "a second failure detector (heartbeat, phi or gems); `judgements` checks it for half a minute",
    "cluster a b c detector=gems",
    "judgements",
  ),
  usage(
    "an aggregate; `aggregates` checks mean, count and extremes",
    "cluster a b c aggregates=on",
    "aggregates",
  ),
  usage(
    "a map (on or observed-remove), set or counter, to which `set a x=5` adds five; `maps` checks that all are equal and complete",
    "cluster a b c maps=on",
    "cluster a b c maps=counter",
    "set a x=1 y=2",
    "delete b x",
    "maps",
  ),
  usage(
    "state of members; `tell` sets or deletes a key of these nodes, `state` checks that all read the same",
    "cluster a b c state=on",
    "tell a b",
    "state",
  ),
  usage(
    "new nodes, which have not joined; `as` gives the name of another node",
    "add d e",
    "add d at 10.0.0.9:7946",
    "add d2 as d",
  ),
  usage(
    "the first node joins through the others, or all before `via`",
    "join d a",
    "join n2..n9 a",
    "join d e via a b",
  ),
  usage("a node leaves, or changes its tags", "leave d", "tags d role=db"),
  usage("steps of a key rotation", "keys a b install k2", "keys a use k2", "keys a remove k1"),
  usage(
    "another key or label, or none, also after restarts",
    "keys x only k9",
    "keys x only none",
    "label x dc2",
    "label x none",
  ),
  usage(
    "after its next start, the node has memberlist's protocol up to this version; below 5 it reads no checksums",
    "version d 4",
  ),
  usage("saves and restores all running nodes", "renew"),
  usage(
    "crashes and restarts; a node without memory must join again, and old-memory is that of the first crash",
    "kill d",
    "restart d",
    "restart d at 10.0.0.9:7946 with memory",
    "restart d with old-memory",
    "restart d with torn-memory",
  ),
  usage(
    "a paused process, and one that needs this long for each input; 0ms ends that",
    "pause d",
    "pause d for 30s",
    "resume d",
    "slow d 100ms",
  ),
  usage(
    "the wall clock jumps; the monotonic clock is fast or slow",
    "clock d +1h",
    "clock d -30s",
    "drift d 2%",
    "drift d -0.5%",
  ),
  usage(
    "others see the node at another address",
    "nat d",
    "nat d at 203.0.113.9:7946",
    "nat d off",
  ),
  usage(
    "the shape of the network: groups without contact, groups that reach their neighbours, a ring; each replaces the one before",
    "partition a b | c d",
    "bridge a b | c | d e",
    "ring a b c d",
  ),
  usage(
    "nothing gets through here, in addition to the shape",
    "isolate a",
    "cut a -> b",
    "cut a b <-> c",
  ),
  usage("ends all cuts, or those of a place", "repair", "repair a", "repair a -> b"),
  usage(
    "packet loss everywhere, in one direction, or around a node",
    "loss 10%",
    "loss a -> b 80%",
    "loss a 50%",
  ),
  usage(
    "a fixed latency, an exponential one (least and mean), or a lognormal one (median and sigma)",
    "latency 5ms",
    "latency a <-> b 50ms",
    "latency exponential 5..20ms",
    "latency a lognormal 20ms 0.8",
  ),
  usage(
    "datagrams overtake each other, arrive twice or again, or have wrong bytes",
    "jitter 50ms",
    "duplicate 5%",
    "replay 10%",
    "corrupt 2%",
  ),
  usage("bits per second", "bandwidth 1mbit", "bandwidth a -> b 64kbit", "bandwidth off"),
  usage("bytes of the largest datagram", "mtu 1200", "mtu a -> b 1200", "mtu off"),
  usage(
    "packets wait, and then arrive together",
    "clog a -> b",
    "clog a for 2s",
    "unclog",
    "unclog a",
  ),
  usage("a firewall", "block udp", "block tcp a b", "block udp a -> b", "unblock", "unblock udp"),
  usage("ends all faults but crashes", "calm"),
  usage(
    "time passes, for so long or until all live nodes, or these, see exactly the live nodes",
    "run 1500ms",
    "run until agreed max 10s",
    "run until agreed among a b max 10s",
  ),
  usage(
    "the list of one node; differences between lists; faults that happened",
    "members a",
    "agree",
    "counts",
  ),
];

/** Commands of a scenario that begins with `crowd`. */
export const CROWD_USAGE: readonly ScenarioUsage[] = [
  usage("a rumor; takes any option of rumor mongering", "crowd 400 rumor k=2 direction=pull"),
  usage(
    "each node compares its data with one other: push, pull or pushPull",
    "crowd 400 anti-entropy direction=push",
  ),
  usage("node n7 has the number 7; nodes compute the average of all", "crowd 400 average"),
  usage(
    "Plumtree on random links; a message crosses one link in a round; takes any option of Plumtree",
    "crowd 24 plumtree degree=4",
  ),
  usage(
    "the seed of the random numbers, and packet loss, which Plumtree's links do not have",
    "crowd 400 rumor seed=7 loss=5%",
  ),
  usage("one node has news; nodes die", "publish n1", "kill n5 n7..n20"),
  usage(
    "rounds of 100 ms; over means that more rounds would change nothing",
    "run 12 rounds",
    "run until over max 100 rounds",
  ),
];

/** Both lists for a terminal. */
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
