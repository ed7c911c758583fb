/**
 * Crash detection in large clusters and on slow paths, and the faults that must not look like a
 * crash.
 * @see docs/protocols/crashes.md
 */
import { describe, expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { between } from "../../../../../simulator/src/network/place.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { crashScene, SECRET } from "../crashes/test/crash-scene.ts";
import type { CrashScene } from "../crashes/test/crash-scene.ts";

const around = ({ names }: CrashScene, ...side: string[]) =>
  between(
    side,
    names.filter((name) => !side.includes(name)),
  );

describe("all members know of a crash", () => {
  test.for([
    { size: 3, rttMs: 100, limitMs: 1000 },
    { size: sized(40, 400), rttMs: 100, limitMs: 1000 },
    { size: 5, rttMs: 300, limitMs: 3000 },
  ])("within $limitMs ms among $size members, at a round trip of $rttMs ms", (setUp) => {
    const { size, rttMs, limitMs } = setUp;
    const network = { latencyMs: rttMs / 2 };
    return crashScene({ size, network, options: { secret: SECRET } }, async (scene) => {
      const { cluster, msUntilKnown } = scene;
      expect(await msUntilKnown("n1", () => cluster.kill("n1"))).toBeLessThan(limitMs);
      await cluster.sleep("2s");
      expect(await msUntilKnown("n2", () => cluster.vanish("n2"))).toBeLessThan(3 * limitMs);
    });
  });

  test("within 1 s if the platform reports it to the watchers first", () => {
    const setUp = { size: 40, network: { latencyMs: 50 }, options: { discovery: "auto" } } as const;
    return crashScene(setUp, async ({ cluster, deaths, msUntilKnown }) => {
      expect(await msUntilKnown("n1", () => cluster.kill("n1"))).toBeLessThan(400);
      expect(new Set(deaths.map(({ reason }) => reason.type))).toEqual(new Set(["exited"]));
    });
  });

  test("and its keys, requests and presence follow", () => {
    const program = (node: HearsayNode) => {
      node.ring("shards");
      node.presence("room").track(node.name);
      node.handle("never", () => new Promise(() => {}));
    };
    return crashScene({ size: 5, program }, async ({ cluster }) => {
      const node = cluster.node("n0");
      const ring = node.ring("shards");
      await ring.ready();
      await cluster.sleep("5s");
      const keys = Array.from({ length: 50 }, (_, i) => `key ${i}`);
      const owners = () => new Set(keys.map((key) => ring.owner(key)));
      let outcome: unknown;
      node.requestTo("n1", "never", null).catch((error: unknown) => (outcome = error));
      await cluster.sleep(100);
      expect(owners()).toContain("n1");
      await cluster.kill("n1");
      await cluster.sleep(999);
      expect(owners()).not.toContain("n1");
      expect([node.presence("room").list().length, outcome]).toEqual([4, expect.any(Error)]);
    });
  });
});

describe.for([2, 3, 8])("among %i members, nobody is declared dead because of", (size) => {
  /** Each fault lasts 3 s, and hits `n1`. */
  const FAULTS: Record<string, (scene: CrashScene) => unknown> = {
    "a firewall that rejects with resets": (scene) =>
      scene.cluster.links.reject("reset", around(scene, "n1")),
    "a firewall between two halves": (scene) =>
      scene.cluster.links.reject("reset", around(scene, ...scene.names.slice(size / 2))),
    "a restarting proxy": ({ cluster }) => cluster.restartProxy("n1", "2s"),
    "a pause with a full accept queue": ({ cluster }) =>
      cluster.pause("n1", "3s", { fullAcceptQueue: true }),
    "a pause, and a proxy that is back at once": ({ cluster }) => {
      cluster.pause("n1", "3s");
      cluster.restartProxy("n1", 100);
    },
  };

  test.for(Object.entries(FAULTS))("%s, also during a renewal", ([, begin]) => {
    const program = (node: HearsayNode) => node.topic("load").subscribe(() => {});
    return crashScene({ size, program }, async (scene) => {
      const { cluster, deaths } = scene;
      for (const at of [30_000, 99_000]) {
        await cluster.sleep(at - cluster.now());
        void cluster.node("n0").topic("load").publish(1);
        begin(scene);
        await cluster.sleep("3s");
        cluster.calm();
      }
      await cluster.sleep("15s");
      expect(deaths).toEqual([]);
    });
  });

  test("a NAT that forgets connections, and the next renewal restores the watch", () =>
    crashScene({ size }, async (scene) => {
      const { cluster, deaths, msUntilKnown } = scene;
      cluster.links.silence(around(scene, "n1"));
      await cluster.sleep("115s");
      expect(deaths).toEqual([]);
      expect(await msUntilKnown("n1", () => cluster.kill("n1"))).toBeLessThan(1000);
    }));

  test("a restarting proxy, after a firewall has begun to block UDP", () =>
    crashScene({ size }, async (scene) => {
      const { cluster, deaths } = scene;
      cluster.links.block("udp", around(scene, "n1"));
      await cluster.sleep("20s");
      cluster.restartProxy("n1", 500);
      await cluster.sleep("20s");
      expect(deaths).toEqual([]);
    }));

  test.for([
    ["on a slow path", { network: { latencyMs: 200 } }],
    ["without UDP", { options: { tcpOnly: true } }],
  ] as const)("a restarting proxy %s", ([, setUp]) =>
    crashScene({ size, ...setUp }, async ({ cluster, deaths }) => {
      cluster.restartProxy("n1", "2s");
      await cluster.sleep("20s");
      expect(deaths).toEqual([]);
    }),
  );
});

test("a verdict about a running member is refuted, and its job has no second runner", async () => {
  const runners = new Set<string>();
  let most = 0;
  const program = (node: HearsayNode) =>
    node.single("job", async ({ signal }) => {
      most = Math.max(most, runners.add(node.name).size);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      runners.delete(node.name);
    });
  await crashScene({ size: 3, program }, async (scene) => {
    const { cluster, deaths } = scene;
    await cluster.until(() => runners.size > 0);
    const [victim = ""] = runners;
    // The member keeps running, although all signs of a crash are there.
    cluster.restartProxy(victim, "20s");
    cluster.links.reject("reset", around(scene, victim));
    await cluster.sleep("20s");
    expect(deaths[0]).toMatchObject({ of: victim, reason: { type: "crashed" } });
    expect(runners).not.toContain(victim);
    cluster.calm();
    await cluster.until(() => cluster.nodes.every((node) => node.stats().members.alive === 3));
  });
  expect(most).toBe(1);
});

test("a large cluster keeps its patience with pauses, outages and partitions", () =>
  crashScene({ size: 60 }, async ({ cluster, names, deaths }) => {
    const faults = [
      ["7s", () => cluster.pause("n10")],
      ["4500ms", () => cluster.links.isolate(["n11"])],
      ["7s", () => cluster.partition(names.slice(0, 30), names.slice(30))],
    ] as const;
    for (const [time, begin] of faults) {
      begin();
      await cluster.sleep(time);
      cluster.calm();
      await cluster.sleep("10s");
    }
    expect(deaths).toEqual([]);
  }));
