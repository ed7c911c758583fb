/** What each kind of deployment does to the processes of a program. */
import { describe, expect, test } from "vitest";
import type { Discovery, DiscoveryQuery } from "../../../hearsay/src/core/kernel/index.ts";
import { VirtualCluster } from "../programs/index.ts";
import type { Program } from "../programs/index.ts";
import type { DeploymentOptions } from "./deployment-options.ts";
import type { VirtualInstance } from "./instance.ts";
import { VirtualDeployment } from "./virtual-deployment.ts";

const readyAfter = (time: string): Program => {
  return (_, platform) => platform.sleep(time);
};

async function deployed(count: number, options?: DeploymentOptions, program = readyAfter("1s")) {
  const providers = new Map<string, Discovery>();
  const cluster = new VirtualCluster({
    makeNode: ({ name, discovery }) => void providers.set(name, discovery as Discovery),
  });
  const app = new VirtualDeployment(cluster, program, options);
  await app.scale(count);
  const listedTo = (name: string) => providers.get(name)!.find({} as DiscoveryQuery);
  return { cluster, app, listedTo, providers };
}

const MARKS = { startedAt: "+", readyAt: "r", stoppingAt: "-", exitedAt: "x" } as const;

/** What happened after the first `count` instances were ready: `+4` started, `r4` ready, `-1` stopping, `x1` exited. */
function events({ instances }: VirtualDeployment, count: number, marks = "+r-x"): string {
  const from = Math.max(...instances.slice(0, count).map(({ readyAt }) => readyAt));
  const all = Object.entries(MARKS).flatMap(([field, mark]) => {
    return instances.flatMap((instance, i) => {
      const at = instance[field as keyof typeof MARKS];
      const isOld = i < count && "+r".includes(mark);
      const isShown = at >= from && at < Infinity && !isOld && marks.includes(mark);
      return isShown ? { at, text: `${mark}${i + 1}` } : [];
    });
  });
  return all
    .toSorted((a, b) => a.at - b.at)
    .map(({ text }) => text)
    .join(" ");
}

const names = ({ nodes }: VirtualDeployment) => nodes.map(({ name }) => name);
const stopMs = ({ stoppingAt, exitedAt }: VirtualInstance) => exitedAt - stoppingAt;

describe("deployments", () => {
  test("a rolling deployment ends an old instance when its replacement is ready", async () => {
    const { app } = await deployed(2);
    await app.roll();
    expect(events(app, 2)).toBe("+3 r3 -1 x1 +4 r4 -2 x2");
    expect(names(app)).toEqual(["app-3", "app-4"]);
  });

  test("killAll() kills every instance, although others would close", async () => {
    const { app } = await deployed(2);
    await app.killAll();
    expect(app.instances.map(({ wasKilled }) => wasKilled)).toEqual([true, true, false, false]);
    expect(names(app)).toEqual(["app-3", "app-4"]);
  });

  test("without surge, the old instance exits first", async () => {
    const { app } = await deployed(2);
    await app.roll({ surge: false });
    expect(events(app, 2)).toBe("-1 x1 +3 r3 -2 x2 +4 r4");
  });

  test.each([
    [{}, "+6 +7 -1 -2 +8 +9 -3 -4 +10 -5"],
    [{ batch: 3 }, "+6 +7 +8 -1 -2 -3 +9 +10 -4 -5"],
  ])("with %j, five instances are replaced as %s", async (options, expected) => {
    const { app } = await deployed(5);
    await app.roll(options);
    expect(events(app, 5, "+-")).toBe(expected);
  });

  test("Recreate starts nothing before all have exited", async () => {
    const { app } = await deployed(2);
    await app.recreate();
    expect(events(app, 2)).toMatch(/^-1 -2 x. x. \+3 \+4 r3 r4$/u);
  });

  test("blue-green ends nothing before all new instances are ready", async () => {
    const { app } = await deployed(2);
    await app.blueGreen();
    expect(events(app, 2)).toMatch(/^\+3 \+4 r3 r4 -1 -2 x. x.$/u);
  });

  test("a drain ends half of the instances without waiting for their replacements", async () => {
    const { app } = await deployed(3);
    await app.drain();
    expect(events(app, 3, "+r-")).toMatch(/^-[12] -[23] \+4 \+5 r4 r5$/u);
    await app.drain(1);
    expect([app.nodes.length, app.instances.length]).toEqual([3, 6]);
  });

  test("scaling down ends the newest instances, and a program can return from zero", async () => {
    const { app, cluster } = await deployed(1, { name: "web" });
    await app.scale(4);
    await app.scale(2);
    expect(names(app)).toEqual(["web-1", "web-2"]);
    await app.scale(0);
    expect(cluster.nodes).toEqual([]);
    await app.scale(1);
    expect(names(app)).toEqual(["web-5"]);
  });

  test("a crash loop restarts one instance at its address, ready or not", async () => {
    const { app } = await deployed(2, { end: "sigkill" }, readyAfter("4s"));
    await app.crashLoop(3);
    expect(events(app, 2, "+rx")).toMatch(/^x[12] \+3 x3 \+4 x4 \+5 r5$/u);
    const crashed = app.instances.filter(({ wasKilled }) => wasKilled);
    const address = app.nodes[1]?.address;
    expect(crashed.map((instance) => instance.address)).toEqual([address, address, address]);
  });

  test("a restart of all keeps the addresses, and waits for no instance to be ready", async () => {
    const { app } = await deployed(2, { end: "sigkill", start: "slowly" }, readyAfter("4s"));
    const addresses = app.nodes.map(({ address }) => address);
    await app.restartAll();
    expect(events(app, 2, "+rx")).toBe("x1 +3 x2 +4 r3 r4");
    expect(app.nodes.map(({ address }) => address)).toEqual(addresses);
  });

  test.each([
    ["1s", "+3 r3 -1 +4 r4 -2"],
    ["10s", "+3 -1 +4 -2 r3 r4"],
  ])("a reload of instances that are ready after %s goes %s", async (time, expected) => {
    const { app } = await deployed(2, {}, readyAfter(time));
    await app.reload();
    expect(events(app, 2, "+r-")).toBe(expected);
  });
});

