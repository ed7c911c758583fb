/** The load on examples/chat during a deployment, and what must hold afterwards. */
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished } from "vitest";
import { ask, START_MS, ticksIn } from "./chat.ts";
import type { Door } from "./chat.ts";
import { until } from "./until.ts";

const USERS = 20;
const PAUSE_MS = 40;

/** A load balancer: it calls `send` with an endpoint of its choice. */
export type Balancer = <T>(send: (door: Door) => Promise<T>) => Promise<T>;

/** The message on an error page of Express, or else the whole body. */
function reasonIn(body: string): string {
  return /<pre>([^<]*)/u.exec(body)?.[1] ?? body;
}

/**
 * Logs users in, and runs `deploy` while they visit and others log in. No request may fail, nobody
 * may be logged out, no tick may run twice, and no node may complain about its platform.
 * @param output what all processes have printed
 */
export async function underLoad(
  balance: Balancer,
  output: () => string,
  deploy: () => Promise<unknown>,
): Promise<void> {
  const users: { name: string; cookie: string }[] = [];
  const failures: string[] = [];
  const logIn = async (): Promise<void> => {
    const name = `user${users.length}`;
    const { status, cookie, body } = await balance((door) =>
      ask({ door }, "POST /login", "", { name }),
    );
    if (status !== 204) throw new Error(`the login of ${name} got ${status} ${reasonIn(body)}`);
    users.push({ name, cookie });
  };
  const visit = async (i: number): Promise<void> => {
    const { name, cookie } = users[i % users.length]!;
    const { status, body } = await balance((door) => ask({ door }, "GET /me", cookie));
    if (body !== `"${name}"`)
      throw new Error(`the visit of ${name} got ${status} ${reasonIn(body)}`);
  };
  const fail = (error: unknown): void => void failures.push(`${new Date().toISOString()} ${error}`);
  for (let i = 0; i < USERS; i++) await logIn();

  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const repeat = async (send: (i: number) => Promise<void>, pauseMs: number): Promise<void> => {
    for (let i = 0; !stopping.signal.aborted; i++) {
      await send(i).catch(fail);
      // Real time: the pace of the traffic.
      await sleep(pauseMs);
    }
  };
  const traffic = Promise.all([repeat(visit, PAUSE_MS), repeat(logIn, 10 * PAUSE_MS)]);
  await deploy();
  const before = ticksIn(output()).length;
  await until("the task runs again", START_MS, () => ticksIn(output()).length > before);
  stopping.abort();
  await traffic;
  for (let i = 0; i < users.length; i++) await visit(i).catch(fail);

  // The summary of a run shows only the first line.
  expect(failures, `${failures.length} failed, first ${failures[0]}\n${output()}`).toEqual([]);
  expect(ticksIn(output())).toEqual([...new Set(ticksIn(output()))]);
  expect(
    output()
      .match(/^.*(?:ERR_PLATFORM|ERR_DISCOVERY).*$/gmu)
      ?.join("\n"),
  ).toBeUndefined();
}
