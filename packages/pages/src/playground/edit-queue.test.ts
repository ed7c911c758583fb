import { expect, it } from "vitest";
import { EditQueue } from "./edit-queue.ts";
import type { Edit } from "./edit-queue.ts";
import { runText } from "./run.ts";
import { withCommand, withOption } from "./scenario-edit.ts";
import { withSize } from "./scenario-size.ts";

const TREE = "crowd 10 plumtree degree=3\nrun 10 rounds\nkill n2\nrun 10 rounds";

function nodes(size: number): Edit {
  return { control: "Nodes", value: String(size), at: 0, apply: (text) => withSize(text, size) };
}

function kill(node: string, at: number): Edit {
  const apply: Edit["apply"] = (text) => withCommand(text, runText(text), at, `kill ${node}`);
  return { control: node, at, apply };
}

/** Adds all edits before the first edit has run. */
function start(...edits: readonly Edit[]) {
  const [ran, done]: [string[], string[]] = [[], []];
  const idle = Promise.withResolvers<void>();
  const run = (text: string) => {
    ran.push(text);
    return Promise.try(runText, text);
  };
  const queue: EditQueue = new EditQueue(run, {
    changed: () => queue.isRunning || idle.resolve(),
    done: (scenario) => done.push(scenario),
  });
  for (const edit of edits) queue.add(edit, TREE);
  return { queue, ran, done, idle: idle.promise };
}

it("applies each edit to the result of the previous edit, and skips outdated values", async () => {
  const seed: Edit = {
    control: "Seed",
    value: "8",
    at: 0,
    apply: (text) => ({ scenario: withOption(text, "seed", "8") }),
  };
  const { queue, ran, done, idle } = start(nodes(11), nodes(12), nodes(13), nodes(14), seed);
  expect(queue.stateOf("Nodes").value).toBe("14");
  await idle;
  expect(ran.map((text) => text.split(" ")[1])).toEqual(["11", "14", "14"]);
  expect(done).toEqual([expect.stringMatching(/^crowd 14 plumtree degree=3 seed=8\n/u)]);
  expect(queue.stateOf("Nodes")).toEqual({ removed: [] });
});

it("keeps a rejected value with its reason, and changes nothing", async () => {
  const { queue, done, idle } = start(nodes(11));
  await idle;
  expect(done).toEqual([]);
  expect(queue.stateOf("Nodes")).toMatchObject({
    value: "11",
    failure: expect.stringMatching(/^degree: /u),
  });
});

it("removes a later command that an edit makes impossible", async () => {
  const { queue, done, idle } = start(kill("n2", 5));
  await idle;
  expect(done[0]).toMatch(/run 5 rounds\nkill n2\nrun 5 rounds\nrun 10 rounds$/u);
  expect(queue.stateOf("n2").removed).toEqual(["kill n2"]);
});

it("rejects an edit whose own command is impossible", async () => {
  const { queue, done, idle } = start(kill("n2", 15));
  await idle;
  expect([done, queue.stateOf("n2").failure]).toEqual([[], "n2 is not a live node"]);
});

it("ignores the result of an edit that was discarded", async () => {
  const { queue, done } = start(nodes(12));
  queue.clear();
  queue.add(nodes(14), TREE);
  await expect.poll(() => queue.isRunning).toBe(false);
  expect(done).toEqual([expect.stringMatching(/^crowd 14 /u)]);
});
