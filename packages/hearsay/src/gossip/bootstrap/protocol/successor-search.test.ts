/** The rules of a closing node's search for a successor, against scripted peers. */
import { expect, test } from "vitest";
import { addressOf, member, ScriptedBootstrap } from "./test/scripted-bootstrap.ts";
import type { Behaviour } from "./test/scripted-bootstrap.ts";

const CLOSED_AT = 1000;

/** A ready node between two lookups. Host 1 is a ready member, and host 2 is an older instance. */
function running(): ScriptedBootstrap {
  const behaviour = (host: number): Behaviour => (host === 1 ? "ready" : "failed");
  return new ScriptedBootstrap({ list: [0, 1, 2], behaviour }, { isRegistry: true })
    .until(CLOSED_AT)
    .set({ list: [0, 1] });
}

/** The node closes, and finds this host in its list. */
function finding(host: number, behaviour: Behaviour, departed?: number[]): ScriptedBootstrap {
  return running()
    .set({ list: [0, 1, host], behaviour: () => behaviour })
    .close(departed);
}

function ended(afterMs: number, ...awaited: (number | "list")[]) {
  const names = awaited.map((one) => (one === "list" ? one : addressOf(one)));
  return [{ at: CLOSED_AT + afterMs, awaited: names }];
}

test("a closing node asks once more, and ends its search once if nothing is new", () => {
  const node = running().close();
  expect(node.askedAt(CLOSED_AT)).toEqual([CLOSED_AT]);
  expect(node.until(60_000).searches).toEqual(ended(0));
});

test("a lookup that is in flight does not count, and the next follows at once", () => {
  const node = running().set({ list: "hangs" }).until(5600).close().until(5700);
  expect(node.askedAt(CLOSED_AT)).toEqual([5500]);
  node.input({ type: "listed", addresses: [], overdue: [], isWhole: true }).until(5800);
  expect(node.askedAt(CLOSED_AT)).toEqual([5500, 5700]);
  expect(node.endLookup([0, 1]).searches).toEqual([{ at: 5800, awaited: [] }]);
});

test("after a lookup in flight has failed, one list is enough", () => {
  const node = running().set({ list: "hangs" }).until(5600).close().endLookup("fails");
  expect(node.set({ list: [0, 1] }).until(9000).searches).toEqual([{ at: 5850, awaited: [] }]);
});

test("a failed lookup is repeated every 250 ms, for 1.25 s", () => {
  const node = running().set({ list: "fails" }).close();
  expect(node.until(1999).askedAt(CLOSED_AT)).toEqual([1000, 1250, 1500, 1750]);
  expect(node.until(60_000).searches).toEqual(ended(1250, "list"));
});

test("a provider that hangs holds the search for 1.25 s, although a member is ready", () => {
  const node = running().set({ list: "hangs" }).close();
  expect(node.until(60_000).searches).toEqual(ended(1250, "list"));
});

test("a new instance that is ready ends the search, although another is starting", () => {
  const node = running().set({ list: [0, 1, 3, 4], behaviour: () => "hangs" });
  expect(node.close().until(1100).endJoin(3, "ready").searches).toEqual(ended(100));
});

test("a new member is awaited until it has formed, which the node notices within 50 ms", () => {
  const node = finding(3, "forming").until(4010);
  expect(node.set({ members: [member(1), member(3)] }).until(9000).searches).toEqual(ended(3050));
});

test("a member that was forming before the close is a successor too", () => {
  const node = running().set({ members: [member(3, "forming")], list: [0, 3] });
  node.close().until(4010);
  expect(node.set({ members: [member(3)] }).until(9000).searches).toEqual(ended(3050));
});

test("a new member that dies is no longer awaited", () => {
  const node = finding(3, "forming").until(4010);
  expect(node.set({ members: [member(1)] }).until(9000).searches).toEqual(ended(3050));
});

test.each(["hangs", "silent", "forming"] as const)(
  "a new instance (%s) is awaited until the search expires, and is then named",
  (behaviour) => {
    const node = finding(3, behaviour).until(7000).input({ type: "searchExpired" });
    expect(node.searches).toEqual(ended(6000, 3));
  },
);

test.each(["failed", "foreign"] as const)(
  "a new address that is %s is not awaited",
  (behaviour) => {
    expect(finding(3, behaviour).searches).toEqual(ended(0));
  },
);

test("an address of the first list gets 250 ms", () => {
  const node = running().until(6000);
  node.set({ list: [0, 1, 2], behaviour: () => "hangs" }).close();
  expect(node.until(9000).searches).toEqual([{ at: 6250, awaited: [] }]);
});

test("an address that has refused before gets 250 ms, because a process may have started there", () => {
  const node = new ScriptedBootstrap({ list: [0, 2], behaviour: () => "failed" }).until(12_200);
  node.set({ behaviour: () => "hangs" }).close();
  expect(node.until(15_000).searches).toEqual([{ at: 12_450, awaited: [] }]);
});

test("the address of a departed member gets 250 ms", () => {
  expect(finding(3, "hangs", [3]).until(9000).searches).toEqual(ended(250));
});

test("the address of a member that leaves during the search gets 250 ms", () => {
  const node = running().set({ members: [member(3)], list: "hangs", behaviour: () => "hangs" });
  node.close().set({ members: [] }).endLookup([0, 3]);
  expect(node.until(9000).searches).toEqual(ended(250));
});

test("a new process that answers at a former address is awaited", () => {
  const node = finding(3, "hangs", [3]).until(1200).endJoin(3, "forming");
  expect(node.until(7000).input({ type: "searchExpired" }).searches).toEqual(ended(6000, 3));
});

test("an expiry without a search does nothing", () => {
  const node = running().input({ type: "searchExpired" });
  expect(node.set({ list: "hangs" }).close().until(9000).searches).toEqual(ended(1250, "list"));
});
