/**
 * A job keeps running through planned steps, crashes and deployments, and a halt is loud and has a way out.
 * @module
 */
import { describe, expect, test } from "vitest";
import type { Arbiter, ArbiterRecord, HearsayError } from "../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import type { SingleJob } from "../api/single-job.ts";
import type { SingleOptions } from "../api/single-options.ts";
import { between } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { CommonOptions } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const WORKER = { role: "worker" };
const ON_DISK = { maps: { snapshots: "data" } };

interface Run {
  readonly name: string;
  readonly token: number;
  readonly from: number;
  until?: number;
}

async function start(names: string, options: SingleOptions, common: CommonOptions = {}) {
  const cluster = new VirtualCluster({ seed: 1 });
  const runs: Run[] = [];
  const jobs = new Map<string, SingleJob>();
  const troubles: HearsayError[] = [];
  const program = (node: HearsayNode): void => {
    node.on("trouble", ({ error }) => troubles.push(error as HearsayError));
    const job = node.single(
      "billing",
      async ({ signal, token }) => {
        const run: Run = { name: node.name, token, from: cluster.now() };
        runs.push(run);
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        run.until ??= cluster.now();
      },
      { tags: WORKER, ...options },
    );
    jobs.set(node.name, job);
  };
  const running = (): Run[] => runs.filter(({ until }) => until === undefined);
  const kill = async (name: string): Promise<void> => {
    for (const run of running()) if (run.name === name) run.until = cluster.now();
    await cluster.kill(name);
  };
  const launch = (name: string, seeds = cluster.nodes.map((node) => node.name)) => {
    return cluster.launch({ ...common, name, tags: WORKER, seeds }, program);
  };
  /** One run goes on, and each began after the one before had ended, with a greater token. */
  const expectOneAfterAnother = (): void => {
    expect(running()).toHaveLength(1);
    for (const [i, run] of runs.slice(1).entries()) {
      expect(run.from).toBeGreaterThanOrEqual(runs[i]!.until!);
      expect(run.token).toBeGreaterThan(runs[i]!.token);
    }
  };
  await cluster.form([...names], { ...common, tags: WORKER }, program);
  await cluster.sleep("10s");
  const codes = (): string[] => troubles.map(({ code }) => code);
  return { cluster, runs, jobs, troubles, codes, running, kill, launch, expectOneAfterAnother };
}

describe.each(["all", "majority", "oldest", "none", { quorum: 2 }] as const)(
  "with %j",
  (policy) => {
    const steps = {
      leave: (node: HearsayNode) => node.leave(),
      stop: (node: HearsayNode) => node.stop(),
      close: (node: HearsayNode) => node.close(),
      "a dropped tag": (node: HearsayNode) => node.setTags({}),
      "job.stop": (_: HearsayNode, job: SingleJob) => job.stop(),
    };

    test.each(Object.entries(steps))("after %s, the job goes on within 100 ms", async (_, step) => {
      const { cluster, runs, jobs, codes, expectOneAfterAnother } = await start("abc", { policy });
      const { name } = runs[0]!;
      await cluster.run(async () => void (await step(cluster.node(name), jobs.get(name)!)));
      await cluster.sleep("20s");
      expect(runs).toHaveLength(2);
      expect(runs[1]!.from - runs[0]!.until!).toBeLessThan(100);
      expectOneAfterAnother();
      expect(codes()).toEqual([]);
    });

    test("one broken link stops nothing, whichever it is", async () => {
      const { cluster, runs, running } = await start("abc", { policy });
      for (const [one, other] of ["ab", "bc", "ac"]) {
        cluster.links.cut(between([one!], [other!]));
        await cluster.sleep("20s");
        cluster.repair();
        await cluster.sleep("5s");
      }
      expect(running()).toEqual(runs);
    });

    test("a deployment by stop, one node a second, leaves no vote behind", async () => {
      const { cluster, launch, codes, expectOneAfterAnother } = await start("abc", { policy });
      for (const name of "abc") {
        await launch(`new-${name}`);
        await cluster.sleep("500ms");
        await cluster.run(() => cluster.node(name).stop());
        await cluster.sleep("500ms");
      }
      expectOneAfterAnother();
      expect(cluster.nodes[0]!.rings()[0]!.voters).toEqual(["new-a", "new-b", "new-c"]);
      expect(codes().filter((code) => code !== "ERR_OPTION")).toEqual([]);
    });
  },
);

