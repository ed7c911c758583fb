/** When a node asks whether a process has exited, and what it concludes from the evidence. */
import { describe, expect, test } from "vitest";
import { NEVER, NO_PEER } from "../../../core/kernel/index.ts";
import { areRivals, formatProcessId, isDescription, parseProcessId } from "./process-id.ts";
import { processOf, ScriptedExits, STRANGER } from "./test/scripted-exits.ts";

const [OWN, A, A2, X] = [processOf("self"), processOf("a"), processOf("a", 2), processOf("x")];
const notice = (process: string, incarnation = 0, hasLeft = false) =>
  ({ type: "exitNotice", process, incarnation, hasLeft }) as const;
const question = (process: string) => ({ type: "exitQuestion", process }) as const;
const introduction = (process: string, incarnation: number) =>
  ({ type: "introduction", process, incarnation }) as const;
const anonymous = (process: string) => [{ type: "processExited", peer: NO_PEER, process }];

/** A node with open links to live members, each named by one letter. */
function linked(names: string, hasDiscovery = true): ScriptedExits {
  const node = new ScriptedExits(hasDiscovery).named();
  for (const name of names) node.setRow(name).linkUp(name);
  return node;
}

describe("an inquiry", () => {
  test("begins when a link ends, backs off from 4 ms, and ends without a report", () => {
    const node = linked("ab").linkDown("a");
    expect(node.effects).toEqual([]);
    expect(node.run(9000).inquiries).toEqual([0, 4, 12, 28, 60, 124, 252, 508, 1020, 2020]);
    expect(node.effects[0]).toMatchObject({ event: { type: "processWanted", process: A } });
    expect([node.reports, node.machine.deadline]).toEqual([[], NEVER]);
    expect(node.linkDown("a").run(0).inquiries).toEqual([9000]);
  });

  test.for([
    [20, [28, 60, 124, 252, 508, 1020, 2020]],
    [21, [28, 60, 124, 252, 508, 1020, 2020, 3020]],
  ] as const)("lasts for 2 s after a failed dial at %i ms, at the same pace", ([ms, times]) => {
    expect(linked("a").linkDown("a").run(ms).linkDown("a").run(9000).inquiries).toEqual(times);
  });

  test("does not begin without discovery, because the host would consult no source", () => {
    expect(linked("a", false).linkDown("a").machine.deadline).toBe(NEVER);
  });

  test("restarts its backoff when another link ends", () => {
    const node = linked("a").linkDown("a").run(600).linkUp("a").linkDown("a");
    expect(node.run(12).inquiries).toEqual([600, 604, 612]);
  });

  test("ends with the evidence, and does not begin again", () => {
    const node = linked("a").linkDown("a").run(0).confirm(A);
    expect(node.linkDown("a").machine.deadline).toBe(NEVER);
  });

  test("is never about the node itself, or about a peer without an id", () => {
    const node = linked("b").setRow("a").linkUp("a", "").linkDown("a");
    expect([node.miss(OWN).effects, node.miss("").effects]).toEqual([[], []]);
    expect([node.confirm(OWN).effects, node.machine.deadline]).toEqual([[], NEVER]);
    expect(node.receive("b", notice("")).effects).toMatchObject([{ reason: "malformed" }]);
  });

  test("is refused beyond 1,024 open ones, until one of them ends", () => {
    const node = linked("");
    for (let i = 0; i < 1024; i++) node.miss(`p${i}`);
    expect([node.effects, node.miss("p0").effects]).toEqual([[], []]);
    expect(node.miss(X).effects).toMatchObject([{ reason: "tooManyInquiries" }]);
    expect(node.confirm("p0").miss(X).effects).toEqual([]);
  });
});

