import type { HearsayEvent, Reason } from "hearsay";
import type { Instant } from "hearsay/kernel";
import { Emitter } from "hearsay/internal";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { memberView } from "../test/fake-node.ts";
import { MemberLog } from "./member-log.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const LEFT: Reason = { type: "forcedOut" };
const DEAD: Reason = {
  type: "suspicionExpired",
  startedAt: 0 as Instant,
  by: "a",
  confirmedBy: [],
  confirmationsNeeded: 0,
  timeoutMs: 3000,
  excusedMs: 0,
};

function scene() {
  const lines: string[] = [];
  const fields: object[] = [];
  const write = (level: string) => (about: object, text: string) => {
    lines.push(`${level} ${text}`);
    fields.push(about);
  };
  const log = new MemberLog({ info: write("info"), warn: write("warn") });
  const emitter = new Emitter<HearsayEvent>((error) => {
    throw error;
  });
  log.follow(emitter as never);
  const change = (type: "join" | "leave" | "fail", name = "b", isSelf?: true): void => {
    const reason = { join: memberView(name).reason, leave: LEFT, fail: DEAD }[type];
    const self = isSelf && { isSelf };
    emitter.emit({ type, member: memberView(name), reason, at: 0 as Instant, ...self });
  };
  const changeFor = (type: "update" | "fail", reason: Reason): void => {
    emitter.emit({ type, member: memberView("b"), reason, at: 0 as Instant });
  };
  return { lines, fields, log, change, changeFor };
}

it("logs each change of another member, a death with what to do", () => {
  const { lines, change } = scene();
  change("join", "a", true);
  change("join");
  change("fail");
  change("join");
  change("leave");
  expect(lines).toEqual([
    "info b joined: started here",
    "warn b died: suspected by a, not refuted within 3.0 s. If it should be running, restart it. " +
      "If it will not return, remove it with hearsay force-leave.",
    "info b joined: started here",
    "info b left: an operator removed it",
  ]);
});

it("logs a member that comes and goes once a minute, with its latest state", () => {
  const { lines, change } = scene();
  for (let i = 0; i < 10; i++) {
    change("join");
    change("fail");
  }
  expect(lines).toHaveLength(3);
  vi.advanceTimersByTime(60_000);
  expect(lines.slice(3)).toEqual([
    expect.stringMatching(/^warn b died, after 17 changes in the last minute: suspected by a/u),
  ]);
  change("join");
  change("leave", "c");
  expect(lines.at(-1)).toContain("c left");
  vi.advanceTimersByTime(60_000);
  expect(lines.at(-1)).toMatch(/^info b joined, after 1 change/u);
  vi.advanceTimersByTime(120_000);
  expect(vi.getTimerCount()).toBe(0);
  expect(lines).toHaveLength(6);
});

it("logs a crash with its witnesses", () => {
  const { lines, fields, changeFor } = scene();
  changeFor("fail", { type: "crashed", by: "a", witnesses: ["a", "c", "d"] });
  expect(lines).toEqual([
    expect.stringMatching(/^warn b died: its process crashed: .* a, c, d .* restart it\./u),
  ]);
  expect(fields).toMatchObject([{ member: "b", reason: "crashed", witnesses: ["a", "c", "d"] }]);
});

it("logs restarts, a crash loop once a minute, and no change of tags", () => {
  const { lines, changeFor } = scene();
  changeFor("update", { type: "tagsSet" });
  expect(lines).toEqual([]);
  for (let i = 0; i < 10; i++) changeFor("update", { type: "restarted" });
  vi.advanceTimersByTime(60_000);
  const restarted = "info b restarted: a new process has taken its name";
  expect(lines).toEqual([
    restarted,
    restarted,
    expect.stringMatching(/^info b restarted, after 8 changes in the last minute/u),
  ]);
});

it("leaves no timer behind", () => {
  const { log, change } = scene();
  change("join");
  log.close();
  expect(vi.getTimerCount()).toBe(0);
});
