/** What a node with many rings, jobs and maps logs during an outage, and what it advises. */
import { expect, test } from "vitest";
import type { HearsayError, HearsayNode } from "../../../entry/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

const NUMBERS = [0, 1, 2, 3, 4, 5];
const job = ({ signal }: { signal: AbortSignal }) =>
  new Promise((resolve) => signal.addEventListener("abort", resolve));

function troublesOf(node: HearsayNode): HearsayError[] {
  const troubles: HearsayError[] = [];
  node.on("trouble", ({ error }) => void troubles.push(error));
  return troubles;
}

/** Three instances, each with six rings, six jobs with rings of their own, and six maps. */
async function start(hasDatabase: boolean) {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const policy = hasDatabase ? {} : ({ policy: "majority" } as const);
  const mapsOf = (node: HearsayNode) =>
    NUMBERS.map((i) => node.map(`map${i}`, hasDatabase ? { durable: true } : policy));
  const options = hasDatabase ? { database } : { seeds: ["a"], maps: { snapshots: "data" } };
  for (const name of "abc") {
    await cluster.launch({ name, ...options }, (node) => {
      mapsOf(node);
      for (const i of NUMBERS) node.ring(`ring${i}`, policy);
      for (const i of NUMBERS) node.single(`job${i}`, job, policy);
    });
  }
  await cluster.sleep("15s");
  const troubles = troublesOf(cluster.node("c"));
  /** The code of each event, and what it counts. */
  const during = async (time: string): Promise<string[]> => {
    await cluster.sleep(time);
    const summaries = troubles.splice(0).map(({ code, message }) => {
      return `${code} ${/This affects (\d+ \w+): /u.exec(message)?.[1] ?? ""}`.trim();
    });
    return summaries.toSorted();
  };
  return { cluster, database, during, maps: mapsOf(cluster.node("c")) };
}

test("a database outage is reported once, then once a minute, and not after its end", async () => {
  const { database, during } = await start(true);
  database.isDown = true;
  const rings = ["ERR_ARBITER 12 rings", "ERR_HALTED 12 rings", "ERR_HALTED 6 jobs"];
  const reports = [...rings, "ERR_DATABASE", "ERR_DISCOVERY"].toSorted();
  expect([await during("50s"), await during("60s")]).toEqual([reports, reports]);
  database.mend();
  await during("15s");
  expect(await during("60s")).toEqual([]);
});

test("a partition is one report each for rings, jobs and maps", async () => {
  const { cluster, during } = await start(false);
  cluster.partition(["a", "b"], ["c"]);
  const reports = ["12 rings", String.raw`\d jobs`, "6 maps"].map((what) => `ERR_HALTED ${what}`);
  expect(await during("55s")).toEqual(reports.map((report) => expect.stringMatching(report)));
});

test("a failing disk is one report each for snapshots, votes and updates, until the cause changes", async () => {
  const { cluster, during, maps } = await start(false);
  cluster.disk("c").isFull = true;
  for (const map of maps) {
    void map.set("plain", 1).catch(() => {});
    void map.update("key", () => 1).catch(() => {});
  }
  const files = ["ERR_SNAPSHOT 6 maps", "ERR_SNAPSHOT 6 rings"];
  expect(await during("25s")).toEqual(["ERR_HALTED 6 maps", ...files]);
  cluster.disk("c").isDenied = true;
  expect(await during("25s")).toEqual(files);
});

test.for([
  ["fails", () => Promise.reject(new Error("sorry, too many clients already")), "too many clients"],
  ["hangs, as a pool without a free connection does", () => new Promise(() => {}), "got none"],
] as const)("if discovery %s, a halt says so", async ([, find, words]) => {
  const cluster = new VirtualCluster({ seed: 1 });
  const discovery = { name: "a registry", find: find as () => Promise<never> };
  const node = cluster.createNode({ name: "a", discovery });
  const troubles = troublesOf(node);
  await cluster.run(() => node.start());
  node.ring("cron", { policy: "majority" });
  await cluster.sleep("80s");
  const { message } = troubles.findLast(({ code }) => code === "ERR_HALTED")!;
  expect(message).toMatch(new RegExp(`${words}.*service behind discovery`, "u"));
  expect(message).not.toMatch(/seeds|retired instances/u);
});

test.for(["isDown", "isPaused"] as const)(
  "a node that starts while its database %s is told to check the database",
  async (fault) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const database = new VirtualDatabase(cluster);
    database[fault] = true;
    const node = cluster.createNode({ name: "a", database });
    const troubles = troublesOf(node);
    await cluster.run(() => node.start());
    node.ring("cron");
    await cluster.sleep("80s");
    const halts = troubles.filter(({ code }) => code === "ERR_HALTED");
    expect(halts.length).toBeGreaterThan(0);
    for (const { message } of halts) expect(message).toMatch(/Check that .*database/u);
  },
);