describe.each(["all", "majority"] as const)("with %s", (policy) => {
  test.each([..."abcde"])(
    "the crash or freeze of %s costs at most a suspicion and 2 s",
    async (name) => {
      for (const fault of ["kill", "pause"]) {
        const { cluster, runs, kill } = await start("abcde", { policy });
        const other = cluster.node(name === "a" ? "b" : "a");
        if (fault === "kill") await kill(name);
        else cluster.pause(name);
        await cluster.until(() => other.member(name)?.state === "dead");
        // The verdict about a crash comes 5 s sooner than a suspicion ends, but shortens no lease.
        await cluster.sleep(fault === "kill" && policy === "majority" ? "7s" : "2s");
        expect(runs).toHaveLength(runs[0]!.name === name ? 2 : 1);
        expect(runs.at(-1)!.until).toBeUndefined();
      }
    },
  );

  test("a deployment by kill, one node a second, keeps its quorum", async () => {
    const { cluster, kill, launch, codes, expectOneAfterAnother } = await start("abc", { policy });
    for (const name of "abc") {
      await kill(name);
      await launch(`new-${name}`);
      await cluster.sleep("1s");
    }
    await cluster.sleep("10s");
    expectOneAfterAnother();
    expect(codes()).toEqual([]);
  });

  test("the cluster scales to one and back", async () => {
    const { cluster, launch, expectOneAfterAnother } = await start("abcde", { policy });
    await cluster.run(() => Promise.all([..."abcd"].map((name) => cluster.node(name).close())));
    await cluster.sleep("10s");
    expectOneAfterAnother();
    for (const name of "fgh") await launch(name);
    await cluster.sleep("2s");
    await cluster.run(() => cluster.node("e").close());
    await cluster.sleep("1s");
    expectOneAfterAnother();
  });
});

test("a blocked event loop of 3 s moves nothing, whichever member has it", async () => {
  const { cluster, runs, running } = await start("abc", { policy: "majority" });
  for (const name of "abcabc") {
    cluster.pause(name, "3s");
    await cluster.sleep("10s");
  }
  expect(running()).toEqual(runs);
});

test.each(["ab", "ac", "bc"])(
  "%s, killed at once, return under their names and go on",
  async (two) => {
    const { cluster, kill, troubles, expectOneAfterAnother } = await start("abc", {
      policy: "majority",
    });
    for (const name of two) await kill(name);
    await cluster.sleep("2s");
    for (const name of two) await cluster.restart(name);
    await cluster.sleep("15s");
    expectOneAfterAnother();
    expect(troubles.map(({ code }) => code)).toEqual(["ERR_MEMORY_LOST"]);
    expect(troubles[0]!.message).toContain("updates may be lost");
  },
);

test("new names on old disks are the same voters, also with clocks that are a day behind", async () => {
  const started = await start("abc", { policy: "majority" }, ON_DISK);
  const { cluster, kill, launch, codes, expectOneAfterAnother } = started;
  for (const name of "abc") await kill(name);
  for (const [old, name] of ["ax", "by"]) {
    await cluster.run(() => cluster.createNode({ name: name! }).stop());
    cluster.disk(name!).replace(cluster.disk(old!).copy());
    cluster.stepClock(name!, "-24h");
    await launch(name!, ["x", "y"]);
  }
  await cluster.sleep("15s");
  expectOneAfterAnother();
  expect(codes()).not.toContain("ERR_MEMORY_LOST");
});

test("a full or damaged disk is reported, and costs no run", async () => {
  const started = await start("abc", { policy: "majority" }, ON_DISK);
  const { cluster, kill, launch, troubles, expectOneAfterAnother } = started;
  cluster.disk("b").isFull = true;
  await launch("d");
  await cluster.sleep("5s");
  await kill("c");
  cluster.disk("c").damage();
  await cluster.restart("c");
  await cluster.sleep("15s");
  expectOneAfterAnother();
  const said = troubles.map(({ message }) => message).join();
  expect(said).toContain("votes in ring billing cannot be written");
  expect(said).toContain("votes in ring billing is damaged");
});

