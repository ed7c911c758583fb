/** What a reload does to the jobs, handlers, channels and listeners of a module, on simulated nodes. */
import { expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { defineMap, defineTopic } from "../../../entry/index.ts";
import { VirtualCluster } from "../../../entry/sim.ts";
import type { HearsayNode } from "../../node.ts";
import type { ReliableChannel } from "../../../cluster/channels/api/reliable-channel.ts";
import type { SingleJob } from "../../../coordination/locks/api/single-job.ts";
import { Reloads } from "./reloads.ts";
import { DevServer } from "./test/dev-server.ts";

interface Setting {
  readonly cluster: VirtualCluster;
  /** The node of the development server. */
  readonly node: HearsayNode;
  readonly peer: HearsayNode;
  /** Loads a version of the application, and lets the cluster settle. */
  readonly load: <T = void>(source: string, file?: string) => Promise<T>;
  /** Lets the cluster settle, and returns what the application has logged since the last call. */
  readonly logged: () => Promise<unknown[]>;
  readonly warnings: unknown[][];
}

/** The timers of reloads are fake. Those of the nodes are virtual. */
async function develop(transcript: (setting: Setting) => Promise<void>): Promise<void> {
  const warnings: unknown[][] = [];
  vi.spyOn(process, "emitWarning").mockImplementation((...args) => void warnings.push(args));
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
  });
  const cluster = new VirtualCluster({ seed: 1 });
  const [node, peer] = (await cluster.form(["web", "peer"])) as [HearsayNode, HearsayNode];
  const reloads = new Reloads();
  const share = (): void => reloads.shared(node);
  const server = new DevServer({ node, share, defineMap, defineTopic, z });
  const load = async <T>(source: string, file = "app.js"): Promise<T> => {
    const exported = await server.load<T>(file, source);
    await cluster.sleep("10s");
    return exported;
  };
  const logged = async (): Promise<unknown[]> => {
    await cluster.sleep("5s");
    return server.logged.splice(0);
  };
  try {
    await server.load("node.js", "share();");
    await cluster.run(() => transcript({ cluster, node, peer, load, logged, warnings }));
  } finally {
    await cluster.close();
    server.close();
  }
}

/** A version of the module that registers nothing. */
const EMPTY = "share();";
/** How long a name stays reserved for the next version. */
const VACANT_MS = 2000;

function job(version: string, options = "{}"): string {
  return `
    return node.single("report", async ({ signal }) => {
      log("${version} runs");
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      await null;
      log("${version} ends");
      throw signal.reason;
    }, ${options});`;
}

test("the new code of a job runs when the old code has ended", () =>
  develop(async ({ load, logged, warnings }) => {
    const first = await load<SingleJob>(job("v1"));
    expect(await load(job("v2"))).toBe(first);
    vi.advanceTimersByTime(VACANT_MS);
    expect(await logged()).toEqual(["v1 runs", "v1 ends", "v2 runs"]);
    expect(warnings).toEqual([]);
  }));

test("a job that ignores its signal delays its new code by a second, with a warning", () =>
  develop(async ({ load, logged, warnings }) => {
    await load(`node.single("report", () => new Promise(() => {}));`);
    await load(job("v2"));
    vi.advanceTimersByTime(999);
    expect(await logged()).toEqual([]);
    vi.advanceTimersByTime(1);
    expect(await logged()).toEqual(["v2 runs"]);
    expect(warnings).toMatchObject([[expect.stringContaining("report"), { code: "ERR_TIMEOUT" }]]);
  }));

test("a job keeps its old options, with a warning", () =>
  develop(async ({ load, warnings }) => {
    await load(job("v1"));
    await load(job("v2", "{ rebalance: true }"));
    const message = expect.stringContaining(`{"rebalance":true}`);
    expect(warnings).toMatchObject([[message, { code: "ERR_OPTION" }]]);
  }));

test("a deleted job ends at once, and later moves to a member that still has it", () =>
  develop(async ({ peer, load, logged }) => {
    await load(job("v1"));
    const other = peer.single("report", ({ signal }) => {
      return new Promise((resolve) => signal.addEventListener("abort", resolve));
    });
    await load(EMPTY);
    expect(await logged()).toEqual(["v1 runs", "v1 ends"]);
    expect(other.isHere).toBe(false);
    vi.advanceTimersByTime(VACANT_MS);
    expect(await logged()).toEqual([]);
    expect(other.isHere).toBe(true);
  }));

test("a job that the program has stopped starts anew after a reload", () =>
  develop(async ({ load, logged }) => {
    await (await load<SingleJob>(job("v1"))).stop();
    await load(job("v2"));
    expect(await logged()).toEqual(["v1 runs", "v1 ends", "v2 runs"]);
  }));

test.each([
  `node.single("report", () => {});`,
  `node.handle("total", () => {});`,
  `node.channel("orders");`,
])("one evaluation cannot take a name twice: %s", (call) =>
  develop(async ({ load }) => {
    await load(call);
    await expect(load(call + call)).rejects.toMatchObject({ name: "HearsayError" });
  }),
);

test("a handler is replaced, may move to another module, and is removed with its code", () =>
  develop(async ({ peer, load }) => {
    const ask = (): Promise<unknown> => peer.requestTo("web", "version", null);
    await load(`node.handle("version", () => 1);`);
    await load(`node.handle("version", () => 2);`);
    expect(await ask()).toBe(2);
    await load(`node.handle("version", () => 3);`, "other.js");
    await load(EMPTY);
    expect(await ask()).toBe(3);
    await load(EMPTY, "other.js");
    await expect(ask()).rejects.toMatchObject({ code: "ERR_NO_HANDLER" });
  }));

