/** Workers of PM2 are killed with SIGKILL, and the default session store resumes without an operator. */
import { once } from "node:events";
import { request } from "node:http";
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../scripts/free-port.mjs";
import { isNightly, promptly, sized } from "../scripts/gate.mjs";
import { usePm2 } from "./test/pm2.ts";
import { until } from "./test/until.ts";

const APP = fileURLToPath(new URL("test/login-app.mjs", import.meta.url));
/** No request fails that starts later than this after the restart. */
const BOUND_MS = { followers: 2000, leader: 7000 };
/** For how long after the bound the nightly run sends requests. */
const WATCH_MS = 3000;
const START_MS = 30_000;
const TRAFFIC_MS = sized(100, 20);

interface Worker {
  readonly pid: number;
  readonly startedAt: number;
  readonly readyAt: number;
  readonly isLeader: boolean;
  readonly users: readonly string[];
}

/** Times are ms since 1970. The status is 0 if no response came. */
interface Exchange {
  readonly sentAt: number;
  readonly answeredAt: number;
  readonly status: number;
  readonly body: string;
  readonly cookie: string;
}

/** Places of workers: 0 is the leader, and the others follow by age. */
function properSubsets(size: number): number[][] {
  const places = Array.from({ length: size }, (_, place) => place);
  return Array.from({ length: 2 ** size - 2 }, (_, i) => {
    return places.filter((place) => ((i + 1) >> place) & 1);
  });
}

/** The clients of the application. PM2 gives each connection to the next worker. */
class Site {
  readonly #port: number;
  readonly #size: number;
  /** By user, the cookie and whether the user is still logged in. */
  readonly #users = new Map<string, { cookie: string; isIn: boolean }>();
  /** Responses that deny a login or ignore a logout. */
  readonly wrong: string[] = [];

  constructor(port: number, size: number) {
    this.#port = port;
    this.#size = size;
  }

  async logIn(user: string): Promise<void> {
    const { cookie } = await this.#insist(`POST /login/${user}`);
    this.#users.set(user, { cookie, isIn: true });
  }

  async logOut(user: string): Promise<void> {
    const { cookie } = this.#users.get(user)!;
    await this.#insist("POST /logout", cookie);
    this.#users.set(user, { cookie, isIn: false });
  }

  /** Asks for the session of a user. */
  async visit(user: string): Promise<Exchange> {
    const { cookie, isIn } = this.#users.get(user)!;
    const exchange = await this.send("GET /me", cookie);
    const { status, body } = exchange;
    const isRight = isIn ? body === user : status === 401;
    if (!hasFailed(exchange) && !isRight) this.wrong.push(`${user}: ${status} ${body}`);
    return exchange;
  }

