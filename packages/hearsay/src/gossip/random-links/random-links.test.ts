import { describe, expect, test } from "vitest";
import { recoded, Scripted } from "../../core/composition/test/scripted.ts";
import { NO_CHANNELS, parseChannels } from "../../core/kernel/index.ts";
import type { ChannelSet, PeerId } from "../../core/kernel/index.ts";
import { RANDOM_LINKS_DEFAULTS, resolveRandomLinksConfig, wantedLinks } from "./config.ts";
import type { RandomLinksConfig } from "./config.ts";
import { RandomLinks } from "./random-links.ts";
import { RANDOM_LINKS_MESSAGES, WANT } from "./wire.ts";
import type { RandomLinksMessage } from "./wire.ts";

/** One node and its members by letter, all of our kind. */
class Bench extends Scripted<RandomLinks> {
  readonly members: PeerId[] = [];
  protected override channels = NO_CHANNELS;

  constructor(members = "", config: Partial<RandomLinksConfig> = {}) {
    super();
    this.unlisted = ["notify"];
    const sampler = this.viewOf(() => this.members.map((peer) => this.nameOf(peer)));
    this.machine = new RandomLinks({ peers: this.peers, sampler, config });
    for (const name of members) this.join(name);
  }

  join(name: string, channels: ChannelSet = parseChannels("k")): this {
    this.peers.setChannels(this.peer(name), channels);
    this.members.push(this.peer(name));
    return this.up(name);
  }

  fail(name: string): this {
    this.members.splice(this.members.indexOf(this.peer(name)), 1);
    return this.down(name);
  }

  wake(): this {
    return this.command({ type: "wake" });
  }

  get neighbours(): string {
    return this.namesOf(this.machine.neighbours.members).join("");
  }

  protected override describeMessage(message: RandomLinksMessage): string {
    return message.type === "neighbour" ? `neighbour ${message.priority}` : message.type;
  }
}

const WISH: RandomLinksMessage = { type: "neighbour", priority: WANT.low };

describe("a node that nobody uses", () => {
  test("keeps no link, whoever comes and goes", () => {
    const bench = new Bench("abc");
    expect(bench.join("d").lines).toEqual([]);
    expect(bench.fail("a").lines).toEqual([]);
    expect(bench.machine.wanted).toBe(0);
    expect(bench.machine.deadline).toBe(Infinity);
  });

  test("wakes when it is told to, and asks two members at a time", () => {
    const bench = new Bench("abc");
    expect(bench.wake().lines).toEqual(["link a", "link b"]);
    expect(bench.linkUp("a").lines).toEqual(["a: neighbour 1"]);
    expect(bench.receive("a", { type: "accepted" }).lines).toEqual(["neighbourUp a", "link c"]);
    expect(bench.linkUp("b").lines).toEqual(["b: neighbour 0"]);
    expect(bench.neighbours).toBe("a");
  });

  test("wakes when a neighbour asks: whoever is in the tree must hold it together", () => {
    const bench = new Bench("abcd");
    expect(bench.receive("b", WISH).lines).toEqual([
      "link b",
      "b: accepted",
      "neighbourUp b",
      "link a",
      "link c",
    ]);
  });
});

describe("a wish", () => {
  test("is refused by a full node, which closes a link only for a peer that has none", () => {
    // One other member: one link is looked for, two are room.
    const bench = new Bench("a");
    bench.receive("a", WISH);
    bench.receive("x", WISH);
    expect(bench.receive("y", WISH).lines).toEqual(["y: refused"]);
    const effects = bench.receive("z", { type: "neighbour", priority: WANT.high }).lines;
    expect(effects).toEqual(expect.arrayContaining(["a: disconnect", "unlink a", "neighbourUp z"]));
    expect(bench.neighbours).toBe("xz");
  });

  test("that is refused goes to another member, and to the same one after a while", () => {
    const bench = new Bench("abcd", { retryMs: 100 });
    bench.wake();
    bench.linkUp("a");
    expect(bench.receive("a", { type: "refused" }).lines).toEqual(["unlink a", "link c"]);
    bench.linkUp("b");
    bench.receive("b", { type: "accepted" });
    bench.linkUp("c");
    bench.receive("c", { type: "accepted" });
    bench.linkUp("d");
    expect(bench.receive("d", { type: "accepted" }).lines).toEqual(["neighbourUp d"]);
    // Three of three are wanted where there are four to choose from.
    expect(bench.machine.wanted).toBe(3);
    expect(bench.fail("d").lines).toEqual(["neighbourDown d", "unlink d"]);
    expect(bench.wakeAt(100).lines).toEqual(["link a"]);
  });

  test("that is not answered in time is given up", () => {
    const bench = new Bench("a", { neighbourTimeoutMs: 50, retryMs: 60 });
    bench.wake();
    expect(bench.wakeAt(50).lines).toEqual(["unlink a"]);
    expect(bench.wakeAt(110).lines).toEqual(["link a"]);
  });

  test("that crosses the other's makes them neighbours once", () => {
    const bench = new Bench("a");
    bench.wake();
    bench.linkUp("a");
    expect(bench.receive("a", WISH).lines).toEqual(["link a", "a: accepted", "neighbourUp a"]);
    expect(bench.receive("a", { type: "accepted" }).lines).toEqual([]);
    expect(bench.neighbours).toBe("a");
  });

  test("goes to nobody who does not speak our language", () => {
    const bench = new Bench();
    bench.join("g", NO_CHANNELS);
    expect(bench.wake().lines).toEqual([]);
    expect(bench.join("a").lines).toEqual(["link a"]);
  });
});

