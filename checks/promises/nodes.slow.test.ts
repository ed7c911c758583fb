/** Proves that the mixed cluster finds faults: the new build here is the previous release with some planted in it. */
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { installOld, PREVIOUS } from "./baseline.mjs";
import { Story } from "./member.mjs";
import { shareEverything } from "./nodes.mjs";
import { passOverMembers } from "./requests.mjs";

const FAULTY = `import { createNode as createSound } from "./sound.js";
const wrap = (holder, method, change) => {
  const sound = holder[method].bind(holder);
  holder[method] = (...args) => change(sound, ...args);
};
const handlers = {
  note: (sound) => (...args) => (sound(...args), sound(...args)),
  echo: () => (value) => (value instanceof Uint8Array ? value.subarray(0, 65_536) : value),
  throw: () => () => Promise.reject(new Error("something else")),
  parts: (sound) => async function* (value) {
    for await (const part of sound(value)) if (part.index !== 100) yield part;
  },
};
export function createNode(options) {
  const node = createSound(options);
  wrap(node, "handle", (handle, name, fn) => handle(name, handlers[name]?.(fn) ?? fn));
  wrap(node, "ring", (open, ...args) => {
    const ring = open(...args);
    return { ready: () => ring.ready(), owners: (...asked) => ring.owners(...asked).toReversed() };
  });
  const opened = new WeakSet();
  wrap(node, "map", (open, ...args) => {
    const map = open(...args);
    if (opened.has(map)) return map;
    opened.add(map);
    wrap(map, "set", (set, key, value, asked) => (asked.copies ? undefined : set(key, value)));
    wrap(map, "add", (add, key, amount, asked) => add(key, 2 * amount, asked));
    wrap(map, "update", (update, key, fn, asked) => update(key, (old) => fn(fn(old)), asked));
    return map;
  });
  return node;
}
`;

const MEMBERS = ["old1", "new1", "old2", "new2"];

/** Sends each request for a key to one member that has the handler, whichever member owns the key. */
const MISROUTING = `import { createNode as createSound } from "./sound.js";
export function createNode(options) {
  const node = createSound(options);
  node.request = (name, key, value, asked) => node.requestTo("new1", name, value, asked);
  return node;
}
`;

async function failedClaims(entry: string, steps: typeof shareEverything): Promise<string[]> {
  const work = mkdtempSync(join(tmpdir(), "hearsay-faulty-"));
  onTestFinished(() => rmSync(work, { recursive: true, force: true }));
  const old = await installOld(join(work, "old"));
  const today = await installOld(join(work, "today"));
  const dist = join(today.folder, "node_modules", "hearsay", "dist");
  renameSync(join(dist, "index.js"), join(dist, "sound.js"));
  writeFileSync(join(dist, "index.js"), entry);

  const failed: string[] = [];
  const story = new Story("faulty", { that: (holds, claim) => void (holds || failed.push(claim)) });
  await story.tell(() => steps(story, { name: PREVIOUS, old, today, work }));
  return failed;
}

test("wrong routing fails the claim about the line of owners", async () => {
  const failed = await failedClaims(MISROUTING, async (story, { old, today }) => {
    for (const name of MEMBERS) await story.start(name.startsWith("old") ? old : today, name);
    await passOverMembers(story);
  });
  expect(failed).toEqual([expect.stringContaining("each key goes to the first member")]);
}, 300_000);

test("each planted fault fails its claim, and no other claim fails", async () => {
  const failed = await failedClaims(FAULTY, shareEverything);
  const expected = [
    "old1 asks new1: 200 requests at once each run once, and get their own answers",
    "old1 asks new1: JSON, bytes and nothing arrive as they are, up to the largest size",
    "old1 asks new1: the error of a handler reaches the caller",
    "old1 asks new1: a stream of several windows arrives whole and in order",
    "all name the same owners, in the same order",
    "all have a write of new1 when its copies are confirmed",
    "all have a write of new2 when its copies are confirmed",
    ...MEMBERS.map((name) => `each addition to a key of ${name} counts once`),
    ...MEMBERS.map((name) => `each update of a key of ${name} counts once`),
  ];
  expect(failed.toSorted()).toEqual(expected.map((claim) => `faulty: ${claim}`).toSorted());
}, 300_000);
