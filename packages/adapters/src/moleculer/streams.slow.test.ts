/** Streams between two brokers, whose reader is slower than their source. */
import { once } from "node:events";
import { Readable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { HearsayNode } from "hearsay";
import { Serializers, ServiceBroker } from "moleculer";
import type { Context } from "moleculer";
import { afterAll, beforeAll, expect, test } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import { createTransporter } from "../entry/moleculer.ts";
import { startOnLoopback } from "../test/cluster.ts";

const MIB = 1 << 20;
const CHUNK = Buffer.alloc(64 << 10, 1);

const nodes: HearsayNode[] = [];
/** Bytes of the current test's stream. */
const counts = { made: 0, read: 0, mostAhead: 0 };

function source(bytes: number): Readable {
  Object.assign(counts, { made: 0, read: 0, mostAhead: 0 });
  return new Readable({
    read() {
      if (counts.made >= bytes) return void this.push(null);
      counts.made += CHUNK.length;
      counts.mostAhead = Math.max(counts.mostAhead, counts.made - counts.read);
      this.push(CHUNK);
    },
  });
}

/** Between two reads it makes a call to the sender, which must not wait behind the stream. */
async function readSlowly(stream: Readable, call: () => Promise<unknown>): Promise<number> {
  let size = 0;
  for await (const chunk of stream) {
    size += (chunk as Buffer).length;
    counts.read = size;
    for (let i = 0; i < 2; i++) await call();
  }
  return size;
}

/** moleculer's JSON writes each byte as a number, which would take most of the test's time. */
class BytesBeside extends Serializers.Base {
  override serialize(payload: Record<string, unknown>): Buffer {
    const field = ["params", "data"].find((name) => Buffer.isBuffer(payload[name]));
    const rest = field === undefined ? payload : { ...payload, [field]: null, field };
    const bytes = field === undefined ? [] : [payload[field] as Buffer];
    return Buffer.concat([Buffer.from(`${JSON.stringify(rest)}\n`), ...bytes]);
  }

  override deserialize(bytes: Buffer): object {
    const end = bytes.indexOf("\n");
    const payload = JSON.parse(bytes.toString("utf8", 0, end)) as { field?: string };
    const { field } = payload;
    return field === undefined ? payload : { ...payload, [field]: bytes.subarray(end + 1) };
  }
}

async function start(nodeID: string): Promise<ServiceBroker> {
  const transporter = createTransporter(await startOnLoopback(nodeID, nodes));
  const serializer = new BytesBeside();
  const broker = new ServiceBroker({ nodeID, transporter, serializer, logger: false });
  broker.createService({
    name: nodeID,
    actions: {
      ping: () => true,
      upload: (ctx: Context) => readSlowly(ctx.stream as Readable, () => ctx.call("one.ping")),
      download: ({ params }: Context<{ bytes: number }>) => source(params.bytes),
      async refuse(ctx: Context) {
        // Meanwhile the source has begun to wait.
        for (let i = 0; i < 20; i++) await ctx.call("one.ping");
        throw new Error("no");
      },
      ignore: () => new Promise(() => {}),
    },
  });
  await broker.start();
  return broker;
}

let one: ServiceBroker;
let two: ServiceBroker;

beforeAll(async () => {
  one = await start("one");
  two = await start("two");
  await Promise.all([one.waitForServices("two", 0, 10), two.waitForServices("one", 0, 10)]);
});

afterAll(async () => {
  await Promise.all([one.stop(), two.stop()]);
  await Promise.all(nodes.map((node) => node.stop()));
});

test("a large stream reaches a slow action, and its source is never 3 MiB ahead", async () => {
  const bytes = sized(6, 1024) * MIB;
  expect(await one.call("two.upload", {}, { stream: source(bytes) })).toBe(bytes);
  expect(counts.mostAhead).toBeLessThan(3 * MIB);
});

test("a large answer reaches a slow caller, and its source is never 3 MiB ahead", async () => {
  const bytes = sized(6, 1024) * MIB;
  const stream = await one.call<Readable, object>("two.download", { bytes });
  expect(await readSlowly(stream, () => one.call("two.ping"))).toBe(bytes);
  expect(counts.mostAhead).toBeLessThan(3 * MIB);
});

test("a stream of one large chunk arrives, at night one beyond the backlog of a channel", async () => {
  const bytes = sized(3, 72) * MIB;
  const stream = Readable.from([Buffer.alloc(bytes)], { objectMode: false });
  expect(await one.call("two.upload", {}, { stream })).toBe(bytes);
});

test("the source of an action that fails is read to its end, and the receiver keeps nothing of it", async () => {
  const stream = source(4 * MIB);
  const ended = once(stream, "end");
  await expect(one.call("two.refuse", {}, { stream })).rejects.toThrow("no");
  await ended;
  const { pendingReqStreams } = two.transit as unknown as { pendingReqStreams: Set<unknown> };
  await expect.poll(() => pendingReqStreams.size).toBe(0);
});

test("a stream that is not read stops its source and no call, and fails when its receiver ends", async () => {
  const stream = source(64 * MIB);
  const failed = one.call("two.ignore", {}, { stream }).catch((error: unknown) => error);
  for (let i = 0; i < 100; i++) {
    expect(await one.call("two.ping")).toBe(true);
    await nextTurn();
  }
  await nodes[1]?.close();
  expect(await failed).toMatchObject({ type: "REQUEST_REJECTED" });
  expect(counts.made).toBeLessThan(3 * MIB);
});
