/** The rules of `Bootstrap`, against a scripted provider and scripted peers. */
import { describe, expect, test } from "vitest";
import { addressOf, hosts, member, ScriptedBootstrap } from "./test/scripted-bootstrap.ts";
import type { Behaviour } from "./test/scripted-bootstrap.ts";

const REGISTRY = { isRegistry: true };
const PATIENT = { aloneAfterMs: Infinity };

/** A node whose list has itself, and hosts 1, 2 and so on with these behaviours. */
function among(behaviours: Behaviour[], options = {}): ScriptedBootstrap {
  const list = [0, ...hosts(behaviours.length)];
  return new ScriptedBootstrap({ list, behaviour: (host) => behaviours[host - 1]! }, options);
}

function ready(by: string, at: number, hasUnreached = false) {
  return { at, by, hasUnreached };
}

describe("the first node", () => {
  test.each([[[0]], [[]]])("is ready once the list has been %j for 5 s", (list) => {
    expect(new ScriptedBootstrap({ list }).until(60_000).ready).toEqual([ready("first", 5000)]);
  });

  test("does not wait with a registry", () => {
    expect(new ScriptedBootstrap({}, REGISTRY).until(0).ready).toEqual([ready("first", 0)]);
  });

  test("asks again at once if its 5 s have ended during a lookup", () => {
    const node = new ScriptedBootstrap().until(4000).set({ list: "hangs" }).until(5200);
    expect(node.endLookup([0]).askedAt(4500)).toEqual([4500, 5200]);
    expect(node.ready).toEqual([ready("first", 5200)]);
  });

  test("is not ready with a late answer to an earlier lookup", () => {
    const node = new ScriptedBootstrap().until(4000).set({ list: "hangs" }).until(5200);
    node.input({ type: "listed", addresses: [], overdue: [], isWhole: true });
    expect(node.ready).toEqual([]);
  });

  test.each([
    ["another instance", { list: [0, 1] }],
    ["a failed lookup", { list: "fails" }],
    ["an unreadable entry", { isWhole: false }],
  ] as const)("starts its 5 s again after %s", (_, script) => {
    const node = new ScriptedBootstrap({ behaviour: () => "failed" }).until(2900);
    node
      .set(script)
      .until(3000)
      .set({ list: [0], isWhole: true });
    expect(node.until(60_000).ready).toEqual([ready("first", 8500)]);
  });

  test("ignores a second address of its own, and dials it only once", () => {
    const node = among(["answers"]).until(60_000);
    expect(node.ready).toEqual([ready("first", 5500)]);
    expect(node.joinedAt(1)).toEqual([0]);
  });
});

describe("a node that meets members", () => {
  test("is ready after an exchange with a ready member, whatever the other addresses do", () => {
    expect(among(["hangs", "ready"]).until(60_000).ready).toEqual([ready("joined", 0)]);
  });

  test("says so if an address was silent before that exchange", () => {
    const node = among(["hangs", "silent"]).until(100).endJoin(1, "ready");
    expect(node.ready).toEqual([ready("joined", 100, true)]);
  });

  test("is not ready if the member was forming when it sent its state", () => {
    const node = among(["hangs"]).until(100);
    node.set({ members: [{ ...member(1), wasForming: true }] }).endJoin(1, "answers");
    expect(node.ready).toEqual([]);
  });

  test("judges an exchange by the partner, and not by the other members", () => {
    const members = [member(2, "forming")];
    expect(among(["ready"]).set({ members }).until(0).ready).toEqual([ready("joined", 0)]);
  });

  test("is ready through a second address only if every member is ready", () => {
    const through = (state: "ready" | "forming") => {
      const node = among(["hangs"]).until(100);
      return node.set({ members: [member(2), member(3, state)] }).endJoin(1, "answers").ready;
    };
    expect(through("forming")).toEqual([]);
    expect(through("ready")).toEqual([ready("joined", 100)]);
  });

  test("needs an exchange with a ready member that it knows by gossip, and starts only one", () => {
    const node = new ScriptedBootstrap({ members: [member(7)], behaviour: () => "hangs" });
    expect(node.until(2000).ready).toEqual([]);
    expect(node.joinedAt(7)).toEqual([0]);
    expect(node.endJoin(7, "ready").ready).toEqual([ready("joined", 2000)]);
  });

  test("is ready once when the program joins a member", () => {
    const node = among(["silent"]).until(100).input({ type: "joinedByHand", addresses: [] });
    node.input({ type: "joinedByHand", addresses: [] });
    expect(node.until(60_000).ready).toEqual([ready("joined", 100)]);
  });
});