describe("ends", () => {
  const closingFor = (time: string): Program => {
    return (node, platform) => void node.onClose("server", () => platform.sleep(time));
  };

  test.each([
    { end: "close", hook: "3s", ms: [3000, 4500], wasKilled: false },
    { end: "sigterm", hook: "100ms", ms: [100, 1599], wasKilled: false },
    { end: "sigterm", hook: "3s", ms: [1599, 1601], wasKilled: true },
    { end: "sigterm", grace: "10s", hook: "3s", ms: [3000, 4500], wasKilled: false },
    { end: "sigkill", hook: "3s", ms: [0, 0], wasKilled: true },
  ] as const)("%j", async ({ hook, ms, wasKilled, ...options }) => {
    const { app, cluster } = await deployed(2, options, closingFor(hook));
    await cluster.sleep("1s");
    await app.scale(1);
    const ended = app.instances[1]!;
    expect(ended.wasKilled).toBe(wasKilled);
    expect(stopMs(ended)).toBeGreaterThanOrEqual(ms[0]);
    expect(stopMs(ended)).toBeLessThanOrEqual(ms[1]);
    const state = () => app.nodes[0]?.member("app-2")?.state;
    await cluster.until(() => state() === (wasKilled ? "dead" : "left"));
  });

  test("the timers of a program end when its node has closed", async () => {
    let beats = 0;
    const { app, cluster } = await deployed(1, {}, (_, platform) => {
      platform.setTimeout(() => beats++, "10s");
    });
    await app.scale(0);
    await cluster.sleep("20s");
    expect(beats).toBe(0);
  });

  test("a program that is interrupted during its start-up does not fail the test", async () => {
    const { app } = await deployed(1, { discovery: "failing" }, (node) => node.ready());
    await app.crashLoop(2);
    expect(app.instances[1]).toMatchObject({ readyAt: Infinity, wasKilled: false });
  });
});

test.each([
  ["together", 0, 20],
  ["slowly", 480, 2020],
] as const)("instances that start %s are %i to %i ms apart", async (start, low, high) => {
  const { app } = await deployed(4, { start });
  const times = app.instances.map(({ startedAt }) => startedAt);
  const gaps = times.slice(1).map((at, i) => at - times[i]!);
  expect(Math.min(...gaps)).toBeGreaterThanOrEqual(low);
  expect(Math.max(...gaps)).toBeLessThanOrEqual(high);
});

