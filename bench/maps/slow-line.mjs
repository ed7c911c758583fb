/**
 * Measures the first copy of a map and a full topic on a real slow line, compared with plain TCP.
 *
 *     npm run build
 *     node bench/maps/slow-line.mjs [--kbit 512] [--queue 400] [--bytes 1500000] [--rounds 1]
 *
 *     near: four nodes ══ one queue in each direction ══ far: one node
 *
 * Every case has two processes, each in a new network namespace, and a veth pair that `tc tbf`
 * shapes. The cases of a round run at the same time, because they wait for their lines and need
 * little CPU time. The data is random, in values of 4,000 bytes, and the nodes encrypt it.
 *
 * A first copy lasts from the creation of the far node until `map.ready()`. A topic lasts from the
 * first awaited `publish()` until the far subscriber has every message. The bytes are what the
 * kernel has sent towards the far node until five seconds later, with all headers and
 * retransmissions. A death is a `fail` event of `createNode`.
 *
 * The benchmark needs Linux with `unshare`, `ip` and `tc`, and root.
 * @module
 */
import { execFileSync } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { createNode } from "hearsay";
import { createGossip } from "hearsay/gossip";
import { askAll, Child, isChild, milliseconds, option, serve, sum } from "../harness/children.mjs";
import { printMachine, spread, table } from "../harness/measure.mjs";

const [NEAR, FAR] = ["10.9.0.1", "10.9.0.2"];
const PORT = 7100;
const VALUE_BYTES = 4000;
const CREATE = { createNode, createGossip };
/** Repeated data can still be queued when the last new data arrives. */
const AFTERMATH_MS = 5000;
/** A case fails after this many times what the line needs. */
const PATIENCE = 6;

/** For each case, what happens before the clock starts, and what is timed. */
const CASES = [
  [
    "plain TCP",
    {
      prepare: (near, _, { bytes }) => near.ask({ type: "listen", bytes }),
      run: (_, far) => far.ask({ type: "download" }),
    },
  ],
  ...Object.keys(CREATE).flatMap((kind) => [
    [`first copy, ${kind}`, firstCopy(kind)],
    [`topic, ${kind}`, fullTopic(kind)],
  ]),
];

function firstCopy(kind) {
  return {
    async prepare(near, _, { count, secret }) {
      await near.ask({ type: "start", kind, secret, host: NEAR, size: 4 });
      await near.ask({ type: "fill", count });
    },
    async run(_, far, { count, secret }) {
      await far.ask({ type: "start", kind, secret, host: FAR, size: 1 });
      const { size } = await far.ask({ type: "load" });
      if (size !== count) throw new Error(`the map is ready with ${size} of ${count} keys`);
    },
  };
}

function fullTopic(kind) {
  return {
    async prepare(near, far, { secret }) {
      await near.ask({ type: "start", kind, secret, host: NEAR, size: 4 });
      await far.ask({ type: "start", kind, secret, host: FAR, size: 1 });
      await askAll([near, far], { type: "subscribe" });
      await near.ask({ type: "warmUp" });
    },
    run: (near, far, { count }) =>
      Promise.all([far.ask({ type: "receive", count }), near.ask({ type: "publish", count })]),
  };
}

async function lead(args) {
  const defaults = { kbit: 512, queue: 400, bytes: 1_500_000, rounds: 1 };
  const [kbit, queueMs, bytes, rounds] = Object.entries(defaults).map(([name, value]) =>
    Number(option(args, name, value)),
  );
  const setup = {
    kbit,
    queueMs,
    bytes,
    count: Math.ceil(bytes / VALUE_BYTES),
    secret: randomUUID(),
  };
  printMachine();
  const results = [];
  for (let round = 0; round < rounds; round++) {
    results.push(await Promise.all(CASES.map(([, steps]) => measure(steps, setup))));
  }
  const rows = CASES.map(([name], i) => {
    const figures = (figure) => spread(results.map((round) => figure(round[i], round[0])));
    return [
      name,
      results.every((round) => round[i].isComplete) ? figures(({ ms }) => ms / 1000) : "unfinished",
      figures(({ ms }, tcp) => ms / tcp.ms),
      figures(({ sent }) => sent / 1e6),
      figures(({ sent }, tcp) => sent / tcp.sent),
      `${sum(
        results.map((round) => round[i]),
        "deaths",
      )}`,
    ];
  });
  table(
    [`${bytes} bytes at ${kbit} kbit/s`, "seconds", "ratio", "MB on the line", "ratio", "deaths"],
    rows,
  );
}