describe("a group of forming nodes", () => {
  test("waits 5 s for the lists", () => {
    expect(among(["forming"]).until(60_000).ready).toEqual([ready("joined", 5000)]);
  });

  test("needs a list that was requested after those 5 s", () => {
    const node = among(["forming"]).until(4000).set({ list: "hangs" }).until(5200);
    node.input({ type: "listed", addresses: [addressOf(1)], overdue: [], isWhole: true });
    expect(node.until(5300).endLookup([1]).ready).toEqual([ready("joined", 5300)]);
  });

  test("counts the 5 s from the first list", () => {
    const node = among(["forming"]).set({ list: "fails" }).until(1900);
    expect(node.set({ list: [0, 1] }).until(60_000).ready).toEqual([ready("joined", 7000)]);
  });

  test("does not wait with a registry", () => {
    expect(among(["forming"], REGISTRY).until(0).ready).toEqual([ready("joined", 0)]);
  });

  test.each(["failed", "foreign"] as const)("does not wait for a %s address", (behaviour) => {
    expect(among(["forming", behaviour]).until(60_000).ready).toEqual([ready("joined", 5000)]);
  });

  test("waits for a join that is in flight", () => {
    const node = among(["forming", "hangs"]).until(7100).endJoin(2, "failed");
    expect(node.ready).toEqual([ready("joined", 7100)]);
  });

  test("waits for a silent address until aloneAfterMs", () => {
    const node = among(["forming", "silent"], { aloneAfterMs: 42_100 }).until(60_000);
    expect(node.ready).toEqual([ready("joined", 42_100, true)]);
  });

  test("waits 30 s for a silent address if aloneAfterMs is Infinity", () => {
    const node = among(["forming", "silent"], PATIENT).until(60_000);
    expect(node.ready).toEqual([ready("joined", 30_000, true)]);
  });

  test("stops waiting for a silent address that is no longer listed", () => {
    const node = among(["forming", "silent"]).until(7900);
    expect(node.set({ list: [0, 1] }).until(60_000).ready).toEqual([ready("joined", 8000)]);
  });
});

describe("a node without members", () => {
  test.each(["silent", "failed", "foreign", "hangs"] as const)(
    "is alone after aloneAfterMs, and never first, if another address is listed: %s",
    (behaviour) => {
      expect(among([behaviour]).until(90_000).ready).toEqual([ready("alone", 30_000)]);
    },
  );

  test.each(["fails", "hangs"] as const)("is alone if the provider %s", (list) => {
    expect(new ScriptedBootstrap({ list }).until(90_000).ready).toEqual([ready("alone", 30_000)]);
  });

  test("is never alone if aloneAfterMs is Infinity", () => {
    expect(among(["silent"], PATIENT).until(600_000).ready).toEqual([]);
  });

  test("that is alone joins a forming member without waiting for silent addresses", () => {
    const node = among(["silent", "silent"], { aloneAfterMs: 10_000 }).until(10_000);
    node.set({ behaviour: (host) => (host === 1 ? "forming" : "silent") }).until(60_000);
    expect(node.ready).toEqual([ready("alone", 10_000), ready("joined", 15_000, true)]);
  });

  test("that is alone has joined when a member finds it, although the provider fails", () => {
    const node = new ScriptedBootstrap({ list: "fails" }).until(31_000);
    node.set({ members: [member(1, "forming")] }).until(60_000);
    expect(node.ready).toEqual([ready("alone", 30_000), ready("joined", 35_000, true)]);
  });

  test("that is alone becomes the first when the list has no other instance for 5 s", () => {
    const node = among(["silent"]).until(31_000);
    node.set({ list: [0] }).until(60_000);
    expect(node.ready).toEqual([ready("alone", 30_000), ready("first", 40_000)]);
  });
});

