import { describe, expect, test } from "vitest";
import { bytes, channelMessage, encodeUtf8, text } from "../../../hearsay/src/core/codec/index.ts";
import { channel, NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, ExchangeId, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import { around, way } from "../network/place.ts";
import { VirtualCluster, VirtualDatabase } from "../programs/index.ts";
import type { Program, VirtualClusterOptions } from "../programs/index.ts";
import type { TimelineFilter } from "./timeline-filter.ts";

const SECRET = "a secret that is long enough for a cluster";

interface Hello {
  readonly type: "hello";
  readonly word: string;
  readonly padding: Uint8Array | undefined;
}
interface Greet {
  readonly type: "greet";
  readonly to: string;
  readonly word: string;
  readonly onStream?: boolean;
}

const LETTER = channel("q");
const HELLO = channelMessage<Hello>(LETTER, 1, "hello", { word: text(64), padding: bytes(64) });

function greeter(): Tenant<Hello, Greet> {
  let exchanges = 0;
  return {
    name: "greeter",
    wire: { channel: LETTER, messages: [HELLO] },
    deadline: NEVER,
    handle(input, _now, _rng, effects) {
      if (input.type === "message") effects.notify({ type: "greeted", word: input.message.word });
      if (input.type !== "command") return;
      const { to, word, onStream } = input.command;
      if (onStream !== true) {
        return effects.sendTo(to as Address, { type: "hello", word, padding: undefined }, "alone");
      }
      const exchange = ++exchanges as ExchangeId;
      effects.dial(exchange, to as Address);
      effects.write(exchange, encodeUtf8(word));
    },
  };
}

const tenants = (): Tenant[] => [greeter() as Tenant];

const store: Program = (node, platform) => {
  node.handle("put", (value: unknown) => {
    platform.note(`stored ${JSON.stringify(value)}`);
    return "done";
  });
  node.topic("room").subscribe(() => {});
};

/** Runs a test on two encrypted nodes, `a` and `b`. */
async function withPair(
  run: (cluster: VirtualCluster, greet: (word: string) => Promise<void>) => Promise<unknown>,
  options: VirtualClusterOptions = { trace: true },
): Promise<VirtualCluster> {
  const cluster = new VirtualCluster({ seed: 3, ...options });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { secret: SECRET, tenants }, store);
    const to = b.address;
    await run(cluster, (word) => {
      a.command("greeter", { type: "greet", to, word } as Greet);
      return cluster.sleep(10);
    });
  });
  return cluster;
}

function entries(cluster: VirtualCluster, filter: TimelineFilter, ...others: TimelineFilter[]) {
  return cluster.timeline.filter(filter, ...others).entries;
}

