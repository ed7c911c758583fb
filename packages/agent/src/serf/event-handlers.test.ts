import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { afterAll, afterEach, expect, onTestFinished, test, vi } from "vitest";
import { PATIENCE_MS } from "../../../../scripts/gate.mjs";
import { ClusterEvents } from "./cluster-events.ts";
import type { EventKind } from "./event-filter.ts";
import { EventHandlers, parseEventHandler } from "./event-handlers.ts";

const LIMIT_MS = 60_000;

let node: HearsayNode | undefined;
const folder = mkdtempSync(join(tmpdir(), "hearsay-handlers-"));

afterEach(async () => {
  await node?.stop();
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));

function followed(of: HearsayNode): ClusterEvents {
  const events = new ClusterEvents();
  events.follow(of);
  return events;
}

test("handlers are spelled as Serf spells them", () => {
  const wanted = (text: string, kind: EventKind, name?: string) => {
    return parseEventHandler(text).filter.wants(kind, name);
  };
  expect(parseEventHandler("user:deploy=a=b c").script).toBe("a=b c");
  expect(parseEventHandler("./all.sh --x").script).toBe("./all.sh --x");
  expect(wanted("./all.sh", "member-join")).toBe(true);
  expect(wanted("user:deploy=x", "user", "deploy")).toBe(true);
  expect(wanted("user:deploy=x", "user", "other")).toBe(false);
  expect(wanted("member-join,query=x", "query", "any")).toBe(true);
  expect(parseEventHandler("./all.sh --to=x").script).toBe("./all.sh --to=x");
  expect(wanted("user:two words=x", "user", "two words")).toBe(true);
  expect(wanted("user:two words=x", "user", "two")).toBe(false);
  expect(wanted("user:=x", "user", "any")).toBe(true);
  expect(() => parseEventHandler("member-jion=x")).toThrow(/--event-handler/);
  expect(() => parseEventHandler("member-join")).toThrow(/--event-handler/);
});

test("scripts beyond 1,024 queued scripts are skipped and logged", async () => {
  node = createNode({ name: "a", bind: "127.0.0.1:0" });
  await node.start();
  const on = vi.fn<ClusterEvents["on"]>();
  const warn = vi.fn<(facts: object, message: string) => void>();
  const handlers = new EventHandlers(node, { on }, { debug: () => {}, warn }, LIMIT_MS);
  handlers.use([parseEventHandler("member-join=exit 0")]);
  const emit = (): void => on.mock.calls[0]![0]({ kind: "member-join", members: [] });
  // The first script starts at once.
  for (let i = 0; i < 1 + 1024; i++) emit();
  const before = warn.mock.calls.length;
  emit();
  handlers.close();
  expect([before, warn.mock.calls[0]?.[1]]).toEqual([0, expect.stringContaining("too many")]);
});

// These scripts are written for a POSIX shell.
const isWindows = process.platform === "win32";

test.skipIf(isWindows)(
  "scripts run in order, get users' text as text, and answer queries",
  async () => {
    node = createNode({ name: "a", bind: "127.0.0.1:0", tags: { role: "web" } });
    const warnings: unknown[] = [];
    const logger = { debug: () => {}, warn: (facts: unknown) => void warnings.push(facts) };
    const file = join(folder, "log");
    const handlers = [
      `user=(printf '%s %s ' "$SERF_USER_EVENT" "$SERF_SELF_ROLE"; cat) >> ${file}`,
      "query:load=echo $SERF_SELF_NAME; cat",
      "user:bad=echo 'disk is full' >&2; exit 3",
    ];
    new EventHandlers(node, followed(node), logger, LIMIT_MS).use(handlers.map(parseEventHandler));
    await node.start();
    await node.serf.event("$(touch x)`id`", "first");
    await node.serf.event("bad", "second\n");
    const answers = await node.serf.query("load", "now", { timeoutMs: PATIENCE_MS }).all();
    expect(answers.map(({ text }) => text)).toEqual(["a\nnow\n"]);
    expect(readFileSync(file, "utf8")).toBe("$(touch x)`id` web first\nbad web second\n");
    expect(warnings).toMatchObject([
      { name: "bad", failure: "status 3", output: "disk is full\n" },
    ]);
  },
);

test.skipIf(isWindows)(
  "a script that hangs is ended, and what waits at the end is counted",
  async () => {
    node = createNode({ name: "a", bind: "127.0.0.1:0" });
    const warnings: unknown[] = [];
    const debug = vi.fn<() => void>();
    const logger = { debug, warn: (...line: unknown[]) => void warnings.push(line) };
    const file = join(folder, "hanging");
    const handlers = new EventHandlers(node, followed(node), logger, 9000);
    // The child says itself that it runs: a shell that has only just forked can lose a signal.
    const child = `sh -c ': > ${file}; exec sleep 60'`;
    const script = `trap 'echo cleaned up >> ${file}; exit 1' TERM; ${child} & wait`;
    handlers.use([`user:hang=${script}`, `user:next=echo next >> ${file}`].map(parseEventHandler));
    expect([...handlers.scripts.keys()]).toEqual(["user:hang", "user:next"]);
    await node.start();
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    await node.serf.event("hang");
    await node.serf.event("next");
    await vi.waitUntil(() => existsSync(file));
    vi.advanceTimersByTime(9000);
    vi.useRealTimers();
    await vi.waitFor(() => expect(debug).toHaveBeenCalledTimes(1));
    expect(readFileSync(file, "utf8")).toBe("cleaned up\nnext\n");
    expect(warnings).toMatchObject([[{ name: "hang", failure: "killed after 9 s" }, {}]]);
    const release = join(folder, "release");
    const waiting = `user:wait=until [ -e ${release} ]; do sleep 0.1; done`;
    handlers.use([waiting, "user:next=true"].map(parseEventHandler));
    await node.serf.event("wait");
    await node.serf.event("next", "2");
    await node.serf.event("next", "3");
    handlers.close();
    expect(warnings.at(-1)).toEqual([
      { count: 2 },
      "event handlers were not run: the agent is shutting down",
    ]);
    // The script that runs goes on, and must not outlive the test.
    writeFileSync(release, "");
    await vi.waitFor(() => expect(debug).toHaveBeenCalledTimes(2));
  },
);

test.skipIf(isWindows)(
  "a script that leaves a child answers and holds up no other, and results are kept",
  async () => {
    node = createNode({ name: "a", bind: "127.0.0.1:0" });
    const logger = { debug: () => {}, warn: () => {} };
    const handlers = new EventHandlers(node, followed(node), logger, LIMIT_MS);
    const script = `while [ -d ${folder} ]; do sleep 0.1; done & echo started`;
    handlers.use([`query:start=${script}`, "user:next=exit 3"].map(parseEventHandler));
    await node.start();
    const answers = await node.serf.query("start", "", { timeoutMs: PATIENCE_MS }).all();
    expect(answers.map(({ text }) => text)).toEqual(["started\n"]);
    await node.serf.event("next");
    const times = { ms: expect.any(Number) as number, time: expect.any(Number) as number };
    await expect
      .poll(() => handlers.recent())
      .toEqual([
        { script, event: "query:start", exitCode: 0, ...times },
        { script: "exit 3", event: "user:next", exitCode: 3, failure: "status 3", ...times },
      ]);
  },
);
