/** The states of a node, and what it registers with its platform. */
import { describe, expect, test, vi } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import type { ManagedNode } from "../../runtime/host/managed-node.ts";
import { HearsayNode } from "../node.ts";
import type { NodeOptions } from "../options/node-options.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";
import { Lifecycle } from "./lifecycle.ts";

const STATE = { code: "ERR_STATE" };
const SIGNALS = { closeOnSignals: true };
const NOBODY = "10.9.9.9:7946" as Address;
const never = () => new Promise<void>(() => {});
const errorOf = (promise: Promise<unknown>) => promise.catch((error: unknown) => error);

/** Records what a node has registered with its process. */
class Platform {
  readonly open = new Set<string>();
  isHeld: boolean | undefined;
  isByDefault: boolean | undefined;
  managed!: ManagedNode;
  readonly signal = (): void => this.managed.close(this.managed.closeTimeoutMs);
  exit!: () => void;
  idle!: () => void;

  readonly ports: Partial<Ports> = {
    onSignal: (managed, isByDefault) => this.#add("signals", { isByDefault, managed }),
    onExit: (exit) => this.#add("exit", { exit }),
    unref: (idle) => ({
      hold: (isHeld) => (this.isHeld = isHeld),
      end: this.#add("handles", { idle }),
    }),
    choice: { reason: "of the test", watch: () => this.#add("watch", {}) },
  };

  #add(name: string, callbacks: object): () => void {
    if (this.open.has(name)) throw new Error(`${name} was registered twice`);
    Object.assign(this, callbacks).open.add(name);
    return () => void this.open.delete(name);
  }
}

function setUp(options: Partial<NodeOptions> = {}, changes: Partial<Ports> = {}) {
  const hosts: Ports[] = [];
  const cluster = new VirtualCluster({ makeNode: (_, ports) => void hosts.push(ports) });
  cluster.createNode({ name: "a" });
  const platform = new Platform();
  const create = () =>
    new Lifecycle(resolveNodeOptions({ name: "a", ...options }), {
      ...hosts[0]!,
      ...platform.ports,
      ...changes,
    });
  const life = create();
  const troubles: HearsayError[] = [];
  life.emitter.on("trouble", ({ error }) => troubles.push(error));
  const start = () => cluster.run(() => life.start());
  const stop = () => cluster.run(() => life.shutdown.stop());
  return { cluster, life, platform, troubles, create, start, stop };
}

async function started(options?: Partial<NodeOptions>, changes?: Partial<Ports>) {
  const scene = setUp(options, changes);
  await scene.start();
  return scene;
}

