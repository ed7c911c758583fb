/**
 * Measures the speed of the simulator in events per second, and the largest cluster that it can
 * run.
 *
 *     npm run build && node bench/toolkit/sim.mjs [rounds=3] [variant…]
 *
 * An event is one input to a machine: a packet, a part of a stream, or a timeout. The nodes run
 * SWIM with all of Lifeguard and the `lan` preset, with a latency of 1 to 10 ms and no packet loss.
 * The simulator keeps no events (`keepEvents: false`), and the nodes keep no histories
 * (`historyEntries: 0`).
 *
 * - objects, bytes, sealed: an idle cluster whose packets are passed as objects, are encoded, or
 *   are encoded and encrypted with AES-256-GCM. Every measurement runs in its own process, and the
 *   variants alternate. The result is the slice of a run that took the least CPU time, because only
 *   other work on the machine makes a slice slower.
 * - grow: nodes join, one node crashes, and all other nodes detect the crash. It runs once, with a
 *   heap of less than 8 GiB. The memory is the peak of the process, including garbage.
 * @module
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { fileURLToPath } from "node:url";
import {
  crc32,
  Keyring,
  nodeAead,
  NONCE_BYTES,
  PlainEnvelope,
  SealedEnvelope,
  StreamEnvelope,
} from "hearsay/internal";
import { Cluster } from "hearsay/sim";
import { printMachine, table, variantAsked } from "../harness/measure.mjs";

/** `wanted` is the goal in events per second. */
const VARIANTS = {
  "objects-100": { wire: "objects", nodes: 100, seconds: 8000, wanted: 2_000_000 },
  "objects-1000": { wire: "objects", nodes: 1000, seconds: 600, wanted: 1_000_000 },
  "bytes-100": { wire: "bytes", nodes: 100, seconds: 3000, wanted: 200_000 },
  "sealed-100": { wire: "sealed", nodes: 100, seconds: 1000, wanted: 50_000 },
  "grow-1000": { wire: "objects", nodes: 1000 },
  "grow-5000": { wire: "objects", nodes: 5000 },
};
const NETWORK = { latencyMs: [1, 10] };
/**
 * The number of nodes that start per second. Gossip can carry this many joins without overflowing a
 * queue of updates.
 */
const JOINED_AT_ONCE = 10;
/** A run is split into this many timed slices, and the fastest slice counts. */
const SLICES = 10;
/** The limit of the old generation. The rest of the process takes about 300 MiB. */
const HEAP_MIB = 7400;
/** This is longer than the gossip about the joins takes to die down. */
const SETTLE_MS = 60_000;

const asked = variantAsked();
if (asked === undefined) compare(...process.argv.slice(2));
else console.log(JSON.stringify(asked.startsWith("grow") ? grow(asked) : rest(asked)));

function compare(rounds = "3", ...named) {
  const names = named.length > 0 ? named : Object.keys(VARIANTS);
  printMachine();
  const atRest = names.filter((name) => !name.startsWith("grow"));
  const figures = new Map(atRest.map((name) => [name, []]));
  for (let round = 0; round < Number(rounds); round++) {
    for (const name of atRest) figures.get(name).push(run(name));
  }
  const rows = atRest.map((name) => {
    const rate = ({ events, ms }) => (1000 * events) / ms;
    const best = figures.get(name).toSorted((a, b) => rate(b) - rate(a))[0];
    const wanted = whole(VARIANTS[name].wanted);
    return [name, whole(rate(best)), wanted, whole(best.virtualMs / best.ms)];
  });
  if (rows.length > 0) table(["idle cluster", "events/s", "goal", "x real time"], rows);
  const grown = names
    .filter((name) => name.startsWith("grow"))
    .map((name) => {
      const { joined, died, events, ms, wallMs, rss } = run(name);
      return [
        name,
        inSeconds(joined),
        inSeconds(died),
        whole(events),
        inSeconds(ms),
        inSeconds(wallMs),
        `${whole(rss / 2 ** 20)} MiB`,
      ];
    });
  const head = [
    "growing",
    "all joined",
    "all know of the crash",
    "events",
    "CPU",
    "time",
    "memory",
  ];
  if (grown.length > 0) table(head, grown);
}