describe("a search", () => {
  test("asks three live members, but not the missing process", () => {
    expect(linked("abcdef").miss(X).targets("send")).toHaveLength(3);
    const node = linked("abcd").setRow("c", "dead").setRow("d", "suspect").miss(A);
    expect(node.targets("send")).toEqual(["b", "d"]);
    expect(node.effects[0]).toMatchObject({ message: question(A) });
    expect(node.run(0).inquiries).toEqual([0]);
  });

  test("always asks a live process that has the same socket", () => {
    const node = linked("abcdefghijkl");
    for (let i = 0; i < 5; i++) expect(node.miss(A2).targets("send")).toContain("a");
    expect(node.setRow("a", "dead").miss(A2).targets("send")).not.toContain("a");
  });

  test("does not ask a contact whose name now belongs to another address", () => {
    const node = linked("ab");
    node.rows.set("a", { peer: node.peer("elsewhere"), incarnation: 2, state: "alive" });
    expect(node.miss(X).targets("send")).toEqual(["b"]);
  });

  test("repeats each second while a member is suspect", () => {
    const node = linked("ab").suspect("a");
    expect(node.targets("send")).toEqual(["b"]);
    expect(node.run(999).targets("send")).toEqual([]);
    expect(node.run(1001).targets("send")).toEqual(["b", "b"]);
    expect(node.setRow("a").run(9000).targets("send")).toEqual([]);
    expect(node.machine.deadline).toBe(NEVER);
  });

  test.for([
    ["crashed", 29],
    ["suspicionExpired", 0],
  ] as const)("continues after a death as %s for %i s", ([type, seconds]) => {
    const node = linked("ab").suspect("a");
    node.rows.set("a", { peer: node.peer("a"), incarnation: 1, state: "dead", reason: { type } });
    expect(node.run(60_000).targets("send")).toHaveLength(seconds);
  });

  test("is not postponed by a second suspect", () => {
    const node = linked("ab").suspect("a").run(500).suspect("b");
    expect(node.run(500).targets("send")).toEqual(["a", "b"]);
  });

  test("skips suspects that are unknown or forgotten, and all without discovery", () => {
    expect(linked("b").suspect("a").effects).toEqual([]);
    expect(linked("ab", false).suspect("a").effects).toEqual([]);
    const node = linked("ab").suspect("a");
    node.input({ type: "linkUp", peer: node.peer("a") });
    expect(node.run(1000).targets("send")).toEqual([]);
  });
});

describe("a question", () => {
  test("starts an inquiry only if a known peer asks, and gets no answer without evidence", () => {
    const node = linked("b");
    expect(node.receive(undefined, question(X)).run(0).effects).toEqual([]);
    expect(node.receive("b", question(X)).effects).toEqual([]);
    expect(node.run(0).inquiries).toEqual([0]);
  });

  test("gets the stored notice", () => {
    const message = notice(X, 4, true);
    const node = linked("b").receive("b", message).receive("b", question(X));
    expect(node.effects).toMatchObject([{ type: "send", peer: node.peer("b"), message }]);
    node.receive(undefined, question(X));
    expect(node.effects).toMatchObject([{ type: "sendTo", address: STRANGER, message }]);
  });

  test("about an earlier owner of the node's socket is answered at once", () => {
    const process = processOf("self", 0);
    const node = linked("").receive("b", question(process));
    expect(node.reports).toEqual(anonymous(process));
    expect(node.effects.at(-1)).toMatchObject({ type: "send", message: notice(process) });
  });

  test("goes to a new process about its predecessor, unless that exit is known", () => {
    const node = linked("ab").linkDown("a").linkUp("a", A2);
    expect(node.effects).toMatchObject([{ peer: node.peer("a"), message: question(A) }]);
    expect(linked("a").linkDown("a").confirm(A).linkUp("a", A2).effects).toEqual([]);
  });
});

