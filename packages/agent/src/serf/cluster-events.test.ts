import type { HearsayNode } from "hearsay";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ClusterEvents } from "./cluster-events.ts";

/** What Serf's agent tells of the same. */
const reported: string[] = [];
let happen: (
  type: "join" | "alive" | "leave" | "fail" | "update",
  name: string,
  more?: { reason?: string; role?: string; address?: string },
) => void;
let send: (name: string, payload: string, options?: { ltime?: number; coalesce?: boolean }) => void;
let events: ClusterEvents;

beforeEach(() => {
  vi.useFakeTimers();
  reported.length = 0;
  const listeners = new Map<string, (event: object) => void>();
  const on = (type: string, listener: (event: object) => void) => {
    listeners.set(type, listener);
    return () => void listeners.delete(type);
  };
  const node = { on, members: () => [], serf: { on } } as unknown as HearsayNode;
  happen = (type, name, { reason = "heardAlive", role = "web", address = "old" } = {}) => {
    const state = { leave: "left", fail: "dead" }[type as string] ?? "alive";
    const member = { name, address, state, tags: new Map([["role", role]]) };
    listeners.get(type)?.({ member, reason: { type: reason } });
  };
  send = (name, payload, { ltime = 1, coalesce = true } = {}) => {
    listeners.get("event")?.({ name, payload: Buffer.from(payload), ltime, coalesce });
  };
  events = new ClusterEvents();
  events.follow(node);
  events.on((event) => {
    if (event.kind === "user") reported.push(`${event.event.name} ${String(event.event.payload)}`);
    else if (event.kind !== "query") {
      reported.push(`${event.kind} ${event.members.map(({ name }) => name).join()}`);
    }
  });
});

afterEach(() => {
  events.close();
  vi.useRealTimers();
});

/** Lets a member join, and forgets the event. */
function known(name: string): void {
  happen("join", name);
  vi.advanceTimersByTime(1000);
  reported.length = 0;
}

test("changes of members are told together, after a quiet second", () => {
  known("c");
  happen("join", "a");
  vi.advanceTimersByTime(900);
  happen("join", "b");
  happen("update", "c");
  vi.advanceTimersByTime(900);
  expect(reported).toEqual([]);
  vi.advanceTimersByTime(100);
  expect(reported).toEqual(["member-join a,b", "member-update c"]);
});

test("nothing is held for more than three seconds", () => {
  for (let i = 0; i < 6; i++) {
    happen("join", `${i}`);
    vi.advanceTimersByTime(600);
  }
  expect(reported).toEqual(["member-join 0,1,2,3,4"]);
});

test("a member that is back within a second has never been away", () => {
  known("b");
  happen("join", "a");
  vi.advanceTimersByTime(1000);
  happen("fail", "a");
  happen("join", "a");
  happen("update", "b");
  vi.advanceTimersByTime(1000);
  happen("leave", "a");
  vi.advanceTimersByTime(1000);
  happen("update", "b");
  vi.advanceTimersByTime(1000);
  const updated = "member-update b";
  expect(reported).toEqual(["member-join a", updated, "member-leave a", updated]);
});

test("a restart is no member-update, and does not hide a join", () => {
  happen("join", "a");
  happen("update", "a", { reason: "restarted" });
  happen("update", "b", { reason: "restarted" });
  vi.advanceTimersByTime(1000);
  expect(reported).toEqual(["member-join a"]);
});

test("a member that is back within a second with other tags is updated", () => {
  happen("join", "a");
  vi.advanceTimersByTime(1000);
  for (let i = 0; i < 2; i++) {
    happen("fail", "a");
    happen("join", "a", { role: "db" });
    vi.advanceTimersByTime(1000);
  }
  expect(reported).toEqual(["member-join a", "member-update a"]);
});

test("a member that sets tags as it joins or returns has joined", () => {
  for (let i = 0; i < 2; i++) {
    happen("join", "a");
    happen("update", "a", { role: "db" });
    vi.advanceTimersByTime(1000);
    happen("fail", "a");
    vi.advanceTimersByTime(1000);
  }
  const life = ["member-join a", "member-failed a"];
  expect(reported).toEqual([...life, ...life]);
});

test.each([[["leave", "join"]], [["update"]], [["alive"]]] as const)(
  "a member that returns at another address by %j has joined",
  (types) => {
    known("a");
    for (const type of types) happen(type, "a", { reason: "moved", address: "new" });
    vi.advanceTimersByTime(1000);
    expect(reported).toEqual(["member-join a"]);
  },
);

test("a short absence after an update is no event, and neither is a refutation", () => {
  known("a");
  happen("update", "a", { role: "db" });
  vi.advanceTimersByTime(1000);
  happen("fail", "a", { role: "db" });
  happen("join", "a", { role: "db" });
  happen("alive", "b", { reason: "refuted" });
  vi.advanceTimersByTime(1000);
  expect(reported).toEqual(["member-update a"]);
});

test("a member that is reaped in the batch of its leave has left first", () => {
  known("b");
  happen("fail", "a");
  vi.advanceTimersByTime(14_500);
  happen("leave", "b");
  vi.advanceTimersByTime(1500);
  expect(reported).toEqual(["member-failed a", "member-leave b", "member-reap a,b"]);
});

test("of events that may be combined, the latest is told; others at once", () => {
  send("deploy", "2", { ltime: 2 });
  send("deploy", "1", { ltime: 1 });
  send("deploy", "at the same time", { ltime: 2 });
  send("other", "x");
  send("deploy", "alone", { ltime: 3, coalesce: false });
  expect(reported.splice(0)).toEqual(["deploy alone"]);
  vi.advanceTimersByTime(1000);
  expect(reported).toEqual(["deploy 2", "deploy at the same time", "other x"]);
});

test("what is held at the end is not told", () => {
  happen("join", "a");
  events.close();
  vi.advanceTimersByTime(5000);
  expect(reported).toEqual([]);
});
