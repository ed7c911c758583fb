/** The rule for bootstrapping and recovering a ring, with whole programs. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import type { RingPolicy } from "../../../runtime/options/policy-option.ts";
import type { Discovery, HearsayError } from "../../../core/kernel/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** Instances that run one job and count with one map. */
class Service {
  readonly cluster = new VirtualCluster({ seed: 5 });
  readonly runners = new Set<string>();
  readonly troubles: HearsayError[] = [];
  /** The names that `dns` lists. */
  listed: string[] = [];
  overdue: string[] = [];
  /** Lists all instances, and knows nothing of their processes. */
  readonly dns: Discovery = {
    name: "DNS",
    listsAll: true,
    find: () => this.listed,
    overdue: () => this.overdue,
  };
  readonly #policy: RingPolicy;

  constructor(policy: RingPolicy) {
    this.#policy = policy;
  }

  async start(names: string[], options: Partial<NodeOptions> = { discovery: "auto" }) {
    const program = (node: HearsayNode): void => {
      node.on("trouble", ({ error }) => this.troubles.push(error));
      node.map("m", { policy: this.#policy });
      const job = async ({ signal }: { signal: AbortSignal }) => {
        this.runners.add(node.name);
        await new Promise((end) => signal.addEventListener("abort", end));
        this.runners.delete(node.name);
      };
      node.single("job", job, { policy: this.#policy });
    };
    await Promise.all(names.map((name) => this.cluster.launch({ name, ...options }, program)));
  }

  async kill(names: readonly string[]): Promise<void> {
    for (const name of names) this.runners.delete(name);
    await Promise.all(names.map((name) => this.cluster.kill(name)));
  }

  add(name: string, timeoutMs = 60_000): Promise<number | string> {
    const counter = this.cluster.node(name).map<number>("m");
    return counter.add("n", 1, { timeoutMs }).catch(({ code }) => code as string);
  }

  runs(within: string | number = "30s"): Promise<unknown> {
    return this.cluster.until(() => this.runners.size === 1, { within });
  }

  reports(code: string): string {
    return this.troubles.flatMap((one) => (one.code === code ? one.message : [])).join("\n");
  }
}

const subsetsOf = (names: string[]): string[][] =>
  Array.from({ length: 2 ** names.length - 2 }, (_, i) => {
    return names.filter((__, k) => ((i + 1) >> k) % 2 === 1);
  });

describe("with evidence of exits", () => {
  const cases = [
    ["a", "b"],
    ["a", "b", "c"],
    ["a", "b", "c", "d"],
  ].flatMap((names) => {
    return subsetsOf(names).map((victims) => ({ names, victims }));
  });

  test.each(cases)(
    "the rest of $names continues within a second of $victims crashing",
    async ({ names, victims }) => {
      const service = new Service("majority");
      const { cluster } = service;
      await cluster.run(async () => {
        await service.start(names);
        await service.runs();
        await cluster.sleep("3s");
        const survivor = names.find((name) => !victims.includes(name))!;
        expect(await service.add(victims[0]!)).toBe(1);
        await service.kill(victims);
        const killedAt = cluster.now();
        await service.runs(victims.length === 1 && names.length > 2 ? 250 : 1000);
        // An update that is sent before the notification arrives has an unknown outcome.
        await cluster.sleep(20);
        expect(await service.add(survivor)).toBe(2);
        expect(cluster.now() - killedAt).toBeLessThan(1000);
        if (2 * victims.length > names.length)
          expect(service.reports("ERR_MEMORY_LOST")).toContain("which exited");
      });
    },
  );

  test.each([[["a", "b", "c"]], [["a", "b"]]])(
    "the lease of external work is waited out among %j",
    async (names) => {
      for (const victim of names) {
        const service = new Service("majority");
        const { cluster } = service;
        await cluster.run(async () => {
          await service.start(names, { discovery: "auto", externalWork: true });
          await service.runs();
          await cluster.node(victim).acquireLock("x", { ring: "job" });
          const { leaseMs } = cluster.node(victim).openRings.find("job")!.group;
          await service.kill([victim]);
          const killedAt = cluster.now();
          await cluster.node(victim === "a" ? "b" : "a").acquireLock("x", { ring: "job" });
          expect(leaseMs).toBeGreaterThan(3000);
          expect(cluster.now() - killedAt).toBeGreaterThan(leaseMs);
        });
      }
    },
  );

  test.each([
    ["votes are on disk", "majority", { discovery: "auto", maps: { snapshots: "data" } }],
    ["the policy is none", "none", { discovery: "auto" }],
    ["the nodes have seeds", "majority", { seeds: ["a"] }],
  ] as const)("a lost quorum waits if %s", async (_, policy, options) => {
    const service = new Service(policy);
    await service.cluster.run(async () => {
      await service.start(["a", "b", "c"], options);
      await service.runs();
      await service.cluster.sleep("5s");
      await service.kill(["a", "b"]);
      await service.cluster.sleep("2m");
      expect([...service.runners]).toEqual([]);
      expect(service.reports("ERR_HALTED")).toContain("forceLeave");
    });
  });

  test.each(["a", "new"])(
    "%s replaces all voters, which it knows only from a member outside the ring",
    async (name) => {
      const service = new Service("majority");
      const { cluster } = service;
      await cluster.run(async () => {
        await service.start(["a", "b", "c"]);
        await service.runs();
        await cluster.launch({ name: "outsider", discovery: "auto" });
        await cluster.sleep("5s");
        await service.kill(["a", "b", "c"]);
        await service.start([name]);
        await service.runs();
        expect(await service.add(name)).toBe(1);
        expect(service.reports("ERR_MEMORY_LOST")).toContain("ring job continues without");
      });
    },
  );

  test("a newcomer waits for voters that are unlisted, but have not exited", async () => {
    const service = new Service("majority");
    const { cluster } = service;
    await cluster.run(async () => {
      service.listed = ["a", "b", "c"];
      await service.start(service.listed, { discovery: service.dns });
      await service.runs();
      await cluster.launch({ name: "outsider", discovery: service.dns });
      await cluster.sleep("5s");
      await cluster.createNode({ name: "new" }).stop();
      cluster.partition(["a", "b", "c"], ["outsider", "new"]);
      service.listed = ["outsider", "new"];
      await cluster.sleep("3m");
      await service.start(["new"], { discovery: service.dns });
      await cluster.sleep("2m");
      expect([service.runners.size, service.runners.has("new")]).toEqual([1, false]);
    });
  });

  test("a survivor waits for a listed instance that it cannot reach", async () => {
    const service = new Service("majority");
    const { cluster } = service;
    await cluster.run(async () => {
      await service.start(["a", "b", "c"]);
      await service.runs();
      await cluster.sleep("3s");
      const { address } = await cluster.launch({ name: "other" });
      cluster.partition(["a", "b", "c"], ["other"]);
      await service.kill(["a", "b"]);
      await cluster.sleep("1m");
      expect([...service.runners]).toEqual([]);
      expect(service.reports("ERR_HALTED")).toContain(`discovery lists ${address}`);
      await cluster.kill("other");
      await service.runs("10s");
    });
  });
});

describe("members that crash before they have told their process", () => {
  const visit = async ({ cluster }: Service, name: string): Promise<void> => {
    await cluster.launch({ name, discovery: "auto" });
    await cluster.sleep(100);
    await cluster.kill(name);
  };
  const lock = ({ cluster }: Service, name: string): Promise<string> =>
    cluster
      .node(name)
      .lock("x", () => "held", { policy: "majority", timeoutMs: 5000 })
      .catch(({ code }) => code as string);

  test.each([0, 20_000])("do not delay a first lock that is called %i ms later", async (ms) => {
    const service = new Service("majority");
    const { cluster } = service;
    await cluster.run(async () => {
      await cluster.launch({ name: "z", discovery: "auto" });
      await cluster.sleep("2s");
      for (const name of ["a", "b"]) await visit(service, name);
      await cluster.sleep(ms);
      expect(await lock(service, "z")).toBe("held");
    });
  });

  test("do not delay a first lock after 20 of 30 have crashed", async () => {
    const service = new Service("majority");
    const { cluster } = service;
    const names = Array.from({ length: 30 }, (_, i) => `n${i}`);
    await cluster.run(async () => {
      await Promise.all(names.map((name) => cluster.launch({ name, discovery: "auto" })));
      await cluster.sleep(500);
      await service.kill(names.slice(0, 20));
      await cluster.sleep("40s");
      expect(await lock(service, "n29")).toBe("held");
    });
  });

  test("still count if the list may drop a partitioned instance", async () => {
    const service = new Service("majority");
    const { cluster } = service;
    await cluster.run(async () => {
      service.listed = ["a", "b", "z"];
      const options = { discovery: service.dns };
      await Promise.all(service.listed.map((name) => cluster.launch({ name, ...options })));
      await cluster.sleep("10s");
      cluster.partition(["a", "b"], ["z"]);
      service.listed = ["z"];
      await cluster.sleep("30s");
      expect(await lock(service, "z")).toBe("ERR_TIMEOUT");
    });
  });

  test("still count if they have long been members from another list", async () => {
    const service = new Service("majority");
    const { cluster } = service;
    await cluster.run(async () => {
      service.listed = ["z"];
      await cluster.launch({ name: "z", discovery: { ...service.dns, isExact: true } });
      for (const name of ["a", "b"]) await cluster.launch({ name, seeds: ["z"] });
      await cluster.sleep("2m");
      cluster.partition(["a", "b"], ["z"]);
      await cluster.sleep("30s");
      expect(await lock(service, "z")).toBe("ERR_TIMEOUT");
    });
  });
});

describe("without evidence", () => {
  async function pair(policy: RingPolicy, act: (service: Service) => Promise<void>) {
    const service = new Service(policy);
    await service.cluster.run(async () => {
      service.listed = ["a"];
      await service.start(["a"], { discovery: service.dns });
      await service.runs();
      service.listed = ["a", "b"];
      await service.start(["b"], { discovery: service.dns });
      await service.cluster.sleep("10s");
      expect(await service.add("b")).toBe(1);
      await act(service);
    });
  }

  test("listed-majority resumes 20 s after the voter is unlisted, and reports it", () =>
    pair("listed-majority", async (service) => {
      const { cluster } = service;
      cluster.links.isolate(["a"]);
      await service.kill(["a"]);
      await cluster.sleep("1m");
      expect(await service.add("b", 1000)).toBe("ERR_NO_OWNER");
      service.listed = ["b"];
      await cluster.sleep("19s");
      expect(await service.add("b", 500)).toBe("ERR_NO_OWNER");
      await cluster.sleep("3s");
      expect(await service.add("b", 500)).toBe(2);
      expect(service.reports("ERR_MEMORY_LOST")).toContain("discovery no longer lists");
    }));

  test("majority waits for an operator", () =>
    pair("majority", async (service) => {
      await service.kill(["a"]);
      service.listed = ["b"];
      await service.cluster.sleep("2m");
      expect(await service.add("b", 1000)).toBe("ERR_NO_OWNER");
      await service.cluster.node("b").forceLeave("a");
      await service.runs();
    }));

  test("an instance that is unlisted itself does not resume", () =>
    pair("listed-majority", async (service) => {
      service.cluster.partition(["a"], ["b"]);
      service.listed = [];
      await service.cluster.sleep("2m");
      for (const name of "ab") expect(await service.add(name, 1000)).toBe("ERR_NO_OWNER");
    }));

  test("both sides of a partition become one ring again when it heals", () =>
    pair("listed-majority", async (service) => {
      const { cluster } = service;
      cluster.partition(["a"], ["b"]);
      service.listed = ["b"];
      await cluster.sleep("1m");
      expect([await service.add("a", 1000), await service.add("b")]).toEqual(["ERR_NO_OWNER", 2]);
      cluster.repair();
      service.listed = ["a", "b"];
      await cluster.sleep("1m");
      expect(service.runners.size).toBe(1);
      expect([await service.add("a"), await service.add("b")]).toEqual([3, 4]);
    }));
});

describe("a ring is not bootstrapped", () => {
  test.each(["majority", "listed-majority", { quorum: 2 }] as const)(
    "beside partitioned instances, with the policy %j",
    async (policy) => {
      const service = new Service(policy);
      const { cluster } = service;
      await cluster.run(async () => {
        const [old, fresh] = [
          ["a", "b", "c"],
          ["x", "y", "z"],
        ];
        await service.start(old);
        await service.runs();
        for (const name of fresh) await cluster.createNode({ name }).stop();
        cluster.partition(old, fresh);
        await service.start(fresh);
        await cluster.sleep("3m");
        expect(old).toEqual(expect.arrayContaining([...service.runners]));
        await service.kill(old);
        await service.runs();
      });
    },
  );

  test("while the list is empty", async () => {
    const service = new Service("majority");
    await service.cluster.run(async () => {
      await service.start(["a", "b", "c"], { discovery: service.dns });
      await service.cluster.sleep("1m");
      expect([...service.runners]).toEqual([]);
      expect(service.reports("ERR_HALTED")).toContain("a current list that includes this instance");
      service.listed = ["a", "b", "c"];
      await service.runs("5s");
    });
  });

  test.each([
    ["majority", 0],
    ["listed-majority", 1],
  ] as const)(
    "beside an overdue instance, unless the policy allows it: %s",
    async (policy, count) => {
      const service = new Service(policy);
      await service.cluster.run(async () => {
        await service.cluster.createNode({ name: "old" }).stop();
        [service.listed, service.overdue] = [["a"], ["old"]];
        await service.start(["a"], { discovery: service.dns });
        expect(await service.cluster.node("a").ready()).toBe("first");
        await service.cluster.sleep("3s");
        expect(service.runners.size).toBe(count);
      });
    },
  );
});