describe("evidence", () => {
  test("is reported and forwarded once, but not to its sender", () => {
    const node = linked("abc").linkDown("a").receive("b", notice(A, 3));
    expect(node.targets("send")).toEqual(["c"]);
    expect(node.reports).toEqual([
      { type: "processExited", peer: node.peer("a"), process: A, incarnation: 3, hasLeft: false },
    ]);
    expect(node.receive("c", notice(A)).effects).toEqual([]);
  });

  test("of a graceful leave is not forwarded", () => {
    const node = linked("abc").linkDown("a");
    node.receive("a", notice(A, 1, true));
    expect(node.effects).toMatchObject([{ signal: { hasLeft: true } }]);
  });

  test("waits up to 100 ms for the last messages on an open link", () => {
    const node = linked("a").confirm(A);
    expect([node.reports, node.miss(A).reports, node.run(99).reports]).toEqual([[], [], []]);
    expect(node.run(1).reports).toMatchObject([{ peer: node.peer("a"), incarnation: 1 }]);
    expect(node.linkDown("a").effects).toEqual([]);
  });

  test("is reported as soon as that link ends", () => {
    const node = linked("a").confirm(A).linkDown("a");
    expect(node.reports).toMatchObject([{ peer: node.peer("a") }]);
    expect(node.machine.deadline).toBe(NEVER);
  });

  test("is reported again whenever a tenant misses the process", () => {
    const node = linked("b").confirm(X).miss(X);
    expect([node.reports, node.targets("send")]).toEqual([anonymous(X), []]);
  });

  test("spares a peer whose new link may belong to a successor", () => {
    expect(linked("a").linkUp("a", "").confirm(A).reports).toEqual(anonymous(A));
    expect(linked("a").linkUp("a", A2).confirm(A).reports).toEqual(anonymous(A));
    const node = linked("a").linkUp("a", "").receive("a", introduction(A, 1));
    expect(node.confirm(A).reports).toEqual(anonymous(A));
    expect(linked("a").linkDown("a").confirm(A).linkUp("a").miss(A).reports).toEqual(anonymous(A));
  });

  test("names a peer whose link ended before a new introduction", () => {
    const node = linked("a").linkUp("a", "").linkDown("a").confirm(A);
    expect(node.reports).toMatchObject([{ peer: node.peer("a") }]);
  });

  test("spares a member with a higher incarnation than the process has claimed", () => {
    const raised = () => linked("a").linkDown("a").setRow("a", "alive", 2);
    expect(raised().confirm(A).reports).toEqual(anonymous(A));
    expect(raised().receive("a", introduction(A2, 2)).confirm(A).reports).toEqual(anonymous(A));
    const node = raised().receive("a", introduction(A, 2)).receive("a", introduction(A, 1));
    expect(node.confirm(A).reports).toMatchObject([{ peer: node.peer("a"), incarnation: 2 }]);
  });

  test("has the incarnation of the successor, which may be lower", () => {
    const node = linked("a").receive("a", introduction(A, 9));
    node.receive("a", introduction(A2, 2), "link").linkDown("a").confirm(A2);
    expect(node.reports).toMatchObject([{ peer: node.peer("a"), incarnation: 2 }]);
  });

  test("is kept for the latest 1,024 processes", () => {
    const node = linked("");
    for (let i = 0; i < 1024; i++) node.confirm(`p${i}`);
    expect(node.miss("p0").reports).toHaveLength(1);
    node.confirm(X);
    expect([node.miss("p0").reports, node.miss("p1").reports]).toEqual([[], anonymous("p1")]);
  });
});

