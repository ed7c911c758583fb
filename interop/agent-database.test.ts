/** The built agent with `--database`, on a real PostgreSQL. */
import { Command } from "@hearsay/terminal/test/processes";
import { expect, onTestFinished, test } from "vitest";
import { lacksPostgres, PostgresServer } from "./test/postgres-server.mjs";

const PASSWORD = "hunter2";

test.skipIf(lacksPostgres())("agents keep maps and ticks in the database", async () => {
  const server = await PostgresServer.create();
  const agents: Command[] = [];
  const killAll = async (): Promise<void> => {
    for (const { child } of agents) child.kill("SIGKILL");
    await Promise.all(agents.map(({ ended }) => ended));
  };
  onTestFinished(async () => {
    await killAll();
    await server.remove();
  });
  const HEARSAY_DATABASE = `postgres://app:${PASSWORD}@127.0.0.1:${server.connection.port}/postgres`;
  const start = async (name: string) => {
    const line = `agent --name ${name} --bind 127.0.0.1:0 --http 127.0.0.1:0 --http-open --durable-map ids --log-level debug --ready-json`;
    const agent = new Command(line.split(" "), { HEARSAY_DATABASE });
    agents.push(agent);
    await agent.shows(/\n/u);
    const { http } = JSON.parse(agent.stdout) as { http: string };
    return async (method: string, path: string): Promise<Record<string, unknown>> => {
      const isAdd = path.endsWith("/add");
      const body = isAdd
        ? { body: '{"amount":1}', headers: { "content-type": "application/json" } }
        : {};
      const answer = await fetch(`http://${http}/v1/${path}`, { method, ...body });
      return { status: answer.status, ...((await answer.json()) as object) };
    };
  };
  const [add, once] = ["maps/ids/keys/invoice/add", "rings/cron/once/monday?timeoutMs=120000"];

  // The role `app` may create nothing, so the agents depend on the printed SQL.
  const sql = new Command(["database", "sql", "--role", "app"]);
  expect(await sql.ended).toEqual({ status: 0, signal: null });
  await server.query(`CREATE ROLE app LOGIN; ${sql.stdout}`);

  const [a, b] = await Promise.all([start("a"), start("b")]);
  await expect.poll(async () => (await a("GET", "members"))["members"]).toHaveLength(2);
  expect(await a("POST", add)).toMatchObject({ value: 1 });
  expect(await b("POST", add)).toMatchObject({ value: 2 });
  expect(await a("POST", once)).toMatchObject({ isFirst: true });
  expect(await a("GET", "rings")).toMatchObject({ rings: [{ name: "cron", policy: "arbiter" }] });

  const [{ address }] = (await a("GET", "members"))["members"] as [{ address: string }];
  const flags = `--name stray --bind 127.0.0.1:0 --http 127.0.0.1:0 --cluster other --join ${address}`;
  const stray = new Command(["agent", ...flags.split(" ")], { HEARSAY_DATABASE });
  onTestFinished(() => void stray.child.kill("SIGKILL"));
  expect((await stray.ended).status).toBeGreaterThan(0);
  expect(stray.stderr).toContain("closes instead of starting");

  await killAll();
  const c = await start("c");
  expect(await c("POST", once)).toMatchObject({ isFirst: false });
  expect(await c("POST", add)).toMatchObject({ value: 3 });

  await server.process.kill();
  const failure = await c("POST", add);
  const error = { code: "ERR_DATABASE", mayHaveRun: expect.any(Boolean) };
  expect(failure).toMatchObject({ status: 503, error });
  expect(await c("GET", "maps/ids/keys/invoice")).toMatchObject({ value: 3 });
  const late = await start("d");
  expect(await late("GET", "maps/ids/keys/invoice")).toMatchObject({ status: 503, error });
  agents[2]?.child.kill("SIGTERM");
  expect(await agents[2]?.ended).toEqual({ status: 0, signal: null });
  const output = agents.map(({ stdout, stderr }) => stdout + stderr);
  expect(JSON.stringify([output, failure])).not.toContain(PASSWORD);
});
