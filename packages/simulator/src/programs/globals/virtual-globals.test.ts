// Virtual timers: these tests call the global timers on simulated machines.
import timers from "node:timers";
import {
  scheduler,
  setImmediate as immediate,
  setInterval as every,
  setTimeout as sleep,
} from "node:timers/promises";
import { promisify } from "node:util";
import { expect, onTestFinished, test, vi } from "vitest";
import { createNode, sharedNode } from "../../../../hearsay/src/entry/index.ts";
import { VirtualCluster } from "../virtual-cluster.ts";
import type { VirtualClusterOptions } from "../virtual-cluster.ts";

const HOUR = 3_600_000;

function newCluster(options: VirtualClusterOptions = {}): VirtualCluster {
  const cluster = new VirtualCluster({ globals: true, wallMs: 0, ...options });
  onTestFinished(() => cluster.close());
  return cluster;
}

/** The result of `main` on a machine whose wall clock starts at 0. */
function onMachine<T>(main: () => T | Promise<T>): Promise<T> {
  const cluster = newCluster();
  return cluster.run(
    () => new Promise<T>((done) => cluster.spawn("a", async () => done(await main()))),
  );
}

function globalsNow(): unknown[] {
  const properties: [object, PropertyKey][] = [
    [globalThis, "setTimeout"],
    [globalThis, "clearImmediate"],
    [globalThis, "Date"],
    [globalThis, Symbol.for("hearsay.simulator")],
    [Date, "now"],
    [Date.prototype, "constructor"],
    [Math, "random"],
    [performance, "now"],
    [performance, "timeOrigin"],
    [process, "hrtime"],
    [process.hrtime, "bigint"],
    [AbortSignal, "timeout"],
    [timers, "setInterval"],
    [scheduler, "wait"],
  ];
  return [sleep, ...properties.map(([on, key]) => Object.getOwnPropertyDescriptor(on, key))];
}

test("timers fire in the order of Node.js, with their arguments", async () => {
  const calls = await onMachine(async () => {
    const log: string[] = [];
    const note = (what: string): number => log.push(`${what} ${Date.now()}`);
    setTimeout(note, 20.9, "timeout");
    timers.setTimeout(note, 20, "module");
    setTimeout(note, 0, "zero");
    setTimeout(note, Infinity, "too long");
    setImmediate(note, "immediate");
    const interval = setInterval(note, 15, "interval");
    await sleep(40);
    clearInterval(interval);
    await sleep(100);
    return log;
  });
  expect(calls.join(", ")).toBe(
    "immediate 0, zero 1, too long 1, interval 15, timeout 20, module 20, interval 30",
  );
});

test("timers have the methods of Node.js", async () => {
  await onMachine(async () => {
    const fired: number[] = [];
    const fire = (): number => fired.push(Date.now());
    clearTimeout(Number(setTimeout(fire, 1)));
    clearInterval(String(+setInterval(fire, 1)));
    clearImmediate(setImmediate(fire).unref());
    setTimeout(fire, 1).close().refresh();
    setTimeout(fire, 1)[Symbol.dispose]();
    setInterval(function (this: NodeJS.Timeout) {
      fire();
      clearInterval(this);
    }, 3);
    const timer = setTimeout(fire, 10);
    expect([timer.hasRef(), timer.unref().hasRef(), timer.ref().hasRef()]).toEqual([
      true,
      false,
      true,
    ]);
    await sleep(5);
    timer.refresh();
    await sleep(20);
    timer.refresh();
    await sleep(100);
    expect(fired).toEqual([3, 15, 35]);
    expect(() => setTimeout("code" as never, 1)).toThrow(TypeError);
  });
});

