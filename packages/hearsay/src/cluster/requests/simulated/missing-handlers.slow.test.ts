/** Requests for keys in clusters where only some members have the handler, in virtual time. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { way } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const KEYS = Array.from({ length: 60 }, (_, i) => `key-${i}`);
const LATENCY_MS = 5;

function serve(node: HearsayNode): () => void {
  return node.handle("who", () => node.name);
}

/** Runs a program in a cluster where `a` and `b` have the handler from their start, and `agent` and `c` do not. */
async function withAgent(program: (cluster: VirtualCluster) => Promise<void>): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [LATENCY_MS, LATENCY_MS] } });
  await cluster.run(async () => {
    await cluster.form(["a", "b", "c", "agent"], {}, (node) => {
      if (node.name === "a" || node.name === "b") serve(node);
    });
    await program(cluster);
  });
}

function answersAt(node: HearsayNode): Promise<unknown[]> {
  return Promise.all(KEYS.map((key) => node.request("who", key)));
}

/** For each key, the first of these members in its line. */
function firstOf(node: HearsayNode, servers: readonly string[]): unknown[] {
  const ring = node.ring("who");
  return KEYS.map((key) => ring.owners(key, 1000).find((name) => servers.includes(name)));
}

async function expectServers(callers: HearsayNode[], servers: readonly string[]): Promise<void> {
  for (const node of callers) expect(await answersAt(node)).toEqual(firstOf(node, servers));
}

async function msOf(cluster: VirtualCluster, work: () => Promise<unknown>): Promise<number> {
  const began = cluster.now();
  await work();
  return cluster.now() - began;
}

describe("a request for a key", () => {
  test("goes to the first in line that has the handler, whoever asks", async () => {
    await withAgent(async (cluster) => {
      await cluster.launch({ name: "mute", requests: false, seeds: ["a"] });
      await cluster.until(() => cluster.nodes.every((node) => node.members().length === 5));
      const ring = cluster.node("a").ring("who");
      expect(new Set(KEYS.map((key) => ring.owner(key))).size).toBe(5);
      const callers = cluster.nodes.filter(({ name }) => name !== "mute");
      await expectServers(callers, ["a", "b"]);
    });
  });

  test("does so for a stream, and its handler runs once and sees the key", async () => {
    await withAgent(async (cluster) => {
      const ran: unknown[] = [];
      cluster.node("b").handle("parts", async function* (_, { key }) {
        ran.push(key);
        yield* [1, 2];
      });
      for (const key of KEYS) {
        const parts: unknown[] = [];
        for await (const part of cluster.node("c").stream("parts", key)) parts.push(part);
        expect(parts).toEqual([1, 2]);
      }
      expect(ran).toEqual(KEYS);
    });
  });

  test("takes one round trip once the members are known, also while they are asked again", async () => {
    await withAgent(async (cluster) => {
      const c = cluster.node("c");
      await answersAt(c);
      for (let round = 0; round < 12; round++) {
        await cluster.sleep("1s");
        expect(await msOf(cluster, () => answersAt(c))).toBeLessThan(3 * LATENCY_MS);
      }
    });
  });

  test("finds three members among many", async () => {
    const cluster = new VirtualCluster({ seed: 2 });
    await cluster.run(async () => {
      const nodes = await cluster.form(Array.from({ length: 20 }, (_, i) => `n${i}`));
      const servers = ["n7", "n12", "n19"];
      for (const name of servers) serve(cluster.node(name));
      expect(await msOf(cluster, () => expectServers(nodes.slice(0, 1), servers))).toBeLessThan(
        500,
      );
      await expectServers(nodes.slice(6, 9), servers);
    });
  });

  test("moves to a member that adds the handler, and back when it removes it", async () => {
    await withAgent(async (cluster) => {
      await expectServers(cluster.nodes, ["a", "b"]);
      for (let round = 0; round < 2; round++) {
        const remove = serve(cluster.node("agent"));
        await cluster.sleep(2 * LATENCY_MS);
        await expectServers(cluster.nodes, ["a", "b", "agent"]);
        remove();
        await expectServers(cluster.nodes, ["a", "b"]);
      }
    });
  });

  test("is refused by the receiver if the caller has missed that a handler was added", async () => {
    await withAgent(async (cluster) => {
      await expectServers(cluster.nodes, ["a", "b"]);
      cluster.links.clog(way(["agent"], ["c"]), 400);
      serve(cluster.node("agent"));
      await cluster.sleep(2 * LATENCY_MS);
      await expectServers([cluster.node("c")], ["a", "b", "agent"]);
    });
  });

  test("moves to a member that has restarted with the handler, and has forgotten who asked", async () => {
    await withAgent(async (cluster) => {
      const c = cluster.node("c");
      await answersAt(c);
      // Idle links close, so nothing shows the restart.
      await cluster.sleep("3m");
      await cluster.kill("agent");
      serve(await cluster.restart("agent"));
      await cluster.sleep("2s");
      await answersAt(c);
      await cluster.sleep("200ms");
      await expectServers([c], ["a", "b", "agent"]);
    });
  });

  test.each(["pause", "kill"] as const)(
    "does not wait for a member that is known to lack the handler: %s",
    async (fault) => {
      await withAgent(async (cluster) => {
        const c = cluster.node("c");
        await answersAt(c);
        await cluster[fault]("agent");
        for (let round = 0; round < 15; round++) {
          await cluster.sleep("1s");
          const ms = await msOf(cluster, () => expectServers([c], ["a", "b"]));
          expect(ms).toBeLessThan(3 * LATENCY_MS);
        }
      });
    },
  );

  test.each(["pause", "kill"] as const)(
    "waits for the death of a member that never said whether it has the handler: %s",
    async (fault) => {
      await withAgent(async (cluster) => {
        await cluster[fault]("agent");
        await expectServers([cluster.node("c")], ["a", "b"]);
      });
    },
  );

  test("fails promptly if no member has the handler, and succeeds as soon as the owner has it", async () => {
    await withAgent(async (cluster) => {
      const c = cluster.node("c");
      const key = KEYS.find((each) => c.ring("none").owner(each) === "b") as string;
      const fails = (): Promise<void> =>
        expect(c.request("none", key)).rejects.toMatchObject({
          code: "ERR_NO_HANDLER",
          message: expect.stringContaining('no member of the ring has a handler for "none"'),
          mayHaveRun: false,
        });
      expect(await msOf(cluster, fails)).toBeLessThan(200);
      await cluster.sleep("2s");
      cluster.pause("agent", "1s");
      expect(await msOf(cluster, fails)).toBeLessThan(800);
      cluster.node("b").handle("none", () => "here");
      expect(await c.request("none", key)).toBe("here");
    });
  });

  test("stays with the owner on a ring with a policy", async () => {
    await withAgent(async (cluster) => {
      const rings = cluster.nodes.map((node) => node.ring("who", { policy: { quorum: 3 } }));
      await Promise.all(rings.map((ring) => ring.ready()));
      await cluster.sleep("10s");
      const c = cluster.node("c");
      const key = KEYS.find((each) => c.ring("who").owner(each) === "agent") as string;
      await expect(c.request("who", key)).rejects.toMatchObject({
        code: "ERR_NO_HANDLER",
        member: "agent",
      });
    });
  });
});
