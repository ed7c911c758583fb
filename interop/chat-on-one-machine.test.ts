/** examples/chat on one machine: under PM2, and with a table in PostgreSQL. */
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
import { usePm2 } from "./test/pm2.ts";
import { lacksPostgres, PostgresServer } from "./test/postgres-server.mjs";
import { until } from "./test/until.ts";

const WORKERS = sized(2, 4);

test("the chat needs at most 12 lines to set hearsay up and to end it", () => {
  const lines = fileOfChat("chat.mjs").split("\n");
  const ofHearsay = /hearsay|\bnode\.|create(?:Node|Adapter|ExpressStore|Coordinator)/u;
  expect(lines.filter((line) => !line.startsWith("//") && ofHearsay.test(line))).toHaveLength(12);
});

test("workers of PM2 are one cluster, through a reload", DEPLOYMENT, async () => {
  const door = { port: await freePort() };
  const { pm2, output } = usePm2({ PORT: `${door.port}`, ...CHAT_ENV });
  const started = (count: number) =>
    until(output, START_MS, () => output().match(/^listening/gmu)?.length === count);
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
