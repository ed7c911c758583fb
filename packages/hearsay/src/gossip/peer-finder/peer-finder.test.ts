/** What a gossip node concludes about other nodes. The test plays the list and the listed hosts. */
import { describe, expect, test } from "vitest";
import { encode, MAX_NAME_BYTES, MINUTE_MS, RecordedEffects } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { departure, entry, hosts, ScriptedFinder } from "./test/scripted-finder.ts";
import type { Behaviour } from "./test/scripted-finder.ts";
import { FIRST, REPEATED } from "./leave.ts";
import { INQUIRY, PHASE } from "./wire.ts";

const SEARCHING = { phase: PHASE.searching };
const SEARCHED = { phase: PHASE.searched };
const all = (behaviour: Behaviour) => () => behaviour;
const only = (host: number, own: Behaviour, others: Behaviour) => (one: number) =>
  one === host ? own : others;
const discovering = (list: number[], behaviour?: (host: number) => Behaviour) =>
  new ScriptedFinder("discovery", list, behaviour);
const joined = (list = [0, 1]) => discovering(list).run(10_000).set({ asked: [] }).clear();
const closing = (node: ScriptedFinder) => node.command({ type: "close" }).run(1000);

/** A node whose only peer has closed gracefully five seconds ago, and is silent. */
function survivor(): ScriptedFinder {
  const node = joined().set({ behaviour: all("silent") });
  node.askedBy(1, { departures: [departure(1)] });
  return node.run(5000);
}

describe("a starting node", () => {
  test.for([
    ["seeds", [0], [0]],
    ["seeds", [0, 1], []],
    ["discovery", [], [5000]],
    ["discovery", [0], [5000]],
    ["discovery", [0, 1, 2], [45_000]],
  ] as const)(
    "with the %s %j, which refuse connections, is the first at %j",
    ([source, list, times]) => {
      const node = new ScriptedFinder(source, [...list], all("refused")).run(2 * MINUTE_MS);
      expect(node.timesOf("ready")).toEqual(times);
      expect(node.timesOf("unanswered").length > 0).toBe(times.length === 0);
    },
  );

  test.for<Behaviour>(["silent", "timedOut", "reset", "undecryptable", { overlay: "other" }])(
    "reports, and is not ready, while one listed instance is %j",
    (behaviour) => {
      const node = discovering(hosts(20), only(7, behaviour, "refused")).run(5 * MINUTE_MS);
      expect([node.machine.isReady, node.isAlone]).toEqual([false, false]);
      expect(node.timesOf("unanswered")[0]).toBeLessThanOrEqual(2000);
    },
  );

  test("restarts its wait after a failed lookup", () => {
    const node = discovering([]).run(3000).set({ list: undefined }).run(1000).set({ list: [] });
    expect(node.run(MINUTE_MS).timesOf("ready")[0]).toBeGreaterThan(9000);
  });

  test("joins a ready node at once, with one page and eight inquiries", () => {
    const node = discovering(hosts(500)).set({ pageSize: 50 }).run(MINUTE_MS);
    expect([node.timesOf("ready"), node.timesOf("lookUp"), node.asked.length]).toEqual([
      [0],
      [0],
      8,
    ]);
  });

  test("does not wait for a silent address beside a ready node", () => {
    expect(discovering([1, 2], only(1, {}, "silent")).run(0).machine.isReady).toBe(true);
  });

  test("reads on until a ready node answers, and makes that node a contact", () => {
    const node = discovering(hosts(60), only(25, {}, SEARCHED))
      .set({ pageSize: 10 })
      .run(0);
    expect(node.machine.isReady).toBe(false);
    expect([node.run(10_000).machine.isReady, node.timesOf("lookUp").length]).toEqual([true, 3]);
    expect(node.contacts).toContainEqual({ address: entry(25).address, expects: "n25" });
  });

  test.for([16, 1000])(
    "searches 200 silent addresses in pages of %i, and reports meanwhile",
    (pageSize) => {
      const node = discovering(hosts(200), all("silent")).set({ pageSize }).run(30_000);
      expect(new Set(node.asked.map(({ host }) => host)).size).toBe(200);
      expect(node.timesOf("unanswered")[0]).toBe(10_000);
    },
  );

  test.for<["seeds" | "discovery", Behaviour, Behaviour, number]>([
    ["seeds", SEARCHED, "refused", 0],
    ["discovery", SEARCHED, "refused", 5000],
    ["discovery", SEARCHED, "silent", 30_000],
    ["seeds", SEARCHING, "refused", 30_000],
  ])("with %s that are %j and %j is ready in a group at %i ms", ([source, first, second, at]) => {
    const node = new ScriptedFinder(source, [1, 2], only(1, first, second));
    expect(node.run(MINUTE_MS).timesOf("ready")).toEqual([at]);
  });

  test("reads the list again before it forms a group with a node that has found it", () => {
    const node = discovering([1], all("refused")).run(36_000);
    node.set({ view: [2], list: [2, 3], behaviour: only(3, {}, SEARCHED) }).clear();
    const { events } = node.command({ type: "review" });
    const before = events.slice(0, events.findIndex(({ type }) => type === "ready") + 1);
    expect(before).toContainEqual(expect.objectContaining({ seed: entry(3).address }));
  });

  test("is ready beside a ready peer that no list names", () => {
    const node = discovering([1], only(2, {}, "silent"))
      .run(1000)
      .set({ view: [2] });
    expect(node.command({ type: "review" }).machine.isReady).toBe(true);
  });

  test("searches slowly among many starting nodes, unless its run is one of the lowest", () => {
    const askedBeside = (run: number) =>
      discovering(hosts(300), all({ ...SEARCHING, run })).run(400).asked.length;
    expect(askedBeside(1)).toBeLessThan(30);
    expect(askedBeside(0xffff_ffff)).toBeGreaterThanOrEqual(300);
  });

  test("tells others how far it is", () => {
    const nodes = (["silent", "refused", {}] as const).map((one) =>
      discovering([1], all(one)).run(3000),
    );
    expect(nodes.map((node) => node.askedBy(9).phase)).toEqual([
      PHASE.searching,
      PHASE.searched,
      PHASE.ready,
    ]);
  });
});