test("a node that is alone asks again, though nobody tells it that members are no longer suspected", () => {
  const bench = new Bench("a", { retryMs: 100 });
  bench.wake();
  bench.linkUp("a");
  bench.receive("a", { type: "accepted" });
  const [member] = bench.members.splice(0) as [PeerId];
  bench.input({ type: "linkDown", peer: member, reason: "reset" });
  expect(bench.wakeAt(100).lines).toEqual([]);
  bench.members.push(member);
  expect(bench.wakeAt(200).lines).toEqual(["link a"]);
});

describe("a link", () => {
  test("that is lost, given up by the other side, or whose member has failed is replaced", () => {
    const bench = new Bench("ab", { retryMs: 100 });
    bench.wake();
    for (const name of "ab") {
      bench.linkUp(name);
      bench.receive(name, { type: "accepted" });
    }
    expect(bench.neighbours).toBe("ab");
    expect(bench.linkDown("a").lines).toEqual(["neighbourDown a", "unlink a", "link a"]);
    expect(bench.receive("b", { type: "disconnect" }).lines).toEqual([
      "neighbourDown b",
      "unlink b",
    ]);
    expect(bench.fail("b").lines).toEqual([]);
  });

  test("is renewed now and then: another takes its place", () => {
    const bench = new Bench("abcde", { renewMs: 1000, spareLinks: 0 });
    bench.wake();
    for (const name of "ab") {
      bench.linkUp(name);
      bench.receive(name, { type: "accepted" });
    }
    expect(bench.neighbours).toBe("ab");
    expect(bench.wakeAt(1000).lines).toEqual(["link c"]);
    bench.linkUp("c");
    const description = bench.receive("c", { type: "accepted" }).lines;
    expect(description.filter((line) => line.endsWith(": disconnect"))).toHaveLength(1);
    expect(bench.neighbours).toHaveLength(2);
    expect(bench.neighbours).toContain("c");
  });
});

test("a link is looked for with e-fold steps of the cluster: ceil(ln n) and the spare ones", () => {
  const counts = [0, 1, 2, 4, 19, 99, 299, 999, 9999].map((others) => {
    return wantedLinks(others, RANDOM_LINKS_DEFAULTS);
  });
  expect(counts).toEqual([0, 1, 2, 3, 4, 6, 7, 8, 11]);
});

test("answers that nobody has asked for are counted and change nothing", () => {
  const bench = new Bench("a");
  expect(bench.receive("x", { type: "accepted" }).lines).toEqual(["drop unasked"]);
  expect(bench.receive("x", { type: "refused" }).lines).toEqual(["drop unasked"]);
  expect(bench.receive("x", { type: "disconnect" }).lines).toEqual([]);
  expect(bench.neighbours).toBe("");
});

test("every message reads back as it was written", () => {
  for (const message of [
    { type: "neighbour", priority: 1 },
    { type: "accepted" },
    { type: "refused" },
    { type: "disconnect" },
  ] as const) {
    const wire = RANDOM_LINKS_MESSAGES.find(({ type }) => type === message.type)!;
    expect(recoded([wire], message)).toEqual(message);
  }
});

test("options out of range are refused by name", () => {
  expect(() => resolveRandomLinksConfig({ maxWanted: 0 })).toThrow(/maxWanted/);
  expect(() => resolveRandomLinksConfig({ renewMs: -1 })).toThrow(/renewMs/);
});
