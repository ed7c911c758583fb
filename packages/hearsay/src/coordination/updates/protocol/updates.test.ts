/** How a replica follows the ring of a map: its end, its records, and the rows from before it. */
import { describe, expect, test } from "vitest";
import { UpdatesNode } from "./test/updates-node.ts";

const ADD = { amount: 1 };
const READ = { before: [], turn: "none" } as const;

/** The records that set "k" to 1. */
function firstRecords() {
  const leader = UpdatesNode.proven();
  leader.perform(ADD);
  return leader.commit();
}
const pulls = (node: UpdatesNode) => node.commands("reconcile").map(({ pullFrom }) => pullFrom);
const kept = (node: UpdatesNode) => node.commands("keep").at(-1)?.checkpoint;

test.for([
  [{ type: "mutated", id: 1 }, undefined],
  [{ type: "reconciling", id: -3 }, "alone"],
  [{ type: "recorded", ring: "locks" }, undefined],
  [{ type: "ringLeft", ring: "locks" }, undefined],
  [{ type: "ringLeft", ring: "hearsay.maps/map" }, "too"],
] as const)("the host keeps its own events: %j", ([event, interest]) => {
  expect(new UpdatesNode().machine.interestIn(event)).toBe(interest);
});

describe("the end of a ring", () => {
  test.for([
    ["majority", "left"],
    ["majority", "reopened"],
    ["all", "left"],
    ["all", "reopened"],
  ])(
    "under %s, a ring that is %s ends all calls, and only the write in flight may have run",
    ([rule, end]) => {
      const node = UpdatesNode.proven(rule);
      node.storeIs = "silent";
      node.perform({ key: "other", before: [], turn: "take" });
      const ids = [node.perform(ADD), node.perform(ADD)];
      if (end === "reopened") node.ring.run++;
      node.tell(end === "left" ? "ringLeft" : "ringChanged");
      expect(ids.map((id) => node.outcome(id))).toMatchObject([
        { hasRun: true },
        { hasRun: false },
      ]);
      expect(node.machine.deadline).toBe(Infinity);
    },
  );

  test("the last commit counts although agreement has forgotten the ring, and later calls are refused", () => {
    const node = UpdatesNode.proven();
    const id = node.perform(ADD);
    node.hasRing = false;
    node.commit();
    node.tell("ringLeft");
    expect([node.outcome(id), node.value()]).toEqual([1, "1"]);
    expect(node.outcome(node.perform(ADD))).toMatchObject({ code: "ERR_NO_OWNER", hasRun: false });
  });

  test("the records of an abandoned replicated state reach the store", () => {
    const node = new UpdatesNode().follow();
    node.tell("recordsAbandoned", { records: firstRecords() });
    expect(node.value()).toBe("1");
  });
});