test("a lost majority is reported with its remedy, which works a day later and from any node", async () => {
  const { cluster, kill, troubles, running, expectOneAfterAnother } = await start("abc", {
    policy: "majority",
  });
  await kill("a");
  await kill("b");
  await cluster.sleep("40s");
  expect(running()).toEqual([]);
  const said = troubles.filter(({ code }) => code === "ERR_HALTED").map(({ message }) => message);
  expect(said).toEqual([
    expect.stringMatching(
      /^ring billing has been unavailable .* without a, b \(at .* forceLeave$/u,
    ),
    expect.stringMatching(
      /^job billing has had no runner for 30 s.* without a, b \(at .* forceLeave$/u,
    ),
  ]);
  expect(cluster.node("c").rings()[0]!.halt).toMatchObject({
    why: "minority",
    missing: ["a", "b"],
  });
  await cluster.sleep("10m");
  const agent = await cluster.launch({ name: "agent", seeds: ["c"] });
  await cluster.run(async () => {
    await agent.ready();
    await expect(agent.forceLeave("z")).rejects.toMatchObject({ code: "ERR_UNKNOWN_MEMBER" });
    for (const name of "ab") await agent.forceLeave(name);
  });
  await cluster.sleep("10s");
  expectOneAfterAnother();
});

test("a job that only a member beyond a cut has had is not founded again", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const [a, b, c] = await cluster.form(["a", "b", "c"]);
  const first = a.single("x", () => {}, { policy: "majority" });
  await cluster.sleep("6s");
  cluster.partition([a], [b, c]);
  await cluster.sleep("5m");
  const others = [b, c].map((node) => node.single("x", () => {}, { policy: "majority" }));
  await cluster.sleep("1m");
  expect([first, ...others].map(({ isHere }) => isHere)).toEqual([true, false, false]);
  expect(b.rings()[0]!.halt!.missing).toEqual(["a"]);
});

test("a member with an old view does not go on with those that have left it", async () => {
  const started = await start("abc", { policy: "majority" });
  const { cluster, jobs, launch, expectOneAfterAnother } = started;
  cluster.links.isolate(["c"]);
  await cluster.sleep("15s");
  for (const name of "de") await launch(name, ["a"]);
  await cluster.sleep("5s");
  for (const name of "ab") await cluster.run(() => jobs.get(name)!.stop());
  await cluster.sleep("1s");
  cluster.repair();
  cluster.partition([..."abc"], [..."de"]);
  await cluster.sleep("1m");
  expectOneAfterAnother();
  expect(cluster.node("c").rings()[0]!.halt!.missing).toEqual(["d", "e"]);
});

test("of two rings that were founded apart one goes on, with a token above both", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const tokens = new Map<string, number>();
  const codes: string[] = [];
  let greatest = 0;
  for (const name of "ab") {
    await cluster.launch({ name }, (node) => {
      node.on("trouble", ({ error }) => codes.push((error as HearsayError).code));
      const work = ({ signal, token }: { signal: AbortSignal; token: number }): void => {
        greatest = Math.max(greatest, token);
        tokens.set(name, token);
        signal.addEventListener("abort", () => tokens.delete(name));
      };
      node.single("x", work, { policy: "majority" });
    });
    await cluster.until(() => tokens.has(name), { within: "6s" });
  }
  expect(tokens.size).toBe(2);
  await cluster.run(() => cluster.node("b").join("a"));
  await cluster.sleep("1s");
  expect([...tokens.values()]).toEqual([greatest]);
  expect(codes).toEqual(["ERR_MEMORY_LOST"]);
});

test("a policy can change in a deployment: the new one waits for the old one, and says so", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const [a, b] = await cluster.form(["a", "b"]);
  const said: string[] = [];
  b.on("trouble", ({ error }) => said.push(error.message));
  const old = a.single("x", () => {}, { policy: "all" });
  await cluster.sleep("5s");
  const next = b.single("x", () => {}, { policy: "majority" });
  await cluster.sleep("20s");
  expect([old.isHere, next.isHere]).toEqual([true, false]);
  expect(said[0]).toContain("a has ring x open with the policy all, and this node with majority");
  await cluster.run(() => a.close());
  await cluster.sleep("3s");
  expect(next.isHere).toBe(true);
});

function arbiterOf(cluster: VirtualCluster, delayMs: number): Arbiter {
  const records = new Map<string, ArbiterRecord>();
  let versions = 0;
  return {
    read: (name) => cluster.sleep(delayMs).then(() => records.get(name)),
    swap: async (name, version, value) => {
      await cluster.sleep(delayMs);
      if (records.get(name)?.version !== version) return undefined;
      records.set(name, { version: String(++versions), value });
      return String(versions);
    },
  };
}

