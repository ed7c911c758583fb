/**
 * The report of members that own keys and cannot work on them, and the programs that must not get it.
 * @module
 */
import { expect, test } from "vitest";
import type { HearsayError } from "../../../../hearsay/src/core/kernel/index.ts";
import type { HearsayNode } from "../../../../hearsay/src/node/node.ts";
import type { NodeOptions } from "../../../../hearsay/src/node/options/node-options.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

type Program = (node: HearsayNode) => unknown;

const KEYS: readonly string[] = Array.from({ length: 20 }, (_, i) => `key-${i}`);
const TAGS = { tags: { role: "worker" } };

const idle: Program = () => {};
const polls: Program = (node) => node.ring("jobs").isMine("key");
const handles: Program = (node) => node.handle("jobs", () => node.name);
const pollsAndHandles: Program = (node) => [polls(node), handles(node)];

async function setUp(programs: Record<string, Program>, options: Partial<NodeOptions> = {}) {
  const cluster = new VirtualCluster({ seed: 1 });
  const reports: HearsayError[] = [];
  const seeds = Object.keys(programs).slice(0, 1);
  const launch = (name: string, program: Program, more: Partial<NodeOptions> = {}) =>
    cluster.launch({ name, seeds: name === seeds[0] ? [] : seeds, ...more }, (node) => {
      node.on("trouble", ({ error }) => void reports.push(error as HearsayError));
      program(node);
    });
  for (const [name, program] of Object.entries(programs)) await launch(name, program, options);
  await cluster.sleep("2s");
  const requestAll = (name: string) =>
    cluster.run(() => Promise.all(KEYS.map((key) => cluster.node(name).request("jobs", key, 0))));
  return { cluster, reports, launch, requestAll };
}

test("an owner with neither the ring nor its handler is reported once, with the remedy", async () => {
  const { cluster, reports, launch } = await setUp({ a: polls, web: idle });
  await cluster.sleep("65s");
  expect(reports).toMatchObject([{ code: "ERR_OPTION", option: "tags", received: "web" }]);
  expect(reports[0]?.message).toMatch(/web owns keys of ring "jobs", but has neither.*tags: \{/u);
  await launch("web-2", idle);
  await cluster.sleep("12m");
  expect(reports).toHaveLength(1);
});

test("an owner with the ring but without the handler is reported by a node that serves keys", async () => {
  const { cluster, reports, requestAll } = await setUp({ a: pollsAndHandles, router: polls });
  await cluster.sleep("65s");
  expect(reports).toEqual([]);
  await requestAll("router");
  await cluster.sleep("65s");
  expect(reports).toMatchObject([{ code: "ERR_OPTION", received: "router" }]);
  expect(reports[0]?.message).toContain("has no handler of that name");
});

test("an idle owner that started at another time is reported after ten minutes", async () => {
  const { cluster, reports, launch } = await setUp({ agent: idle });
  await cluster.sleep("1m");
  await launch("b", polls);
  await cluster.sleep("10m");
  expect(reports).toEqual([]);
  await cluster.sleep("1m");
  expect(reports).toMatchObject([{ received: "agent" }]);
});

test("many rings share a request and a report", async () => {
  const many: Program = (node) => KEYS.map((name) => node.ring(name).isMine("key"));
  const { cluster, reports } = await setUp({ a: many, web: idle });
  await cluster.sleep("65s");
  expect(reports).toMatchObject([{ message: expect.stringContaining('"key-2" and 17 more') }]);
  expect(cluster.node("a").stats().requests.made).toBe(2);
});

test("a node asks three members once, and then sends nothing", async () => {
  const names = ["a", "b", "c", "d", "e", "f"];
  const { cluster, reports } = await setUp(Object.fromEntries(names.map((one) => [one, polls])));
  await cluster.sleep("3m");
  for (const name of names) {
    expect(cluster.node(name).stats().requests).toMatchObject({ made: 3, received: 3, failed: 0 });
  }
  expect(reports).toEqual([]);
});

test.each<[string, Record<string, Program>]>([
  ["a router that alone opens the ring", { a: (node) => node.ring("jobs"), b: handles, c: idle }],
  ["a router that calls isMine beside handlers", { a: polls, b: handles }],
  [
    "a handler whose program never calls isMine",
    { a: (node) => [node.ring("jobs"), handles(node)], b: idle },
  ],
])("%s gets no report", async (_, programs) => {
  const { cluster, reports, requestAll } = await setUp(programs);
  await requestAll("a");
  await cluster.sleep("2m");
  expect(reports).toEqual([]);
});

test("a program that forwards the keys of other members gets no report", async () => {
  const { cluster, reports } = await setUp({ a: polls, b: idle });
  cluster.node("a").ring("jobs").owner("key");
  await cluster.sleep("2m");
  expect(reports).toEqual([]);
});

test("an agent whose clients ask for owners is not idle", async () => {
  const { cluster, reports } = await setUp({ a: polls, agent: idle });
  cluster.node("agent").openRings.followed("jobs").isMine("key");
  await cluster.sleep("2m");
  expect(reports).toEqual([]);
});

test("a ring with tags gets no report", async () => {
  const tagged: Program = (node) => node.ring("jobs", TAGS).isMine("key");
  const { cluster, reports, launch } = await setUp({ a: tagged, b: tagged }, TAGS);
  await launch("web", idle);
  await cluster.sleep("2m");
  expect(reports).toEqual([]);
});

test("members that cannot tell get no report, and no request fails", async () => {
  const { cluster, reports, launch } = await setUp({ a: polls, old: idle });
  await launch("silent", idle, { requests: false });
  const workOf07 = { jobs: [], locks: [], rings: [], isTruncated: false };
  // A handler of the program takes precedence over the built-in handler.
  cluster.node("old").handle("hearsay.work", () => workOf07);
  await cluster.sleep("2m");
  expect(reports).toEqual([]);
  expect(cluster.node("a").stats().requests).toMatchObject({ made: 1, failed: 0 });
});

test("a member that opens the ring late gets no report", async () => {
  const { cluster, reports } = await setUp({ a: polls, b: idle });
  await cluster.sleep("45s");
  polls(cluster.node("b"));
  await cluster.sleep("2m");
  expect(reports).toEqual([]);
});

test.each([
  ["adds", idle, polls],
  ["removes", polls, idle],
])("a slow deployment that %s the ring gets no report", async (_, before, after) => {
  const { cluster, reports, launch } = await setUp({ seed: before, b: before, c: before });
  await cluster.sleep("1m");
  for (const name of ["b", "c", "seed"]) {
    await launch(`new-${name}`, after);
    await cluster.sleep("3m");
    await cluster.run(() => cluster.node(name).close());
    await cluster.sleep("2m");
  }
  expect(reports).toEqual([]);
});
