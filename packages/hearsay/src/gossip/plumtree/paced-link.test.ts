/** How a gossip node paces Plumtree's links, against scripted neighbours. */
import { describe, expect, test } from "vitest";
import { PeerTable } from "../../core/composition/index.ts";
import { parseAddress, RecordedEffects, Sfc32 } from "../../core/kernel/index.ts";
import type { Instant, PeerId, TenantInput } from "../../core/kernel/index.ts";
import type { PublishCommand } from "../broadcast/publication.ts";
import { Plumtree } from "./plumtree.ts";
import { gossipOf } from "./wire.ts";
import type { Gossip, PlumtreeMessage } from "./wire.ts";

type Sent = PlumtreeMessage & { readonly to: string };

const newMachine = () => new Plumtree({ name: "self", epoch: 1, config: { trees: "each" } });

/** Each timeout reaches a restored machine, so the tests also show that its saved state is whole. */
class Node {
  machine = newMachine();
  readonly delivered: unknown[] = [];
  now = 0 as Instant;
  receivedAt = 0;
  readonly #peers = new PeerTable();
  readonly #effects = Object.assign(new RecordedEffects<PlumtreeMessage>(), {
    receivedAt: () => this.receivedAt,
  });

  constructor(neighbours: string, paced = neighbours) {
    for (const name of neighbours) {
      const signal = { type: "neighbourUp", peer: this.peer(name), overlay: "hyparview" } as const;
      this.#put({ type: "signal", signal });
    }
    for (const name of paced) this.machine.pace(this.peer(name));
  }

  peer(name: string): PeerId {
    return this.#peers.intern(name, parseAddress(`10.0.0.${name.charCodeAt(0)}:7946`));
  }

  publish(count: number, payload = new Uint8Array(4100)): Sent[] {
    const command = { type: "publish", topic: "t", payload } as const;
    return Array.from({ length: count }).flatMap(() => this.#put({ type: "command", command }));
  }

  hears(name: string, message: PlumtreeMessage): Sent[] {
    const peer = this.peer(name);
    const from = this.#peers.addressOf(peer);
    return this.#put({ type: "message", message, from, peer, carrier: "link" });
  }

  at(ms: number): Sent[] {
    const saved = structuredClone(this.machine.save());
    this.machine = newMachine();
    this.machine.restore(saved);
    this.now = ms as Instant;
    return this.#put({ type: "timeout" });
  }

  #put(input: TenantInput<PlumtreeMessage, PublishCommand>): Sent[] {
    this.machine.handle(input, this.now, new Sfc32(1), this.#effects);
    return this.#effects.take().flatMap((effect) => {
      if (effect.type === "notify") this.delivered.push(effect.event);
      if (effect.type !== "sendLinked") return [];
      return Object.assign({ to: this.#peers.nameOf(effect.peer) }, effect.message);
    });
  }
}

const linesOf = (sent: Sent[], ...types: string[]): string[] =>
  sent.filter(({ type }) => types.includes(type)).map(({ type, to }) => `${type} ${to}`);

/** Acknowledges the last checkpoint that was sent to a neighbour. */
function ack(node: Node, name: string, sent: Sent[]): Sent[] {
  const tickets = sent.flatMap((one) =>
    one.type === "checkpoint" && one.to === name ? one.ticket : [],
  );
  return node.hears(name, { type: "ack", ticket: Math.max(...tickets) });
}

const idOf = (number: number, origin = "p") => ({ origin, epoch: 1, number });
const gossip = (number: number): Gossip =>
  gossipOf({ ...idOf(number), topic: "t", payload: new Uint8Array(1) }, 1, "", 0, undefined);