describe("lookups", () => {
  test("repeat twice a second for the first 30 s, and then every 5 s", () => {
    const node = among(["silent"], PATIENT).until(40_000);
    expect(node.askedAt(29_000)).toEqual([29_000, 29_500, 30_000, 35_000, 40_000]);
  });

  test("of a ready node repeat twice a second until a registry has its entry", () => {
    const node = new ScriptedBootstrap({ list: "fails" }, REGISTRY).until(100);
    node
      .input({ type: "joinedByHand", addresses: [] })
      .until(40_200)
      .set({ list: [0] })
      .until(46_000);
    expect(node.askedAt(39_500)).toEqual([39_500, 40_000, 40_500, 45_500]);
  });

  test.each([
    [24, 5000],
    [100, 20_000],
  ])("of a ready node with %i members repeat after %i ms, and register for three", (count, ms) => {
    const node = new ScriptedBootstrap({ members: hosts(count).map((host) => member(host)) });
    const [first, second] = node.until(60_000).asks.slice(1);
    expect(second).toEqual({ at: first!.at + ms, ttlMs: 3 * ms });
  });

  test("are given up after 5 s, and never overlap", () => {
    const node = new ScriptedBootstrap({ list: "hangs" }).until(11_000);
    expect(node.times.giveUp).toEqual([5000, 10_500]);
    expect(node.askedAt()).toEqual([0, 5500, 11_000]);
  });

  test("that have ended are not given up later", () => {
    const node = new ScriptedBootstrap({ list: "hangs" }, REGISTRY).until(4999).endLookup([0]);
    expect(node.until(60_000).times.giveUp).toEqual([]);
  });

  test.each([
    ["a registry", true, 250],
    ["a provider that lags", false, 500],
  ])("of %s come sooner, once, when a ring wants a list", (_, isRegistry, ms) => {
    const node = among(["ready"], { isRegistry }).until(0);
    const last = node.until(6000).askedAt().at(-1)!;
    node.until(last + 5010).input({ type: "listWanted" });
    const times = node.until(last + 10_000 + ms).askedAt(last + 5001);
    expect(times).toEqual([last + 5000 + ms, last + 10_000 + ms]);
  });

  test("come sooner after a lookup that was in flight when a ring wanted a list", () => {
    const node = among(["ready"]).until(1000).set({ list: "hangs" }).until(5600);
    node.input({ type: "listWanted" }).until(7000).endLookup([0, 1]);
    expect(node.until(8000).askedAt(1000)).toEqual([5500, 7001]);
    expect(node.times.giveUp).toEqual([]);
  });
});

describe("joins", () => {
  const crowd = () => new ScriptedBootstrap({ list: hosts(100), behaviour: () => "hangs" });

  test("start with 4 at once, and 4 more with each list, up to 32 different addresses", () => {
    const node = crowd();
    const counts = [0, 500, 3000, 3500, 20_000].map((ms) => node.until(ms).joins.length);
    expect(counts).toEqual([4, 8, 28, 32, 32]);
    expect(new Set(node.joins.map(({ host }) => host)).size).toBe(32);
  });

  test("that end free their place", () => {
    const node = crowd().until(0);
    expect(node.endJoin(node.joins[0]!.host, "failed").joins).toHaveLength(5);
  });

  test("of a ready node try 4 addresses of each list", () => {
    const node = new ScriptedBootstrap({ behaviour: () => "failed" }).until(6000);
    node.set({ list: hosts(100) });
    expect([11_000, 16_000].map((ms) => node.until(ms).joins.length)).toEqual([4, 8]);
  });

  test("go neither to the node itself nor to a member", () => {
    const node = among(["forming", "forming"]).set({ members: [member(1, "forming")] });
    expect(node.until(60_000).joins).toEqual([{ at: 0, host: 2 }]);
  });

  test.each(["silent", "failed", "foreign"] as const)("retry a %s address with each list", (it) => {
    expect(among([it]).until(1000).joinedAt(1)).toEqual([0, 500, 1000]);
  });

  test("go to a member's second address again only when a member is lost", () => {
    const members = [member(2, "forming"), member(3, "forming")];
    const node = among(["answers"]).set({ members }).until(1900);
    node.set({ members: members.slice(1) });
    expect(node.until(4000).joinedAt(1)).toEqual([0, 2000]);
  });
});

