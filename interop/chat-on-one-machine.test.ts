/** examples/chat on one machine, with a table in PostgreSQL. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { discoveryConformance } from "hearsay/conformance";
import { postgresDiscovery } from "hearsay/discovery";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { DEPLOYMENT, fileOfChat, HEARSAY_SECRET } from "./test/chat.ts";
import { blockOf, slowChat } from "./test/deploy-pages.ts";
import { lacksPostgres, PostgresServer } from "./test/postgres-server.mjs";
import { playRollout } from "./test/rollout.ts";
import type { CommandLine } from "./test/within.ts";

test("the chat needs at most 12 lines to set hearsay up and to end it", () => {
  const lines = fileOfChat("chat.mjs").split("\n");
  const ofHearsay = /hearsay|\bnode\.|sharedNode|create(?:Adapter|ExpressStore|Coordinator)/u;
  expect(lines.filter((line) => !line.startsWith("//") && ofHearsay.test(line))).toHaveLength(12);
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

  const rollout = { replicas: 2, surge: 1, readyPath: "/ready", graceMs: 30_000 };
  const says = /by the table "hearsay_nodes"/u;

  test("the chat goes through a deployment with a database", DEPLOYMENT, async () => {
    const DATABASE_URL = `postgres://postgres@127.0.0.1:${postgres.connection.port}/postgres`;
    const env = { DATABASE_URL, HEARSAY_BIND: "127.0.0.1:0" };
    await playRollout({ at: (_, line) => ({ line, env }), says }, rollout);
  });

  test("the chat goes through a deployment with the node of the page", DEPLOYMENT, async () => {
    const folder = slowChat();
    writeFileSync(join(folder, "node.mjs"), blockOf("deploy", "node.mjs"));
    const ownNode = /^const node = sharedNode.*$/mu;
    const chat = fileOfChat("chat.mjs").replace(ownNode, 'import { node } from "./node.mjs";');
    writeFileSync(join(folder, "chat.mjs"), chat);
    const pg = { PGHOST: "127.0.0.1", PGPORT: `${postgres.connection.port}`, PGUSER: "postgres" };
    const env = { ...pg, HEARSAY_SECRET, HEARSAY_BIND: "127.0.0.1:0" };
    const at = () => ({ line: [process.execPath, join(folder, "server.mjs")] as CommandLine, env });
    await playRollout({ at, says }, rollout);
  });
});
