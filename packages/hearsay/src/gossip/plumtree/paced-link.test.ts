/** How a gossip node paces Plumtree's links, against scripted neighbours. */
import { describe, expect, test } from "vitest";
import { Scripted } from "../../core/composition/test/scripted.ts";
import { Plumtree } from "./plumtree.ts";
import { gossipOf } from "./wire.ts";
import type { Gossip, PlumtreeMessage } from "./wire.ts";

type Sent = PlumtreeMessage & { readonly to: string };

const newMachine = () => new Plumtree({ name: "self", epoch: 1, config: { trees: "each" } });

/** Each timeout reaches a restored machine, so the tests also show that its saved state is whole. */
class Node extends Scripted<Plumtree> {
  receivedAt = 0;

  constructor(neighbours: string, paced = neighbours) {
    super(newMachine);
    this.provide({ receivedAt: () => this.receivedAt });
    for (const name of neighbours) this.signal("neighbourUp", name, { overlay: "hyparview" });
    for (const name of paced) this.machine.pace(this.peer(name));
  }

  publish(count: number, payload = new Uint8Array(4100)): this {
    return this.step(() => {
      for (let i = 0; i < count; i++) this.command({ type: "publish", topic: "t", payload });
    });
  }

  override timeout(): this {
    const saved = structuredClone(this.machine.save());
    this.machine = newMachine();
    this.machine.restore(saved);
    return super.timeout();
  }
}

const linesOf = (sent: Sent[], ...types: string[]): string[] =>
  sent.filter(({ type }) => types.includes(type)).map(({ type, to }) => `${type} ${to}`);

/** Acknowledges the last checkpoint that was sent to a neighbour. */
function ack(node: Node, name: string, sent: Sent[]): Sent[] {
  const tickets = sent.flatMap((one) =>
    one.type === "checkpoint" && one.to === name ? one.ticket : [],
  );
  return node.receive(name, { type: "ack", ticket: Math.max(...tickets) }).sent();
}

const idOf = (number: number, origin = "p") => ({ origin, epoch: 1, number });
const gossip = (number: number): Gossip =>
  gossipOf({ ...idOf(number), topic: "t", payload: new Uint8Array(1) }, 1, "", 0, undefined);

describe("the sender", () => {
  test("waits for an ack, except on the link of a peer that sends none", () => {
    const node = new Node("ab", "a");
    const sent = node.publish(10).sent();
    const count = (name: string) => linesOf(sent, "gossip").filter((l) => l.endsWith(name)).length;
    expect([count("a"), count("b")]).toEqual([3, 10]);
    expect(linesOf(sent, "checkpoint")).not.toContain("checkpoint b");
    const rest = ack(node, "a", sent);
    expect(linesOf(rest, "gossip")).toHaveLength(7);
    expect(rest.findLast(({ type }) => type === "checkpoint")).toMatchObject({ pauseMs: 0 });
  });

  test("turns a backlog into announcements after a prune", () => {
    const node = new Node("a");
    const sent = node.publish(10).sent();
    const answer = node.receive("a", { type: "prune", tree: "self" }).sent();
    expect(linesOf(answer, "announce")).toHaveLength(7);
    expect(linesOf(ack(node, "a", sent), "gossip")).toEqual([]);
  });

  test("does not queue a payload again for a graft", () => {
    const node = new Node("a");
    const sent = node.publish(10).sent();
    node.receive("a", { type: "graft", wanted: idOf(9, "self"), tree: "self" });
    expect(linesOf(ack(node, "a", sent), "gossip")).toHaveLength(7);
  });

  test("repeats a checkpoint that has no answer", () => {
    const node = new Node("a");
    node.publish(10);
    expect(node.wakeAt(4999).sent()).toEqual([]);
    expect(linesOf(ack(node, "a", node.wakeAt(5000).sent()), "gossip")).not.toEqual([]);
  });

  test("continues with one child if all children are behind", () => {
    const node = new Node("ab");
    const sent = node.publish(10).sent();
    node.wakeAt(1000);
    expect(linesOf(ack(node, "a", sent), "gossip")).toContain("gossip a");
    expect(linesOf(ack(node, "b", sent), "gossip")).toEqual([]);
    expect(node.machine.isOnItsWay(idOf(10, "self"), node.peer("b"), node.now)).toBe(true);
  });

  test("continues with all children if one of them keeps up", () => {
    const node = new Node("abc");
    const sent = node.publish(10).sent();
    ack(node, "c", ack(node, "c", ack(node, "c", sent)));
    node.wakeAt(1000);
    ack(node, "a", sent);
    expect(linesOf(ack(node, "b", sent), "gossip")).toContain("gossip b");
  });
});

describe("the receiver", () => {
  /** A node whose parent is a, and to which b has announced the next message. */
  function missing(pauseMs: number): Node {
    const node = new Node("abc");
    node.receive("a", gossip(1));
    node.receive("a", { type: "checkpoint", ticket: 1, pauseMs });
    const announcement = { ...idOf(2), hops: 1, tree: "", isLate: false, askAfterMs: 0, more: 0 };
    node.receive("b", { type: "announce", announcements: [announcement] });
    return node;
  }

  test("acknowledges a checkpoint, even if its sender is not a neighbour", () => {
    const node = new Node("a");
    const sent = ["a", "z"].flatMap((name) =>
      node.receive(name, { type: "checkpoint", ticket: 3, pauseMs: 0 }).sent(),
    );
    expect(linesOf(sent, "ack")).toEqual(["ack a", "ack z"]);
  });

  test("grafts on time if its parent has no backlog", () => {
    const node = missing(0);
    node.receivedAt = 1000;
    expect(linesOf(node.wakeAt(1000).sent(), "graft")).toEqual(["graft b"]);
  });

  test("waits for its parent's backlog until the parent is silent", () => {
    const node = missing(600);
    node.receivedAt = 3000;
    expect(node.wakeAt(3000).sent()).toEqual([]);
    expect(linesOf(node.wakeAt(3600).sent(), "graft")).toEqual(["graft b"]);
  });

  test("only announces a payload that a backlog has delayed", () => {
    const node = missing(2000);
    node.wakeAt(1000);
    const sent = node.receive("a", gossip(2)).sent();
    expect(linesOf(sent, "gossip", "announce")).toEqual(["announce b", "announce c"]);
  });
});

describe("a large payload", () => {
  const payload = Uint8Array.from({ length: 40_000 }, (_, i) => i % 251);
  function pieces(): Sent[] {
    const node = new Node("a");
    const sent = node.publish(1, payload).sent();
    return [...sent, ...ack(node, "a", sent)]
      .filter((one) => one.type === "piece")
      .map((piece) => Object.assign(piece, { origin: "p" }));
  }

  test("travels in pieces", () => {
    const node = new Node("a");
    for (const piece of pieces()) node.receive("a", piece);
    expect(node.history.events).toMatchObject([{ payload }]);
  });

  test("is discarded if a piece is missing", () => {
    const node = new Node("a");
    for (const piece of pieces().slice(1)) node.receive("a", piece);
    expect(node.history.events).toEqual([]);
  });

  test("prunes a second link with its first piece", () => {
    const node = new Node("ab");
    const first = pieces()[0] as Sent;
    node.receive("a", { type: "checkpoint", ticket: 1, pauseMs: 2000 });
    node.receive("a", first);
    expect(linesOf(node.receive("b", first).sent(), "prune")).toEqual(["prune b"]);
  });
});
