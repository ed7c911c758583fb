/**
 * Measures the requests per second of three warmed-up Express instances, with sessions in hearsay
 * and in connect-redis. Nine out of ten requests read their session, and the tenth changes it. The
 * benchmark takes about 90 s, and needs `redis-server` and idle cores.
 *
 *     npm run build
 *     node bench/adapters/sessions.mjs [--warm-up 20] [--seconds 2] [--rounds 5] [--delay 0]
 *
 * The two stores are measured alternately, and each figure is the median of the rounds. CPU is the
 * CPU time of the instances and of redis-server. `--delay` uses a proxy to add that many
 * milliseconds in each direction, both between the instances and between the instances and Redis.
 * @module
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { makeProject } from "../../checks/packages/frameworks/sets.mjs";
import { startRedis } from "../harness/beside-redis.mjs";
import { milliseconds, option } from "../harness/children.mjs";
import { reportGoal } from "../harness/goals.mjs";
import { loadConnection } from "../harness/http-load.mjs";
import { freePortRange, startProxy } from "../harness/latency.mjs";
import { digits, printMachine, quantile, table } from "../harness/measure.mjs";
import { Fleet } from "./trial-fleet.mjs";

const INSTANCES = 3;
const USERS = 300;
const CONNECTIONS = [3, 48];

const args = process.argv.slice(2);
const warmUp = Number(option(args, "warm-up", 20));
const seconds = Number(option(args, "seconds", 2));
const rounds = Number(option(args, "rounds", 5));
const delayMs = Number(option(args, "delay", 0));

class Site {
  #ports = [];
  #cookies = [];
  #results = [];

  constructor(name, file, redis) {
    this.name = name;
    this.redis = redis;
    this.file = file;
  }

  async start() {
    const port = this.redis?.port ?? (await freePortRange(INSTANCES));
    this.proxy = await startProxy(port, this.redis ? 1 : INSTANCES, delayMs);
    this.fleet = new Fleet(this.file, this.redis && { redisPort: this.proxy.port });
    for (let i = 0; i < INSTANCES; i++) {
      const [bind, advertise] = [port, this.proxy.port].map((first) => `127.0.0.1:${first + i}`);
      await this.fleet.add({ bind, advertise });
    }
    this.#ports = await Promise.all(this.fleet.instances().map((call) => call("listen")));
    for (let i = 0; i < USERS; i++) {
      const response = await fetch(`http://127.0.0.1:${this.#ports[0]}/login`);
      await response.text();
      this.#cookies.push(response.headers.get("set-cookie").split(";")[0]);
    }
    await this.#load(CONNECTIONS.at(-1), warmUp);
  }

  async measure(connections) {
    const [cpu, startedAt] = [await this.#cpu(), milliseconds()];
    const times = await this.#load(connections, seconds);
    this.#results.push({
      connections,
      rate: (1000 * times.length) / (milliseconds() - startedAt),
      cpu: ((await this.#cpu()) - cpu) / times.length,
      p50: quantile(times, 0.5),
      p99: quantile(times, 0.99),
    });
  }

  median(connections, figure) {
    const results = this.#results.filter((result) => result.connections === connections);
    return quantile(
      results.map((result) => result[figure]),
      0.5,
    );
  }

  async #cpu() {
    return (await this.fleet.cpu()) + (this.redis?.cpu() ?? 0);
  }

  async #load(connections, duration) {
    const nextRequest = () => {
      const path = Math.random() < 0.1 ? "/write" : "/read";
      const cookie = this.#cookies[Math.floor(Math.random() * USERS)];
      return `GET ${path} HTTP/1.1\r\nHost: localhost\r\nCookie: ${cookie}\r\n\r\n`;
    };
    const each = Array.from({ length: connections }, (_, i) =>
      loadConnection(this.#ports[i % INSTANCES], duration, nextRequest),
    );
    return (await Promise.all(each)).flat();
  }
}

printMachine();
const project = await makeProject("common", join(import.meta.dirname, "trials"));
const program = join(project, "express-session.mjs");
const server = await startRedis();
const sites = [new Site("hearsay", program), new Site("Redis", program, server)];
try {
  for (const site of sites) await site.start();
  const rows = [];
  for (const connections of CONNECTIONS) {
    for (let round = 0; round < rounds; round++) {
      for (const site of sites) await site.measure(connections);
    }
    const [ours, theirs] = sites.map((site) => site.median(connections, "rate"));
    const goal = { peer: "Redis", theirs, times: 0.8, atLeast: true };
    reportGoal(`Express requests/s, ${connections} connections`, ours, goal);
    for (const site of sites) {
      const figures = ["rate", "p50", "p99", "cpu"].map((name) => site.median(connections, name));
      const ratio = (figures[0] / theirs).toFixed(2);
      rows.push([`${connections}`, site.name, ...figures.map((value) => digits(value)), ratio]);
    }
  }
  table(["connections", "store", "requests/s", "p50, ms", "p99, ms", "CPU, µs", "ratio"], rows);
} finally {
  for (const { fleet, proxy } of sites) {
    fleet?.end();
    proxy?.end();
  }
  await server.end();
  rmSync(project, { recursive: true, force: true });
}