async function measure({ prepare, run }, setup) {
  const { kbit, queueMs, bytes } = setup;
  const sides = [NEAR, FAR].map(
    () => new Child(fileURLToPath(import.meta.url), { hasOwnNetwork: true }),
  );
  const [near, far] = sides;
  try {
    await near.ask({ type: "link", ...(await far.ask({ type: "pid" })) });
    await near.ask({ type: "shape", host: NEAR, kbit, queueMs });
    await far.ask({ type: "shape", host: FAR, kbit, queueMs });
    await prepare(near, far, setup);
    const [before, fromMs] = [await near.ask({ type: "sent" }), milliseconds()];
    const isComplete = await Promise.race([
      run(near, far, setup).then(() => true),
      sleep((PATIENCE * 8 * bytes) / kbit, false, { ref: false }),
    ]);
    const ms = milliseconds() - fromMs;
    await sleep(AFTERMATH_MS);
    const counts = await askAll(sides, { type: "sent" });
    return { isComplete, ms, sent: counts[0].sent - before.sent, deaths: sum(counts, "deaths") };
  } finally {
    for (const side of sides) side.end("SIGKILL");
  }
}

const command = (line) => {
  const [program, ...args] = line.split(" ");
  return execFileSync(program, args, { encoding: "utf8" });
};
const randomValue = () => randomBytes((VALUE_BYTES * 3) / 4).toString("base64");

async function until(condition) {
  while (!condition()) await sleep(20);
}

function follow() {
  const nodes = [];
  let [deaths, received] = [0, 0];
  serve({
    pid: () => ({ pid: process.pid }),
    link: ({ pid }) => void command(`ip link add line type veth peer name line netns ${pid}`),
    shape({ host, kbit, queueMs }) {
      command(`ip address add ${host}/24 dev line`);
      for (const device of ["lo", "line"]) command(`ip link set ${device} up`);
      command(`tc qdisc add dev line root tbf rate ${kbit}kbit burst 4kb latency ${queueMs}ms`);
    },
    sent: () => ({ sent: JSON.parse(command("tc -s -j qdisc show dev line"))[0].bytes, deaths }),
    async listen({ bytes }) {
      await once(
        createServer((socket) => socket.end(randomBytes(bytes))).listen(PORT, NEAR),
        "listening",
      );
    },
    download: async () => void (await once(connect(PORT, NEAR).resume(), "end")),
    async start({ kind, secret, host, size }) {
      for (let i = 0; i < size; i++) {
        const node = CREATE[kind]({
          bind: `${host}:${PORT + i}`,
          name: `${host}-${i}`,
          seeds: [`${NEAR}:${PORT}`],
          secret,
        });
        node.on("trouble", ({ error }) => console.error(`${kind} ${node.name}: ${error.message}`));
        if (kind === "createNode") node.on("fail", () => deaths++);
        nodes.push(node);
        await node.start();
      }
    },
    async fill({ count }) {
      const maps = nodes.map((node) => node.map("catalogue"));
      await Promise.all(maps.map((map) => map.ready()));
      for (let i = 0; i < count; i++) await maps[0].set(`item ${i}`, randomValue());
      await until(() => maps.every(({ size }) => size === count));
      await sleep(AFTERMATH_MS);
    },
    async load() {
      const map = nodes[0].map("catalogue");
      await map.ready();
      return { size: map.size };
    },
    async subscribe() {
      const topics = nodes.map((node) => node.topic("news"));
      for (const topic of topics)
        topic.subscribe(({ value }) => void (received += value === "" ? 0 : 1));
      await Promise.all(topics.map((topic) => topic.ready()));
    },
    /** A gossip node floods its first messages, until the tree has formed. */
    async warmUp() {
      for (let i = 0; i < 8; i++) {
        await nodes[0].topic("news").publish("");
        await sleep(1000);
      }
    },
    async publish({ count }) {
      for (let i = 0; i < count; i++) await nodes[0].topic("news").publish(randomValue());
    },
    receive: ({ count }) => until(() => received === count),
  });
}

if (isChild()) follow();
else await lead(process.argv.slice(2));
