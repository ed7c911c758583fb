/** What operators rely on of membership, in virtual time. */
import { describe, expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { diagnose } from "../../../cluster/diagnosis/api/index.ts";
import type { NodeReport } from "../../../cluster/diagnosis/api/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const local = { preset: "local" } as const;
const text = (value: string): Uint8Array => new TextEncoder().encode(value);

function queued(node: HearsayNode): number {
  return Object.values(node.stats().queues).reduce((sum, { messages }) => sum + messages, 0);
}

function rows(node: HearsayNode, gone: boolean): string[] {
  return node.members({ gone }).map(({ name, state }) => `${name} ${state}`);
}

function receivedBy(node: HearsayNode): string[] {
  const received: string[] = [];
  node.on("message", ({ payload }) => received.push(new TextDecoder().decode(payload)));
  return received;
}

describe("a node that has nobody to tell", () => {
  test("queues no updates, and is heard by the first node that joins", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    const a = await cluster.launch({ ...local, name: "a" });
    for (let i = 0; i < 500; i++) a.broadcast(text("silence"));
    await cluster.run(() => a.setTags({ role: "first" }));
    expect(queued(a)).toBe(0);
    const b = cluster.createNode({ ...local, name: "b", seeds: ["a"] });
    const received = receivedBy(b);
    await cluster.run(() => b.start());
    await cluster.until(() => b.member("a")?.tags.get("role") === "first");
    a.broadcast(text("hello"));
    await cluster.until(() => received.length > 0);
    await cluster.sleep("5s");
    expect(received).toEqual(["hello"]);
  });

  test("gives up what waits when the last of the others is dead", async () => {
    const cluster = new VirtualCluster({ seed: 2 });
    const [a, b] = await cluster.form(["a", "b"], local);
    await cluster.kill(b);
    for (let i = 0; i < 50; i++) a.broadcast(text("silence"));
    expect(queued(a)).toBeGreaterThan(0);
    await cluster.until(() => a.member("b")?.state === "dead");
    expect(queued(a)).toBe(0);
  });
});

test("a newcomer is not sent the broadcasts that wait from before its time", async () => {
  const cluster = new VirtualCluster({ seed: 3 });
  const [a, b] = await cluster.form(["a", "b"], local);
  await cluster.kill(b);
  for (let i = 0; i < 50; i++) a.broadcast(text("before"));
  const c = cluster.createNode({ ...local, name: "c", seeds: ["a"] });
  const received = receivedBy(c);
  await cluster.run(() => c.start());
  await cluster.until(() => a.member("c") !== undefined);
  expect(queued(a)).toBeGreaterThan(50);
  a.broadcast(text("after"));
  await cluster.until(() => received.length > 0);
  await cluster.sleep("10s");
  expect(received).toEqual(["after"]);
});

describe("members that are gone", () => {
  test("are listed for a day, outside of what the members tell each other, until they are back", async () => {
    const cluster = new VirtualCluster({ seed: 4 });
    const [a, b, c, d] = await cluster.form(["a", "b", "c", "d"], local);
    await cluster.run(async () => {
      await cluster.kill(b);
      await c.leave();
      await c.stop();
      await cluster.kill(d);
      await cluster.sleep("2m");
    });
    expect(rows(a, false)).toEqual(["a alive"]);
    expect(rows(a, true)).toEqual(["a alive", "b dead", "c left", "d dead"]);
    expect(a.stats()).toMatchObject({ members: { alive: 1, dead: 0 }, gone: { dead: 2, left: 1 } });
    const gone = a.members({ gone: true })[1];
    expect(gone).toMatchObject({ name: "b", reason: { type: "suspicionExpired" } });
    // Who comes now hears nothing of them.
    const e = await cluster.launch({ ...local, name: "e", seeds: ["a"] });
    await cluster.until(() => e.member("a") !== undefined);
    expect(rows(e, true)).toEqual(["a alive", "e alive"]);
    await cluster.run(() => a.forceLeave("d"));
    await cluster.restart("b");
    await cluster.until(() => a.member("b")?.state === "alive");
    expect(rows(a, true)).toEqual(["a alive", "b alive", "c left", "d left", "e alive"]);
  });

  test("are given up after the time that the option gives", async () => {
    const cluster = new VirtualCluster({ seed: 5 });
    const options = { ...local, membership: { goneMs: 300_000 } };
    const [a, b] = await cluster.form(["a", "b"], options);
    await cluster.kill(b);
    await cluster.sleep("4m");
    expect(rows(a, true)).toEqual(["a alive", "b dead"]);
    await cluster.sleep("2m");
    expect(rows(a, true)).toEqual(["a alive"]);
  });

  test("are in a diagnosis: who is alone hears that it has lost all others", async () => {
    const cluster = new VirtualCluster({ seed: 6 });
    const [a, b] = await cluster.form(["a", "b", "c", "d"], local);
    cluster.partition(["a"], ["b", "c", "d"]);
    await cluster.sleep("72s");
    const reports = await cluster.run(() => Promise.all([a.examine(), b.examine()]));
    const found = (of: readonly NodeReport[]): string[] => {
      return diagnose({ reports: of, silent: [] }).map(
        ({ code, about }) => `${code} ${about.join()}`,
      );
    };
    expect(found(reports.slice(0, 1))).toEqual(["node-alone a"]);
    expect(found(reports.slice(1))).toEqual(["member-dead a"]);
    expect(found(reports)).toEqual(["node-alone a"]);
  });
});

