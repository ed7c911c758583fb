// `createGossip` compared with js-libp2p's gossipsub: latency, CPU time and bytes of 100 encrypted nodes.
//
//   npm install --prefix bench/gossipsub --no-package-lock
//   node bench/toolkit/gossip.mjs [--nodes 100] [--messages 40] [--bytes 256] [--rate 2] [--delay 0] [--only hearsay]
//
// It needs Node.js 22 for libp2p, and Linux with `unshare` and `ip`. Each system runs all its nodes in
// one process, in a network namespace of its own, so latency includes the wait for the shared core.
// Twenty publishers take turns, after one message each as a warm-up. Bytes are those of the loopback
// interface, with headers and background traffic. `--delay` adds milliseconds to each hop, through a proxy.
// Gossipsub signs each message by default and hearsay does not, so gossipsub also runs unsigned.
import { execFileSync, fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { bytesEncoding, createGossip } from "hearsay/gossip";
import { digits, printMachine, quantile, table } from "../harness/measure.mjs";

const PUBLISHERS = 20;
const [FIRST_PORT, FIRST_PROXY_PORT] = [10_000, 20_000];
const SECRET = randomBytes(32).toString("base64");
const DEFAULTS = {
  nodes: "100",
  messages: "40",
  bytes: "256",
  rate: "2",
  delay: "0",
  only: "",
  child: "",
};
const { values: args } = parseArgs({
  options: Object.fromEntries(
    Object.entries(DEFAULTS).map(([name, value]) => [name, { type: "string", default: value }]),
  ),
});

const gossipsub = (policy) => async (ports, earlier, onMessage) => {
  const { startGossipsub } = await import("../gossipsub/peer.mjs");
  return startGossipsub(ports, earlier, onMessage, policy);
};
const SYSTEMS = {
  hearsay: startHearsay,
  gossipsub: gossipsub("StrictSign"),
  "gossipsub-unsigned": gossipsub("StrictNoSign"),
};

async function startHearsay({ own, advertised }, earlier, onMessage) {
  const seeds = earlier.slice(0, 1).map(({ address }) => address);
  const gossip = createGossip({
    bind: `127.0.0.1:${own}`,
    advertise: `127.0.0.1:${advertised}`,
    seeds,
    secret: SECRET,
  });
  const topic = gossip.topic("bench", { encoding: bytesEncoding });
  topic.subscribe(({ value, hops }) => hops > 0 && onMessage(value));
  await gossip.start();
  await gossip.ready();
  return { address: gossip.address, publish: (bytes) => topic.publish(bytes) };
}

function loopbackBytes() {
  return Number(/lo:\s*(\d+)/.exec(readFileSync("/proc/net/dev", "utf8"))[1]);
}

async function measure(start) {
  execFileSync("ip", ["link", "set", "lo", "up"]);
  const nodes = [];
  let [latencies, since] = [[], 0];
  const onMessage = ({ buffer, byteOffset }) => {
    const sentAt = new DataView(buffer, byteOffset).getFloat64(0);
    if (sentAt >= since) latencies.push(performance.now() - sentAt);
  };
  const proxy =
    args.delay === "0"
      ? undefined
      : fork(new URL("../harness/delay-proxy.mjs", import.meta.url), [
          FIRST_PORT,
          FIRST_PROXY_PORT,
          args.nodes,
          args.delay,
        ]);
  if (proxy) await once(proxy, "message");
  for (let i = 0; i < Number(args.nodes); i++) {
    const ports = { own: FIRST_PORT + i, advertised: (proxy ? FIRST_PROXY_PORT : FIRST_PORT) + i };
    nodes.push(await start(ports, nodes, onMessage));
  }
  proxy?.send("delay");
  await sleep(3000);
  const publish = async (count) => {
    [latencies, since] = [[], performance.now()];
    for (let i = 0; i < count; i++) {
      await sleep(Math.max(0, since + (1000 * i) / args.rate - performance.now()));
      const payload = randomBytes(Number(args.bytes));
      payload.writeDoubleBE(performance.now());
      await nodes[Math.floor(((i % PUBLISHERS) * nodes.length) / PUBLISHERS)].publish(payload);
    }
    const [expected, deadline] = [count * (nodes.length - 1), performance.now() + 10_000];
    do await sleep(200);
    while (latencies.length < expected && performance.now() < deadline);
    return latencies.length / expected;
  };
  await publish(PUBLISHERS);
  const [cpu, bytes] = [process.cpuUsage(), loopbackBytes()];
  const share = await publish(Number(args.messages));
  const { user, system } = process.cpuUsage(cpu);
  return {
    "delivered, %": 100 * share,
    "p50 latency, ms": quantile(latencies, 0.5),
    "p99 latency, ms": quantile(latencies, 0.99),
    "CPU per delivery, µs": (user + system) / latencies.length,
    "bytes per delivery": (loopbackBytes() - bytes) / (proxy ? 2 : 1) / latencies.length,
  };
}

function runAlone(name) {
  const command = [
    process.execPath,
    ...process.execArgv,
    ...process.argv.slice(1),
    "--child",
    name,
  ];
  const flags = process.getuid() === 0 ? "-n" : "-rn";
  return JSON.parse(execFileSync("unshare", [flags, ...command], { encoding: "utf8" }));
}

if (args.child !== "") {
  console.log(JSON.stringify(await measure(SYSTEMS[args.child])));
  process.exit(0);
}
printMachine();
const names = args.only === "" ? Object.keys(SYSTEMS) : args.only.split(",");
const [ours, ...peers] = names.map(runAlone);
table(
  ["figure", names[0], ...names.slice(1).flatMap((name) => [name, "ratio"])],
  Object.entries(ours).map(([what, value]) =>
    [what, digits(value)].concat(
      peers.flatMap((peer) => [digits(peer[what]), (value / peer[what]).toFixed(2)]),
    ),
  ),
);