describe("the sender", () => {
  test("waits for an ack, except on the link of a peer that sends none", () => {
    const node = new Node("ab", "a");
    const sent = node.publish(10);
    const count = (name: string) => linesOf(sent, "gossip").filter((l) => l.endsWith(name)).length;
    expect([count("a"), count("b")]).toEqual([3, 10]);
    expect(linesOf(sent, "checkpoint")).not.toContain("checkpoint b");
    const rest = ack(node, "a", sent);
    expect(linesOf(rest, "gossip")).toHaveLength(7);
    expect(rest.findLast(({ type }) => type === "checkpoint")).toMatchObject({ pauseMs: 0 });
  });

  test("turns a backlog into announcements after a prune", () => {
    const node = new Node("a");
    const sent = node.publish(10);
    const answer = node.hears("a", { type: "prune", tree: "self" });
    expect(linesOf(answer, "announce")).toHaveLength(7);
    expect(linesOf(ack(node, "a", sent), "gossip")).toEqual([]);
  });

  test("does not queue a payload again for a graft", () => {
    const node = new Node("a");
    const sent = node.publish(10);
    node.hears("a", { type: "graft", wanted: idOf(9, "self"), tree: "self" });
    expect(linesOf(ack(node, "a", sent), "gossip")).toHaveLength(7);
  });

  test("repeats a checkpoint that has no answer", () => {
    const node = new Node("a");
    node.publish(10);
    expect(node.at(4999)).toEqual([]);
    expect(linesOf(ack(node, "a", node.at(5000)), "gossip")).not.toEqual([]);
  });

  test("continues with one child if all children are behind", () => {
    const node = new Node("ab");
    const sent = node.publish(10);
    node.at(1000);
    expect(linesOf(ack(node, "a", sent), "gossip")).toContain("gossip a");
    expect(linesOf(ack(node, "b", sent), "gossip")).toEqual([]);
    expect(node.machine.isOnItsWay(idOf(10, "self"), node.peer("b"), node.now)).toBe(true);
  });

  test("continues with all children if one of them keeps up", () => {
    const node = new Node("abc");
    const sent = node.publish(10);
    ack(node, "c", ack(node, "c", ack(node, "c", sent)));
    node.at(1000);
    ack(node, "a", sent);
    expect(linesOf(ack(node, "b", sent), "gossip")).toContain("gossip b");
  });
});

describe("the receiver", () => {
  /** A node whose parent is a, and to which b has announced the next message. */
  function missing(pauseMs: number): Node {
    const node = new Node("abc");
    node.hears("a", gossip(1));
    node.hears("a", { type: "checkpoint", ticket: 1, pauseMs });
    const announcement = { ...idOf(2), hops: 1, tree: "", isLate: false, askAfterMs: 0, more: 0 };
    node.hears("b", { type: "announce", announcements: [announcement] });
    return node;
  }

  test("acknowledges a checkpoint, even if its sender is not a neighbour", () => {
    const node = new Node("a");
    const sent = ["a", "z"].flatMap((name) =>
      node.hears(name, { type: "checkpoint", ticket: 3, pauseMs: 0 }),
    );
    expect(linesOf(sent, "ack")).toEqual(["ack a", "ack z"]);
  });

  test("grafts on time if its parent has no backlog", () => {
    const node = missing(0);
    node.receivedAt = 1000;
    expect(linesOf(node.at(1000), "graft")).toEqual(["graft b"]);
  });

  test("waits for its parent's backlog until the parent is silent", () => {
    const node = missing(600);
    node.receivedAt = 3000;
    expect(node.at(3000)).toEqual([]);
    expect(linesOf(node.at(3600), "graft")).toEqual(["graft b"]);
  });

  test("only announces a payload that a backlog has delayed", () => {
    const node = missing(2000);
    node.at(1000);
    const sent = node.hears("a", gossip(2));
    expect(linesOf(sent, "gossip", "announce")).toEqual(["announce b", "announce c"]);
  });
});

describe("a large payload", () => {
  const payload = Uint8Array.from({ length: 40_000 }, (_, i) => i % 251);
  function pieces(): Sent[] {
    const node = new Node("a");
    const sent = node.publish(1, payload);
    return [...sent, ...ack(node, "a", sent)]
      .filter((one) => one.type === "piece")
      .map((piece) => Object.assign(piece, { origin: "p" }));
  }

  test("travels in pieces", () => {
    const node = new Node("a");
    for (const piece of pieces()) node.hears("a", piece);
    expect(node.delivered).toMatchObject([{ payload }]);
  });

  test("is discarded if a piece is missing", () => {
    const node = new Node("a");
    for (const piece of pieces().slice(1)) node.hears("a", piece);
    expect(node.delivered).toEqual([]);
  });

  test("prunes a second link with its first piece", () => {
    const node = new Node("ab");
    const first = pieces()[0] as Sent;
    node.hears("a", { type: "checkpoint", ticket: 1, pauseMs: 2000 });
    node.hears("a", first);
    expect(linesOf(node.hears("b", first), "prune")).toEqual(["prune b"]);
  });
});