describe("records", () => {
  test.for(["searches", "loads a snapshot"])("records wait while the map %s", (what) => {
    const node = new UpdatesNode().follow();
    const { scene } = node;
    node.store = scene.node("a", {}, what === "searches").store;
    if (what !== "searches") {
      const earlier = scene.node("earlier");
      scene.write(earlier, "old");
      node.store.mutate(
        { type: "load", saved: earlier.store.map.save(), timeoutMs: 1000 },
        scene.turn,
      );
    }
    node.learn({ records: firstRecords() });
    expect(node.value()).toBeUndefined();
    node.store.mutate({ type: "acceptFetched" }, scene.turn);
    node.command({ type: "ready" });
    expect(node.value()).toBe("1");
  });

  test("a map is reported current once, when its store has found room for the ring's records", () => {
    const node = new UpdatesNode().follow();
    node.command({ type: "ready" });
    node.storeIs = "full";
    node.learn({ records: firstRecords() });
    node.run(60_000);
    expect(node.history.eventsOf("updatesCurrent")).toEqual([]);
    node.storeIs = "working";
    node.run(1600);
    node.tell("ringChanged");
    expect([
      node.value(),
      node.history.eventsOf("updatesCurrent").length,
      node.machine.deadline,
    ]).toEqual(["1", 1, Infinity]);
  });

  test.for(["s.1", "t.1"])(
    "a replica compares until it has the missed or the current base: %s",
    (checkpoint) => {
      const node = new UpdatesNode().follow();
      node.learn({ isWhole: true, checkpoints: { base: "s.1", next: "" } });
      node.learn({ checkpoints: { base: "t.1", next: "" } });
      node.run(150);
      expect([node.commands("reconcile").length, kept(node)]).toEqual([3, undefined]);
      expect(node.commands("reconcile")[0]).not.toHaveProperty("peer");
      expect(node.mutations).toContainEqual({ type: "askSeen" });
      node.store.mutate({ type: "checkpoint", checkpoint }, node.scene.turn);
      node.run(200);
      expect(kept(node)).toBe("t.1");
    },
  );

  test.for([false, true])(
    "a checkpoint follows its records, and is reported unless the node is closing: %s",
    (isClosing) => {
      const node = new UpdatesNode("all").follow();
      node.ring.wanted.isClosing = isClosing;
      node.learn({ records: firstRecords(), checkpoints: { base: "s.1", next: "s.2" } });
      expect(node.mutations.map(({ type }) => type)).toEqual(["agreed", "checkpoint"]);
      expect(kept(node)).toBe(isClosing ? undefined : "s.2");
    },
  );

  test("a replica with a disk asks for a snapshot until one has the checkpoint", () => {
    const node = new UpdatesNode().follow();
    node.ring.disk.isUsed = true;
    node.learn({ checkpoints: { base: "", next: "s.1" } });
    node.command({ type: "stored", changes: node.store.changes - 1 });
    const asked = node.history.eventsOf("snapshotWanted");
    node.run(50);
    expect([asked[0]?.isUrgent, kept(node)]).toEqual([true, undefined]);
    expect(node.history.eventsOf("snapshotWanted").slice(asked.length)).toMatchObject([
      { isUrgent: false },
    ]);
    node.command({ type: "stored", changes: node.store.changes });
    expect(kept(node)).toBe("s.1");
  });

  test("a reopened store marks its writes with the epoch", () => {
    const node = UpdatesNode.proven();
    node.store = node.scene.node("again").store;
    node.learn({ isWhole: true });
    expect(node.store.map.writer).toBe("again@7");
  });
});

function founder(): UpdatesNode {
  const node = new UpdatesNode();
  node.replicas = ["b", "c"];
  node.learn({ isWhole: true });
  return node;
}