test("promises of timers take virtual time, and can be aborted", async () => {
  await onMachine(async () => {
    expect([await sleep(10, "a"), await immediate("b")]).toEqual(["a", "b"]);
    await promisify(setTimeout)(10);
    await scheduler.wait(10);
    await scheduler.yield();
    expect(Date.now()).toBe(30);
    const signal = AbortSignal.timeout(250);
    const ticks: number[] = [];
    const aborted = { name: "AbortError", code: "ABORT_ERR", cause: { name: "TimeoutError" } };
    const reading = async (): Promise<void> => {
      for await (const _ of every(100, 0, { signal })) ticks.push(Date.now());
    };
    const waits = [reading(), sleep(HOUR, 0, { signal })];
    await Promise.all(waits.map((wait) => expect(wait).rejects.toMatchObject(aborted)));
    expect([ticks, Date.now()]).toEqual([[130, 230], 280]);
    await expect(sleep(1, 0, { signal })).rejects.toMatchObject(aborted);
  });
});

test("all clocks advance together, and dates remain ordinary dates", async () => {
  await onMachine(async () => {
    const [start, pair, ns, up] = [
      performance.now(),
      process.hrtime(),
      process.hrtime.bigint(),
      process.uptime(),
    ];
    await sleep(1500);
    expect(performance.now() - start).toBe(1500);
    expect(performance.timeOrigin + performance.now()).toBe(1500);
    expect(process.hrtime(pair)).toEqual([1, 500_000_000]);
    expect(process.hrtime.bigint() - ns).toBe(1_500_000_000n);
    expect(process.uptime() - up).toBeCloseTo(1.5);
    class Stamp extends Date {}
    expect([+new Date(), +new Stamp(), +new Date(7), Date.UTC(1970, 0, 1)]).toEqual([
      1500, 1500, 7, 0,
    ]);
    expect(Date()).toBe(new Date(1500).toString());
    expect(new Stamp()).toBeInstanceOf(Stamp);
    expect(structuredClone(new Date()).constructor).toBe(Date);
  });
});

test("each machine has its own clock, pauses and crashes", async () => {
  const cluster = newCluster();
  const ticks: Record<string, number[]> = { skewed: [], fast: [], paused: [], killed: [] };
  for (const [name, times] of Object.entries(ticks)) {
    cluster.spawn(name, () => setInterval(() => times.push(Date.now()), 1000));
  }
  cluster.stepClock("skewed", "1h");
  cluster.drift("fast", 0.25);
  await cluster.sleep(1500);
  cluster.pause("paused", "2s");
  await cluster.kill("killed");
  await cluster.sleep(2100);
  expect(ticks).toEqual({
    skewed: [HOUR + 1000, HOUR + 2000, HOUR + 3000],
    fast: [800, 1600, 2400, 3200],
    paused: [1000, 3500],
    killed: [1000],
  });
});

test("timers that a killed program sets afterwards never fire", async () => {
  const cluster = newCluster();
  const log: string[] = [];
  const ofTheTest = Promise.withResolvers<void>();
  await cluster.launch({ name: "a" }, async () => {
    await ofTheTest.promise;
    log.push("woken");
    setTimeout(() => log.push("timeout"), 1).refresh();
    setImmediate(() => log.push("immediate"));
  });
  await cluster.kill("a");
  ofTheTest.resolve();
  await cluster.sleep("1s");
  await sleep(5); // Real time: a real timer of the program would fire first.
  expect(log).toEqual(["woken"]);
});

test("the test keeps the real globals, also in what the cluster calls back", async () => {
  const realMs = Date.now();
  const cluster = newCluster();
  const seen: number[] = [];
  const look = (): boolean => seen.push(Date.now()) > 0;
  cluster.setTimeout(look, 10);
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b"]);
    await a.map("m").set("key", 1);
    look();
    await cluster.until(look);
  });
  await new Promise((resolve) => setImmediate(resolve));
  look();
  expect(seen.filter((ms) => ms >= realMs)).toHaveLength(4);
});