describe("a closing node whose known peers are gone", () => {
  test.for<[Behaviour, boolean]>([
    ["refused", true],
    ["silent", false],
    ["timedOut", false],
    ["paused", false],
    [{ run: 77 }, false],
    [{ run: 77, name: "next" }, false],
  ])("finds the address of a closed seed %j, and is alone: %s", ([behaviour, isAlone]) => {
    const node = survivor();
    expect(node.isAlone).toBe(true);
    node.set({ behaviour: all(behaviour) }).command({ type: "close" });
    expect(new Set(hosts(80).map(() => node.run(100).isAlone))).toEqual(new Set([isAlone]));
  });

  test.for<[Behaviour, boolean]>([
    ["reset", true],
    ["silent", true],
    ["paused", false],
  ])("finds a seed that has just closed %j, and is alone: %s", ([behaviour, isAlone]) => {
    const node = joined().set({ behaviour: all(behaviour) });
    node.askedBy(1, { departures: [departure(1)] });
    node.command({ type: "close" });
    const verdicts = hosts(30).map(() => node.run(100).isAlone);
    expect(verdicts.includes(true)).toBe(isAlone);
  });

  test.for<[Behaviour, boolean]>([
    ["refused", true],
    ["silent", false],
    ["timedOut", false],
    [{}, false],
  ])("finds a new address on the last page %j, and is alone: %s", ([behaviour, isAlone]) => {
    const node = survivor().set({
      list: hosts(9),
      pageSize: 2,
      behaviour: only(9, behaviour, "refused"),
    });
    expect(closing(node).run(5000).isAlone).toBe(isAlone);
  });

  test("uses the previous list if the lookup fails", () => {
    const node = closing(survivor().set({ list: undefined, behaviour: all("refused") }));
    expect([node.isAlone, node.machine.isFirst]).toEqual([true, true]);
  });

  test("does not take the first page of the previous list for the whole list", () => {
    const node = discovering([1, 2])
      .set({ pageSize: 1 })
      .run(10_000)
      .set({ list: undefined, behaviour: all("refused") });
    node.askedBy(1, { departures: [departure(1)] });
    expect(closing(node).isAlone).toBe(false);
  });

  test.for([
    ["overlay", false],
    ["other", true],
    ["", true],
  ] as const)("was asked by a node that joins %j, and is alone: %s", ([joins, isAlone]) => {
    const node = survivor().set({ behaviour: all("refused") });
    node.askedBy(5, { joins });
    expect(closing(node).run(8000).isAlone).toBe(isAlone);
  });
});