describe("start and stop", () => {
  test("a node passes through its phases, and starts only once", async () => {
    const { cluster, life } = setUp();
    const phases = [life.phase];
    await cluster.run(async () => {
      for (const step of [() => life.start(), () => life.shutdown.close(8000)]) {
        const done = step();
        phases.push(life.phase);
        await expect(life.start()).rejects.toThrow("starts only once");
        await done;
        phases.push(life.phase);
        await expect(life.start()).rejects.toThrow("starts only once");
      }
    });
    expect(phases).toEqual(["new", "starting", "running", "closing", "closed"]);
  });

  test("commands fail before the start and after the stop, and say which applies", async () => {
    const { life, start, stop } = setUp();
    const leave = (id: number) => ({ type: "leave", id });
    const errors: unknown[] = [];
    life.ask("membership", leave, (error) => errors.push(error));
    expect(errors).toMatchObject([STATE]);
    await expect(life.shutdown.leave()).rejects.toThrow("call start() first");
    await start();
    await stop();
    await expect(life.request("membership", leave)).rejects.toThrow(/it was stopped$/u);
  });

  test("a stopped node has released its handlers, its waits, its events and its port", async () => {
    const { cluster, life, platform, create, stop } = await started({
      ...SIGNALS,
      seeds: [NOBODY],
    });
    life.unref();
    life.unref();
    const ready = errorOf(life.subsystems.readiness.ready({}));
    const stopSeeds = vi.spyOn(life.need().seeds, "stop");
    const closeEvents = vi.spyOn(life.emitter, "close");
    expect(platform.open).toEqual(new Set(["signals", "exit", "watch", "handles"]));
    await stop();
    expect([[...platform.open], life.running, await ready]).toMatchObject([[], undefined, STATE]);
    expect(stopSeeds).toHaveBeenCalled();
    expect(closeEvents).toHaveBeenCalled();
    await cluster.run(() => create().start());
  });

  test("stop rejects a command that is in flight", async () => {
    const { cluster, life, stop } = await started();
    const b = await cluster.launch({ name: "b" });
    cluster.partition(["a"], ["b"]);
    const join = errorOf(life.joinAddresses([b.address as Address]));
    await stop();
    expect(await join).toMatchObject(STATE);
  });

  test("stop during the start rejects the start, and leaves nothing open", async () => {
    const { cluster, life, platform, stop } = setUp(SIGNALS);
    const [error] = await cluster.run(() =>
      Promise.all([errorOf(life.start()), life.shutdown.stop()]),
    );
    await stop();
    life.unref();
    expect([error, life.phase, [...platform.open]]).toMatchObject([STATE, "closed", []]);
  });

  test("a failed start rejects with its cause, and closes the node", async () => {
    const { life, platform, start } = setUp(
      {},
      {
        advertisable() {
          throw new Error("no interface");
        },
      },
    );
    life.unref();
    const ready = errorOf(life.subsystems.readiness.ready({}));
    await expect(start()).rejects.toThrow("no interface");
    expect([life.phase, [...platform.open], await ready]).toMatchObject(["closed", [], STATE]);
  });

  test("the platform's findings, and a listener's exception, are reported", async () => {
    const finding = new HearsayError("ERR_STATE", "finding");
    const { life, troubles, start } = setUp(
      {},
      { choice: { reason: "", watch: (_, report) => (report(finding), () => {}) } },
    );
    life.emitter.on("ready", () => {
      throw new Error("bug");
    });
    await start();
    expect(troubles.map(({ message }) => message)).toEqual([
      "finding",
      expect.stringContaining("a listener of ready"),
    ]);
  });

  test("a manual join is pending until it ends, and makes the node ready only if it succeeds", async () => {
    const { cluster, life } = await started({
      discovery: { name: "silent", find: () => new Promise(() => {}) },
    });
    const b = await cluster.launch({ name: "b" });
    const states = [];
    for (const address of [NOBODY, b.address as Address]) {
      const join = errorOf(life.joinAddresses([address]));
      expect(life.pendingJoins()).toBeDefined();
      await cluster.run(() => join);
      states.push([life.pendingJoins(), life.subsystems.readiness.by]);
    }
    expect(states).toEqual([
      [undefined, undefined],
      [undefined, "joined"],
    ]);
  });

  test("a ready node withdraws from discovery without waiting for its jobs", async () => {
    const withdraw = vi.fn<() => void>();
    const { cluster, life } = await started({
      discovery: { name: "list", find: () => [], withdraw } as never,
    });
    life.subsystems.readiness.become("first");
    const job = life.subsystems.need("singles").add("stuck", never, {});
    await cluster.until(() => job.isHere);
    void life.shutdown.close(8000);
    await cluster.sleep(4000);
    expect([life.phase, withdraw.mock.calls.length]).toEqual(["closing", 1]);
  });
});

describe("signals", () => {
  const discovery = { name: "list", find: () => [] };

  test.for<[string, Partial<NodeOptions>, boolean | undefined]>([
    ["by default without discovery", {}, true],
    ["by default with discovery", { discovery }, true],
    ["not if the option forbids it", { discovery, closeOnSignals: false }, undefined],
    ["always if the option asks for it", SIGNALS, false],
  ])("a node handles signals: %s", async ([, options, isByDefault]) => {
    expect((await started(options)).platform.isByDefault).toBe(isByDefault);
  });

  test("a signal closes the node within closeTimeoutMs, and later errors name the cause", async () => {
    const { cluster, life, platform } = await started({ ...SIGNALS, closeTimeoutMs: 2000 });
    life.shutdown.hooks.add("stuck", never);
    platform.signal();
    await cluster.sleep(2000);
    expect(() => life.need()).toThrow("by the automatic shutdown");
  });

  test("a signal during the program's own close is not named as the cause", async () => {
    const { cluster, life, platform } = await started(SIGNALS);
    await cluster.run(() => Promise.all([life.shutdown.close(8000), platform.signal()]));
    expect(() => life.need()).toThrow(/it was stopped$/u);
  });

  test("the platform can shorten the timeout, and add a hook for its servers", async () => {
    const { cluster, life, platform, troubles } = await started(SIGNALS);
    platform.managed.close(1000, never);
    await cluster.sleep(1000);
    expect([life.phase, troubles]).toMatchObject([
      "closed",
      [{ received: ['part "the HTTP servers"'] }],
    ]);
  });

  test("an exit is safe after the program's hooks and a drain, while the node keeps running", async () => {
    const {
      cluster,
      life,
      platform: { managed },
    } = await started(SIGNALS);
    const state = () => [managed.hasProgramHooks(), managed.unfinished()];
    life.shutdown.hooks.add("pool", () => {});
    expect(state()).toEqual([true, 'closing "pool"']);
    managed.runProgramHooks();
    await cluster.sleep(1);
    expect(state()).toEqual([false, "its shutdown"]);
    managed.drain();
    expect([...state(), life.phase, managed.hasDatabase]).toEqual([
      false,
      undefined,
      "running",
      false,
    ]);
    void life.calls.run(never);
    expect(managed.unfinished()).toBe("its pending calls");
  });

  test("an adapter's clients count as a lasting wait, like a call that spans a period", async () => {
    const {
      life,
      platform: { managed },
    } = await started(SIGNALS);
    const remove = life.shutdown.hooks.add("adapter", () => {}, { hasClients: () => true });
    expect(managed.endPeriod()).toEqual({ hasNewWait: false, hasLastingWait: true });
    remove();
    void life.calls.run(never);
    expect(managed.endPeriod()).toEqual({ hasNewWait: true, hasLastingWait: false });
    expect(managed.endPeriod()).toEqual({ hasNewWait: false, hasLastingWait: true });
  });
});