function run(name) {
  const args = [
    `--max-old-space-size=${HEAP_MIB}`,
    fileURLToPath(import.meta.url),
    "--variant",
    name,
  ];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: "utf8" }));
}

function rest(name) {
  const { wire, nodes, seconds: virtual } = VARIANTS[name];
  const cluster = form(wire, nodes);
  cluster.world.run(SETTLE_MS);
  // Take the best slice, because a busy machine slows some slices down. Measure CPU time, because
  // the process shares its core with other processes.
  let best = { events: 0, ms: Infinity };
  let { steps } = cluster.world;
  for (let slice = 0; slice < SLICES; slice++) {
    const began = cpuMs();
    cluster.world.run((virtual * 1000) / SLICES);
    const ms = cpuMs() - began;
    const events = cluster.world.steps - steps;
    if (events / ms > best.events / best.ms) best = { events, ms };
    ({ steps } = cluster.world);
  }
  return { ...best, virtualMs: (virtual * 1000) / SLICES };
}

function grow(name) {
  const { wire, nodes } = VARIANTS[name];
  const began = cpuMs();
  const beganAt = performance.now();
  const cluster = form(wire, nodes);
  const { world } = cluster;
  const joined = world.now;
  world.crash("n1");
  const crashed = world.now;
  // A suspected member does not count as alive either, so wait until the member is declared dead.
  waitFor(cluster, (membership) => membership.member("n1")?.state === "dead");
  const died = world.now - crashed;
  const rss = 1024 * process.resourceUsage().maxRSS;
  const wallMs = performance.now() - beganAt;
  return { joined, died, events: world.steps, ms: cpuMs() - began, wallMs, rss };
}

function form(wire, nodes) {
  const cluster = new Cluster({
    seed: 1,
    wire: wire === "objects" ? "objects" : "bytes",
    keepEvents: false,
    // Keeping a history of each member at each node would take a third of the memory.
    membership: { historyEntries: 0 },
    network: NETWORK,
    ...(wire === "sealed" && { envelopes: sealed }),
  });
  const names = Array.from({ length: nodes }, (_, i) => `n${i}`);
  for (const [i, name] of names.entries()) {
    cluster.add(name);
    // The joins are spread over the earlier nodes, so that no single node handles all of them.
    if (i > 0) cluster.join(name, [names[Math.floor(i / 2)]]);
    if (i % JOINED_AT_ONCE === 0) cluster.world.run(1000);
  }
  waitFor(cluster, ({ aliveCount }) => aliveCount === nodes);
  return cluster;
}

/** Runs the simulation until the condition holds at every live node, checking every 100 ms. */
function waitFor(cluster, isSo) {
  const memberships = cluster.live.map((name) => cluster.membership(name));
  while (!memberships.every(isSo)) {
    if (cluster.world.now > 600_000) throw new Error("the nodes do not come to agree");
    cluster.world.run(100);
  }
}

function sealed() {
  const key = createHash("sha256").update("bench").digest();
  const sealing = {
    keyring: new Keyring(nodeAead, [key]),
    nonces: countingNonces(),
    version: 1,
    verifyIncoming: true,
    verifyOutgoing: true,
  };
  const none = new Uint8Array(0);
  const packets = new SealedEnvelope(sealing, none, new PlainEnvelope(crc32));
  return {
    packets,
    streams: new StreamEnvelope({ label: none, skipInboundCheck: false }, sealing),
  };
}

/** The nonces are a counter, so that runs are deterministic. */
function countingNonces() {
  let count = 0;
  const write = (target, at) => {
    target.fill(0, at, at + NONCE_BYTES);
    new DataView(target.buffer, target.byteOffset + at).setUint32(8, ++count);
  };
  return { write };
}

function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

function whole(number) {
  return Math.round(number).toLocaleString("en");
}

function inSeconds(ms) {
  return `${(ms / 1000).toFixed(1)} s`;
}
