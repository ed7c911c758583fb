/** What sessions give to requests: broken links, limits on links, slow members, and one time limit. In virtual time. */
import { describe, expect, test } from "vitest";
import { diagnose } from "../../../cluster/diagnosis/api/index.ts";
import type { HearsayError } from "../../kernel/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { between, way } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const echo = (node: HearsayNode) => void node.handle("echo", (value) => value);
const names = (count: number) => Array.from({ length: count }, (_, i) => `n${i}`);
const failure = (call: Promise<unknown>) => call.then(() => undefined).catch((error) => error);

function troublesOf(node: HearsayNode): HearsayError[] {
  const troubles: HearsayError[] = [];
  node.on("trouble", ({ error }) => void troubles.push(error as HearsayError));
  return troubles;
}

describe("a broken link between two live members", () => {
  const cuts = {
    "both ways": (cluster: VirtualCluster) => cluster.links.cut(between(["a"], ["b"])),
    "from the asker": (cluster: VirtualCluster) => cluster.links.cut(way(["a"], ["b"])),
    "to the asker": (cluster: VirtualCluster) => cluster.links.cut(way(["b"], ["a"])),
  };
  const cases = Object.keys(cuts).flatMap((cut) => [[cut, true] as const, [cut, false] as const]);

  test.each(cases)(
    "fails no request, and is named: %s, link up before: %s",
    async (cut, isWarm) => {
      const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 3] } });
      await cluster.run(async () => {
        const [a] = await cluster.form(["a", "b", "c"], {}, echo);
        const troubles = troublesOf(a);
        const timeOf = async () => {
          const began = cluster.now();
          expect(await a.requestTo("b", "echo", began)).toBe(began);
          return cluster.now() - began;
        };
        if (isWarm) await timeOf();
        cuts[cut as keyof typeof cuts](cluster);
        expect(await timeOf()).toBeLessThan(2100);
        for (let i = 0; i < 40; i++) {
          expect(await timeOf()).toBeLessThan(13);
          await cluster.sleep("500ms");
        }
        expect(troubles).toMatchObject([{ code: "ERR_LINK_BROKEN", received: "b" }]);
        expect(troubles[0]?.message).toContain("through c");
        const findings = diagnose({ reports: [await a.examine()], silent: [] });
        // Only the end that still receives can tell the direction.
        const code = cut === "from the asker" ? "one-way" : "link-broken";
        expect(findings).toMatchObject([{ code, about: ["a", "b"] }]);
        cluster.repair();
        await cluster.sleep("3s");
        expect(await timeOf()).toBeLessThanOrEqual(6);
        expect((await a.examine()).brokenLinks).toEqual([]);
      });
    },
  );

  test("costs no request when the member restarts behind it", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a] = await cluster.form(["a", "b", "c"], { seeds: ["c"] }, echo);
      cluster.links.block("tcp", between(["a"], ["b"]));
      await a.requestTo("b", "echo", 1);
      await cluster.restart("b");
      await cluster.sleep("200ms");
      expect(await a.requestTo("b", "echo", 2)).toBe(2);
    });
  });

  test("is not reported of a member that is only paused", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a] = await cluster.form(["a", "b", "c"], {}, echo);
      const troubles = troublesOf(a);
      for (let i = 0; i < 5; i++) {
        cluster.pause("b", "3s");
        expect(await a.requestTo("b", "echo", i)).toBe(i);
        await cluster.sleep("10s");
      }
      expect(troubles).toEqual([]);
    });
  });
});

test("a crash is noticed at once, also if the member that is asked notices it later", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], {}, echo);
    b.handle("never", () => new Promise(() => {}));
    await Promise.all([c.requestTo("b", "echo"), a.requestTo("c", "echo")]);
    const call = failure(a.requestTo("b", "never"));
    await cluster.sleep("1s");
    cluster.links.setLatency(50, way(["b"], ["c"]));
    await cluster.kill("b");
    const killed = cluster.now();
    expect(await call).toMatchObject({ code: "ERR_UNANSWERED" });
    expect(cluster.now() - killed).toBeLessThan(200);
  });
});

describe("limits on links", () => {
  test("members take turns within requests.maxMembers, and all are answered", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a] = await cluster.form(names(20), { requests: { maxMembers: 3 } }, echo);
      let max = 0;
      const answers = names(20).map(async (name) => {
        const answer = await a?.requestTo(name, "echo", name);
        max = Math.max(max, a?.stats().links ?? 0);
        return answer;
      });
      expect(await Promise.all(answers)).toEqual(names(20));
      expect(max).toBe(3);
    });
  });

  test("links take no place of a join, also when all members dial at once", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const composition = { maxAcceptedStreams: 4 };
      const [a, ...others] = await cluster.form(names(20), { composition }, echo);
      const refused = () => a?.stats().drops["tooManyStreams"];
      const before = refused();
      const late = await cluster.launch({ name: "late" });
      const calls = others.map((node) => node.requestTo("n0", "echo", 1));
      await Promise.all([...calls, late.join(a?.address ?? "")]);
      await late.join(a?.address ?? "");
      expect(a?.stats().links).toBe(19);
      expect(refused()).toBe(before);
    });
  });

  test("more callers than composition.maxLinks are all answered", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, ...others] = await cluster.form(names(20), { composition: { maxLinks: 4 } }, echo);
      await Promise.all(others.map((node) => node.requestTo("n0", "echo", 1)));
      expect(a?.stats().links).toBeLessThanOrEqual(4);
    });
  });

  test("idle links close, and the next request opens one again", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"], {}, echo);
      await a.requestTo("b", "echo", 1);
      await cluster.sleep("100s");
      expect([a.stats().links, b.stats().links]).toEqual([0, 0]);
      expect(await b.requestTo("a", "echo", 2)).toBe(2);
    });
  });

  test("a request reaches a member that has restarted unnoticed", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a] = await cluster.form(["a", "b"], {}, echo);
      await a.requestTo("b", "echo", 1);
      await cluster.restart("b");
      await cluster.sleep("10ms");
      expect(await a.requestTo("b", "echo", 2)).toBe(2);
    });
  });
});