describe.for([
  ["a seed", [0, 1]],
  ["a peer that is not listed", [0]],
] as const)("when %s refuses connections", ([, list]) => {
  function refused(answersRollCall: ScriptedFinder["answersRollCall"]): ScriptedFinder {
    const node = joined().set({ list: [...list], behaviour: all("refused"), answersRollCall });
    node.known.onDialFailed(entry(1), "refused", { notify() {} });
    return node.command({ type: "review" });
  }

  test("the node is not alone until that peer stops answering probes", () => {
    const node = refused(() => "n1").command({ type: "close" });
    const verdicts = hosts(80).map(() => {
      node.known.onDialFailed(entry(1), "refused", { notify() {} });
      return node.command({ type: "review" }).run(100).isAlone;
    });
    expect(verdicts).not.toContain(true);
    expect(node.timesOf("rollCall").length).toBeLessThan(20);
    node.set({ answersRollCall: () => undefined });
    node.known.onDialFailed(entry(1), "refused", { notify() {} });
    expect(node.command({ type: "review" }).run(2000).isAlone).toBe(true);
  });

  test("the node is alone after four unanswered probes, until a late answer arrives", () => {
    const node = refused(() => undefined);
    expect([node.run(450).isAlone, node.run(100).isAlone]).toEqual([false, true]);
    const times = new Set(node.run(10_000).timesOf("rollCall"));
    expect([...times]).toEqual([10_000, 10_125, 10_250, 10_375]);
    node.known.onProbeReply(entry(1), entry(1).address, node.now, { notify() {} });
    expect(node.isAlone).toBe(false);
  });

  test("a departure ends the roll call", () => {
    const node = refused(() => "n1").run(100);
    node.askedBy(2, { departures: [departure(1)] });
    expect(node.run(100).isAlone).toBe(true);
  });
});

test("a silent seed that has closed delays a flush, but not a node that keeps running", () => {
  const node = joined().set({ behaviour: all("silent") });
  node.askedBy(1, { departures: [departure(1)] });
  expect(node.run(100).isAlone).toBe(true);
  node.known.recheck(node.now);
  expect(node.command({ type: "review" }).run(1900).isAlone).toBe(false);
  expect(node.run(200).isAlone).toBe(true);
});

test("a late reply of a closed run says nothing about the run that a closing node has asked since", () => {
  const node = joined().set({ behaviour: all("silent") });
  node.askedBy(1, { departures: [departure(1)] });
  node.run(100).command({ type: "close" }).run(100);
  expect(node.asked).toHaveLength(2);
  expect(node.answersLate().run(100).isAlone).toBe(false);
});

describe("a ready node that loses its last peer when a seed closes", () => {
  const withoutPeer = (behaviour: (host: number) => Behaviour, list = [1]) => {
    const node = new ScriptedFinder("seeds", list, only(1, {}, "refused")).run(10_000);
    node
      .set({ behaviour })
      .clear()
      .askedBy(1, { departures: [departure(1)] });
    return node;
  };

  test.for([[[1]], [[1, 2]]])("reports none of the seeds %j if a new process answers", ([list]) => {
    const node = withoutPeer(only(1, { run: 77 }, "refused"), list).run(MINUTE_MS);
    expect([node.known.hasPeer(), node.timesOf("unanswered")]).toEqual([true, []]);
  });

  test.for<Behaviour>(["refused", "silent"])(
    "does not report an address that is %s during a restart",
    (behaviour) => {
      const node = withoutPeer(all(behaviour)).run(5000);
      node.set({ behaviour: all({ run: 77 }) }).run(MINUTE_MS);
      expect([node.known.hasPeer(), node.timesOf("unanswered")]).toEqual([true, []]);
    },
  );

  test.for<Behaviour>(["refused", "silent"])(
    "reports an address that stays %s after ten seconds, and then again",
    (behaviour) => {
      const times = withoutPeer(all(behaviour)).run(MINUTE_MS).timesOf("unanswered");
      expect([times[0], times.length > 1]).toEqual([20_000, true]);
    },
  );

  test("gives each restart its own ten seconds", () => {
    const node = withoutPeer(all({ run: 77 })).run(9000);
    node.set({ behaviour: all("refused") });
    node.askedBy(1, { run: 77, departures: [{ ...departure(1), run: 77 }] });
    expect(node.run(MINUTE_MS).timesOf("unanswered")[0]).toBe(29_000);
  });
});

