import { expect, test } from "vitest";
import { NodeMachine, PeerTable } from "../../../core/composition/index.ts";
import { formatChannels, parseAddress, parseChannels } from "../../../core/kernel/index.ts";
import type { Instant, NodeSignal } from "../../../core/kernel/index.ts";
import { Messaging } from "../../../gossip/messaging/index.ts";
import { ClusterState } from "./cluster-state.ts";
import { LedRing } from "./test/led-ring.ts";

test("agreement names a member and a sender whose rows are freed, and no other peer", () => {
  const peers = new PeerTable();
  const intern = (name: string, port: number) =>
    peers.intern(name, parseAddress(`10.0.0.1:${port}`));
  const all = [intern("member", 1), intern("sender", 2), intern("stranger", 3)] as const;
  const state = new ClusterState(peers);
  state.handle({ type: "peerUp", peer: all[0] }, "member", 0 as Instant);
  state.onMessageFrom("sender", all[1]);
  for (const peer of all) peers.release(peer);
  peers.sweep();
  expect(all.map((peer) => state.nameOf(peer))).toEqual(["member", "sender", undefined]);
});

test("a live member keeps its address, however many members come and go", () => {
  const peers = new PeerTable();
  const state = new ClusterState(peers);
  const join = (name: string, port: number) => {
    const peer = peers.intern(name, parseAddress(`10.0.0.1:${port}`));
    state.handle({ type: "peerUp", peer }, name, 0 as Instant);
    return peer;
  };
  join("old", 1);
  for (let port = 2; port < 5000; port++) {
    const peer = join(`n${port}`, port);
    state.handle({ type: "peerDown", peer, reason: "left" }, `n${port}`, 0 as Instant);
  }
  const addresses = ["old", "n2", "n4999"].map((name) => state.addressOf(name));
  expect(addresses).toEqual(["10.0.0.1:1", undefined, "10.0.0.1:4999"]);
});

test("a notice that was overtaken changes no hint", () => {
  const peers = new PeerTable();
  const state = new ClusterState(peers);
  for (let i = 1; i <= 20; i++) {
    const peer = peers.intern(`n${i}`, parseAddress(`10.0.0.1:${i}`));
    state.handle({ type: "peerUp", peer }, `n${i}`, 0 as Instant);
  }
  const of = { ring: "r", historyId: 7, rule: "majority", processes: [], wantsVoters: false };
  const take = (term: number, serial: number, witness: string): string | undefined => {
    state.takeNotice({ ...of, term, serial, leaderName: `n${term}`, witnesses: [witness] });
    return state.hintOf("r")?.witnesses[0];
  };
  const announce = (term: number, hasEnded: boolean): void => {
    const rest = { term, hasEnded, witnesses: ["direct"], lastToken: 0, memoryMs: 0, ticks: [] };
    state.onAnnouncement(`n${term}`, { type: "announce", ...of, ...rest });
  };
  expect([take(2, 5, "a"), take(2, 4, "b"), take(1, 9, "c"), take(3, 2, "d")].join("")).toBe(
    "aaad",
  );
  announce(3, false);
  expect(take(3, 1, "e")).toBe("direct");
  // A recovery can continue in a lower term.
  announce(2, false);
  expect(take(2, 1, "f")).toBe("f");
  announce(2, true);
  expect(take(2, 2, "g")).toBeUndefined();
});

test("the voters of an announced ring are unmet until one of them is a member", () => {
  const peers = new PeerTable();
  const state = new ClusterState(peers);
  state.onAnnouncement("b", new LedRing().announcement({ witnesses: ["b", "c"] }));
  const unmetAfter = (name: string) => {
    const peer = peers.intern(name, parseAddress("10.0.0.1:1"));
    state.handle({ type: "peerUp", peer }, name, 0 as Instant);
    return state.unmetVoters("a");
  };
  expect([unmetAfter("d"), unmetAfter("c")]).toEqual([["b", "c"], []]);
});

const ADDRESS = parseAddress("10.0.0.1:1");

/** The capability tag of a node with `Messaging` alone. */
function tagOf(): string {
  const [name, peers] = ["b", new PeerTable()];
  const tenants = [new Messaging({ name, epoch: 1, peers })];
  return formatChannels(new NodeMachine({ name, address: ADDRESS, peers, tenants }).channels);
}

function clusterWith(tag: string): ClusterState {
  const peers = new PeerTable();
  const peer = peers.intern("b", ADDRESS);
  peers.setChannels(peer, parseChannels(tag));
  const cluster = new ClusterState(peers);
  cluster.handle({ type: "peerUp", peer }, "b", 0 as Instant);
  return cluster;
}

test("a node composed with messaging alone is no participant", () => {
  expect(clusterWith(tagOf()).participants).toEqual([]);
});

test.for([
  ["dead", true, false, ["b"]],
  ["left", true, true, []],
  ["moved", false, false, []],
] as const)(
  "a member reported as %s is gone: %s, and has certainly stopped: %s",
  ([reason, ...expected]) => {
    const step = new LedRing();
    const { cluster } = step;
    step.down("b", reason);
    expect([cluster.is("b", "gone"), cluster.is("b", "ended"), cluster.failedSince(0)]).toEqual(
      expected,
    );
    expect(cluster.failedSince(1)).toEqual([]);
  },
);

test.for([
  [100, true],
  [600_000, false],
] as const)(
  "forceLeave of a live member takes effect at its death after %i ms: %s",
  ([ms, isDismissed]) => {
    const step = new LedRing();
    step.cluster.dismiss("b", step.now);
    expect(step.cluster.is("b", "dismissed")).toBe(false);
    step.at(ms).down("b");
    expect(step.cluster.is("b", "dismissed")).toBe(isDismissed);
  },
);

test("a member that joins again is neither gone nor removed", () => {
  const step = new LedRing();
  step.cluster.refused("b");
  step.cluster.dismiss("b", step.now);
  step.exit("b");
  step.down("b");
  step.register("b");
  expect(step.cluster.is("b", "gone")).toBe(false);
  step.down("b");
  expect(step.cluster.is("b", "dismissed")).toBe(false);
});

test("an exit counts once, and an unnamed process never counts as exited", () => {
  const { cluster, now } = new LedRing();
  expect(["p", "p", ""].map((id) => cluster.onExit(id, undefined, now))).toEqual([
    true,
    false,
    false,
  ]);
});

test("the death of an earlier peer with the same name does not affect a member", () => {
  const { cluster, now } = new LedRing();
  cluster.handle({ type: "peerDown", peer: 9 } as NodeSignal, "b", now);
  expect(cluster.is("b", "gone")).toBe(false);
});

test("a message from an exited member shows that it has a new process", () => {
  const step = new LedRing();
  step.exit("b");
  step.cluster.onMessageFrom("b", step.cluster.peerOf("b"));
  expect(step.cluster.is("b", "gone")).toBe(false);
});