describe("drain and exit", () => {
  test("a drain stops jobs and notifies adapters once, and a further call flushes at once", async () => {
    const { cluster, life } = await started();
    const drain = vi.fn<() => void>();
    life.shutdown.hooks.add("adapter", () => {}, { drain });
    const job = life.subsystems.need("singles").add("job", () => {}, {});
    await cluster.until(() => job.isHere);
    life.shutdown.drain();
    const review = vi.spyOn(life.subsystems.need("groups"), "reviewDrain");
    life.shutdown.drain();
    expect([drain.mock.calls.length, review.mock.calls.length]).toEqual([1, 1]);
    await cluster.sleep(1);
    expect(job.isHere).toBe(false);
  });

  test("a node does not drain before its start or during its close", async () => {
    const { life, start } = setUp();
    const drain = vi.fn<() => void>();
    life.shutdown.hooks.add("adapter", () => {}, { drain });
    life.shutdown.hooks.add("stuck", never);
    life.shutdown.drain();
    await start();
    void life.shutdown.close(8000);
    life.shutdown.drain();
    expect(drain).not.toHaveBeenCalled();
  });

  test.for([
    ["a drain and an exit", "left"],
    ["an exit", "dead"],
    ["a stop", "dead"],
  ] as const)("after %s, a peer sees the node as %s at once", async ([how, state]) => {
    const { cluster, life, platform, stop } = await started({ discovery: ["a", "b"] });
    const b = await cluster.launch({ name: "b", discovery: ["a", "b"] });
    await cluster.sleep("10s");
    if (how === "a drain and an exit") life.shutdown.drain();
    await cluster.sleep("1s");
    await (how === "a stop" ? stop() : platform.exit());
    await cluster.sleep(300);
    expect(b.member("a")?.state).toBe(state);
  });
});

describe("an unreferenced node", () => {
  test("keeps the process alive only while a call is pending", async () => {
    const { cluster, life, platform } = await started(SIGNALS);
    const held = [];
    for (let i = 0; i < 2; i++) {
      const call = life.calls.run(async () => {});
      platform.managed.unref();
      held.push(platform.isHeld);
      await cluster.run(() => call);
      held.push(platform.isHeld);
    }
    expect(held).toEqual([true, false, true, false]);
  });

  test("neither keeps the process alive nor closes before its start", async () => {
    const { life, platform, start } = setUp();
    life.unref();
    void life.calls.run(never);
    platform.idle();
    expect([platform.isHeld, life.phase]).toEqual([false, "new"]);
    await start();
    expect(platform.isHeld).toBe(true);
  });

  test("closes when the process is idle, and keeps it alive until then", async () => {
    const { cluster, life, platform } = await started();
    life.unref();
    platform.idle();
    expect([platform.isHeld, life.phase]).toEqual([true, "closing"]);
    await cluster.sleep(8000);
    expect([...platform.open]).toEqual([]);
  });
});

test("node.unref() releases the process, and returns the node", async () => {
  const platform = new Platform();
  const cluster = new VirtualCluster({
    makeNode: (options, ports) =>
      new HearsayNode(resolveNodeOptions(options), { ...ports, ...platform.ports }),
  });
  const node = await cluster.launch({ name: "a" });
  expect(platform.isHeld).toBeUndefined();
  expect(node.unref()).toBe(node);
  expect(platform.isHeld).toBe(false);
  await cluster.run(() => node.stop());
});