describe("rows from before the ring", () => {
  test("the founder decides when the rows of all replicas have arrived", () => {
    const node = founder();
    node.perform(ADD);
    node.run(100);
    expect([pulls(node), node.published]).toEqual([["b", "c"], []]);
    node.store.transfer.pulls.clear();
    node.run(100);
    expect([node.published.length, node.history.eventsOf("updatesMissing")]).toEqual([1, []]);
  });

  test("all replicas are asked again if one disappears before its answer", () => {
    const node = founder();
    node.store.transfer.pulls.delete("b");
    node.gone.push("c");
    node.run(10);
    expect(pulls(node)).toEqual(["b", "c", "b"]);
  });

  test("the founder neither asks again nor gives up while rows arrive", () => {
    const node = founder();
    node.store.transfer.isInFlight = (now) => now <= 10_000;
    node.run(10_000);
    expect([pulls(node), node.history.eventsOf("updatesMissing")]).toEqual([["b", "c"], []]);
    node.run(3000);
    expect(node.history.eventsOf("updatesMissing")).toMatchObject([{ names: ["b", "c"] }]);
  });

  test("the time of the map's search does not count against silent replicas", () => {
    const node = new UpdatesNode();
    node.store = node.scene.node("a", {}, true).store;
    node.replicas = ["b"];
    node.learn({ isWhole: true });
    node.run(6000);
    node.store.search.end();
    node.command({ type: "ready" });
    expect([pulls(node), node.history.eventsOf("updatesMissing")]).toEqual([["b"], []]);
  });

  test.for<[string, (node: UpdatesNode) => unknown]>([
    ["a follower", (node) => node.follow()],
    ["a leader without a policy", (node) => (node.ring.rule = "all")],
    ["the leader of a state with records", (node) => node.ring.replicated.records.set("=k", {})],
    ["a leader that has seen a commit", (node) => node.learn({})],
  ])("%s does not pull", ([, change]) => {
    const node = new UpdatesNode();
    node.replicas = ["b"];
    change(node);
    node.learn({ isWhole: true });
    expect(pulls(node)).toEqual([]);
  });

  test.for(["had", "seen"])(
    "a node that has %s another policy pulls once, and reads wait",
    (how) => {
      const node = UpdatesNode.proven();
      node.replicas = ["b"];
      if (how === "had") Object.assign(node.ring, { run: 2, rule: "all" });
      else node.tell("ringRuleDiffers");
      node.learn({ isWhole: true });
      node.learn({ isWhole: true });
      expect([pulls(node), node.outcome(node.perform(READ))]).toEqual([["b"], undefined]);
    },
  );

  test("after a recovery, the leader pulls from the open voters and commits that without a call", () => {
    const node = new UpdatesNode();
    const { replicated, role } = node.ring;
    replicated.epoch = { id: 7, adopts: "all", checkpoint: "lost.1", mergedIn: 0 };
    replicated.members = ["voter", "closed", "learner"].map((name) => ({
      name,
      isVoter: name !== "learner",
    }));
    role.lead!.closed.add("closed");
    node.tell("ringChanged");
    expect([pulls(node), node.published]).toEqual([["voter"], []]);
    node.store.transfer.pulls.clear();
    node.run(10);
    expect(node.published).toMatchObject([{ epoch: { id: 8, adopts: "none", mergedIn: 1 } }]);
  });

  test("after a merge, a follower pulls only from the leader, and reports no loss", () => {
    const node = new UpdatesNode().follow();
    node.replicas = ["b", "c"];
    node.ring.replicated.epoch = { id: 7, adopts: "none", mergedIn: 1 };
    node.tell("ringChanged");
    node.run(10_000);
    expect([new Set(pulls(node)), node.history.eventsOf("updatesMissing")]).toEqual([
      new Set(["b"]),
      [],
    ]);
  });
});

test("a leader decides again when its store has the missed checkpoint", () => {
  const node = UpdatesNode.proven();
  node.learn({ isWhole: true, checkpoints: { base: "s.1", next: "" } });
  node.store.mutate({ type: "checkpoint", checkpoint: "s.1" }, node.scene.turn);
  node.run(50);
  expect(node.outcome(node.perform(READ))).toMatchObject({ isDone: true });
});

test("a map that still searches is not current, and answers no read", () => {
  const node = UpdatesNode.proven();
  node.store = node.scene.node("again", {}, true).store;
  node.command({ type: "ready" });
  expect([node.outcome(node.perform(READ)), node.history.eventsOf("updatesCurrent")]).toEqual([
    undefined,
    [],
  ]);
});

test("commands and events for a map without a ring are ignored", () => {
  const node = new UpdatesNode();
  node.hasRing = false;
  node.command({ type: "flush" });
  node.learn({ records: firstRecords() });
  expect([node.history.eventsOf("updateSettled"), node.mutations]).toEqual([[], []]);
});

test("a leader that is elected before its pull after a merge asks all replicas", () => {
  const node = new UpdatesNode();
  node.replicas = ["b", "c"];
  node.ring.replicated.epoch = { id: 7, adopts: "none", mergedIn: 1 };
  node.tell("ringChanged");
  expect(pulls(node)).toEqual(["b", "c"]);
});
