/** The lines of docs/postgres.md, each with its real driver, behind PgBouncer, in a transaction and with a read replica. */
import { execFile } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { postgresSchema } from "hearsay/postgres";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { makeProject } from "../checks/packages/frameworks/sets.mjs";
import { MANUAL_POOL } from "./test/manual-pool.ts";
import { lacksPgBouncer, PgBouncer } from "./test/pgbouncer.mjs";
import { PostgresServer } from "./test/postgres-server.mjs";

const DRIVERS = [
  "pg",
  "postgres.js",
  "Kysely",
  "Drizzle",
  "Knex",
  "Sequelize",
  "Prisma 7",
  "Prisma 8",
];

const page = readFileSync(new URL("../docs/postgres.md", import.meta.url), "utf8");

/** The generated client needs no engine, but Prisma's command downloads each one that it is not given. */
const OFFLINE = {
  CHECKPOINT_DISABLE: "1",
  PRISMA_SCHEMA_ENGINE_BINARY: "/bin/false",
};

test("the manual shows the grants that postgresSchema prints", () => {
  expect(postgresSchema({ role: "my_app" })).toContain(/```sql\n(.*?)```/su.exec(page)?.[1]);
});

describe.skipIf(lacksPgBouncer())("drivers", () => {
  let server: PostgresServer;
  let standby: PostgresServer;
  let bouncer: PgBouncer;
  let project: string;
  const node = (...flags: string[]) =>
    promisify(execFile)(process.execPath, flags, {
      cwd: project,
      env: { ...process.env, ...OFFLINE },
    });

  beforeAll(async () => {
    project = await makeProject("drivers", fileURLToPath(new URL("test/drivers", import.meta.url)));
    await node(join(project, "../node_modules/prisma/build/index.js"), "generate");
    server = await PostgresServer.create({ synchronous_commit: "remote_apply" });
    standby = await server.synchronousStandby();
    bouncer = await PgBouncer.create(server);
  });
  afterAll(async () => {
    await Promise.all([bouncer?.remove(), server?.remove(), standby?.remove()]);
    if (project !== undefined) rmSync(project, { recursive: true, force: true });
  });

  test.each(DRIVERS)("%s works with its documented line", async (driver) => {
    const row = page.split("\n").find((each) => each.startsWith(`| ${driver} `));
    const database = `driver_${DRIVERS.indexOf(driver)}`;
    await server.query(`CREATE DATABASE ${database}`);
    const [directUrl, bouncerUrl, replicaUrl] = [server, bouncer, standby].map(
      ({ connection }) => `postgres://postgres@127.0.0.1:${connection.port}/${database}`,
    );
    const { max } = MANUAL_POOL;
    const settings = { driver, line: row?.split("`")[1], max, directUrl, bouncerUrl, replicaUrl };
    const { stdout } = await node("program.mjs", JSON.stringify(settings));
    expect(stdout).toContain("all checks have passed");
  });

  test("postgres.js is refused with its default pipeline", async () => {
    const { stdout } = await node("pipeline.mjs");
    expect(stdout).toMatch(/^ERR_OPTION .*max_pipeline: 1, got 100/u);
  });

  test("the sql object of postgres.js has a type that hearsay accepts", async () => {
    const tsc = fileURLToPath(new URL("../node_modules/typescript/bin/tsc", import.meta.url));
    const flags = ["--ignoreConfig", "--noEmit", "--strict", "--skipLibCheck", "--checkJs"];
    await node(tsc, ...flags, "--module", "nodenext", "--types", "node", "pipeline.mjs");
  });
});
