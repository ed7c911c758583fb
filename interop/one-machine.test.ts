/** Processes of one machine that are told nothing about each other. */
import { appendFileSync, mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNode } from "hearsay";
import { expect, onTestFinished, test } from "vitest";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { LOOPBACK } from "../scripts/gate.mjs";
import { RUN_VARIABLE } from "../scripts/leftover-processes.mjs";
import { HearsayCommand } from "./test/hearsay-command.ts";
import { removeFolder } from "./test/remove-folder.ts";
import { until } from "./test/until.ts";

const START_MS = 20_000;

/** Says how many live members it has, whenever that may have changed. */
const MEMBER = `
import { createNode } from "hearsay";
const node = createNode();
const alive = () => node.members().filter(({ state }) => state === "alive").length;
node.on("join", ({ member }) => console.log(node.name, "met", member.name, "of", alive()));
await node.start();
`;

const WORKERS = `
import cluster from "node:cluster";
if (cluster.isPrimary) for (let i = 0; i < 3; i++) cluster.fork();
else await import("./member.mjs");
`;

/** All but that of Next.js, which is not installed. */
const ADAPTERS = `
import { createRequire } from "node:module";
import { hearsayBus } from "@hearsay/adapters/bentocache";
import { createProvider } from "@hearsay/adapters/cacheable";
import { createRunners } from "@hearsay/adapters/effect-cluster";
import { createExpressStore } from "@hearsay/adapters/express-rate-limit";
import { createFastifyStore } from "@hearsay/adapters/fastify-rate-limit";
import { createTransporter } from "@hearsay/adapters/moleculer";
import { createStorage } from "@hearsay/adapters/nestjs-throttler";
import { createCoordinator } from "@hearsay/adapters/node-cron";
import { createAdapter } from "@hearsay/adapters/socket.io";
import { sharedNode } from "hearsay";

const { ServiceBroker } = createRequire(import.meta.resolve("@hearsay/adapters/moleculer"))("moleculer");
hearsayBus().factory();
for (const make of [createProvider, createExpressStore, createFastifyStore, createStorage]) {
  make(undefined, { name: make.name });
}
createCoordinator();
createAdapter();
createRunners({ host: "127.0.0.1", port: 1 });
await new ServiceBroker({ logger: false, transporter: createTransporter() }).start();
await sharedNode().ready();
const sockets = process.getActiveResourcesInfo().filter((kind) => kind === "UDPWrap");
console.log("nodes:", sockets.length, "members:", sharedNode().members().length);
`;

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-machine-"));
  onTestFinished(() => removeFolder(folder));
  return folder;
}

