/**
 * How long the first messages of a topic take, with each node in a process of its own.
 *
 *     npm run build && node bench/topics-first.mjs [--rounds 5]
 *
 * A seed, a publisher and a subscriber join at about the same time, and the publisher sends a message as soon as it has started.
 * It then publishes every 5 ms, while the subscriber restarts under its name on a new port. The figure for a restart is the worst
 * latency of the messages that were published in the second after the subscriber's `start()` had resolved. That is before it has
 * joined, so the second column counts only messages that were published after both nodes had joined.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { askAll, Child, isChild, milliseconds, option, serve } from "./children.mjs";
import { printMachine, spread, table } from "./measure.mjs";

const GAP_MS = 5;
const WATCHED_MS = 1000;

async function lead(args) {
  const rounds = Number(option(args, "rounds", 5));
  printMachine();
  const runs = [];
  for (let i = 0; i < rounds; i++) runs.push(await round());
  const figure = (name, from) => spread(runs.map((run) => run[name][from]));
  const rows = Object.keys(runs[0]).map((name) => {
    return [name, figure(name, "started"), figure(name, "joined")];
  });
  table(["worst latency, ms", "after start()", "after the join"], rows);
}

async function round() {
  const children = Array.from({ length: 5 }, () => new Child(fileURLToPath(import.meta.url)));
  const [seed, publisher, first, second, third] = children;
  try {
    await askAll(children, { type: "load" });
    const { address } = await seed.ask({ type: "start", name: "seed", seeds: [] });
    const subscriber = { type: "start", name: "subscriber", seeds: [address], subscribes: true };
    const worstOf = async (child) => {
      await sleep(2 * WATCHED_MS);
      return child.ask({ type: "worst" });
    };
    await first.ask(subscriber);
    await publisher.ask({ type: "start", name: "publisher", seeds: [address], publishes: true });
    const figures = { "first message": await worstOf(first) };
    await first.ask({ type: "close" });
    await second.ask(subscriber);
    figures["after close()"] = await worstOf(second);
    second.end("SIGKILL");
    await third.ask(subscriber);
    figures["after SIGKILL"] = await worstOf(third);
    return figures;
  } finally {
    for (const child of children) child.end("SIGKILL");
  }
}

const worst = (all) => (all.length === 0 ? Infinity : Math.max(...all));

function follow() {
  let node;
  const latencies = { started: [], joined: [] };
  serve({
    load: async () => void (await import("hearsay")),
    async start({ name, seeds, subscribes, publishes }) {
      const { createNode } = await import("hearsay");
      node = createNode({ name, bind: "127.0.0.1:0", seeds });
      await node.start();
      const startedAt = milliseconds();
      let joinedAt = Infinity;
      node.once("join", () => (joinedAt = milliseconds()));
      const publish = () => node.topic("bench").publish([milliseconds(), joinedAt < Infinity]);
      if (publishes) {
        setInterval(publish, GAP_MS);
        await publish();
      } else if (subscribes) {
        node.topic("bench").subscribe(({ value: [sentAt, hasJoined] }) => {
          if (sentAt < startedAt || sentAt > startedAt + WATCHED_MS) return;
          const ms = milliseconds() - sentAt;
          latencies.started.push(ms);
          if (hasJoined && sentAt >= joinedAt) latencies.joined.push(ms);
        });
      }
      return { address: node.address };
    },
    close: () => node.close(),
    worst: () => ({ started: worst(latencies.started), joined: worst(latencies.joined) }),
  });
}

if (isChild()) follow();
else await lead(process.argv.slice(2));