describe("a starting node whose seed closes before either is ready", () => {
  const withoutSeed = () => {
    const node = new ScriptedFinder("seeds", [1], all({ phase: PHASE.searching })).run(10);
    node.set({ behaviour: all("refused") }).askedBy(1, { departures: [departure(1)] });
    return node.run(5000);
  };

  test("does not report a restart", () => {
    const node = withoutSeed();
    expect(node.machine.isReady).toBe(false);
    node.set({ behaviour: all({ run: 77 }) }).run(MINUTE_MS);
    expect([node.machine.isReady, node.timesOf("unanswered")]).toEqual([true, []]);
  });

  test("reports a seed that stays closed", () => {
    expect(withoutSeed().run(7000).timesOf("unanswered")).toHaveLength(1);
  });
});

test("a closing node that names no map does not answer as ready", () => {
  expect(joined().command({ type: "close" }).askedBy(9).phase).toBe(PHASE.searching);
});

describe("a departure", () => {
  test("is passed on with its age", () => {
    expect(survivor().askedBy(2).departures).toEqual([departure(1, 5000)]);
  });

  test("does not apply to another name at the address, or to a later run", () => {
    const node = survivor();
    expect(node.known.isGone({ ...entry(1), name: "next" })).toBe(false);
    node.askedBy(2, { run: 77 });
    node.askedBy(3, { departures: [departure(2), departure(4)] });
    expect([2, 4].map((host) => node.known.isGone(entry(host)))).toEqual([false, true]);
  });

  test("of a known peer outlasts those of many jobs", () => {
    const node = survivor();
    for (const first of [100, 300, 500])
      node.askedBy(2, { departures: hosts(200, first).map((host) => departure(host)) });
    expect([node.run(10_000).isAlone, node.known.departures.has(100)]).toEqual([true, false]);
  });

  test.for<[Behaviour, number]>([
    [{}, 0],
    ["silent", 500],
  ])("goes to seeds, peers and askers that are %j within %i ms", ([behaviour, ms]) => {
    const node = joined().set({ view: [2], behaviour: all(behaviour) });
    const { run } = node.askedBy(3, { joins: "overlay" });
    node.command({ type: "leave" }).run(1000);
    expect(node.asked).toMatchObject([1, 3, 2].map((host) => ({ host, departures: [{ run }] })));
    expect(node.timesOf("left")).toEqual([10_000 + ms]);
  });

  test("of a node that closes at the same time is repeated to a node that stays", () => {
    const node = joined([1, 2]).set({ behaviour: only(1, { departures: [departure(1)] }, {}) });
    expect(node.command({ type: "leave" }).asked.slice(2)).toMatchObject([
      { host: 2, departures: [{}, departure(1)] },
    ]);
  });

  test("goes to a seed that has not answered yet", () => {
    const node = discovering([1], all("paused")).run(10).command({ type: "leave" });
    expect(node.asked.map(({ departures }) => departures.length)).toEqual([0, 1]);
  });

  test("does not apply to an address that the provider lists again later", () => {
    const node = survivor()
      .set({ list: [0] })
      .run(MINUTE_MS);
    expect(node.set({ list: [0, 1] }).run(MINUTE_MS).isAlone).toBe(false);
  });

  test("goes to at most 64 nodes", () => {
    expect(
      joined()
        .set({ view: hosts(100) })
        .command({ type: "leave" }).asked,
    ).toHaveLength(64);
  });

  test.for([FIRST, REPEATED])("fits the size limit of an inquiry: %j", (counts) => {
    const [inquiry] = joined().command({ type: "leave" }).asked;
    const largest = { ...departure(1, 2 ** 40), run: 2 ** 31 };
    const departures = hosts(counts.departures).map(() => largest);
    const sender = { name: "n".repeat(MAX_NAME_BYTES), address: "[fd00::1]:7946" as Address };
    const introduction = { receiver: sender.name, peers: hosts(counts.peers).map(() => sender) };
    const { length } = encode(INQUIRY, { ...inquiry!, sender, departures, ...introduction });
    expect(length).toBeLessThanOrEqual(8192);
  });
});

