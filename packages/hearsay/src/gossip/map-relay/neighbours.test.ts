/** How the map relay chooses, keeps and drops its neighbours. */
import { describe, expect, test } from "vitest";
import { NEVER } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { ScriptedRelay } from "./test/scripted-relay.ts";

const links = (names: string) => [...names].map((name) => `link ${name}`);

test("a node without maps dials nobody and sets no timer", () => {
  const node = new ScriptedRelay({ view: "a" }).signal("neighbourUp", "a").linkUp("a");
  expect(node.becomeFirst().take()).toEqual([]);
  expect(node.machine.deadline).toBe(NEVER);
});

test("a dialed peer gets a join and the status of all maps when its link is up", () => {
  const node = new ScriptedRelay({ view: "a" }).use().use("other").run(25).clear();
  expect(node.linkUp("a").take()).toEqual(["a: join", "a: map=1, other=1", "a: route"]);
  expect(node.linkUp("a").take()).toEqual([]);
});

test("a join that crosses this node's join gets no second status, but a later join does", () => {
  const node = new ScriptedRelay({ view: "a" }).use().run(25).linkUp("a").clear();
  expect(node.join("a").take()).toEqual([]);
  expect(node.join("a").take()).toEqual(["a: map=1", "a: route"]);
});

test("a peer that joins gets a link once, and the status each time", () => {
  const node = new ScriptedRelay().create().clear();
  expect(node.join("a").take()).toEqual(["link a", "a: map=0", "a: route"]);
  expect(node.join("a").take()).toEqual(["a: map=0", "a: route"]);
});

test("two nodes that dial each other share one link", () => {
  const node = new ScriptedRelay({ view: "a" }).use().run(25).join("a").linkUp("a");
  expect(node.takeLines("link", "join", "status")).toEqual(["link a", "a: map=1"]);
});

test("a peer that is no neighbour is ignored, and its status is answered with a leave", () => {
  const node = new ScriptedRelay();
  expect(node.receive("a", node.news("k")).linkDown("a").linkFree("a").take()).toEqual([]);
  expect(node.status("a", 1).take()).toEqual(["a: leave"]);
  expect(node.maps).toEqual([]);
});

test("a message in a datagram is dropped", () => {
  expect(new ScriptedRelay().receive("a", { type: "join" }, "datagram").take()).toEqual([
    "drop misplacedType",
  ]);
});

test.for<[string, (node: ScriptedRelay) => ScriptedRelay, string[]]>([
  ["leaves", (node) => node.receive("a", { type: "leave" }), ["unlink a"]],
  ["loses its link", (node) => node.linkDown("a"), ["unlink a"]],
  ["leaves the active view", (node) => node.signal("neighbourDown", "a"), ["a: leave", "unlink a"]],
])("a neighbour that %s is released, and gets no more messages", ([, depart, expected]) => {
  const node = new ScriptedRelay().create().join("ab").clear();
  expect(depart(node).take()).toEqual(expected);
  expect(node.set("k").run(25).takeLines("news", "status")).toEqual(["b: news", "b: map=0 source"]);
});

test.for([
  ["reset", 1025],
  ["refused", 10_025],
] as const)("a peer whose dial ends as %s is dialed again at %i ms", ([reason, at]) => {
  const node = new ScriptedRelay({ view: "a" });
  node.findings.hasSilentSeed = true;
  node.use().run(100).linkDown("a", reason).run(11_000);
  expect(node.timeline("link", "unlink")).toEqual([
    "link a at 25",
    "unlink a at 100",
    `link a at ${at}`,
  ]);
});

test.for([{ name: "b" }, { address: "10.0.1.1:7946" as Address }])(
  "a refused dial says nothing about a peer with %j",
  (change) => {
    const node = new ScriptedRelay({ hasLinks: false, remembered: "a" }).use().run(25);
    node
      .linkDown("a", "refused")
      .clear()
      .remembered.push({ ...node.remembered[0]!, ...change });
    expect(node.run(25).takeLines("link")).toHaveLength(1);
  },
);

