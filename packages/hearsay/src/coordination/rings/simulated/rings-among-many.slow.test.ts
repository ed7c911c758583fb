/** A ring of a few members in a large cluster: all members learn of it, and no node sends to all of them. */
import { afterEach, expect, test, vi } from "vitest";
import { hasTurn } from "../../../../../../scripts/gate.mjs";
import { AgreementProtocol } from "../../agreement/protocol/index.ts";
import { Notices } from "../../agreement/protocol/consensus/notices.ts";
import type { HearsayNode } from "../../../node/node.ts";
import type { SingleRun } from "../../locks/api/single-options.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const OTHERS = Array.from({ length: hasTurn(1) ? 200 : 60 }, (_, i) => `n${i}`);
const WORKERS = ["a", "b", "c"];

afterEach(() => void vi.restoreAllMocks());

async function start(options = {}) {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 5] } });
  const runners = new Set<string>();
  const job = (node: HearsayNode): void => {
    node.on("trouble", () => {});
    const run = async ({ signal }: SingleRun): Promise<void> => {
      runners.add(node.name);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      runners.delete(node.name);
    };
    node.single("job", run, { ring: "jobs", policy: "majority" });
  };
  const launch = (name: string) => cluster.launch({ name, seeds: ["n0"], ...options }, job);
  const others = await cluster.form(OTHERS);
  for (const name of WORKERS) await launch(name);
  await cluster.sleep("15s");
  expect(runners.size).toBe(1);

  /** By sender, the members outside the ring that have got a message from it. */
  const reached = new Map<string, Set<unknown>>();
  const hints = new Map<unknown, string | undefined>();
  const voters = new Set<unknown>();
  const { handle } = AgreementProtocol.prototype;
  const spy = vi.spyOn(AgreementProtocol.prototype, "handle");
  spy.mockImplementation(function (this: AgreementProtocol, input, ...rest) {
    if (this.ring("jobs") !== undefined) voters.add(this);
    handle.call(this, input, ...rest);
    if (input.type !== "message" || voters.has(this)) return;
    const from = this.cluster.nameOf(input.peer) ?? "";
    reached.set(from, (reached.get(from) ?? new Set()).add(this));
    hints.set(this, this.cluster.hintOf("jobs")?.leaderName);
  });
  const coordinator = (name: string): string => cluster.node(name).rings()[0]!.coordinator!;
  const mostReached = (): number => Math.max(...Array.from(reached.values(), ({ size }) => size));
  const hinted = (name: string): number => [...hints.values()].filter((one) => one === name).length;
  return { cluster, runners, job, launch, others, coordinator, mostReached, hinted };
}

test("after a deployment of all voters, the other members know the new ones, and found no second ring", async () => {
  const { cluster, runners, job, launch, others, coordinator, mostReached, hinted } = await start();
  await cluster.run(async () => {
    for (const name of WORKERS) {
      await launch(`new ${name}`);
      await cluster.sleep("2s");
      await cluster.node(name).close();
    }
  });
  await cluster.sleep("5s");
  expect(hinted(coordinator("new a"))).toBe(OTHERS.length);
  expect(mostReached()).toBeLessThan(OTHERS.length / 3);

  cluster.partition(
    others,
    WORKERS.map((name) => `new ${name}`),
  );
  job(others[7]!);
  await cluster.sleep("60s");
  expect([...runners]).toEqual([expect.stringMatching(/^new/u)]);
});

test("a notice is sent again if a relay has left members out, and then no more", async () => {
  const { cluster, coordinator, hinted } = await start();
  const { passOn } = Notices.prototype;
  const relay = vi.spyOn(Notices.prototype, "passOn");
  relay.mockImplementation(function (this: Notices, peer, multicast, context) {
    passOn.call(this, peer, { ...multicast, reach: 0 }, context);
  });
  const old = coordinator("a");
  await cluster.run(() => cluster.node(old).close());
  const next = coordinator(WORKERS.find((name) => name !== old)!);
  await cluster.sleep("3s");
  expect(hinted(next)).toBeLessThan(OTHERS.length / 3);
  relay.mockReset();
  await cluster.sleep("10s");
  expect(hinted(next)).toBe(OTHERS.length);
  relay.mockClear();
  await cluster.sleep("40s");
  expect(relay).not.toHaveBeenCalled();
});

test("members that only follow the view find the next coordinator", async () => {
  const tags = { role: "worker" };
  const { cluster, others } = await start({ tags });
  const options = { policy: "majority", tags } as const;
  for (const node of cluster.nodes) node.ring("work", options);
  await cluster.sleep("5s");
  const of = (node: HearsayNode) => node.rings().find(({ name }) => name === "work")?.coordinator;
  const old = of(others[0]!)!;
  await cluster.run(() => cluster.node(old).close());
  await cluster.sleep("1s");
  const coordinators = new Set(cluster.nodes.map(of));
  expect([...coordinators]).toEqual([expect.toBeOneOf(WORKERS.filter((name) => name !== old))]);
});

test("a voter without a quorum asks few other members", async () => {
  const { cluster, runners, others, mostReached } = await start();
  cluster.partition([...others, "a"], ["b", "c"]);
  await cluster.sleep("15s");
  expect(runners.has("a")).toBe(false);
  expect(mostReached()).toBeLessThan(OTHERS.length / 2);
  cluster.repair();
  await cluster.until(() => cluster.node("a").rings()[0]?.coordinator !== undefined);
});

test("a ring recovers when most voters restart without disks", async () => {
  const { cluster, runners } = await start();
  for (const name of ["a", "b"]) await cluster.kill(name);
  await cluster.sleep("8s");
  runners.clear();
  for (const name of ["a", "b"]) await cluster.restart(name);
  await cluster.until(() => runners.size === 1, { within: "20s" });
});

test("voters that return on their disks under new names find each other", async () => {
  const maps = { snapshots: "data" };
  const { cluster, runners, job } = await start({ maps });
  for (const name of WORKERS) await cluster.kill(name);
  runners.clear();
  for (const name of WORKERS) {
    const heir = cluster.createNode({ name: `new ${name}`, seeds: ["n0"], maps });
    cluster.disk(heir).replace(cluster.disk(name).copy());
    await cluster.run(() => heir.start());
    job(heir);
  }
  await cluster.until(() => runners.size === 1, { within: "10s" });
});