test("an aggregate reads the new function", () =>
  develop(async ({ node, load }) => {
    type Aggregate = ReturnType<typeof node.aggregate>;
    await load(`node.aggregate("load", () => 1);`);
    const aggregate = await load<Aggregate>(`return node.aggregate("load", () => 2);`);
    await aggregate.next();
    expect(aggregate.max).toBe(2);
  }));

function channel(version: string): string {
  return `
    return node.channel("orders", {
      up: (member) => log("${version} up " + member),
      message: (value) => log("${version} " + value),
      down: (member) => log("${version} down " + member),
    });`;
}

test("a channel stays open, and its new listener learns of the members that are up", () =>
  develop(async ({ peer, load, logged }) => {
    const downs: string[] = [];
    const orders = peer.channel("orders", { down: (member) => void downs.push(member) });
    await load(channel("v1"));
    await load(channel("v2"));
    await orders.send("web", "tea");
    await orders.flush();
    expect(downs).toEqual([]);
    await orders.close();
    expect(await logged()).toEqual(["v1 up peer", "v2 up peer", "v2 tea", "v2 down peer"]);
    await load(channel("v3"));
    expect(await logged()).toEqual([]);
  }));

test("a new listener that throws when it learns of a member causes a warning", () =>
  develop(async ({ peer, load, warnings }) => {
    peer.channel("orders");
    await load(channel("v1"));
    await load(`node.channel("orders", { up(member) { throw new Error("no " + member); } });`);
    expect(warnings).toEqual([
      [
        "the listener of channel orders threw: no peer",
        { type: "HearsayWarning", code: "ERR_HANDLER" },
      ],
    ]);
  }));

test("a deleted channel calls its listener no more, and closes later", () =>
  develop(async ({ cluster, peer, load, logged }) => {
    const orders = peer.channel("orders");
    await load(channel("v1"));
    await load(EMPTY);
    await orders.send("web", "tea");
    expect(await logged()).toEqual(["v1 up peer"]);
    expect(orders.members()).toEqual(["web"]);
    vi.advanceTimersByTime(VACANT_MS);
    await cluster.until(() => orders.members().length === 0);
  }));

test("a channel that the program has closed opens anew after a reload", () =>
  develop(async ({ peer, load }) => {
    const orders = peer.channel("orders");
    await (await load<ReliableChannel<unknown>>(channel("v1"))).close();
    await load(channel("v2"));
    expect(orders.members()).toEqual(["web"]);
  }));

function subscriber(version: string): string {
  return `node.topic("news").subscribe(({ value }) => log("${version} " + value));`;
}

test("a reload ends the subscribers, iterators and presence of its own module only", () =>
  develop(async ({ peer, load, logged }) => {
    const version = (name: string): string => `
      ${subscriber(name)}
      node.presence("lobby").track("${name}", {});
      (async () => {
        for await (const _ of node.topic("other").messages());
        log("${name} ends its loop");
      })();`;
    const lobby = peer.presence("lobby");
    await load(subscriber("unedited"), "other.js");
    await load(version("v1"));
    await load(version("v2"));
    await peer.topic("news").publish("hello");
    expect(await logged()).toEqual(["v1 ends its loop", "unedited hello", "v2 hello"]);
    expect(lobby.list().map(({ key }) => key)).toEqual(["v2"]);
  }));

test("a module that may cache its subscriber keeps it until it subscribes again", () =>
  develop(async ({ peer, load, logged }) => {
    const cached = (version: string, isCached: boolean): string => {
      return `share(); if (globalThis && !${isCached}) ${subscriber(version)}`;
    };
    await load(cached("v1", false));
    await load(cached("v2", true));
    await peer.topic("news").publish("first");
    expect(await logged()).toEqual(["v1 first"]);
    await load(cached("v3", false));
    await peer.topic("news").publish("second");
    expect(await logged()).toEqual(["v3 second"]);
  }));

test.each([
  ["an object", "schema"],
  // As in ArkType.
  ["a function", `Object.assign(() => {}, { "~standard": schema["~standard"] })`],
])("a map and a topic use their new schema, which is %s", (_, made) =>
  develop(async ({ load }) => {
    const version = (type: string): string => `
      const schema = z.${type}();
      const map = node.map(defineMap("flags", ${made}));
      const topic = node.topic(defineTopic("news", ${made}));
      return [(value) => map.set("key", value), (value) => topic.publish(value)];`;
    await load(version("number"));
    for (const write of await load<((value: unknown) => Promise<unknown>)[]>(version("string"))) {
      await write("text");
      await expect(async () => write(1)).rejects.toMatchObject({ code: "ERR_INVALID" });
    }
  }),
);

test("a map merges with its new function", () =>
  develop(async ({ cluster, node, peer, load }) => {
    const version = (pick: string): string => `
      node.map("bids", { conflict: "observed-remove", merge: (all) => Math.${pick}(...all) });`;
    await load(version("min"));
    const [here, there] = [node, peer].map((one) => {
      return one.map<number>("bids", { conflict: "observed-remove" });
    });
    await Promise.all([here?.set("lamp", 1), there?.set("lamp", 2)]);
    await cluster.until(() => here?.all("lamp").length === 2);
    expect(here?.get("lamp")).toBe(1);
    await load(version("max"));
    expect(here?.get("lamp")).toBe(2);
  }));