describe("with HyParView", () => {
  test("the whole active view is dialed once, and nobody else", () => {
    expect(new ScriptedRelay({ view: "abcdefg" }).use().run(25).takeLines("link")).toEqual(
      links("abcdefg"),
    );
    expect(
      new ScriptedRelay({ view: "a", remembered: "x" }).use().run(2000).takeLines("link"),
    ).toEqual(links("a"));
  });

  test("a peer that returns to the view is dialed at once, even if it had exited", () => {
    const node = new ScriptedRelay({ view: "a" }).create().linkDown("a", "refused").run(25).clear();
    expect(node.signal("neighbourUp", "a").run(25).take()).toEqual(["link a"]);
  });

  test("a dial ends without a message when the peer leaves the view", () => {
    const node = new ScriptedRelay({ view: "a" }).use().run(25).clear();
    expect(node.signal("neighbourDown", "a").linkUp("a").take()).toEqual(["unlink a"]);
  });

  test("the signals of another overlay are ignored", () => {
    const node = new ScriptedRelay().create().join("a").clear();
    expect(node.signal("neighbourDown", "a", { overlay: "other" }).take()).toEqual([]);
  });

  test("only a neighbour outside the view gets heartbeats, and is dropped for silence", () => {
    const node = new ScriptedRelay().join("abcdefghijklm").receive("x", { type: "join" }).clear();
    expect(node.run(20_000).take()).toEqual([
      "x: status",
      "x: status",
      "x: status",
      "x: leave",
      "unlink x",
    ]);
  });
});

describe("with peer sampling", () => {
  const sampling = (remembered = "") => new ScriptedRelay({ hasLinks: false, remembered });

  test("a node dials until it has four neighbours, and a dial counts for half a second", () => {
    const node = sampling().use().run(25).join("ab").clear();
    node.view = "abcdefgh";
    expect(node.run(1000).timeline("link")).toEqual([
      "link c at 50",
      "link d at 50",
      "link e at 550",
      "link f at 550",
    ]);
  });

  test("a lost neighbour is replaced at once", () => {
    const node = sampling().create().join("abcd");
    node.view = "abcdef";
    expect(node.run(25).clear().linkDown("a").run(25).takeLines("link")).toEqual(["link e"]);
  });

  test("the oldest link is replaced every ten seconds, if the view has another peer", () => {
    const node = sampling().create().join("abcd").clear();
    node.isReceiving = true;
    expect(node.run(15_000).takeLines("link", "leave")).toEqual([]);
    node.view = "abcdef";
    expect(node.run(5100).timeline("link", "leave")).toEqual([
      "link e at 20050",
      "a: leave at 20050",
    ]);
  });

  test("a node with fewer than four neighbours gives none up", () => {
    const node = new ScriptedRelay({ hasLinks: false, view: "abcdef" }).join("abc").clear();
    expect(node.use().run(25).takeLines("link", "leave")).toEqual(links("de"));
  });

  test("a closing node replaces no link", () => {
    const node = sampling().create().set("k").join("abcd").shutDown().clear();
    node.isReceiving = true;
    node.view = "abcde";
    expect(node.run(16_000).takeLines("link", "leave")).toEqual([]);
  });

  test("a node keeps its twelve newest neighbours", () => {
    expect(sampling().join("abcdefghijklmn").run(1000).takeLines("leave")).toEqual([
      "a: leave",
      "b: leave",
    ]);
  });

  test("a neighbour gets a heartbeat every two seconds, and is dropped after six silent seconds", () => {
    const node = sampling().join("a").clear().run(10_000);
    expect(node.timeline("status", "leave")).toEqual([
      "a: status at 2000",
      "a: status at 4000",
      "a: status at 6000",
      "a: leave at 7000",
    ]);
    expect(node.machine.deadline).toBe(NEVER);
  });

  test("a new neighbour does not postpone the heartbeats", () => {
    expect(sampling().join("a").run(1500).join("b").clear().run(500).take()).toEqual([
      "a: status",
      "b: status",
    ]);
  });

  test("a message ends a neighbour's silence", () => {
    const node = sampling().join("ab").run(5000).receive("a", { type: "status", replicas: [] });
    expect(node.run(10_000).timeline("leave")).toEqual(["b: leave at 7000", "a: leave at 12000"]);
  });

  test("a neighbour is not dropped while its large message arrives", () => {
    const node = sampling().join("a");
    node.isReceiving = true;
    node.run(10_000).isReceiving = false;
    expect(node.run(6000).timeline("leave")).toEqual(["a: leave at 16000"]);
  });

  test("a pause of this process drops no neighbour", () => {
    expect(sampling().join("a").pause(60_000).run(10_000).timeline("leave")).toEqual([
      "a: leave at 66000",
    ]);
  });

  test("a node with a waiting map also dials peers outside its view, and does not retain them", () => {
    const node = sampling("vwxyz").join("a").clear().use().use("other").run(25);
    expect(node.takeLines("link")).toEqual(links("vwx"));
    node.peers.sweep();
    expect(node.peers.size).toBe(1);
  });

  test("a node dials outside its view only while one of its maps waits", () => {
    const node = sampling().create();
    node.remembered = sampling("x").remembered;
    expect(node.run(2000).takeLines("link")).toEqual([]);
    expect(node.use("other").run(25).takeLines("link")).toEqual(["link x"]);
  });
});