test("a job passes from a majority to an arbiter and back, with growing tokens", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const policies = ["majority", { arbiter: arbiterOf(cluster, 1) }, "majority"] as const;
  const nodes = await cluster.form(["a", "b", "c"]);
  const tokens: number[] = [];
  let before: SingleJob | undefined;
  await cluster.run(async () => {
    for (const [i, policy] of policies.entries()) {
      const job = nodes[i]!.single("x", ({ token }) => tokens.push(token), { policy });
      await cluster.sleep(before === undefined ? "6s" : "500ms");
      expect(job.isHere).toBe(before === undefined);
      await before?.stop();
      await cluster.until(() => job.isHere);
      before = job;
    }
  });
  expect(tokens).toEqual(tokens.toSorted((x, y) => x - y));
});

test("a slow arbiter, and a disk that keeps a voter silent, are named", async () => {
  const { cluster, troubles } = await start("abc", { policy: "majority" }, ON_DISK);
  cluster.node("b").ring("slow", { policy: { arbiter: arbiterOf(cluster, 1400) } });
  cluster.disk("a").isDenied = true;
  await cluster.run(() => cluster.node("c").close());
  await cluster.sleep("20s");
  const said = troubles.map(({ message }) => message).join();
  expect(said).toContain("the arbiter of ring slow took 1400 ms");
  expect(said).toContain("waits for its disk");
});

test("jobs spread when they start, and move to a newcomer only with rebalance", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const program = (node: HearsayNode): void => {
    for (let i = 0; i < 20; i++) {
      node.single(`stays-${i}`, () => {});
      node.single(`moves-${i}`, () => {}, { rebalance: true });
    }
  };
  const nodes = await cluster.form(["a", "b", "c"]);
  for (const node of nodes) program(node);
  const runners = (kind: string): unknown[] => {
    const jobs = nodes[0].jobs().filter(({ name }) => name.startsWith(kind));
    return [...new Set(jobs.map(({ runner }) => runner))].toSorted();
  };
  await cluster.sleep("5s");
  await cluster.launch({ name: "d", seeds: ["a"] }, program);
  await cluster.sleep("5s");
  expect(runners("stays")).toEqual([..."abc"]);
  expect(runners("moves")).toEqual([..."abcd"]);
});

test("jobs that share a ring spread too, and one that stops leaves the ring to the others", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const options = { policy: "majority", ring: "jobs" } as const;
  const nodes = await cluster.form(["a", "b", "c"]);
  const firsts = nodes.map((node) => node.single("first", () => {}, options));
  await cluster.sleep("5s");
  for (const node of nodes) for (let i = 0; i < 20; i++) node.single(`job-${i}`, () => {}, options);
  await cluster.run(() => Promise.all(firsts.map((job) => job.stop())));
  await cluster.sleep("5s");
  expect(new Set(nodes[0].jobs().map(({ runner }) => runner))).toEqual(new Set("abc"));
  expect(nodes[0].rings()).toMatchObject([{ name: "jobs", voters: { length: 3 } }]);
});

test("a member that joins, or gains weight, stops no key that stays", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const options = { policy: "majority", weightTag: "cores" } as const;
  const program = (node: HearsayNode): void => void node.ring("keys", options);
  const keys = Array.from({ length: 50 }, (_, i) => `key-${i}`);
  const actorsOf = (key: string): string => {
    return cluster.nodes.flatMap((node) => (node.ring("keys").isMine(key) ? node.name : [])).join();
  };
  await cluster.form(["a", "b", "c"], {}, program);
  await cluster.sleep("6s");
  const changes = [
    () => cluster.launch({ name: "d", seeds: ["a"] }, program),
    () => cluster.node("b").setTags({ cores: "4" }),
  ];
  for (const change of changes) {
    const seen = keys.map((key) => new Set([actorsOf(key)]));
    void change();
    for (let ms = 0; ms < 300; ms++) {
      await cluster.sleep(1);
      for (const [i, key] of keys.entries()) seen[i]!.add(actorsOf(key));
    }
    const sequences = seen.map((actors) => [...actors].join(">"));
    expect(sequences.filter((sequence) => !/^([a-d])(>>?(?!\1)[bd])?$/u.test(sequence))).toEqual(
      [],
    );
    expect(sequences.some((sequence) => sequence.length > 1)).toBe(true);
  }
});
