/**
 * What users see of crashes and restarts, with the default options.
 * @see docs/guarantees.md#members
 */
import { describe, expect, test } from "vitest";
import { crashScene, SECRET } from "../crashes/test/crash-scene.ts";

describe("all members know of a crash", () => {
  test.for([
    [2, {}],
    [3, { secret: SECRET }],
    [3, { encryption: { keys: [btoa("k".repeat(32))] } }],
    [12, {}],
  ] as [number, object][])(
    "within 1 s among %i members with %o, after a renewal",
    ([size, options]) =>
      crashScene({ size, options }, async ({ cluster, deaths, msUntilKnown }) => {
        await cluster.sleep(size > 3 ? 0 : "130s");
        expect(await msUntilKnown("n1", () => cluster.kill("n1"))).toBeLessThan(1000);
        for (const { reason } of deaths) {
          expect(reason).toMatchObject({
            type: "crashed",
            witnesses: { length: Math.min(3, size - 1) },
          });
        }
      }),
  );

  test.for([2, 5])("of a container within 3 s among %i members", (size) =>
    crashScene({ size, options: { secret: SECRET } }, async ({ cluster, msUntilKnown }) => {
      expect(await msUntilKnown("n1", () => cluster.vanish("n1", 0))).toBeLessThan(3000);
    }),
  );

  test("whose address a node with another name takes at once", () =>
    crashScene({ size: 3, options: { secret: SECRET } }, async ({ cluster, msUntilKnown }) => {
      const { address: bind } = cluster.node("n1");
      const replace = async () => {
        await cluster.kill("n1");
        await cluster.launch({ name: "next", bind, seeds: ["n0"], secret: SECRET });
      };
      expect(await msUntilKnown("n1", replace)).toBeLessThan(1000);
    }));

  test("right after its watchers have restarted, and after a proxy has", () =>
    crashScene({ size: 4 }, async ({ cluster, msUntilKnown }) => {
      for (const name of ["n1", "n2"]) {
        await msUntilKnown(name, () => cluster.kill(name));
        await cluster.restart(name);
        await cluster.sleep("1s");
      }
      cluster.restartProxy("n3", "2s");
      await cluster.sleep("5s");
      expect(await msUntilKnown("n3", () => cluster.kill("n3"))).toBeLessThan(1000);
    }));

  test("only after a suspicion if watches are off", () =>
    crashScene({ size: 3, options: { membership: { watches: false } } }, async (scene) => {
      const { cluster, msUntilKnown } = scene;
      expect(cluster.node("n0").stats().streams - cluster.node("n0").stats().links).toBe(0);
      expect(await msUntilKnown("n1", () => cluster.kill("n1"))).toBeGreaterThan(4000);
    }));
});

test("a node that stops is known to have exited, and not to have crashed", () =>
  crashScene({ size: 6 }, async ({ cluster, deaths, msUntilKnown }) => {
    expect(await msUntilKnown("n1", () => cluster.node("n1").stop())).toBeLessThan(1000);
    expect(new Set(deaths.map(({ reason }) => reason.type))).toEqual(new Set(["exited"]));
  }));

test("a report of the platform that comes after the verdict changes the reason", () => {
  const exited = new Set<string>();
  const names = ["n0", "n1", "n2", "n3", "n4", "n5"];
  const options = (name: string) => ({
    discovery: {
      name: "late",
      find: () => names,
      describeProcess: () => name,
      hasExited: (other: string) => exited.has(other),
    },
  });
  return crashScene({ size: 6, options }, async ({ cluster, deaths, msUntilKnown }) => {
    expect(await msUntilKnown("n5", () => cluster.kill("n5"))).toBeLessThan(1000);
    await cluster.sleep("10s");
    exited.add("n5");
    await cluster.sleep("3s");
    const reasons = cluster.nodes.map((node) => node.explain("n5")?.history.at(-1)?.reason.type);
    expect(reasons).toEqual(Array.from({ length: 5 }, () => "exited"));
    expect(deaths).toHaveLength(5);
  });
});

describe("a restart under the old name causes one event on every member", () => {
  const cases = [0, 100, 250, 380, 1000].flatMap((ms) =>
    ["n0", "n3"].map((name) => ({ ms, name })),
  );

  test.for(cases)("$name, after $ms ms", ({ ms, name }) =>
    crashScene({ size: 4 }, async ({ cluster }) => {
      const others = cluster.nodes.filter((node) => node.name !== name);
      const informed: string[] = [];
      for (const node of others) {
        node.on("join", () => informed.push(node.name));
        node.on("update", ({ reason }) => reason.type === "restarted" && informed.push(node.name));
      }
      await cluster.kill(name);
      await cluster.sleep(ms);
      await cluster.restart(name);
      await cluster.sleep(ms > 250 ? "15s" : "2s");
      expect(informed.toSorted()).toEqual(others.map((node) => node.name));
    }),
  );

  test("also if all seeds restart together, and one member misses the first news", () =>
    crashScene({ size: 5, options: { seeds: ["n0", "n1"] } }, async ({ cluster }) => {
      const seen: string[] = [];
      for (const node of cluster.nodes.slice(2)) {
        node.on("update", ({ member, reason }) => seen.push(`${member.name} ${reason.type}`));
      }
      cluster.links.isolate(["n4"]);
      await Promise.all([cluster.restart("n0"), cluster.restart("n1")]);
      await cluster.sleep("1s");
      cluster.repair();
      await cluster.sleep("1m");
      expect(seen.toSorted()).toEqual(
        ["n0", "n0", "n0", "n1", "n1", "n1"].map((name) => `${name} restarted`),
      );
    }));

  test("also without UDP, and for a second restart within the same second", () =>
    crashScene({ size: 3, options: { tcpOnly: true } }, async ({ cluster }) => {
      const reasons: string[] = [];
      cluster.node("n1").on("update", ({ reason }) => reasons.push(reason.type));
      for (let i = 0; i < 2; i++) {
        await cluster.restart("n2");
        await cluster.sleep(400);
      }
      await cluster.sleep("3s");
      expect(reasons).toEqual(["restarted", "restarted"]);
    }));

  test("but a first start, a refutation and a leave cause none", () =>
    crashScene({ size: 5, options: { discovery: "auto" } }, async ({ cluster, deaths }) => {
      cluster.pause("n1", "3s");
      await cluster.sleep("10s");
      await cluster.node("n2").close();
      await cluster.sleep("2s");
      const histories = cluster.nodes.flatMap((node) =>
        node.members().flatMap(({ name }) => node.explain(name)?.history ?? []),
      );
      expect(histories.filter(({ reason }) => /restarted|crashed/u.test(reason.type))).toEqual([]);
      expect(deaths).toEqual([]);
    }));
});

test("an idle node has four more connections, and sends the same datagrams", async () => {
  const idle = (watches: boolean) =>
    crashScene({ size: 6, options: { membership: { watches } } }, async ({ cluster }) => {
      await cluster.sleep("20s");
      const sent = () => cluster.nodes.reduce((sum, node) => sum + node.stats().packetsSent, 0);
      const before = sent();
      await cluster.sleep("100s");
      const streams = cluster.nodes.map((node) => node.stats().streams - node.stats().links);
      return { datagrams: sent() - before, streams: new Set(streams) };
    });
  const [on, off] = [await idle(true), await idle(false)];
  expect([on.streams, off.streams]).toEqual([new Set([4]), new Set([0])]);
  expect(on.datagrams).toBe(off.datagrams);
});
