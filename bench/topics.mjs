/**
 * What a topic costs on real sockets: a cluster of the preset `lan` on 127.0.0.1.
 *
 *     npm run build && node bench/topics.mjs [nodes=100] [rate=500] [seconds=10] [--processes 2] [--delivery tree]
 *         [--overlay randomLinks] [--bytes 1024] [--rounds 1]
 *
 * The nodes are spread over processes, since one core is not enough for a hundred of them. They join the first, and all open the
 * topic. Then
 *
 * - first: as soon as all know each other, some nodes publish a message each, at the same moment;
 * - together: after five seconds of rest they do the same 30 times, 100 ms apart;
 * - singles: one node publishes 30 messages, 100 ms apart;
 * - stream: `rate` messages a second for `seconds`. A burst waits until the links have taken the one before.
 *
 * Copies are payloads that came, duplicates too, for each that was delivered. CPU is user and system time of all processes,
 * for each delivery.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { bytesEncoding, createNode } from "hearsay";
import { askAll, Child, isChild, option, serve } from "./children.mjs";
import { printMachine, table } from "./measure.mjs";
import { gather, Heard, publishAll } from "./publishing.mjs";

const TOPIC = "bench";
const SETTLE_MS = 5000;
/** Nodes that publish at the same moment, at most. */
const PUBLISHERS = 5;
const SINGLES = 30;
const SINGLE_GAP_MS = 100;

async function lead(args) {
  const processes = Number(option(args, "processes", 2));
  const rounds = Number(option(args, "rounds", 1));
  const plan = {
    delivery: option(args, "delivery", "tree"),
    overlay: option(args, "overlay", "randomLinks"),
  };
  const bytes = Number(option(args, "bytes", 1024));
  const [nodes = 100, rate = 500, seconds = 10] = args.map(Number);
  printMachine();
  const rows = [];
  for (let i = 0; i < rounds; i++) {
    rows.push(...(await round({ plan, bytes, nodes, rate, seconds, processes })));
  }
  const head = ["load", "published", "lost", "copies", "p50 ms", "p99 ms", "max ms", "CPU µs"];
  table(head, rows);
}

async function round({ nodes, rate, seconds, processes, bytes, plan }) {
  const file = fileURLToPath(import.meta.url);
  const children = Array.from({ length: processes }, () => new Child(file));
  try {
    let seed;
    for (const [i, child] of children.entries()) {
      const count = Math.floor(((i + 1) * nodes) / processes) - Math.floor((i * nodes) / processes);
      const { address } = await child.ask({ type: "start", count, seed, ...plan });
      seed ??= address;
    }
    await askAll(children, { type: "complete", nodes });
    const repeated = async () => {
      const counts = await askAll(children, { type: "repeated" });
      return counts.reduce((total, one) => total + one.repeated, 0);
    };
    const measure = async (name, count, gapMs, publishers = 1) => {
      await askAll(children, { type: "reset" });
      const before = await repeated();
      await children[0].ask({ type: "publish", count, gapMs, bytes, publishers });
      const published = count * publishers;
      const { heard, p50, p99, max, cpus } = await gather(children, published * nodes);
      const cpu = cpus.reduce((total, one) => total + one, 0);
      return [
        name,
        String(published),
        String(published * nodes - heard),
        (1 + ((await repeated()) - before) / heard).toFixed(3),
        p50.toFixed(1),
        p99.toFixed(1),
        max.toFixed(1),
        (cpu / heard).toFixed(1),
      ];
    };
    const together = Math.min(PUBLISHERS, Math.floor(nodes / processes));
    const first = await measure("first", 1, SINGLE_GAP_MS, together);
    await sleep(SETTLE_MS);
    return [
      first,
      await measure("together", SINGLES, SINGLE_GAP_MS, together),
      await measure("singles", SINGLES, SINGLE_GAP_MS),
      await measure(`${rate} a second`, rate * seconds, 1000 / rate),
    ];
  } finally {
    for (const child of children) child.end();
  }
}

/** A process of nodes, from inside. */
function follow() {
  const heard = new Heard();
  const nodes = [];
  serve({
    ...heard.answers,
    async start({ count, seed, delivery, overlay }) {
      for (let i = 0; i < count; i++) {
        const name = `n${process.pid}-${i}`;
        const seeds = seed === undefined && nodes.length === 0 ? [] : [seed ?? nodes[0].address];
        const node = createNode({ name, bind: "127.0.0.1:0", seeds, topics: { overlay } });
        await node.start();
        nodes.push(node);
        const topic = node.topic(TOPIC, { encoding: bytesEncoding, delivery });
        topic.subscribe(({ value }) => heard.hear(value));
      }
      return { address: nodes[0].address };
    },
    async complete({ nodes: wanted }) {
      while (!nodes.every((node) => node.members().length === wanted)) await sleep(10);
    },
    repeated() {
      const counts = nodes.map((node) => node.stats().drops.repeated ?? 0);
      return { repeated: counts.reduce((total, one) => total + one, 0) };
    },
    async publish({ publishers, ...load }) {
      const topics = nodes.slice(0, publishers).map((node) => node.topic(TOPIC));
      await Promise.all(
        topics.map((topic) => publishAll((payload) => topic.publish(payload), load)),
      );
    },
  });
}

if (isChild()) follow();
else await lead(process.argv.slice(2));