describe("an introduction", () => {
  const introduced = (node: ScriptedFinder) =>
    node.log.events.flatMap((event) => (event.type === "introduced" ? event.peers : []));

  test("names eight running peers to each peer, and the latest nodes to join first", () => {
    const node = joined().set({ view: hosts(20) });
    for (const host of [30, 31]) node.askedBy(host, { joins: "overlay" });
    node.askedBy(2, { departures: [departure(2)] });
    const { asked } = node.command({ type: "leave" });
    const peers = [31, 30, 1, 3, 4, 5, 6, 7].map(entry);
    expect(asked).toHaveLength(21);
    for (const one of asked) expect(one).toMatchObject({ receiver: `n${one.host}`, peers });
  });

  test("from a node that closes at the same time is passed on to a node that stays", () => {
    const node = joined([1, 2]).set({ view: [1, 2], behaviour: only(1, "silent", {}) });
    node.command({ type: "leave" }).askedBy(1, { departures: [departure(1)] });
    const { asked } = node.set({ view: [1, 2, 3] }).run(1000);
    expect(asked.slice(2)).toMatchObject([{ receiver: "n2", peers: [entry(2), entry(3)] }]);
  });

  test("goes to the overlay, without the peers that are known to be gone", () => {
    const node = survivor();
    node.askedBy(2, { receiver: "n0", peers: [entry(1), entry(3)] });
    expect(introduced(node)).toEqual([entry(3)]);
  });

  test("is ignored if it is for an earlier node at this address", () => {
    const node = joined();
    node.askedBy(2, { receiver: "earlier", peers: [entry(3)] });
    expect(introduced(node)).toEqual([]);
  });
});

describe("a review", () => {
  const changes = (act: (effects: RecordedEffects) => void) => {
    const effects = new RecordedEffects();
    act(effects);
    return effects.take().length;
  };

  test("is due only at a deadline, also while the node closes", () => {
    const node = joined().command({ type: "close" });
    expect(node.machine.deadline - node.now).toBe(250);
    expect(joined().machine.deadline).toBe(15_000);
  });

  test("is requested when the view has lost its last peer or gained its first", () => {
    const node = joined().set({ behaviour: all("silent") });
    const overlayRuns = () => changes((effects) => node.known.onOverlayInput(effects));
    expect([[1, 2], []].map((view) => node.set({ view }) && overlayRuns())).toEqual([0, 1]);
    node.command({ type: "review" });
    expect([[], [2]].map((view) => node.set({ view }) && overlayRuns())).toEqual([0, 1]);
  });

  test("is requested once when a dial proves that a peer is gone", () => {
    const { known } = joined();
    const counts = (["timedOut", "refused", "refused"] as const).map((reason) =>
      changes((effects) => known.onDialFailed(entry(1), reason, effects)),
    );
    expect(counts).toEqual([0, 1, 0]);
  });
});