describe("messages", () => {
  test.each(["createNode", "createGossip"])(
    "a timeline has the encrypted messages and the events of a program's protocol on %s",
    async (kind) => {
      const cluster = new VirtualCluster({ seed: 1, trace: true });
      await cluster.run(async () => {
        const [a, b] = ["a", "b"].map((name) => {
          const options = { name, seeds: ["a"], secret: SECRET, tenants };
          return kind === "createNode"
            ? cluster.createNode(options)
            : cluster.createGossip(options);
        });
        await a!.start();
        await b!.start();
        await cluster.sleep("2s");
        for (const onStream of [false, true]) {
          const command: Greet = { type: "greet", to: b!.address!, word: "hi", onStream };
          (a as { command(name: string, command: Greet): void }).command("greeter", command);
        }
        await cluster.sleep(100);
      });
      const arrived = { kind: "message", node: "a", to: "b", arrivedAt: expect.any(Number) };
      expect(entries(cluster, { protocol: "greeter" })).toMatchObject([
        { ...arrived, type: "hello", fields: { word: "hi" } },
        { ...arrived, type: "bytes", fields: { bytes: encodeUtf8("hi") } },
        { kind: "event", node: "b", type: "greeted", fields: { word: "hi" } },
      ]);
    },
  );

  test("requests, their answers and topic messages have their names and values", async () => {
    const cluster = await withPair(async (pair) => {
      await pair.node("a").requestTo("b", "put", { key: "k1" });
      await pair.node("a").requestTo("b", "put", { key: "k2" });
      await pair.node("a").topic("room").publish("hello");
      await pair.sleep("1s");
    });
    const about = cluster.timeline.filter({ kind: ["message", "note"], text: "k1" });
    expect(String(about).replaceAll(/ *\d+ms/gu, "")).toBe(
      [
        '  a       → b requests request "put" id=1 value={key:"k1"}  (arrived)\n',
        '  b       note: stored {"key":"k1"}\n',
        '  b       → a requests answer "put" id=1 value="done" request={key:"k1"}  (arrived)\n',
      ].join(""),
    );
    expect(entries(cluster, { kind: "message", name: "room", text: "hello" })).toMatchObject([
      { node: "a", to: "b", fields: { payloads: [encodeUtf8('"hello"')] } },
    ]);
  });

  test("member lists, watches and direct messages on streams are decoded", async () => {
    const cluster = await withPair(async (pair) => {
      const a = pair.node("a");
      await a.send("b", new Uint8Array(5000), { reliable: true });
      await pair.restart("b");
      await pair.sleep("20s");
    });
    const types = new Set(entries(cluster, { kind: "message" }).map(({ type }) => type));
    expect([...types]).toEqual(expect.arrayContaining(["pushPull", "direct", "watchRequest"]));
    expect(types).not.toContain("bytes");
  });

  test("without faults, every message arrives and has one entry", async () => {
    const cluster = await withPair(async (pair) => {
      await pair.node("a").map("m").set("k", 1);
      await pair.node("b").map("m").ready();
      await pair.sleep("40s");
    });
    const messages = entries(cluster, { kind: "message", until: "39s" });
    expect(messages.length).toBeGreaterThan(100);
    const wrong = messages.filter(({ at, arrivedAt = at }) => arrivedAt === at);
    expect(wrong.map((entry) => entry.text)).toEqual([]);
  });

  test.each<[string, (cluster: VirtualCluster) => unknown]>([
    ["partition", (cluster) => cluster.partition(["a"], ["b"])],
    ["packet loss", (cluster) => cluster.links.setLoss(1)],
    ["firewall", (cluster) => cluster.links.block("udp")],
    ["MTU", (cluster) => cluster.links.setMtu(8)],
    ["b is down", (cluster) => cluster.kill("b")],
    ["b refused it (undecryptable)", (cluster) => cluster.links.setCorruption(1)],
  ])("a lost datagram says why: %s", async (lost, fault) => {
    const cluster = await withPair(async (pair, greet) => {
      await fault(pair);
      await greet("same");
      pair.calm();
      if (lost === "b is down") await pair.restart("b");
      await greet("same");
    });
    expect(entries(cluster, { type: "hello" })).toMatchObject([
      { lost, arrivedAt: undefined },
      { lost: undefined, arrivedAt: expect.any(Number) },
    ]);
  });

  test("a request is delayed by a short partition, and lost in a long partition", async () => {
    const cluster = await withPair(async (pair) => {
      for (const time of ["500ms", "60s"]) {
        await pair.node("a").requestTo("b", "put", 0);
        pair.partition(["a"], ["b"]);
        const request = pair.node("a").requestTo("b", "put", time).catch(String);
        await pair.sleep(time);
        pair.repair();
        await request;
      }
    });
    const [short, long] = entries(cluster, { type: "request", text: /value="/u });
    expect(short).toMatchObject({ delayedBy: "partition", lost: undefined });
    expect(short!.arrivedAt! - short!.at).toBeGreaterThanOrEqual(500);
    expect(long!.text).toMatch(/LOST: partition, then the session ended/u);
    expect(entries(cluster, { type: "request", since: short!.at + 400 })[0]).toEqual(short);
  });

  test("a message that waits for a paused process is lost when the process is killed", async () => {
    const cluster = await withPair(async (pair, greet) => {
      pair.pause("b");
      await greet("late");
      await pair.kill("b");
    });
    expect(entries(cluster, { type: "hello" })[0]?.lost).toBe("b is paused, then b was killed");
  });
});

test("a trace never changes a run", async () => {
  const run = async (trace: VirtualClusterOptions["trace"] & {}): Promise<string> => {
    const cluster = await withPair(
      async (pair, greet) => {
        pair.links.setLatency([1, 40]);
        pair.links.setLoss(0.2);
        pair.links.setDuplication(0.2);
        pair.links.setCorruption(0.1);
        await pair.node("a").map("m").set("k", pair.random());
        await pair.node("b").topic("room").publish(1);
        await greet("hi");
        pair.partition(["a"], ["b"]);
        await pair.sleep("20s");
        pair.repair();
        await pair.restart("b");
        await pair.node("b").map("m").ready();
        await pair.sleep("20s");
      },
      { trace },
    );
    return `${cluster.fingerprint} ${cluster.random()} ${cluster.now()}`;
  };
  const plain = await run(false);
  expect([await run(true), await run({ maxBytes: 1 })]).toEqual([plain, plain]);
});

test("without a trace, a timeline has every fault, the notes and the membership events", async () => {
  const cluster = await withPair(async (pair) => {
    pair.note("begin");
    pair.links.setLoss(0.5, way(["a"], ["b"]));
    pair.links.clog(around("b"), 5);
    pair.pause("a", 10);
    pair.drift("b", 0.01);
    pair.disk("b").isFull = true;
    const database = new VirtualDatabase(pair);
    database.isDown = true;
    database.cutOff.add("a");
    await pair.sleep(20);
    pair.calm();
    await pair.kill("b");
    await pair.sleep("20s");
  }, {});
  const words = (filter: TimelineFilter) =>
    entries(cluster, filter).map((one) => one.text.slice(19));
  expect(words({ kind: ["fault", "note"] })).toEqual([
    "note: begin",
    "setLoss 0.5 a -> b",
    "clog around b",
    "pause a",
    "drift b 0.01",
    "disk b isFull=true",
    "database isDown=true",
    "database cutOff=[a]",
    "unclog around b",
    "resume a",
    "calm",
    "disk b isFull=false",
    "kill b",
  ]);
  expect(words({ type: ["setLoss", "pause", "resume", "calm", "kill"], node: "a" })).toEqual([
    "setLoss 0.5 a -> b",
    "pause a",
    "resume a",
    "calm",
  ]);
  expect(entries(cluster, { type: "fail" })).toMatchObject([
    { node: "a", fields: { member: { name: "b" } } },
  ]);
  expect(cluster.story).toBe(String(cluster.timeline));
  expect(cluster.timeline.last(2).entries).toEqual(cluster.timeline.entries.slice(-2));
});

test("the limit drops the oldest messages, keeps the faults, and truncates large values", async () => {
  const cluster = await withPair(
    async (pair) => {
      pair.links.setLatency(2);
      await pair.sleep("60s");
      await pair.node("a").requestTo("b", "put", { large: "x".repeat(50_000) });
    },
    { trace: { maxBytes: 20_000 } },
  );
  const messages = entries(cluster, { kind: "message" });
  expect(messages.length).toBeLessThan(50);
  expect(messages[0]!.at).toBeGreaterThan(40_000);
  expect(entries(cluster, { name: "put", type: "request" })[0]!.text.length).toBeLessThan(1200);
  expect(entries(cluster, { kind: "fault" })).toHaveLength(1);
  expect(String(cluster.timeline)).toMatch(/^\(\d+ old entries were dropped/u);
});

test("a wrong filter or option gets an error with a code and a remedy", async () => {
  const { timeline } = await withPair(async () => {});
  const cases: [unknown, RegExp][] = [
    [{ node: "c" }, /node: expected one of a, b, got "c"/u],
    [{ nodes: "a" }, /node/u],
    [{ kind: "request" }, /one of fault, message/u],
    [{ protocol: "greter" }, /one of .*greeter/u],
    [{ type: 1 }, /a string or a list/u],
    [{ text: 1 }, /regular expression/u],
    [{ since: "soon" }, /"30s"/u],
    [{ since: 5, until: 1 }, /from 5 ms on/u],
    ["a", /an object such as/u],
  ];
  const error = (code: string, message: RegExp): Error =>
    expect.objectContaining({ code, message: expect.stringMatching(message) });
  for (const [filter, message] of cases) {
    expect(() => timeline.filter(filter as TimelineFilter)).toThrow(error("ERR_OPTION", message));
  }
  expect(() => timeline.last(0)).toThrow(error("ERR_OPTION", /count/u));
  expect(() => new VirtualCluster({ trace: { maxBytes: 0 } })).toThrow(
    error("ERR_OPTION", /maxBytes/u),
  );
  const untraced = new VirtualCluster().timeline;
  expect(() => untraced.filter({ kind: "message" })).toThrow(error("ERR_STATE", /trace: true/u));
  expect(() => untraced.filter({ type: "request" })).toThrow(error("ERR_STATE", /trace: true/u));
});