function application(): string {
  const folder = newFolder();
  symlinkSync(join(import.meta.dirname, "../node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "package.json"), "{}");
  const files = { member: MEMBER, workers: WORKERS, adapters: ADAPTERS };
  for (const [name, code] of Object.entries(files))
    writeFileSync(join(folder, `${name}.mjs`), code);
  return folder;
}

/** Runs its arguments, and kills its own process group when its input closes, which also happens if the test's process is killed. */
const SUPERVISOR = '"$@" & read -r _; kill -KILL 0';

/** Starts Node with its children in a group of their own. `machine` is their folder for temporary files. */
function start(machine: string, cwd: string, ...line: string[]): { output: string } {
  const env = { TMPDIR: machine, [RUN_VARIABLE]: process.env[RUN_VARIABLE] };
  const words = ["-c", SUPERVISOR, "sh", process.execPath, ...line];
  const running = new TestProcess(["/bin/sh", ...words], { cwd, env, detached: true });
  onTestFinished(async () => {
    running.child.stdin?.end();
    await running.ended;
  });
  return running;
}

function prints(running: { output: string }, pattern: RegExp, count = 1): Promise<number> {
  const found = () => running.output.match(new RegExp(pattern, "gmu"))?.length ?? 0;
  return until(
    () => `${pattern} in ${running.output}`,
    START_MS,
    () => found() >= count,
  );
}

test("workers of node:cluster and a second terminal are one cluster, without another application", async () => {
  const [machine, shop, other] = [newFolder(), application(), application()];
  const stranger = start(machine, other, "member.mjs");
  await prints(stranger, / of 1$/u);
  await prints(start(machine, shop, "workers.mjs"), / of 3$/u, 3);
  const terminal = start(machine, shop, "member.mjs");
  await prints(terminal, / of 4$/u);
  expect(terminal.output).not.toContain(stranger.output.split(" ")[0]);
  expect(stranger.output.match(/ met /gu)).toHaveLength(1);
});

test("a process with a different secret is warned, and so is the one that runs already", async () => {
  const [machine, shop] = [newFolder(), application()];
  const withSecret = (secret: string) => {
    const setting = `data:text/javascript,process.env.HEARSAY_SECRET="${secret}"`;
    return start(machine, shop, "--import", setting, "member.mjs");
  };
  const [old, next] = ["q0Xn3P8yVdKz1mJb7RfT2wLs9HcE4gAa", "Zr5uW1eYh6NpCt0xLd8GiB3oKs7MvQ2f"];
  const first = withSecret(old);
  await prints(first, / of 1$/u);
  // During a rotation, one secret in common is enough.
  const rotating = withSecret(`${next},${old}`);
  await prints(rotating, / of 2$/u);
  expect(first.output + rotating.output).not.toContain("Warning");
  const warning = /\[ERR_KEY\].*with a different secret.*HEARSAY_SECRET/u;
  await prints(start(machine, shop, "member.mjs"), warning);
  await prints(first, warning);
});

test("a process in watch mode comes back to its cluster", async () => {
  const [machine, shop] = [newFolder(), application()];
  const terminal = start(machine, shop, "member.mjs");
  const watched = start(machine, shop, "--watch", "member.mjs");
  await prints(watched, / of 2$/u);
  await prints(terminal, / of 2$/u);
  appendFileSync(join(shop, "member.mjs"), 'console.log("changed");');
  await prints(watched, /^changed$/u);
  await prints(terminal, / met /u, 3);
  const met = new Set(terminal.output.match(/(?<= met )\S+/gu));
  expect(met.size).toBeGreaterThanOrEqual(3);
});

test("adapters without a first argument share one node", async () => {
  const running = start(newFolder(), application(), "adapters.mjs");
  await prints(running, /^nodes:/u);
  expect(running.output).toContain("nodes: 1 members: 1\n");
});

test("the shared node may be closed at once, and one that never starts is named", async () => {
  const program = `
    import { createNode, sharedNode } from "hearsay";
    await sharedNode().close();
    createNode();
    sharedNode();
    setInterval(() => {}, 1000);`;
  const running = start(newFolder(), application(), "--input-type=module", "--eval", program);
  await prints(running, /ERR_STATE/u);
  expect(running.output).toContain("called sharedNode(), but has not started the node");
});

test("an agent finds a node by a file, with the same secret", async () => {
  const secret = "q0Xn3P+8yVdKz1mJb7RfT2wLs9HcE4gA";
  const node = createNode({ ...LOOPBACK, name: "node", secret });
  onTestFinished(() => node.stop());
  await node.start();
  const file = join(newFolder(), "members.txt");
  writeFileSync(file, `${node.address}\n`);
  const ports = ["--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", "--http-open"];
  writeFileSync(`${file}.secret`, `${secret}\n`);
  const finding = ["--discovery", `file:${file}`, "--secret-file", `${file}.secret`];
  const agent = new HearsayCommand((...line) => line, "agent", "--name", "a", ...ports, ...finding);
  onTestFinished(() => agent.kill());
  await until(
    () => agent.stderr,
    START_MS,
    () => node.member("a") !== undefined,
  );
  expect(node.member("a")?.state).toBe("alive");
});