describe("a node with peers", () => {
  test("does not ask its running seeds again", () => {
    expect(joined(hosts(8)).run(30 * MINUTE_MS).asked).toEqual([]);
  });

  test("reads one page of a long list about every ten minutes, and joins one address of it", () => {
    const node = discovering(hosts(10_000)).set({ pageSize: 50 }).run(0).set({ asked: [] }).clear();
    const { length } = node.run(100 * MINUTE_MS).asked;
    expect(Math.abs(length - 10)).toBeLessThan(4);
    expect([node.timesOf("lookUp").length, node.timesOf("contacts").length]).toEqual([
      length,
      length,
    ]);
  });

  test("tries one further address of many seeds about every three minutes", () => {
    const node = new ScriptedFinder("seeds", hosts(20)).run(0).set({ asked: [] });
    expect(Math.abs(node.run(150 * MINUTE_MS).asked.length - 50)).toBeLessThan(15);
  });

  test("that is not listed finds a restarted seed among stale addresses in its next round", () => {
    const node = new ScriptedFinder("seeds", hosts(200), only(1, {}, "refused")).run(10_000);
    node.set({ view: [300], behaviour: only(2, {}, "refused") });
    node.askedBy(1, { departures: [departure(1)] });
    expect(node.run(1.5 * MINUTE_MS).contacts).toContainEqual(
      expect.objectContaining({ address: entry(2).address }),
    );
  });

  test("that is listed asks only eight stale addresses in a round", () => {
    const node = new ScriptedFinder("seeds", hosts(200, 0), only(1, {}, "refused")).run(10_000);
    node.set({ view: [300], behaviour: all("refused"), asked: [] }).clear();
    node.askedBy(1, { departures: [departure(1)] });
    expect(node.run(5 * MINUTE_MS).asked).toHaveLength(8 * node.timesOf("lookUp").length);
  });

  test("does not report the silent pages before the page of its peer", () => {
    const node = discovering(hosts(50), only(50, {}, "silent")).set({ pageSize: 5, view: [50] });
    expect(node.run(5 * MINUTE_MS).timesOf("unanswered")).toEqual([]);
    expect(node.contacts).toHaveLength(1);
  });

  test.for([
    ["discovery", 1],
    ["some instances", 0],
    ["seeds", 0],
  ] as const)(
    "with %s counts %i addresses that have never answered, while they are listed",
    ([source, count]) => {
      const node = new ScriptedFinder(source, [1, 2], only(1, {}, "silent"));
      expect(node.run(10_000).machine.silentSeeds).toBe(count);
      expect(node.set({ list: [1] }).run(70_000).machine.silentSeeds).toBe(0);
    },
  );

  test("in a large cluster looks up at once when a long silence ends", () => {
    const node = new ScriptedFinder("discovery", hosts(16), (host) =>
      host > 8 ? "silent" : { phase: PHASE.searched },
    );
    expect(node.run(60 * MINUTE_MS).machine.silentSeeds).toBe(8);
    while (node.clear().run(MINUTE_MS).timesOf("lookUp").length === 0);
    node
      .run(MINUTE_MS)
      .set({ behaviour: all({}) })
      .clear();
    expect(node.run(30_000).timesOf("lookUp")).toHaveLength(1);
  });

  test("does not count the silence of a closed run after a new run has appeared there", () => {
    const node = survivor().run(20_000);
    node.askedBy(1, { run: 77 });
    expect(node.machine.silentSeeds).toBe(0);
  });

  test("does not join another node at an address that is no longer listed", () => {
    const node = joined().set({
      list: [0],
      missesProbes: true,
      behaviour: all({ name: "stranger" }),
    });
    expect(node.run(MINUTE_MS).asked).toMatchObject([{ host: 1, joins: "" }]);
    expect(node.timesOf("contacts")).toEqual([]);
  });

  test.for<[string, Parameters<ScriptedFinder["set"]>[0], number]>([
    ["stays silent", {}, 1],
    ["cannot be looked up", { list: undefined }, 1],
    ["is no longer listed", { list: [2] }, 0],
    ["answers", { behaviour: all({}) }, 0],
    ["refuses connections", { behaviour: all("refused") }, 0],
    [
      "has closed, as a peer knows",
      { behaviour: only(2, { departures: [departure(1)] }, "timedOut") },
      0,
    ],
  ])("counts a silent seed that has answered before, and then %s", ([, change, count]) => {
    const node = new ScriptedFinder("seeds", [1, 3], only(1, {}, "timedOut")).run(10_000);
    node.set({ view: [2], missesProbes: true, behaviour: only(2, {}, "timedOut") });
    expect(node.run(10_000).machine.silentSeeds).toBe(1);
    expect(node.set(change).run(70_000).machine.silentSeeds).toBe(count);
  });
});