describe("a cluster with a name", () => {
  const names = (node: HearsayNode): string[] => node.members().map(({ name }) => name);

  test("does not merge with one that has another name, whoever joins whom", async () => {
    const cluster = new VirtualCluster({ seed: 7 });
    const [a] = await cluster.form(["a", "b"], { ...local, cluster: "production" });
    const [x] = await cluster.form(["x", "y"], { ...local, cluster: "staging" });
    for (const [from, to] of [
      [a, x],
      [x, a],
    ] as const) {
      const refused = await cluster.run(() => from.join(to.address).catch((error: Error) => error));
      const [ours, theirs] = to === x ? ["staging", "production"] : ["production", "staging"];
      expect(refused).toMatchObject({
        code: "ERR_JOIN",
        message: expect.stringContaining(`the clusters are "${ours}" and "${theirs}"`),
      });
    }
    await cluster.sleep("5m");
    expect([names(a), names(x)]).toEqual([
      ["a", "b"],
      ["x", "y"],
    ]);
  });

  test("takes members without one: a running cluster gets its name node by node", async () => {
    const cluster = new VirtualCluster({ seed: 8 });
    const [a, b] = await cluster.form(["a", "b", "c"], { ...local, tags: { role: "web" } });
    await cluster.run(async () => {
      for (const node of [a, b]) {
        await node.leave();
        await node.stop();
        await cluster.launch({ ...local, name: node.name, seeds: ["c"], cluster: "production" });
      }
    });
    const named = cluster.node("a");
    await cluster.until(() => names(named).length === 3 && names(cluster.node("c")).length === 3);
    expect(named.local.tags.size).toBe(0);
    await cluster.run(() => named.setTags({ role: "web" }));
    await expect(
      cluster.run(() => cluster.launch({ ...local, name: "x", seeds: ["a"], cluster: "staging" })),
    ).resolves.toBeDefined();
    await cluster.sleep("1m");
    expect(names(named)).toEqual(["a", "b", "c"]);
  });
});

test("admitMerge keeps both sides apart, though only one of them asks", async () => {
  const cluster = new VirtualCluster({ seed: 9 });
  const asked: string[][] = [];
  const [a, b] = await cluster.form(["a", "b"], {
    ...local,
    admitMerge: (candidates) => {
      asked.push(candidates.map(({ name }) => name));
      return candidates.every(({ name }) => name < "m");
    },
  });
  const [x] = await cluster.form(["x", "y"], local);
  const refused = await cluster.run(() => x.join(a.address).catch((error: Error) => error));
  expect(refused).toMatchObject({ message: expect.stringContaining("does not admit yours") });
  await cluster.sleep("2m");
  expect([a, b, x].map((node) => node.members().length)).toEqual([2, 2, 2]);
  expect(asked).toContainEqual(["x", "y"]);
});

test("members that are replaced one after the other stay one cluster, however fast", async () => {
  for (let seed = 1; seed <= sized(3, 10); seed++) {
    const cluster = new VirtualCluster({ seed });
    let nodes: readonly HearsayNode[] = await cluster.form(["a0", "b0", "c0"], local);
    for (let deployment = 1; deployment <= 3; deployment++) {
      const next: HearsayNode[] = [];
      for (const node of nodes) {
        const name = `${node.name[0]}${deployment}`;
        const fresh = await cluster.launch({ ...local, name, seeds: [node.name] });
        await cluster.run(() => fresh.counter("requests").ready());
        next.push(fresh);
        await cluster.run(() => node.leave());
        await cluster.run(() => node.stop());
      }
      nodes = next;
      await cluster.sleep("3s");
      const names = nodes.map(({ name }) => `${name} alive`);
      for (const node of nodes) {
        const live = rows(node, false).filter((row) => row.endsWith("alive"));
        expect(live, `seed ${seed}`).toEqual(names);
      }
    }
  }
});
