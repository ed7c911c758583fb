/**
 * Tests two moleculer brokers: an event right after the start, an exception in a handler, and
 * streams in both directions to a slow reader.
 */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { createTransporter } from "@hearsay/adapters/moleculer";
import { createNode } from "hearsay";
import { ServiceBroker } from "moleculer";

const CHUNK = "x".repeat(64 << 10);
const CHUNKS = 48;
/** moleculer 0.15 passes a stream separately from the parameters. */
const isStreamBeside = !ServiceBroker.MOLECULER_VERSION.startsWith("0.14.");

let made = 0;
function source() {
  made = 0;
  return new Readable({
    objectMode: true,
    highWaterMark: 1,
    read() {
      this.push(made++ < CHUNKS ? CHUNK : null);
    },
  });
}

/** Makes many calls before it reads the stream. The calls must not be blocked by the stream. */
async function readLate(stream, call) {
  for (let i = 0; i < 2 * CHUNKS; i++) await call();
  assert.ok(made < CHUNKS, "the source waits for its reader");
  let count = 0;
  for await (const chunk of stream) count += Number(chunk === CHUNK);
  return count;
}

const node = createNode({ name: "a", bind: "127.0.0.1:0" });
await node.start();
const worker = new ServiceBroker({
  transporter: createTransporter(node),
  nodeID: "worker",
  logger: false,
});
const heard = [];
worker.createService({
  name: "worker",
  actions: {
    heard: () => heard,
    upload: (ctx) => readLate(ctx.stream ?? ctx.params, () => ctx.call("web.ping")),
    download: () => source(),
  },
  events: {
    news(ctx) {
      heard.push(ctx.params);
      throw new Error("a mistake of the application");
    },
  },
});
await worker.start();

// The transporter's own node must close with the broker, or this process never exits.
const transporter = createTransporter({ bind: "127.0.0.1:0", seeds: [node.address] });
const web = new ServiceBroker({ transporter, nodeID: "web", logger: false });
web.createService({ name: "web", actions: { ping: () => true } });
await web.start();
for (const i of [1, 2, 3]) await web.emit("news", i);
assert.deepEqual(await web.call("worker.heard"), [1, 2, 3]);

await worker.waitForServices("web", 0, 10);
const upload = isStreamBeside ? [{}, { stream: source() }] : [source()];
assert.equal(await web.call("worker.upload", ...upload), CHUNKS);
const download = await web.call("worker.download");
assert.equal(await readLate(download, () => web.call("worker.heard")), CHUNKS);

await Promise.all([web.stop(), worker.stop()]);
await node.close();