  /** Waits until each worker serves and its replica has all logins and logouts. Returns the workers by place. */
  async workers(): Promise<Worker[]> {
    const expected = [...this.#users].flatMap(([user, { isIn }]) => (isIn ? user : []));
    let workers: Worker[] = [];
    const what = () => `${this.#size} workers have ${expected.join()}: ${JSON.stringify(workers)}`;
    await until(what, START_MS, async () => {
      const seen = new Map<number, Worker>();
      for (let i = 0; i < 2 * this.#size; i++) {
        const worker = JSON.parse((await this.send("GET /worker", "", 3000)).body) as Worker;
        const users = worker.users.filter((user) => this.#users.has(user)).toSorted();
        seen.set(worker.pid, { ...worker, users });
      }
      workers = [...seen.values()];
      const current = workers.filter(({ users }) => users.join() === expected.toSorted().join());
      return current.length === this.#size && workers.filter((one) => one.isLeader).length === 1;
    });
    return workers.toSorted((a, b) => +b.isLeader - +a.isLeader || a.startedAt - b.startedAt);
  }

  async send(route: string, cookie = "", timeoutMs = 15_000): Promise<Exchange> {
    const [method, path] = route.split(" ");
    const sentAt = Date.now();
    const target = { host: "127.0.0.1", port: this.#port, method, path, agent: false };
    // Node.js never answers a connection that it has passed to a worker which was just killed.
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      const sent = request({ ...target, headers: { cookie }, signal }).end();
      const [response] = (await once(sent, "response")) as [IncomingMessage];
      const given = response.headers["set-cookie"]?.[0]?.split(";")[0] ?? "";
      const result = { status: response.statusCode ?? 0, body: await text(response) };
      return { ...result, sentAt, answeredAt: Date.now(), cookie: given };
    } catch (error) {
      return { status: 0, body: String(error), sentAt, answeredAt: Date.now(), cookie: "" };
    }
  }

  async #insist(route: string, cookie?: string): Promise<Exchange> {
    let last: Exchange | undefined;
    await until(
      () => `${route}: ${last?.body}`,
      START_MS,
      async () => !hasFailed((last = await this.send(route, cookie))),
    );
    return last!;
  }
}

function hasFailed({ status }: Exchange): boolean {
  return status !== 200 && status !== 401;
}

/** Kills workers under traffic, until PM2 has replaced them. Returns the requests that started after the restart. */
async function crash(site: Site, places: readonly number[], boundMs: number) {
  const [stays, leaves] = [`stays-${places.join("")}`, `leaves-${places.join("")}`];
  await site.logIn(leaves);
  await site.logIn(stays);
  await site.logOut(leaves);
  const before = await site.workers();

  const kinds = [
    () => site.visit(stays),
    () => site.visit(leaves),
    () => site.send("POST /login/visitor"),
  ];
  const sent: { at: number; exchange: Promise<Exchange> }[] = [];
  const sendNext = () => sent.push({ at: Date.now(), exchange: kinds[sent.length % 3]!() });
  // Real time: the pace of the traffic.
  const traffic = setInterval(sendNext, TRAFFIC_MS);
  onTestFinished(() => clearInterval(traffic));
  const killed = places.map((place) => before[place]!.pid);
  for (const pid of killed) process.kill(pid, "SIGKILL");

  const newcomers = (await site.workers()).filter(({ pid }) =>
    before.every((one) => one.pid !== pid),
  );
  expect(newcomers).toHaveLength(killed.length);
  const servingAt = Math.max(...newcomers.map(({ readyAt }) => readyAt));
  const restartedAt = Math.max(...newcomers.map(({ startedAt }) => startedAt));
  if (isNightly) {
    const endsAt = restartedAt + boundMs + WATCH_MS;
    await until("the traffic ends", START_MS, () => Date.now() > endsAt);
  }
  clearInterval(traffic);
  const later = sent.filter(({ at }) => at > restartedAt).map(({ exchange }) => exchange);
  return { restartedAt, servingAt, exchanges: await Promise.all(later), stays, leaves };
}

test.each([
  [2, properSubsets(2)],
  [
    4,
    sized(
      [
        [0, 1],
        [1, 2, 3],
      ],
      properSubsets(4),
    ),
  ],
])(
  "logins resume and logouts hold when some of %i workers are killed",
  async (size, subsets) => {
    const port = await freePort();
    const { pm2, output } = usePm2({ PORT: `${port}` });
    await pm2("start", APP, "-i", `${size}`);
    const site = new Site(port, size);
    // Hooks run in reverse order, so the logs still exist.
    onTestFinished(({ task }) => {
      if (task.result?.state === "fail") process.stderr.write(output());
    });
    for (const places of subsets) {
      const boundMs = places.includes(0) ? BOUND_MS.leader : BOUND_MS.followers;
      const { restartedAt, servingAt, exchanges, stays, leaves } = await crash(
        site,
        places,
        boundMs,
      );
      const failed = exchanges.filter(hasFailed);
      const late = failed.filter(({ sentAt }) => sentAt > restartedAt + promptly(boundMs));
      const slowestMs = Math.max(0, ...exchanges.map((one) => one.answeredAt - one.sentAt));
      process.stdout.write(
        `${size} workers, killed ${places.join()}: ${failed.length} of ${exchanges.length} requests failed, ` +
          `the slowest took ${slowestMs} ms, the new workers were ready after ${Math.round(servingAt - restartedAt)} ms\n`,
      );
      expect(late).toEqual([]);
      for (const user of [stays, leaves]) {
        for (let i = 0; i < size; i++) {
          await until(
            `${user} is answered`,
            boundMs,
            async () => !hasFailed(await site.visit(user)),
          );
        }
      }
      expect(site.wrong).toEqual([]);
    }
  },
  600_000,
);
