/** `latest` under a read lease, and optimistic updates: what they cost, and that they stay linearizable. */
import { afterEach, expect, test, vi } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { AgreementProtocol } from "../../agreement/protocol/index.ts";
import { firstIllegalCall } from "../../../../../simulator/src/test/linearizability.ts";
import type { Call } from "../../../../../simulator/src/test/linearizability.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const mapOf = (node: HearsayNode) => node.map<number>("leased numbers", { policy: "majority" });

function leaderAt(node: HearsayNode): string | undefined {
  return node.rings().find(({ name }) => name.endsWith("numbers"))?.coordinator ?? undefined;
}

afterEach(() => void vi.restoreAllMocks());

async function withLease(size: number) {
  const cluster = new VirtualCluster({ seed: size });
  const names = Array.from({ length: size }, (_, i) => `n${i}`);
  const nodes = await cluster.form(names, {}, (node) => void mapOf(node));
  await cluster.run(() => mapOf(nodes[0]!).add("n", 1));
  await cluster.sleep("3s");
  await cluster.run(() => mapOf(nodes[0]!).latest("n"));
  await cluster.sleep("1s");
  const leader = cluster.node(leaderAt(nodes[0]!)!);
  return { cluster, leader, others: nodes.filter((node) => node !== leader) };
}

test.each([3, 20])("a read among %i instances is one request and its answer", async (size) => {
  const { cluster, leader, others } = await withLease(size);
  const handle = vi.spyOn(AgreementProtocol.prototype, "handle");
  // A cluster of an earlier test file may still run in this worker.
  const ring = leader.rings().find(({ name }) => name.endsWith("numbers"))!.name;
  const isOurs = (i: number) =>
    (handle.mock.contexts[i] as AgreementProtocol).ring(ring) !== undefined;
  const messages = (): number =>
    handle.mock.calls.filter(([{ type }], i) => type === "message" && isOurs(i)).length;
  const [startedMs, { received }] = [cluster.now(), leader.stats().requests];
  await cluster.run(async () => {
    for (let i = 0; i < 200; i++) expect(await mapOf(others[0]!).latest("n")).toBe(1);
  });
  expect(leader.stats().requests.received - received).toBe(200);
  // Beats and their answers go on as at rest.
  expect(handle.mock.calls.some((_, i) => isOurs(i))).toBe(true);
  const beats = Math.ceil((cluster.now() - startedMs) / 500) + 1;
  expect(messages()).toBeLessThanOrEqual(2 * others.length * beats);
});

/** The leader reads and the others add, while a partition separates them. */
async function firstStaleCall(): Promise<Call | undefined> {
  const { cluster, leader, others } = await withLease(3);
  const calls: Call[] = [];
  const endsMs = cluster.now() + 12_000;
  const repeat = async (node: HearsayNode, f: "add" | "latest"): Promise<void> => {
    for (; cluster.now() < endsMs; await cluster.sleep(40)) {
      const call: Call = {
        key: "m",
        process: node.name,
        f,
        value: 1,
        seen: null,
        calledMs: cluster.now(),
        returnedMs: null,
      };
      calls.push(call);
      const result = f === "add" ? mapOf(node).add("m", 1) : mapOf(node).latest("m");
      await result.then(
        (seen = 0) => Object.assign(call, { seen, returnedMs: cluster.now() }),
        () => {},
      );
    }
  };
  cluster.drift(leader, -0.08);
  for (const node of others) cluster.drift(node, 0.08);
  cluster.setTimeout(() => cluster.partition([leader], others), "1s");
  cluster.setTimeout(() => cluster.repair(), "6s");
  // An earlier call would wait for the old leader until its timeout.
  const addLater = async (): Promise<void> => {
    while ([leader.name, undefined].includes(leaderAt(others[0]!))) await cluster.sleep(20);
    await repeat(others[0]!, "add");
  };
  await cluster.run(() => Promise.all([repeat(leader, "latest"), addLater()]));
  const done = calls.filter(({ returnedMs }) => returnedMs !== null);
  for (const f of ["add", "latest"])
    expect(done.filter((call) => call.f === f).length).toBeGreaterThan(20);
  return firstIllegalCall(calls);
}

test("a partitioned leader with a slow clock gives no stale answer", async () => {
  expect(await firstStaleCall()).toBeUndefined();
});

test("the linearizability checker finds a read lease that does not end", async () => {
  vi.spyOn(AgreementProtocol.prototype, "hasReadLease").mockReturnValue(true);
  expect(await firstStaleCall()).toBeDefined();
});

test("a leader that wakes from a pause does not answer from its memory", async () => {
  const { cluster, leader, others } = await withLease(3);
  cluster.pause(leader);
  await cluster.sleep("3s");
  await cluster.run(() => mapOf(others[0]!).add("n", 1));
  cluster.resume(leader);
  expect(await cluster.run(() => mapOf(leader).latest("n"))).toBe(2);
});

test("a read does not wait for a paused leader that was replaced", async () => {
  const { cluster, leader, others } = await withLease(3);
  const pausedMs = cluster.now();
  cluster.pause(leader);
  expect(await cluster.run(() => mapOf(others[0]!).latest("n"))).toBe(1);
  expect(cluster.now() - pausedMs).toBeLessThan(3000);
});

test("an optimistic update is one request, and a stale value decides nothing", async () => {
  const { cluster, leader, others } = await withLease(3);
  const map = mapOf(others[0]!);
  const optimistic = { optimistic: true };
  const { received } = leader.stats().requests;
  expect(await cluster.run(() => map.update("n", (n = 0) => n + 1, optimistic))).toBe(2);
  expect(leader.stats().requests.received - received).toBe(1);
  const seen: number[] = [];
  const double = (n = 0): number => {
    seen.push(n);
    if (n === 2) throw new Error("too small");
    return 2 * n;
  };
  for (const expected of [6, 14]) {
    await cluster.sleep("1s");
    await cluster.run(async () => {
      // The addition reaches the leader first, and this node has not seen it yet.
      const added = mapOf(leader).add("n", 1);
      expect(await map.update("n", double, optimistic)).toBe(expected);
      await added;
    });
  }
  expect(seen).toEqual([2, 3, 6, 7]);
  const refuse = () => map.update("n", () => Promise.reject(new Error("no")), optimistic);
  await expect(cluster.run(refuse)).rejects.toThrow("no");
});
