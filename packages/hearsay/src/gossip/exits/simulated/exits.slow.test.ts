import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import { NEVER, NO_PEER } from "../../../core/kernel/index.ts";
import type { Discovery, Tenant } from "../../../core/kernel/index.ts";
import { discoveryConformance } from "../../../../../simulator/src/conformance/discovery.ts";
import type {
  DiscoveryStage,
  StagedProcess,
} from "../../../../../simulator/src/conformance/discovery.ts";
import { VirtualDeployment } from "../../../../../simulator/src/deployments/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** Plays agreement's part: records the signals about processes, and raises `processMissing`. */
class Observer {
  readonly ids = new Map<string, string>();
  readonly exits: { by: string; process: string; hasPeer: boolean }[] = [];

  options(more: Partial<NodeOptions> = { discovery: "auto" }): Omit<NodeOptions, "name"> {
    return { ...more, tenants: ({ name }) => [this.#tenant(name)] };
  }

  ask(node: HearsayNode, process: string): void {
    node.command("observer", { type: process });
  }

  reporters(process: string): string[] {
    const exits = this.exits.filter((exit) => exit.process === process);
    return exits.map(({ by }) => by).toSorted();
  }

  #tenant(by: string): Tenant {
    return {
      name: "observer",
      playsBuiltIn: true,
      wire: { messages: [] },
      deadline: NEVER,
      handle: (input, _now, _rng, effects) => {
        if (input.type === "command") {
          effects.signal({ type: "processMissing", peer: NO_PEER, process: input.command.type });
        }
        if (input.type !== "signal") return;
        const { signal } = input;
        if (signal.type === "processNamed") this.ids.set(by, signal.process);
        if (signal.type !== "processExited") return;
        this.exits.push({ by, process: signal.process, hasPeer: signal.peer !== NO_PEER });
      },
    };
  }
}

async function trio(options?: Partial<NodeOptions>) {
  const cluster = new VirtualCluster({ seed: 3 });
  const observer = new Observer();
  const [a, b, c] = await cluster.form(["a", "b", "c"], observer.options(options), (node) => {
    node.on("trouble", () => {});
    // Nodes with seeds exchange their ids only when some feature links them.
    if (options !== undefined) node.presence("room");
  });
  await cluster.sleep("3s");
  return { cluster, observer, a, b, c, id: observer.ids.get("c") as string };
}

const stateOf = (node: HearsayNode, name: string): string | undefined =>
  node.members().find((member) => member.name === name)?.state;

describe("a killed process", () => {
  test("is dead everywhere within ms, and its presence and requests end", async () => {
    const { cluster, observer, a, b, c, id } = await trio();
    c.handle("never", () => new Promise(() => {}));
    c.presence("room").track("ann");
    const room = a.presence("room");
    b.presence("room");
    await cluster.sleep("1s");
    expect(room.list()).toHaveLength(1);
    let outcome: unknown;
    a.request("c", "never", null).catch((error: unknown) => (outcome = error));
    await cluster.sleep(100);
    await cluster.kill(c);
    await cluster.sleep(20);
    expect([stateOf(a, "c"), stateOf(b, "c")]).toEqual(["dead", "dead"]);
    expect(observer.reporters(id)).toEqual(["a", "b"]);
    expect(room.list()).toEqual([]);
    expect(outcome).toBeInstanceOf(Error);
  });

  test("is reported through its watches if no link to it is open", async () => {
    const { cluster, a, b, c } = await trio();
    await cluster.sleep("5m");
    expect(c.stats().links).toBe(0);
    const reasons: string[] = [];
    for (const node of [a, b]) node.on("fail", ({ reason }) => reasons.push(reason.type));
    await cluster.kill(c);
    await cluster.sleep(20);
    expect(reasons).toEqual(["exited", "exited"]);
  });

  test("is reported again at each question, also to a node that never met it", async () => {
    const { cluster, observer, a, c, id } = await trio();
    await cluster.kill(c);
    const late = await cluster.launch({ ...observer.options(), name: "d" });
    await cluster.sleep("5s");
    observer.exits.length = 0;
    for (const node of [a, late]) observer.ask(node, id);
    await cluster.sleep(10);
    expect(observer.reporters(id)).toEqual(["a", "d"]);
  });

  test("is not reported across a partition, until a member that knows can be asked", async () => {
    const { cluster, observer, a, b, c, id } = await trio();
    cluster.partition([a], [b, c]);
    await cluster.kill(c);
    await cluster.sleep("1m");
    observer.ask(a, id);
    await cluster.sleep("5s");
    expect(observer.reporters(id)).toEqual(["b"]);
    cluster.partition([a], [c]);
    await cluster.until(() => stateOf(a, "b") === "alive");
    await cluster.sleep("2s");
    observer.ask(a, id);
    await cluster.sleep(20);
    expect(observer.reporters(id)).toEqual(["a", "b"]);
  });

  test("does not take its successor with the same name and address along", async () => {
    const { cluster, observer, a, b, c, id } = await trio();
    cluster.pause(a);
    await cluster.restart(c);
    await cluster.until(() => stateOf(b, "c") === "alive");
    await cluster.sleep(500);
    cluster.resume(a);
    await cluster.sleep("10s");
    const changes: string[] = [];
    for (const node of [a, b]) node.on("fail", ({ member }) => changes.push(member.name));
    observer.exits.length = 0;
    for (const node of [a, b]) observer.ask(node, id);
    await cluster.sleep("5s");
    expect(observer.exits.map(({ hasPeer }) => hasPeer)).toEqual([false, false]);
    expect([stateOf(a, "c"), stateOf(b, "c"), changes]).toEqual(["alive", "alive", []]);
  });
});

describe("with seeds", () => {
  test("a refused connection and a timeout are no evidence, but a successor is", async () => {
    const { cluster, observer, a, c, id } = await trio({});
    await cluster.kill(c);
    await cluster.until(() => stateOf(a, "c") === "dead");
    observer.ask(a, id);
    await cluster.sleep("5s");
    expect(observer.exits).toEqual([]);
    await cluster.restart(c);
    await cluster.sleep("2s");
    observer.ask(a, id);
    await cluster.sleep(20);
    expect(observer.reporters(id)).toContain("a");
    expect(stateOf(a, "c")).toBe("alive");
  });

  test.each([
    ["stop", "dead", false],
    ["close", "left", false],
    ["stop", "dead", true],
  ] as const)("%s() tells a blocked member: %s (TCP only: %s)", async (end, state, tcpOnly) => {
    const { cluster, observer, a, b, c, id } = await trio({ tcpOnly });
    const ends: string[] = [];
    a.on("fail", () => ends.push("dead"));
    a.on("leave", () => ends.push("left"));
    cluster.partition([a], [b]);
    cluster.pause(a);
    await cluster.run(() => c[end]());
    await cluster.sleep(100);
    cluster.resume(a);
    await cluster.sleep(150);
    expect(observer.reporters(id)).toEqual(["a", "b"]);
    expect(ends).toEqual([state]);
  });
});

test("a paused or partitioned process is never reported", async () => {
  const { cluster, observer, a, b, c, id } = await trio();
  for (const fault of [() => cluster.pause(c), () => cluster.partition([a, b], [c])]) {
    fault();
    await cluster.sleep("30s");
    observer.ask(a, id);
    await cluster.sleep("5s");
    cluster.calm();
    await cluster.until(() => stateOf(a, "c") === "alive");
  }
  expect(observer.exits).toEqual([]);
});

test("a provider that throws or hangs is reported, and asked again", async () => {
  const answers = [() => Promise.reject(new Error("down")), () => new Promise<never>(() => {})];
  let addresses: string[] = [];
  const discovery: Discovery = {
    name: "the test",
    find: () => addresses,
    describeProcess: () => "any",
    hasExited: () => answers.shift()?.() ?? true,
  };
  const cluster = new VirtualCluster();
  const observer = new Observer();
  const a = await cluster.launch({ ...observer.options({ discovery }), name: "a" });
  addresses = [a.address];
  const troubles: string[] = [];
  a.on("trouble", ({ error }) => troubles.push(error.message));
  for (let i = 0; i < 10 && observer.exits.length === 0; i++) {
    observer.ask(a, "token///any");
    await cluster.sleep("1s");
  }
  expect(observer.reporters("token///any")).toEqual(["a"]);
  expect(troubles).toContainEqual(
    expect.stringContaining("cannot report exits of processes: down"),
  );
});

test.each([
  [true, "exited"],
  [false, "crashed"],
])(
  "a deployment with reportsExits: %s ends a killed member as %s",
  async (reportsExits, reason) => {
    const cluster = new VirtualCluster();
    const app = new VirtualDeployment(cluster, (node) => node.ready(), {
      end: "sigkill",
      reportsExits,
    });
    await app.scale(2);
    await cluster.sleep("2s");
    const reasons: string[] = [];
    app.nodes[0]?.on("fail", (event) => reasons.push(event.reason.type));
    await app.scale(1);
    await cluster.until(() => reasons.length > 0);
    expect(reasons).toEqual([reason]);
  },
);

describe("the conformance suite", () => {
  /** A platform that judges processes by `judge`. A description is `place:run`. */
  function failuresOf(judge: (description: string, killed: string[]) => boolean) {
    const make = (): DiscoveryStage => {
      const killed: string[] = [];
      let places = 0;
      const spawn = (place = ++places, run = 0): StagedProcess => ({
        description: `${place}:${run}`,
        kill: () => void killed.push(`${place}:${run}`),
        replace: () => spawn(place, run + 1),
      });
      const hasExited = (description: string): boolean => judge(description, killed);
      return { connect: () => ({ name: "test", find: () => [], hasExited }), spawn, fail() {} };
    };
    const cases = discoveryConformance({ make }).filter(({ name }) => name.includes("exit"));
    const runs = cases.map(({ run }) => run().catch((error: Error) => error.message));
    return Promise.all(runs).then((messages) => messages.filter(Boolean));
  }

  test("accepts a correct provider, and refuses those that guess", async () => {
    expect(await failuresOf((one, killed) => killed.includes(one))).toEqual([]);
    expect(await failuresOf((one, killed) => killed.some(([place]) => place === one[0]))).toEqual([
      expect.stringContaining("successor"),
    ]);
    expect(await failuresOf((one, killed) => killed.includes(one) || !one.includes(":"))).toEqual([
      expect.stringContaining("foreign"),
    ]);
    expect(await failuresOf(() => false)).toEqual([expect.stringContaining("not reported")]);
  });
});

function serve(node: HearsayNode): void {
  node.handle("h", (value) => value);
}

test("a node that joins during a crash learns of the exit at its first suspicion", async () => {
  let longestMs = 0;
  for (const seed of [4, 18, 19]) {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.3, 3] } });
    const soon = () => cluster.sleep(cluster.random() * 5);
    const victims = ["n3", "n4"];
    // With watches, a newcomer rarely has to suspect a member itself.
    const options = { discovery: "auto", membership: { watches: false } } as const;
    const listsVictim = (node: HearsayNode): boolean =>
      node
        .members()
        .some(({ name, state }) => victims.includes(name) && /alive|suspect/u.test(state));
    await cluster.run(async () => {
      await cluster.form(["n0", "n1", "n2", ...victims], options, serve);
      await cluster.sleep("3s");
      const began = cluster.now();
      await Promise.all([
        ...victims.map((name) => soon().then(() => cluster.kill(name))),
        ...["new0", "new1", "new2"].map((name) =>
          soon().then(() => cluster.launch({ name, ...options }, serve)),
        ),
      ]);
      await cluster.until(() => !cluster.nodes.some(listsVictim));
      longestMs = Math.max(longestMs, cluster.now() - began);
    });
  }
  // Some node has missed the gossip. An unconfirmed suspicion would last 24 s.
  expect(longestMs).toBeGreaterThan(1000);
  expect(longestMs).toBeLessThan(10_000);
});
