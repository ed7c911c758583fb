/** Keyed stores with named replicas in a crowd, and the calls that write to them. */
import { describe, expect, test } from "vitest";
import {
  converse,
  KeyedComparison,
  KeyedStore,
  keyedStores,
} from "../../../../hearsay/src/entry/anti-entropy.ts";
import { text } from "../../../../hearsay/src/entry/codec.ts";
import type { PeerId } from "../../../../hearsay/src/entry/kernel.ts";
import { crowdOf, NO_RUMORS } from "./test/keyed-crowd.ts";

const refusal = (code: string) => expect.objectContaining({ code });

describe("named replicas", () => {
  test("other members receive neither rumors nor comparisons, of any size", () => {
    const { crowd, node, open, receivers } = crowdOf(50);
    const [a, b, c] = open("s", [3, 20, 41]);
    a.set("small", "x");
    b.set("large", "x".repeat(2000));
    crowd.command(3 as PeerId, "antiEntropy", {
      type: "reconcile",
      id: 1,
      store: "s",
      peers: 9,
    } as never);
    node(7).open("alone", { replicas: [] }).set("key", "x");
    crowd.run(10_000);
    expect([a.size, b.size, c.size]).toEqual([2, 2, 2]);
    expect(receivers).toEqual(new Set([3, 20, 41]));
  });

  test("a new replica gets the contents, and a removed replica gets no more messages", () => {
    const { crowd, node, open, receivers } = crowdOf(50, NO_RUMORS);
    const [a] = open("s", [0, 1, 2]);
    for (let i = 0; i < 3000; i++) a.set(`key-${i}`, "x");
    crowd.run(5000);
    node(2).close("s");
    const [same, , added] = open("s", [0, 1, 30]);
    receivers.clear();
    crowd.run(5000);
    expect([same === a, added.size]).toEqual([true, 3000]);
    expect(receivers).toEqual(new Set([0, 1, 30]));
  });

  test("a store without replicas still spreads to all members", () => {
    const { crowd, node, open } = crowdOf(20);
    open("named", [0, 1, 2]);
    const all = crowd.live.map((i) => node(i).open("everywhere"));
    all[0]?.set("key", "x");
    expect(crowd.runUntil(() => all.every((store) => store.size === 1), 20_000)).toBe(true);
  });

  test("a replica that restarts late accepts the entries of the others, and overwrites them", () => {
    const { crowd, open } = crowdOf(3);
    const [a, , old] = open("s", [0, 1, 2]);
    crowd.run(300_000);
    a.set("key", "old");
    crowd.kill(2 as PeerId);
    crowd.restart(2 as PeerId);
    expect(() => old.set("key", "x")).toThrow(refusal("ERR_STATE"));
    crowd.run(10);
    open("s", [0, 1, 2])[2].set("key", "new");
    crowd.run(5000);
    expect(a.get("key")).toBe("new");
  });
});

describe("calls of a keyed store", () => {
  test("an entry keeps its version through JSON, and the newest entry wins", () => {
    const { crowd, open } = crowdOf(3, NO_RUMORS);
    const [a, b, c] = open("s", [0, 1, 2]);
    const sent = <T>(value: T): T => JSON.parse(JSON.stringify(value));
    const first = a.set("key", "");
    crowd.run(1);
    const deletion = b.delete("key");
    expect(KeyedStore.newest([a, b, c].map((store) => store.entry("key")))).toEqual(deletion);
    expect([c.apply(sent(first)), c.get("key"), c.apply(sent(first))]).toEqual([true, "", false]);
    expect([c.apply(sent(deletion)), c.apply(sent(first)), c.size]).toEqual([true, false, 0]);
    expect(c.versions()).toEqual([deletion]);
  });

  test("discarding an entry leaves no certificate, and keeps a newer version", () => {
    const hints = crowdOf(1).node(0).open("hints", { replicas: [] });
    const [older, newer] = [hints.set("key", "old"), hints.set("key", "new")];
    hints.discard(older);
    expect(hints.versions()).toEqual([newer]);
    hints.discard(newer);
    expect(hints.versions()).toEqual([]);
  });

  test("a wrong call throws a code, and changes nothing", () => {
    const { node, open } = crowdOf(3);
    const [a, b] = open("s", [0, 1, 2]);
    const entry = b.set("key", "x");
    const calls: [string, () => unknown][] = [
      ["ERR_OPTION", () => a.set("key", 7 as never)],
      ["ERR_OPTION", () => a.set("key", "x".repeat(2001))],
      ["ERR_OPTION", () => a.delete(7 as never)],
      ["ERR_OPTION", () => a.apply(undefined as never)],
      ["ERR_OPTION", () => a.apply({ ...entry, value: undefined })],
      ["ERR_STATE", () => a.apply({ ...entry, stamp: 2 * entry.stamp })],
      ["ERR_OPTION", () => node(0).open("")],
      ["ERR_OPTION", () => node(0).open("t", { replicas: "n1" as never })],
      ["ERR_OPTION", () => node(0).open("t", { replicas: [null as never] })],
      ["ERR_OPTION", () => node(0).open("t", { replica: [] } as never)],
      ["ERR_ADDRESS", () => node(0).open("t", { replicas: [{ name: "x", address: "y" }] })],
      ["ERR_OPTION", () => node(0).mutate("t", {})],
      ["ERR_OPTION", () => keyedStores({ strategy: "best" as never })],
    ];
    for (const [code, call] of calls) expect(call, String(call)).toThrow(refusal(code));
    expect([a.versions(), node(0).stores]).toEqual([[], ["s"]]);
    node(0).close("s");
    node(0).open("s");
    expect(() => a.set("key", "x")).toThrow(refusal("ERR_STATE"));
  });

  test("a full store refuses an entry with an error", () => {
    const store = new KeyedStore({ origin: "a", value: text, limits: { maxEntries: 1 } });
    const entry = store.set("one", "x");
    expect(() => store.apply({ ...entry, key: "two" })).toThrow(refusal("ERR_QUEUE_FULL"));
  });

  test("stores outside a node order their writes by what they have seen", () => {
    const [a, b] = ["a", "b"].map((origin) => new KeyedStore({ origin, value: text })) as [
      KeyedStore<string>,
      KeyedStore<string>,
    ];
    const reconcile = () => converse(new KeyedComparison(a), new KeyedComparison(b));
    b.set("kept", "old");
    b.set("deleted", "old");
    reconcile();
    a.set("kept", "new");
    a.delete("deleted");
    reconcile();
    expect([[...b.entries()], b.certificates.active]).toEqual([[["kept", "new"]], 1]);
  });
});
