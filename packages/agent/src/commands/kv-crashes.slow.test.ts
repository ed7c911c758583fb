/** Backups after a crash, and backups of format 1. The nodes run in virtual time, and the command uses a real socket. */
import { setImmediate } from "node:timers/promises";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import type { HearsayNode } from "hearsay";
import { around, VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "../cli.ts";
import { backupEnd, backupHeader } from "../files/backup-format.ts";
import { createApi } from "../http/api.ts";
import type { Answer, ApiRequest } from "../http/server/exchange.ts";
import { serveHttp } from "../http/server/server.ts";

const FLAG = "--allow-missing-replicas";
const LINE = '{"key":"restored","value":1}\n';
const formatOne = (lines: string): string =>
  `{"format":"hearsay-map","version":1,"map":"m"}\n${lines}{"end":true}\n`;

function newCluster(): VirtualCluster {
  const cluster = new VirtualCluster({ seed: 1 });
  onTestFinished(() => cluster.close());
  return cluster;
}

/** Returns a function that runs `hearsay kv`. Virtual time passes only while the agent handles a received request. */
async function commandOf(cluster: VirtualCluster, agent: HearsayNode) {
  const api = createApi(agent);
  const handle = async (request: ApiRequest): Promise<Answer> => {
    const body = await request.body(1 << 21);
    const state = { isDone: false };
    const answer = Promise.resolve(
      api.handle(Object.assign(request, { body: async () => body })),
    ).finally(() => (state.isDone = true));
    while (!state.isDone) await cluster.sleep(10).then(() => setImmediate());
    return answer;
  };
  const server = await serveHttp({ ...api, handle }, { host: "127.0.0.1", port: 0 });
  onTestFinished(() => server.close(50));
  return async (args: string[], ...input: string[]) => {
    const terminal = new MemoryTerminal({ HEARSAY_HTTP: server.address }, input);
    const status = await runCommand(["kv", ...args], terminal);
    return { status, stdout: terminal.stdout.text, stderr: terminal.stderr.text };
  };
}

/** The host of the member "lost" answers nothing any more, and does not even refuse connections. */
async function loseHost(cluster: VirtualCluster): Promise<void> {
  cluster.links.cut(around("lost"));
  await cluster.kill("lost");
}

/** The map "m" has one key on each of `replicas`. @param suspicionMult 60 keeps a silent member from being declared dead */
async function scene(replicas: string[], suspicionMult = 4, others: string[] = []) {
  const cluster = newCluster();
  const names = [...new Set(["agent", ...replicas, ...others])];
  const nodes = await cluster.form(names, { membership: { suspicionMult } });
  for (const node of nodes) node.on("trouble", () => {});
  const mapAt = (name: string) => cluster.node(name).map("m");
  await cluster.run(async () => {
    await Promise.all(replicas.map((name) => mapAt(name).ready()));
    await mapAt(replicas[0]!).set("old", 1, { copies: "all" });
  });
  await cluster.sleep("2s");
  return { cluster, mapAt, kv: await commandOf(cluster, nodes[0]!) };
}

it("an import succeeds while a replica is dead, and a live replica has its keys", async () => {
  const { cluster, mapAt, kv } = await scene(["agent", "app", "lost"]);
  await loseHost(cluster);
  await cluster.sleep("2m");
  const began = cluster.now();
  expect(await kv(["import", "m"], LINE)).toMatchObject({ status: 0, stderr: "" });
  expect(cluster.now() - began).toBeLessThan(500);
  expect(mapAt("app").get("restored")).toBe(1);
});

it.each([4, 60])(
  "an import stops waiting for the only other replica, which has just crashed (suspicionMult %i)",
  async (suspicionMult) => {
    const { cluster, mapAt, kv } = await scene(["agent", "lost"], suspicionMult);
    await loseHost(cluster);
    const began = cluster.now();
    const lines = Array.from({ length: 600 }, (_, i) => `{"key":"k${i}","value":1}\n`);
    const { status, stderr } = await kv(["import", "m"], ...lines);
    expect([status, mapAt("agent").size]).toEqual([0, 601]);
    expect(stderr).toMatch(/^hearsay: warning: only this agent [^\n]*: lost\.[^\n]*\n$/u);
    expect(cluster.now() - began).toBeLessThan(4000);
  },
);

it("an import succeeds if the only replica crashes before the agent has a copy", async () => {
  const { cluster, mapAt, kv } = await scene(["lost"]);
  await loseHost(cluster);
  expect(await kv(["import", "m"], LINE)).toMatchObject({ status: 0 });
  expect(mapAt("agent").get("restored")).toBe(1);
  expect((await kv(["export", "m"])).stderr).toContain(FLAG);
  expect((await kv(["export", "m", FLAG])).stdout).toContain(LINE);
});

it.each([[["lost"]], [["lost", "app"]], [["app"]]])(
  "an import does not wait for the first copy of a crashed member (replicas: %j)",
  async (replicas) => {
    const { cluster, mapAt, kv } = await scene(replicas, 60, ["lost"]);
    await loseHost(cluster);
    const began = cluster.now();
    for (const map of ["m", "new"])
      expect(await kv(["import", map], LINE)).toMatchObject({
        status: 0,
        stdout: `imported 1 key into ${map}\n`,
      });
    expect(mapAt("agent").get("restored")).toBe(1);
    expect(cluster.now() - began).toBeLessThan(4000);
  },
);

it("an import with --copies still fails without those copies", async () => {
  const { cluster, kv } = await scene(["agent", "lost"]);
  await loseHost(cluster);
  expect(await kv(["import", "m", "--copies", "1"], LINE)).toMatchObject({ status: 1 });
});

it("an agent with a database imports format 1 into a new map in memory", async () => {
  const cluster = newCluster();
  const [agent] = await cluster.form(["agent"], { database: new VirtualDatabase(cluster) });
  const kv = await commandOf(cluster, agent);
  for (const [name, backup] of Object.entries({ whole: formatOne(LINE), headless: LINE })) {
    expect(await kv(["import", name], backup)).toMatchObject({
      status: 0,
      stderr: expect.stringContaining("only in memory"),
    });
    expect(agent.map(name).get("restored")).toBe(1);
  }
  expect(await kv(["import", "m"], backupHeader("m") + LINE + backupEnd(1))).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("does not say whether the map is durable"),
  });
});

