/**
 * Runs the recipes of docs/recipes/ that need PostgreSQL. checks/packages/guides.mjs runs the
 * others, and checks/packages/typed-examples.mjs compiles all of them.
 */
import { execFile } from "node:child_process";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { createNode } from "hearsay";
import { postgres } from "hearsay/postgres";
import { describe, expect, onTestFinished, test } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { freePort } from "../scripts/free-port.mjs";
import { ask, DEPLOYMENT, HEARSAY_SECRET, START_MS } from "./test/chat.ts";
import { blockOf, temporaryFolder } from "./test/deploy-pages.ts";
import { lacksPostgres, PostgresServer } from "./test/postgres-server.mjs";
import { until } from "./test/until.ts";

const MODULES = join(import.meta.dirname, "..", "node_modules");
const MINUTE = 60_000;
const HOUR = 3_600_000;
/** Several instances share the host. */
const LOOPBACK = { HEARSAY_BIND: "127.0.0.1:0" };

/** What follows `word` in each line that begins with it. */
function linesOf({ output }: TestProcess, word: string): string[] {
  return Array.from(output.matchAll(new RegExp(`^${word} (.+)\n`, "gmu")), ([, rest = ""]) => rest);
}

/** A user's project: a folder with the packages and the compiled program, and an empty database. */
async function project(source: string) {
  const server = await PostgresServer.create();
  onTestFinished(() => server.remove());
  const cwd = temporaryFolder();
  symlinkSync(MODULES, join(cwd, "node_modules"));
  const PATH = process.env["PATH"];
  const DATABASE_URL = `postgres://postgres@127.0.0.1:${server.connection.port}/postgres`;

  /** Runs commands in a terminal without the application's variables, and returns their output. */
  async function run(script: string, variables: Record<string, string> = {}): Promise<string> {
    const options = { cwd, env: { PATH, ...variables } };
    return (await promisify(execFile)("sh", ["-ec", script], options)).stdout;
  }

  /** Starts commands in a terminal. A signal reaches all of its processes, as Ctrl-C does. */
  function start(script: string, variables: Record<string, string> = LOOPBACK) {
    const env = { PATH, DATABASE_URL, HEARSAY_SECRET, ...variables };
    return new TestProcess(["sh", "-ec", script], { cwd, env, detached: true }).killedBy(
      onTestFinished,
    );
  }

  writeFileSync(join(cwd, "main.mts"), source);
  await run(
    "node_modules/.bin/tsc --noCheck --experimentalDecorators --module nodenext --target es2023 main.mts",
  );
  return { server, run, start };
}

/** Runs the program with a wall clock that is `aheadMs` ahead. */
function withClock(aheadMs: number): string {
  const shift = `const { now } = Date; Date.now = () => now() + ${aheadMs}`;
  return `exec node --import 'data:text/javascript,${shift}' main.mjs`;
}

