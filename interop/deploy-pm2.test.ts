/** The PM2 commands of docs/deploy.md, under a real PM2. */
import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../scripts/free-port.mjs";
import { sized } from "../scripts/gate.mjs";
import { CHAT_ENV, DEPLOYMENT, HEARSAY_SECRET, START_MS } from "./test/chat.ts";
import { blockOf, slowChat } from "./test/deploy-pages.ts";
import { usePm2 } from "./test/pm2.ts";
import { lacksPostgres, PostgresServer } from "./test/postgres-server.mjs";
import { until } from "./test/until.ts";
import { underLoad } from "./test/visitors.ts";

/** No worker may need a SIGKILL. Returns PM2's own log. */
async function deployUnderLoad(
  app: string,
  start: string,
  deploy: string,
  env = {},
): Promise<string> {
  const door = { port: await freePort() };
  const { pm2, shell, output, ownLog } = usePm2({ PORT: `${door.port}`, ...CHAT_ENV, ...env });
  await shell(start, app);
  const workers = JSON.parse((await pm2("jlist")).stdout).length;
  const started = (count: number) =>
    until(output, START_MS, () => output().match(/^listening/gmu)?.length === count);
  await started(workers);
  await underLoad(
    (send) => send(door),
    output,
    async () => {
      for (let round = 1; round <= sized(1, 2); round++) {
        await shell(deploy, app);
        await started((1 + round) * workers);
      }
    },
  );
  // The summary of a run shows only the first line. A `close()` that times out names its stuck step in a warning.
  const warnings = output().match(/^.*\[ERR_\w+\].*$/gmu) ?? ["no warning"];
  expect(ownLog().match(/^.*SIGKILL.*$/gmu), `${warnings.join("; ")}\n${output()}`).toBeNull();
  return ownLog();
}

test("a reload fails no request and logs nobody out", DEPLOYMENT, async () => {
  const start = blockOf("deploy", "Start with PM2");
  const log = await deployUnderLoad(slowChat(), start, blockOf("deploy", "Deploy with PM2"));
  expect(log).toContain("exited with code [0]");
});

test.skipIf(lacksPostgres())(
  "three workers with PostgreSQL serve through a shutdown delay of 10 s",
  DEPLOYMENT,
  async () => {
    const postgres = await PostgresServer.create();
    onTestFinished(() => postgres.remove());
    const DATABASE_URL = `postgres://postgres@127.0.0.1:${postgres.connection.port}/postgres`;
    const env = {
      DATABASE_URL,
      HEARSAY_SECRET,
      HEARSAY_BIND: "127.0.0.1:0",
      SHUTDOWN_DELAY_MS: "10000",
    };
    const start = "pm2 start chat.mjs -i 3 --kill-timeout 60000 --listen-timeout 120000";
    const log = await deployUnderLoad(slowChat(), start, "pm2 reload chat", env);
    expect(log).toContain("exited with code [0]");
  },
);

test("the commands for Windows stop every worker by a message", DEPLOYMENT, async () => {
  const app = slowChat();
  // Windows has no signals. Only a real one has a second argument, its number.
  const refuse = 'process.prependListener("SIGINT", (_, number) => number && process.exit(9));\n';
  const lines = blockOf("deploy", "End of server.mjs on Windows");
  appendFileSync(join(app, "server.mjs"), refuse + lines);
  const start = blockOf("deploy", "Start on Windows");
  const log = await deployUnderLoad(app, start, blockOf("deploy", "Deploy on Windows"));
  expect(new Set(log.match(/exited with code \[\d+\]|SIGKILL/gu))).toEqual(
    new Set(["exited with code [0]"]),
  );
});

test("without the flags, a worker names those of the page", DEPLOYMENT, async () => {
  const app = slowChat();
  writeFileSync(join(app, "server.mjs"), 'import { sharedNode } from "hearsay"; sharedNode();');
  const { shell, output } = usePm2({});
  await shell("pm2 start server.mjs -i 1", app);
  await until(output, START_MS, () => output().includes("[ERR_PLATFORM]"));
  const flags = /--\w+-timeout \d+/gu;
  expect(output().match(flags)).toEqual(blockOf("deploy", "Start with PM2").match(flags));
});

test("a worker that listens after the listen timeout says so", DEPLOYMENT, async () => {
  const app = slowChat();
  const { shell, output } = usePm2({ PORT: `${await freePort()}` });
  await shell("pm2 start server.mjs -i 1 --kill-timeout 10000 --listen-timeout 5000", app);
  await until(output, START_MS, () => output().includes("[ERR_PLATFORM]"));
  expect(output()).toMatch(/took about \d+ ms to listen, but PM2 waits only 5000 ms/u);
});
