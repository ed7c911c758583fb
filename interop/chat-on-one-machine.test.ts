/** examples/chat on one machine: under PM2, and with a table in PostgreSQL. */
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { discoveryConformance } from "hearsay/conformance";
import { postgresDiscovery } from "hearsay/discovery";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { freePort } from "../scripts/free-port.mjs";
import { sized } from "../scripts/gate.mjs";
import {
  call,
  CHAT,
  CHAT_ENV,
  DEPLOYMENT,
  fileOfChat,
  mute,
  playChat,
  START_MS,
  ticksIn,
} from "./test/chat.ts";
import { lacksPostgres, PostgresServer } from "./test/postgres-server.mjs";
import { removeFolder } from "./test/remove-folder.ts";
import { until } from "./test/until.ts";

const PM2 = createRequire(import.meta.url).resolve("pm2/bin/pm2");
const WORKERS = sized(2, 4);

test("the chat needs at most 12 lines to set hearsay up and to end it", () => {
  const lines = fileOfChat("chat.mjs").split("\n");
  const ofHearsay = /hearsay|\bnode\.|create(?:Node|Adapter|ExpressStore|Coordinator)/u;
  expect(lines.filter((line) => !line.startsWith("//") && ofHearsay.test(line))).toHaveLength(12);
});

test("workers of PM2 are one cluster, through a reload", DEPLOYMENT, async () => {
  const home = mkdtempSync(join(tmpdir(), "hearsay-pm2-"));
  const door = { port: await freePort() };
  // Without the last two, PM2 asks its makers' server for its latest version.
  const quiet = { PM2_HOME: home, PM2_DISCRETE_MODE: "true", PM2_DISABLE_VERSION_CHECK: "true" };
  const env = {
    PATH: process.env["PATH"],
    TMPDIR: home,
    PORT: `${door.port}`,
    ...CHAT_ENV,
    ...quiet,
  };
  const pm2 = (...line: string[]) => promisify(execFile)(process.execPath, [PM2, ...line], { env });
  const logs = join(home, "logs");
  const output = () =>
    readdirSync(logs)
      .map((file) => readFileSync(join(logs, file)))
      .join("\n");
  const started = (count: number) =>
    until(output, START_MS, () => output().match(/^listening/gmu)?.length === count);
  try {
    const patience = ["--kill-timeout", `${START_MS}`, "--listen-timeout", `${START_MS}`];
    await pm2("start", CHAT, "-i", `${WORKERS}`, ...patience);
    await started(WORKERS);
    // PM2 gives connections to its workers in turn.
    await mute([door, ...Array.from({ length: WORKERS }, () => door)]);
    let isReloaded = false;
    const reload = pm2("reload", "chat").finally(() => (isReloaded = true));
    const answers = new Set<string>();
    await until("PM2 has reloaded", 2 * START_MS, async () => {
      answers.add(await call(door, "GET").catch(String));
      return isReloaded;
    });
    await reload;
    await started(2 * WORKERS);
    const before = ticksIn(output()).length;
    await until("the task runs", START_MS, () => ticksIn(output()).length > before + 1);
    expect([...answers]).toEqual(["200 true"]);
    expect(ticksIn(output())).toEqual([...new Set(ticksIn(output()))]);
  } finally {
    await pm2("kill");
    removeFolder(home);
  }
});

describe.skipIf(lacksPostgres())("a table in PostgreSQL", () => {
  let postgres: PostgresServer;
  let tables = 0;
  beforeAll(async () => void (postgres = await PostgresServer.create()));
  afterAll(() => postgres?.remove());

  const cases = discoveryConformance({
    make: () => {
      const [pool, table] = [postgres.pool({ max: 4 }), `nodes "${++tables}"`];
      let isDown = false;
      const query = (text: string, values: string[]) =>
        pool.query(isDown ? "no SQL" : text, values);
      return {
        connect: () => postgresDiscovery(query, { table }),
        fail: () => void (isDown = true),
      };
    },
  });
  test.each(cases)("$name", ({ run }) => run());

  test("the chat goes through a deployment", DEPLOYMENT, async () => {
    const DATABASE_URL = `postgres://postgres@127.0.0.1:${postgres.connection.port}/postgres`;
    const env = { DATABASE_URL, HEARSAY_BIND: "127.0.0.1:0" };
    await playChat({ at: (_, line) => ({ line, env }), says: /by the table "hearsay_nodes"/u });
  });
});
