import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { STOP_WITHIN_MS } from "../../coordination/locks/api/single-options.ts";
import type { SingleRun } from "../../coordination/locks/api/single-options.ts";
import { HearsayNode } from "../node.ts";
import { troublesOf } from "../test/troubles.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";

test("a process that exits without closing its node tells the others at once", async () => {
  const exits = new Map<string, () => void>();
  const cluster = new VirtualCluster({
    makeNode: (options, ports) => {
      const onExit = (last: () => void): (() => void) => {
        exits.set(options.name, last);
        return () => exits.delete(options.name);
      };
      return new HearsayNode(resolveNodeOptions(options), { ...ports, onExit });
    },
  });
  const [a] = await cluster.form(["a", "b"], { discovery: ["a", "b"] });
  await cluster.sleep("10s");
  exits.get("b")?.();
  await cluster.sleep(300);
  expect(a.member("b")).toMatchObject({ state: "dead", reason: { type: "exited" } });
});

test("stopping a node ends an examination that waits for a silent port", async () => {
  const cluster = new VirtualCluster();
  const [a] = await cluster.form(["a", "b"]);
  cluster.partition(["a"], ["b"]);
  await cluster.until(() => a.members().length === 1);
  await cluster.sleep("1m");
  let hasEnded = false;
  const end = (): boolean => (hasEnded = true);
  void a.examine().then(end, end);
  await cluster.sleep(100);
  expect(hasEnded).toBe(false);
  await cluster.run(() => a.stop());
  await cluster.sleep(100);
  expect(hasEnded).toBe(true);
});

test("a lost lock whose function ignores its signal is reported, and its call rejects", async () => {
  const cluster = new VirtualCluster();
  const policy = "majority";
  const [a] = await cluster.form(["a", "b", "c"], {}, (node) => {
    void node.lock("warm-up", () => {}, { policy });
  });
  await cluster.sleep("5s");
  const troubles = troublesOf(a);
  await cluster.run(async () => {
    let aborted: { at: number; reason: unknown } | undefined;
    const hang = ({ signal }: SingleRun): Promise<never> => {
      signal.addEventListener(
        "abort",
        () => (aborted = { at: cluster.now(), reason: signal.reason }),
      );
      cluster.partition(["a"], ["b", "c"]);
      return new Promise(() => {});
    };
    const error = await a.lock("x", hang, { policy }).catch((thrown: unknown) => thrown);
    expect(error).toBe(aborted?.reason);
    expect(cluster.now() - (aborted?.at ?? 0)).toBeCloseTo(STOP_WITHIN_MS, -1);
  });
  expect(troubles).toContainEqual(expect.stringMatching(/^ERR_TIMEOUT: lock x has not returned/u));
});

test("a node hands its maps over without leaving, and names those that it cannot", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  await cluster.run(async () => {
    const [ours, theirs] = [a.map("m"), b.map("m")];
    await Promise.all([ours.ready(), theirs.ready()]);
    await ours.set("k", 1);
    expect([await a.handOverMaps(1000), theirs.get("k")]).toEqual([[], 1]);
    cluster.partition(["a"], ["b"]);
    await theirs.set("k", 2);
    expect(await b.handOverMaps(1000)).toEqual(["m"]);
  });
});
