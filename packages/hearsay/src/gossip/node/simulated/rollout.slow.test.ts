/** A Kubernetes rollout of gossip nodes, whose list of pods is sorted, has pages and lags. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { around } from "../../../../../simulator/src/network/place.ts";
import { PagedList } from "../../../../../simulator/src/test/paged-list.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/index.ts";

const PODS = 100;
const LAG_MS = 30_000;

const CASES = seeds(1, 5).flatMap((seed) =>
  ["a", "z"].flatMap((prefix) => [
    // The old pods exit before the list shows the new ones.
    { seed, prefix, surge: 25, bootMs: 2000, turnsSilent: false },
    // A whole page lists pods that do not listen yet.
    { seed, prefix, surge: 50, bootMs: LAG_MS + 5000, turnsSilent: true },
  ]),
);

test.each(CASES)(
  "no pod of 100 is ready without the map (from m to $prefix, $surge at a time, seed $seed)",
  async ({ seed, prefix, surge, bootMs, turnsSilent }) => {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 5] } });
    const list = new PagedList(cluster, { pageSize: 50, lagMs: LAG_MS });
    const reports: string[] = [];
    const startPod = async (name: string, afterMs: number) => {
      // Until the program starts, its machine refuses connections.
      cluster.createGossip({ name });
      await cluster.kill(name);
      list.add(name);
      await cluster.sleep(afterMs + Math.floor(cluster.random() * 3000));
      const node = cluster.createGossip({ name, discovery: list.provider });
      node.on("trouble", ({ error }) => {
        if (error.code !== "ERR_JOIN") reports.push(`${name}: ${error.message}`);
      });
      const flags = node.map<string>("flags");
      await node.start();
      const [atReady] = await Promise.all([
        flags.ready().then(() => flags.get("checkout")),
        node.ready(),
      ]);
      return { node, flags, atReady };
    };

    await cluster
      .run(async () => {
        const old = await Promise.all(
          Array.from({ length: PODS }, (_, i) => startPod(`m-${i}`, LAG_MS)),
        );
        await old[0]!.flags.set("checkout", "on");
        await cluster.until(() => old.every(({ flags }) => flags.has("checkout")));

        const atReady: (string | undefined)[] = [];
        const replacePods = async () => {
          for (let pod = old.pop(); pod !== undefined; pod = old.pop()) {
            const { name } = pod.node;
            atReady.push((await startPod(`${prefix}-${old.length}`, bootMs)).atReady);
            list.remove(name);
            await pod.node.close();
            if (turnsSilent) cluster.setTimeout(() => cluster.links.cut(around(name)), "2s");
          }
        };
        await Promise.all(Array.from({ length: surge }, replacePods));
        expect(atReady).toEqual(Array.from({ length: PODS }, () => "on"));
        // After a quick rollout, the list has only former pods.
        expect((await startPod(`${prefix}-late`, 0)).atReady).toBe("on");
        expect(reports).toEqual([]);
      })
      .finally(() => cluster.close());
  },
);