it("format 1 rounds long fractions, and refuses integers that a float cannot hold", async () => {
  const { mapAt, kv } = await scene(["agent"]);
  const backup = (value: string) => formatOne(`{"key":"n","value":${value}}\n`.repeat(2));
  const rounded = "[0.10000000000000001,12345678901234567.89,1e-999,1263469353043492864]";
  const { status, stderr } = await kv(["import", "m"], backup(rounded));
  expect([status, mapAt("agent").get("n")]).toEqual([0, JSON.parse(rounded)]);
  expect(stderr).toMatch(/^hearsay: warning: line 2: [^\n]*rounded[^\n]*\n$/u);
  for (const value of ["12345678901234567890", "1e999"])
    expect(await kv(["import", "m"], backup(value))).toMatchObject({ status: 2 });
});

it.each([
  ["has just crashed", 4, "0s"],
  ["was declared dead", 4, "2m"],
  ["is silent but not declared dead", 60, "0s"],
])("an export needs the flag, and names a replica that %s", async (_, suspicionMult, wait) => {
  const { cluster, mapAt, kv } = await scene(["agent", "app", "lost"], suspicionMult);
  await loseHost(cluster);
  await cluster.sleep(wait);
  await cluster.run(() => mapAt("app").set("new", 1));
  const { status, stdout, stderr } = await kv(["export", "m", FLAG]);
  expect([status, stderr]).toEqual([
    0,
    expect.stringMatching(/warning: .*missing replicas: lost\nexported 2 keys from m\n$/u),
  ]);
  expect(JSON.parse(stdout.split("\n")[0]!)).toEqual({
    format: "hearsay-map",
    version: 2,
    map: "m",
    missingReplicas: ["lost"],
    sourceCluster: null,
  });
  expect(await kv(["export", "m"])).toMatchObject({
    status: 1,
    stdout: "",
    stderr: expect.stringContaining(FLAG),
  });
  expect(await kv(["import", "m"], stdout)).toMatchObject({
    status: 0,
    stderr: expect.stringContaining("missing replicas: lost"),
  });
});

it("the flag changes nothing if no replica is missing", async () => {
  const { kv } = await scene(["agent", "app"]);
  expect(await kv(["export", "m", FLAG])).toEqual(await kv(["export", "m"]));
});