describe("a node's own id", () => {
  test("goes to linked and to live contacts when it is set, and not before", () => {
    const node = new ScriptedExits();
    for (const name of "abc") node.setRow(name).linkUp(name);
    node.linkDown("b").linkDown("c").setRow("c", "dead");
    expect(node.signal("incarnationRaised", "self").effects).toEqual([]);
    expect([node.up("b").effects, node.command({ type: "announce" }).effects]).toEqual([[], []]);
    expect(node.linkUp("a", A, { process: "", incarnation: 0 }).effects).toEqual([]);
    expect(node.named().effects).toMatchObject([
      { type: "sendLinked", peer: node.peer("a"), message: introduction(OWN, 1) },
      { type: "send", peer: node.peer("b"), message: introduction(OWN, 1) },
      { signal: { type: "processNamed", peer: node.local.peer, process: OWN } },
    ]);
  });

  test.for([
    [OWN, 1, []],
    [OWN, 0, ["a"]],
    ["", 1, ["a"]],
  ] as const)("after a hello with %j and incarnation %i, goes to %j", (given) => {
    const [process, incarnation, targets] = given;
    expect(linked("").linkUp("a", A, { process, incarnation }).targets("sendLinked")).toEqual(
      targets,
    );
  });

  test.for([true, false])("follows a new incarnation or a return, with discovery: %s", (meets) => {
    const node = linked("ab", meets).linkDown("b");
    node.local.incarnation = 2;
    node.signal("incarnationRaised", "self");
    const sent = { message: introduction(OWN, 2) };
    expect(node.effects).toMatchObject(meets ? [sent, sent] : []);
    expect(node.up("a").effects).toEqual([]);
    expect(node.up("b").effects).toMatchObject(meets ? [sent] : []);
  });

  test.for(["alive", "left"])("is announced on both carriers at an exit while %s", (state) => {
    const node = linked("abc").linkDown("b").confirm(processOf("c"));
    Object.assign(node.local, { state, incarnation: 5 });
    node.command({ type: "announce" });
    expect([node.targets("sendLinked"), node.targets("send")]).toEqual([["a"], ["a", "b"]]);
    expect(node.effects[0]).toMatchObject({ message: notice(OWN, 5, state === "left") });
  });
});

describe("a watch", () => {
  const introduced = (node: ScriptedExits, process: string) =>
    node.setRow("a").signal("watchIntroduced", "a", { process, incarnation: 1 });

  test("introduces a process, and its end starts an inquiry", () => {
    const node = introduced(linked(""), A).signal("watchEnded", "a");
    expect(node.run(4).inquiries).toEqual([0, 4]);
    expect(node.confirm(A).reports).toMatchObject([{ peer: node.peer("a"), process: A }]);
  });

  test("does not replace the process of an open link", () => {
    expect(introduced(linked("a"), A2).confirm(A2).reports).toEqual(anonymous(A2));
  });

  test("makes its member a receiver of this node's exit notice, also without discovery", () => {
    const node = introduced(linked("", false), A);
    expect(node.command({ type: "announce" }).targets("send")).toEqual(["a"]);
  });
});

describe("a contact", () => {
  test.for([
    ["failed", false, true],
    ["left", false, true],
    ["moved", false, false],
    ["forgotten", false, false],
    ["forgotten", true, true],
  ] as const)("that is down as %s (linked: %s) is kept: %s", ([reason, isLinked, isKept]) => {
    const node = linked("a").linkDown("a").linkUp("a");
    if (!isLinked) node.linkDown("a");
    node.down("a", reason);
    expect(node.retains("a")).toBe(isKept);
  });

  test("that is no member is forgotten with its link", () => {
    expect(linked("").linkUp("a").linkDown("a").retains("a")).toBe(false);
  });

  test("is not made by an introduction without a link, or by a link without an identity", () => {
    const node = linked("").setRow("a").receive("a", introduction(A, 1));
    node.input({ type: "linkUp", peer: node.peer("a") });
    expect(node.miss(X).effects).toEqual([]);
    node.peers.sweep();
    expect(node.peers.has(node.peer("a"))).toBe(true);
  });
});

test("a process id keeps slashes in its description, which has at most 160 bytes", () => {
  const id = { token: "t", socket: "s", kernel: "k", platform: "pod/container" };
  expect(parseProcessId(formatProcessId(id))).toEqual(id);
  const values = ["é".repeat(80), `${"é".repeat(80)}x`, 1];
  expect(values.map(isDescription)).toEqual([true, false, false]);
});

test("only different processes with the same known socket are rivals", () => {
  expect([A2, A, X].map((other) => areRivals(A, other))).toEqual([true, false, false]);
  expect(areRivals("1///", "2///")).toBe(false);
});