describe("others are answered", () => {
  test("while a paused member has all that may wait for it", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const requests = { maxWaitingBytes: 1 << 20, maxRequests: 100 };
      const [a] = await cluster.form(["a", "b", "c", "d"], { requests }, echo);
      cluster.pause("b", "2s");
      cluster.pause("c", "2s");
      const large = names(50).map(() => failure(a.requestTo("b", "echo", new Uint8Array(100_000))));
      const many = names(101).map(() => failure(a.requestTo("c", "echo", 1)));
      for (const calls of [large, many]) {
        expect(await calls.at(-1)).toMatchObject({ code: "ERR_QUEUE_FULL", mayHaveRun: false });
      }
      expect(await a.requestTo("d", "echo", new Uint8Array(100_000))).toHaveLength(100_000);
      expect(await Promise.all([large[0], many[0]])).toEqual([undefined, undefined]);
    });
  });

  test("while one handler never answers", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"], { requests: { maxHandled: 10 } }, echo);
      b.handle("never", () => new Promise(() => {}));
      const stuck = names(11).map(() => failure(a.requestTo("b", "never")));
      expect(await stuck.at(-1)).toMatchObject({ code: "ERR_QUEUE_FULL" });
      expect(await a.requestTo("b", "echo", 1)).toBe(1);
    });
  });

  test("while a channel sends megabytes on a narrow link", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"], {}, echo);
      cluster.links.setBandwidth(40_000_000);
      b.channel("bulk");
      void a.channel("bulk").send("b", new Uint8Array(20 << 20));
      await cluster.sleep("500ms");
      const began = cluster.now();
      await a.requestTo("b", "echo", 1);
      expect(cluster.now() - began).toBeLessThan(300);
    });
  });
});

describe("one time limit", () => {
  test.each(["requestTo", "request"])("covers all attempts of %s", async (method) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const retries: boolean[] = [];
      const [a] = await cluster.form(["a", "b"], { preset: "wan" }, (node) => {
        node.handle("never", (_, { isRetry }) => new Promise(() => retries.push(isRetry)));
      });
      const key = names(99).find((one) => a.ring("never").owner(one) === "b") as string;
      await cluster.sleep("1m");
      const options = { timeoutMs: 5000, retry: true };
      const began = cluster.now();
      const call =
        method === "request"
          ? failure(a.request("never", key, 1, options))
          : failure(a.requestTo("b", "never", 1, options));
      await cluster.sleep("3s");
      await cluster.restart("b");
      expect(await call).toMatchObject({ code: "ERR_TIMEOUT", mayHaveRun: true });
      expect(cluster.now() - began).toBeCloseTo(5000, 0);
      expect(retries[0]).toBe(false);
      if (method === "requestTo") expect(retries).toEqual([false, true]);
    });
  });

  test("is one for each value of a stream", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"]);
      b.handle("slower", async function* () {
        for (const ms of [900, 900, 900, 1100]) yield await cluster.sleep(ms).then(() => ms);
      });
      const seen: unknown[] = [];
      const read = async () => {
        for await (const ms of a.streamFrom("b", "slower", 0, { timeoutMs: 1000 })) seen.push(ms);
      };
      expect(await failure(read())).toMatchObject({ code: "ERR_TIMEOUT" });
      expect(seen).toEqual([900, 900, 900]);
    });
  });
});

test("whatever a handler throws reaches the caller, with its name and code", async () => {
  const hostile = new Proxy({}, { get: () => () => ({}), getPrototypeOf: () => null });
  const revoked = Proxy.revocable({}, {});
  revoked.revoke();
  const odd = [undefined, null, 7n, Symbol("s"), Object.create(null), hostile, revoked.proxy];
  const thrown = [
    Object.assign(new RangeError("too many"), { code: "E_MANY" }),
    { name: "Grpc", code: 14, message: "half a pair: \uD83D" },
    ...odd,
  ];
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    b.handle("throw", (i: number) => Promise.reject(thrown[i]));
    const errors = await Promise.all(thrown.map((_, i) => failure(a.requestTo("b", "throw", i))));
    expect(errors.map(({ code }) => code)).toEqual(thrown.map(() => "ERR_HANDLER"));
    expect(errors[0].cause).toMatchObject({ name: "RangeError", code: "E_MANY" });
    expect(errors[1].cause).toMatchObject({ name: "Grpc", code: 14 });
  });
});