test("callbacks belong to their node's machine, even if the test has registered and caused them", async () => {
  const cluster = newCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  cluster.stepClock(a, "1h");
  cluster.stepClock(b, "2h");
  const hours = new Map<string, number>();
  const note = (what: string) => (): void => void hours.set(what, Math.floor(Date.now() / HOUR));
  await cluster.run(async () => {
    a.map("m").watch(note("local watcher"));
    b.map("m").watch(note("remote watcher"));
    b.handle("ask", note("handler"));
    a.topic("t").subscribe(note("subscriber"));
    a.single("job", note("job"));
    b.onClose("hook", note("close hook"));
    await a.map("m").set("key", 1);
    await a.topic("t").publish(1);
    await a.requestTo("b", "ask", 1);
    await a.lock("lock", note("lock"), { policy: "majority" });
    await cluster.sleep("10s");
    await b.close();
  });
  expect(Object.fromEntries(hours)).toEqual({
    "local watcher": 1,
    "remote watcher": 2,
    handler: 2,
    subscriber: 1,
    job: 1,
    lock: 1,
    "close hook": 2,
  });
});

test("spawned programs create their own nodes, again after a restart", async () => {
  const cluster = newCluster();
  const starts: string[] = [];
  cluster.spawn("a", async () => {
    const node = createNode();
    await node.start();
    starts.push(sharedNode().name);
    expect(() => createNode()).toThrow("node a is running");
  });
  cluster.spawn("b", () => starts.push(sharedNode().name));
  cluster.spawn("c", () => createNode({ name: "own", seeds: ["a"] }).start());
  expect(() => cluster.node("a")).toThrow("has not created a node");
  await cluster.until(
    () => cluster.nodes.filter((node) => node.members().length === 3).length === 3,
  );
  const before = cluster.node("a");
  expect(await cluster.restart("a")).not.toBe(before);
  await cluster.kill(cluster.node("c"));
  expect(cluster.nodes.map(({ name }) => name)).toEqual(["a", "b"]);
  expect(starts.toSorted()).toEqual(["a", "a", "b"]);
});

test("an exception in a program or in its timer fails the test", async () => {
  const cluster = newCluster();
  cluster.spawn("a", () => Promise.reject(new Error("in main")));
  await expect(cluster.sleep("1s")).rejects.toThrow("in main");
  cluster.spawn("b", () => setTimeout(() => JSON.parse("{"), 10));
  await expect(cluster.sleep("1s")).rejects.toThrow(SyntaxError);
});

test("clusters that run at the same time have the runs that they have alone", async () => {
  const run = async (seed: number, time: string): Promise<unknown> => {
    const cluster = newCluster({ seed });
    const log: number[] = [];
    await cluster.form(["a", "b"], {}, async (node) => {
      for (;;) {
        await sleep(1000 * Math.random());
        log.push(Date.now(), performance.now());
        await node.map("m").set(node.name, Math.random());
      }
    });
    await cluster.sleep(time);
    await cluster.close();
    return [cluster.fingerprint, log];
  };
  const alone = [await run(1, "2s"), await run(2, "20s")];
  expect(await Promise.all([run(1, "2s"), run(2, "20s")])).toEqual(alone);
  expect(await run(3, "2s")).not.toEqual(alone[0]);
});

test("the last cluster that closes restores the globals", async () => {
  const real = globalsNow();
  const [first, second] = [newCluster(), newCluster()];
  await first.launch({ name: "a" });
  await first.close();
  await first[Symbol.asyncDispose]();
  expect(globalsNow().filter((now, i) => now === real[i])).toEqual([]);
  await second.close();
  expect(globalsNow()).toEqual(real);
  expect(first.nodes).toEqual([]);
  expect(() => first.spawn("a", () => {})).toThrow("the virtual cluster is closed");
});

test("the option fails with an explanation outside Node.js, as does spawn without it", () => {
  vi.stubGlobal("process", undefined);
  let error: unknown;
  try {
    newCluster();
  } catch (caught) {
    error = caught;
  }
  vi.unstubAllGlobals();
  expect(error).toMatchObject({ code: "ERR_OPTION", message: expect.stringContaining("browser") });
  expect(() => new VirtualCluster().spawn("a", () => {})).toThrow("{ globals: true }");
});