describe("discovery", () => {
  test.each([
    ["prompt", ["new", "new", "new"]],
    ["late", ["old", "new", "new"]],
    ["stale", ["old new", "old new", "new"]],
  ] as const)("%s lists %j at 1 s, 10 s and 40 s after Recreate", async (discovery, expected) => {
    const { app, cluster, listedTo } = await deployed(1, { discovery });
    await cluster.sleep("10s");
    await app.recreate();
    const lists: string[] = [];
    for (const time of ["0s", "9s", "30s"]) {
      await cluster.sleep(time);
      const listed = await listedTo("app-2");
      lists.push(listed.map((at) => (at === app.nodes[0]?.address ? "new" : "old")).join(" "));
    }
    expect(lists).toEqual(expected);
  });

  test("failing rejects or hangs for the first 10 s of each instance", async () => {
    const troubles: string[] = [];
    const { app, listedTo } = await deployed(3, { discovery: "failing" }, (node) => {
      node.on("trouble", ({ error }) => void troubles.push(error.message));
      return node.ready();
    });
    for (const { startedAt, readyAt } of app.instances) {
      expect(readyAt - startedAt).toBeGreaterThan(10_000);
    }
    expect(troubles.join()).toContain("the provider is unavailable");
    expect(troubles.join()).toContain("got none");
    expect(await listedTo("app-1")).toHaveLength(3);
  });
});

describe("an instance that the test kills through the cluster", () => {
  test("has exited for the load balancer, for discovery and for later operations", async () => {
    const { app, cluster, listedTo } = await deployed(3);
    await cluster.kill("app-2");
    const at = cluster.now();
    expect(app.instances[1]).toMatchObject({ stoppingAt: at, exitedAt: at, wasKilled: true });
    expect(names(app)).toEqual(["app-1", "app-3"]);
    expect(await listedTo("app-1")).toEqual(app.nodes.map(({ address }) => address));
    await app.scale(3);
    expect(names(app)).toEqual(["app-1", "app-3", "app-4"]);
  });

  test("is back after a restart, and only its earlier process is reported as exited", async () => {
    const { app, cluster, listedTo, providers } = await deployed(2);
    const { describeProcess } = providers.get("app-2")!;
    const earlier = await describeProcess!();
    await cluster.restart("app-2");
    expect(names(app)).toEqual(["app-1"]);
    await cluster.until(() => app.nodes.length === 2);
    expect(await listedTo("app-1")).toHaveLength(2);
    const { hasExited } = providers.get("app-1")!;
    expect(await hasExited!(earlier!, {} as never)).toBe(true);
    expect(await hasExited!((await describeProcess!())!, {} as never)).toBe(false);
    await app.roll();
    expect(cluster.nodes.map(({ name }) => name)).toEqual(["app-3", "app-4"]);
  });

  test("does not block a deployment that is stopping it, or has yet to stop it", async () => {
    const { app, cluster } = await deployed(2);
    cluster.pause("app-1");
    await cluster.run(async () => {
      const rolled = app.roll({ surge: false });
      await cluster.sleep("1s");
      await Promise.all([cluster.kill("app-1"), cluster.kill("app-2")]);
      await rolled;
    });
    expect(app.instances.map(({ wasKilled }) => wasKilled)).toEqual([true, true, false, false]);
    expect(names(app)).toEqual(["app-3", "app-4"]);
  });

  test("fails a deployment that waits for it to become ready", async () => {
    const { app, cluster } = await deployed(0);
    cluster.setTimeout(() => void cluster.kill("app-1"), 500);
    await expect(app.scale(1)).rejects.toThrow("The test killed it during start-up");
  });
});

test("nodes get the option `node`", async () => {
  const { app } = await deployed(1, { node: { tags: { role: "web" } } });
  expect(app.nodes[0]?.member("app-1")?.tags.get("role")).toBe("web");
});

test("a program that throws, or never becomes ready, fails the deployment", async () => {
  await expect(deployed(1, {}, () => Promise.reject(new Error("a bug")))).rejects.toThrow("a bug");
  const never = () => new Promise<void>(() => {});
  await expect(deployed(1, {}, never)).rejects.toThrow("app-1 is not ready after");
});

test("invalid options and overlapping operations are refused", async () => {
  const { app, cluster } = await deployed(1);
  const invalid = expect.objectContaining({ code: "ERR_OPTION" });
  for (const options of [{ end: "sigint" }, { grace: "soon" }, { ends: "close" }]) {
    expect(() => new VirtualDeployment(cluster, () => {}, options as never)).toThrow(invalid);
  }
  await expect(app.scale(-1)).rejects.toThrow(invalid);
  await expect(app.roll({ batch: 0 })).rejects.toThrow(invalid);
  await expect(app.drain(2)).rejects.toThrow(invalid);
  const rolled = app.roll();
  await expect(app.reload()).rejects.toMatchObject({ code: "ERR_STATE" });
  await rolled;
});
