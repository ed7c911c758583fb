/**
 * Measures requests between two processes, compared with NATS (Debian's nats-server) and with HTTP
 * on keep-alive connections. Only hearsay encrypts.
 *
 *     npm run build
 *     node bench/messaging/requests.mjs [seconds=3] [--rounds 3] [--in-flight 1,64,1000]
 *
 * One process sends requests, and the other process responds. Both parse and serialize JSON.
 * `--in-flight` requests are pending at any time: each response triggers the next request. The
 * rounds of the three systems alternate. CPU is the user and system time per request, of both
 * processes and of the NATS server.
 * @module
 */
import { fork } from "node:child_process";
import { Agent, createServer, request } from "node:http";
import { fileURLToPath } from "node:url";
import { createNode } from "hearsay";
import { connect } from "nats";
import { startBroker } from "../harness/broker.mjs";
import { printMachine, spread, table } from "../harness/measure.mjs";
import { SECRET } from "../harness/secret.mjs";

const NO_BROKER = { port: 0, cpu: () => 0, end() {} };
const WARM_UP_SECONDS = 1;
const question = {
  symbol: "ACME",
  amounts: [1, 2, 3],
  note: "a question of some hundred bytes ".repeat(3),
};

const answer = ({ symbol, amounts }) => ({ symbol, cents: 1250 * amounts.length });

async function lead(args) {
  const flag = (name, otherwise) => {
    return args.includes(name) ? args.splice(args.indexOf(name), 2)[1] : otherwise;
  };
  const rounds = Number(flag("--rounds", 3));
  const loads = flag("--in-flight", "1,64,1000").split(",").map(Number);
  const [seconds = 3] = args.map(Number);
  printMachine();
  const runs = new Map();
  for (let i = 0; i < rounds; i++) {
    for (const inFlight of loads) {
      for (const way of ["hearsay", "nats", "http"]) {
        const key = `${inFlight} ${way}`;
        runs.set(key, [...(runs.get(key) ?? []), await round(way, inFlight, seconds)]);
      }
    }
  }
  const columns = ["perSecond", "p50", "p99", "cpu"];
  const rows = [...runs].map(([key, all]) => {
    return key.split(" ").concat(columns.map((name) => spread(all.map((run) => run[name]))));
  });
  table(["in flight", "system", "requests/s", "p50 ms", "p99 ms", "CPU µs"], rows);
}

async function round(way, inFlight, seconds) {
  const broker =
    way === "nats" ? await startBroker("nats-server", ["--addr", "127.0.0.1"]) : NO_BROKER;
  const answerer = fork(fileURLToPath(import.meta.url), ["answer", way, broker.port]);
  const [{ at }] = await next(answerer);
  const asker = fork(fileURLToPath(import.meta.url), ["ask", way, at, inFlight, seconds]);
  await next(asker);
  const before = (await cpuOf(answerer)) + broker.cpu();
  asker.send("go");
  const [figures] = await next(asker);
  const cpu = (await cpuOf(answerer)) + broker.cpu() - before + figures.cpu;
  answerer.kill();
  asker.kill();
  await broker.end();
  return { ...figures, cpu: cpu / figures.count };
}

const next = (child) => new Promise((resolve) => child.once("message", (...all) => resolve(all)));

async function cpuOf(child) {
  child.send("cpu");
  const [cpu] = await next(child);
  return cpu;
}

async function answerAll(way, port) {
  process.on("message", () => {
    const { user, system } = process.cpuUsage();
    process.send(user + system);
  });
  if (way === "hearsay") {
    const node = createNode({ name: "answerer", bind: "127.0.0.1:0", secret: SECRET });
    await node.start();
    node.handle("price", answer);
    return process.send({ at: node.address });
  }
  if (way === "nats") {
    const client = await connect({ servers: `127.0.0.1:${port}` });
    const callback = (_, asked) => asked.respond(JSON.stringify(answer(asked.json())));
    client.subscribe("price", { callback });
    await client.flush();
    return process.send({ at: port });
  }
  const server = createServer(async (asked, reply) => {
    const parts = [];
    for await (const part of asked) parts.push(part);
    const body = JSON.stringify(answer(JSON.parse(Buffer.concat(parts).toString())));
    reply.writeHead(200, { "content-type": "application/json", "content-length": body.length });
    reply.end(body);
  }).listen(0, "127.0.0.1", () => process.send({ at: String(server.address().port) }));
}

async function askAll(way, at, inFlight, seconds) {
  const ask = await { hearsay: askHearsay, nats: askNats, http: askHttp }[way](at, inFlight);
  await measure(ask, inFlight, WARM_UP_SECONDS);
  process.send("ready");
  await new Promise((resolve) => process.once("message", resolve));
  process.send(await measure(ask, inFlight, seconds));
}

async function askHearsay(at) {
  const node = createNode({ name: "asker", bind: "127.0.0.1:0", secret: SECRET });
  await node.start();
  await node.join(at);
  return () => node.requestTo("answerer", "price", question);
}

async function askNats(port) {
  const client = await connect({ servers: `127.0.0.1:${port}`, noAsyncTraces: true });
  const options = { timeout: 10_000 };
  return async () => (await client.request("price", JSON.stringify(question), options)).json();
}

function askHttp(port, inFlight) {
  const agent = new Agent({ keepAlive: true, maxSockets: inFlight });
  return () =>
    new Promise((resolve, reject) => {
      const body = JSON.stringify(question);
      const headers = { "content-type": "application/json", "content-length": body.length };
      const asked = request(
        { host: "127.0.0.1", port, method: "POST", agent, headers },
        async (reply) => {
          const parts = [];
          for await (const part of reply) parts.push(part);
          resolve(JSON.parse(Buffer.concat(parts).toString()));
        },
      );
      asked.on("error", reject);
      asked.end(body);
    });
}

async function measure(ask, inFlight, seconds) {
  const latencies = [];
  const cpuBefore = process.cpuUsage();
  const began = performance.now();
  const end = began + 1000 * seconds;
  const keepAsking = async () => {
    for (let now = performance.now(); now < end;) {
      const { cents } = await ask();
      if (cents !== 3750) throw new Error(`a wrong answer: ${cents}`);
      const answered = performance.now();
      latencies.push(answered - now);
      now = answered;
    }
  };
  await Promise.all(Array.from({ length: inFlight }, keepAsking));
  const { user, system } = process.cpuUsage(cpuBefore);
  const elapsed = performance.now() - began;
  const sorted = Float64Array.from(latencies).sort();
  const quantile = (share) => sorted[Math.floor(share * (sorted.length - 1))];
  const perSecond = (1000 * sorted.length) / elapsed;
  return {
    count: sorted.length,
    perSecond,
    p50: quantile(0.5),
    p99: quantile(0.99),
    cpu: user + system,
  };
}

const [role, way, at, inFlight, seconds] = process.argv.slice(2);
if (role === "answer") await answerAll(way, at);
else if (role === "ask") await askAll(way, at, Number(inFlight), Number(seconds));
else await lead(process.argv.slice(2));