describe.skipIf(lacksPostgres())("recipes", DEPLOYMENT, () => {
  test("an agent inspects, backs up and restores the production server", async () => {
    const { run, start } = await project(blockOf("production", "server.mts"));
    const [port, gossip, http] = await Promise.all([freePort(), freePort(), freePort()]);
    const step = (title: string): string =>
      blockOf("recipes/backup", title).replaceAll("3001", `${port}`).replace("7947", `${gossip}`);
    const api = { HEARSAY_HTTP: `127.0.0.1:${http}`, HEARSAY_HTTP_TOKEN_FILE: "agent.token" };
    const stored = async () => (await ask({ door: { port } }, "GET /settings/rehearsal")).body;
    const serves = (body: string) => until(body, START_MS, async () => (await stored()) === body);

    const variables = { PORT: `${port}`, HEARSAY_NAME: "server", HEARSAY_BIND: "0.0.0.0:0" };
    await start("exec node main.mjs", variables).logs("serving");
    await run(step("Make a token"));
    const agent = start(step("Start the agent"), api);
    await agent.logs("is up");
    await until("the agent shows the server and its key", START_MS, async () => {
      return /^server +\S+ +alive[^]*^rehearsal .*dark/mu.test(await run(step("Inspect"), api));
    });
    await run(step("Back up"), api);

    // The server must see the loss, or an import that does nothing would pass.
    const [lose = "", ...restore] = step("Restore").split("\n");
    await run(lose, api);
    await serves("null");
    await run(restore.join("\n"), api);
    await serves('["dark"]');

    await agent.stop("SIGINT");
    expect(await stored()).toBe('["dark"]');
  });

  test("two instances of NestJS run a task once, although one fires late", async () => {
    const { start } = await project(blockOf("recipes/schedulers", "app.mts"));
    // A minute begins in 4 s. If the instances start later than that, the test takes another minute.
    const aheadMs = MINUTE - ((Date.now() + 4000) % MINUTE);
    const [punctual, late] = [start(withClock(aheadMs)), start(withClock(aheadMs))];
    await Promise.all([punctual.logs("started"), late.logs("started")]);

    late.kill("SIGSTOP");
    await punctual.logs("sending");
    late.kill("SIGCONT");
    const both = (word: string) => [punctual, late].flatMap((one) => linesOf(one, word));
    await until("one sends what the other skips", START_MS, () =>
      both("skipping").some((due) => both("sending").includes(due)),
    );

    await Promise.all([punctual.stop("SIGTERM"), late.stop("SIGTERM")]);
    expect(both("sending")).toEqual([...new Set(both("sending"))]);
    for (const due of both("sending")) expect(Date.parse(due) % MINUTE).toBe(0);
  });

  test("the runs that an outage missed happen once, oldest first", async () => {
    const { server, start } = await project(blockOf("recipes/missed-runs", "reports.mts"));
    /** Runs two instances until they are up to date, and returns the times of their reports. */
    const catchUp = async (): Promise<number[]> => {
      const instances = [start("exec node main.mjs"), start("exec node main.mjs")];
      const times = (word: string) =>
        instances.flatMap((one) => linesOf(one, word)).map((text) => Date.parse(text));
      await until("no run is overdue", START_MS, () =>
        times("next is").some((due) => due > Date.now()),
      );
      await Promise.all(instances.map((one) => one.stop("SIGTERM")));
      return times("sending");
    };
    const changeSchedule = async (byMs: number): Promise<number> => {
      const database = postgres(server.pool());
      const node = createNode({ database, secret: HEARSAY_SECRET, bind: LOOPBACK.HEARSAY_BIND });
      try {
        await node.start();
        return await node.map<number>("schedule", { durable: true }).add("report", byMs);
      } finally {
        await node.close();
      }
    };

    await catchUp();
    // The schedule is now as an outage of three hours would have left it.
    const oldest = await changeSchedule(-3 * HOUR);
    const sent = [...(await catchUp()), ...(await catchUp())];
    // A fourth report is due if an hour ends during the test.
    expect(sent.slice(0, 3)).toEqual([oldest, oldest + HOUR, oldest + 2 * HOUR]);
    expect(sent.slice(3)).toEqual(sent.length > 3 ? [oldest + 3 * HOUR] : []);
    expect(Math.max(...sent)).toBeLessThanOrEqual(Date.now());
  });

  test("three processes never hold more than two permits, and outlive a crashed holder", async () => {
    const { start } = await project(blockOf("recipes/semaphore", "exports.mts"));
    const all = [1, 2, 3, 4].map(() => start("exec node main.mjs"));
    const holder = () => all.find((one) => linesOf(one, "start").length > 0);
    await until("a process has a permit", START_MS, () => holder() !== undefined);
    const crashed = holder();
    crashed?.kill("SIGKILL");

    const instances = all.filter((one) => one !== crashed);
    for (const { ended } of instances) expect(await ended).toEqual({ status: 0, signal: null });
    const times = (word: string) =>
      instances.flatMap((one) => linesOf(one, word)).map((line) => Number(line.split(" at ")[1]));
    const [starts, ends] = [times("start"), times("end")];
    const holdersAt = (time: number): number =>
      starts.filter((at) => at <= time).length - ends.filter((at) => at <= time).length;
    expect(ends).toHaveLength(9);
    expect(Math.max(...starts.map(holdersAt))).toBe(2);
  });
});