describe("the listing for rings", () => {
  test("has the other instances, and those that refuse or are overdue", () => {
    const node = among(["forming", "failed", "silent", "foreign"]).set({ overdue: [0, 9] });
    expect(node.until(0).listings.at(-1)).toEqual({
      askedAt: 0,
      asOf: -5000,
      hasSelf: true,
      isExact: false,
      addresses: [1, 2, 3].map(addressOf),
      refusing: [addressOf(2)],
      overdue: [addressOf(9)],
    });
  });

  test("of a registry is current, and counts as having this node", () => {
    const node = new ScriptedBootstrap({ list: [] }, REGISTRY).until(0);
    expect(node.listings).toMatchObject([{ asOf: 0, hasSelf: true }]);
  });

  test("has this node once a listed address has proved to be its own", () => {
    const node = among(["answers"]).set({ list: [1] });
    expect(node.until(0).listings).toMatchObject([
      { hasSelf: false, addresses: [addressOf(1)] },
      { hasSelf: true, addresses: [] },
    ]);
  });

  test("omits a member's second address, and is then not exact", () => {
    const node = among(["answers"], { isExact: true }).set({ members: [member(2, "forming")] });
    expect(node.until(0).listings).toMatchObject([
      { isExact: true, addresses: [addressOf(1)] },
      { isExact: false, addresses: [] },
    ]);
  });

  test("is not renewed by a list with an unreadable entry", () => {
    const node = among(["hangs"]).until(0);
    node.set({ list: [0], isWhole: false }).until(2000);
    expect(node.listings.at(-1)).toMatchObject({ askedAt: 0, addresses: [addressOf(1)] });
  });
});

describe("reports", () => {
  test("`tried` waits until every first join has ended, or one has found a member", () => {
    const firstAt = (behaviour: Behaviour) => {
      const node = among(["hangs", "hangs"]).until(100).endJoin(1, behaviour);
      return node.until(200).endJoin(2, "failed").times.tried[0];
    };
    expect([firstAt("failed"), firstAt("forming")]).toEqual([200, 100]);
  });

  test.each([[[0]], ["fails"]] as const)("`tried` follows the answer %j at once", (list) => {
    expect(new ScriptedBootstrap({ list }).until(0).times.tried).toEqual([0]);
  });

  test("`contacted` needs a complete list, and a second more for a join in flight", () => {
    const firstAt = (behaviour: Behaviour) => among([behaviour]).until(9000).times.contacted[0];
    expect([firstAt("failed"), firstAt("hangs")]).toEqual([5000, 6000]);
  });

  test("`contacted` waits for addresses that were never dialed", () => {
    const times = (count: number) => {
      const node = new ScriptedBootstrap({ list: hosts(count), behaviour: () => "hangs" });
      return node.until(6000).times.contacted;
    };
    expect([times(32), times(33)]).toEqual([[6000], []]);
  });

  test("`unanswered` names the failed addresses, from 5 s after the start", () => {
    const [first] = among(["failed", "silent"]).until(6000).unanswered;
    expect(first).toEqual({ at: 5000, hosts: [1, 2], retryMs: 500 });
  });

  test("`unanswered` is not for a node that has a member", () => {
    expect(among(["forming", "silent"]).until(60_000).unanswered).toEqual([]);
  });

  test("`unanswered` does not follow an answer from the node's own address", () => {
    expect(among(["hangs"]).until(6000).endJoin(1, "answers").unanswered).toEqual([]);
  });

  test("`unknown` comes once, when nothing has been listed for 30 s", () => {
    expect(new ScriptedBootstrap({ list: [] }).until(90_000).times.unknown).toEqual([30_500]);
  });

  test.each([
    ["an address", { list: [0] }],
    ["a member", { members: [member(1, "forming")] }],
    ["an unreadable entry", { isWhole: false }],
  ])("`unknown` does not come if the node once saw %s", (_, script) => {
    const node = new ScriptedBootstrap({ list: [], ...script }).until(0);
    node.set({ list: [], members: [], isWhole: true });
    expect(node.until(90_000).times.unknown).toEqual([]);
  });
});
