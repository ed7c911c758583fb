/** An agent without the ring shows a halt and ends it, although it has started after the deaths and knows none of the dead. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { createNode } from "hearsay";
import { expect, onTestFinished, test } from "vitest";
import { evaluating, TestProcess } from "@hearsay/terminal/test/test-process";
import { freePort } from "../scripts/free-port.mjs";
import { HearsayCommand } from "./test/hearsay-command.ts";
import { lacksSerf } from "./test/serf.ts";
import { until } from "./test/until.ts";

/** Three members in one process, so that they die at once. */
const DOOMED = `
import { createNode } from "hearsay";
for (const name of ["b", "c", "d"]) {
  const node = createNode({ name, bind: "127.0.0.1:0", seeds: [process.argv[1]] });
  await node.start();
  node.single("mail", () => {}, { policy: "none" });
}
`;

function hearsay(...line: string[]): HearsayCommand {
  return new HearsayCommand((...all) => all, ...line).killedBy(onTestFinished);
}

async function ended(command: HearsayCommand): Promise<HearsayCommand> {
  await until("the command ends", 20_000, () => command.status !== undefined);
  return command;
}

test.skipIf(lacksSerf)("the command, the route and Serf's RPC each remove a voter", async () => {
  const a = createNode({ name: "a", bind: "127.0.0.1:0" });
  await a.start();
  onTestFinished(() => a.stop().catch(() => {}));
  // Under this policy the ring waits for each of the three.
  a.single("mail", () => {}, { policy: "none" });
  const place = { cwd: import.meta.dirname, showsErrors: true };
  const doomed = new TestProcess(evaluating(DOOMED, a.address), place).killedBy(onTestFinished);
  await until("four vote", 20_000, () => a.rings()[0]?.voters.length === 4);
  await doomed.stop();
  await until("the halt is reported", 30_000, () => a.stats().rings.halted === 1);
  await until("the three are dead", 30_000, () => {
    return ["b", "c", "d"].every((name) => (a.member(name)?.state ?? "dead") === "dead");
  });

  const rpc = `127.0.0.1:${await freePort()}`;
  const own = [
    "--bind",
    "127.0.0.1:0",
    "--http",
    "127.0.0.1:0",
    "--rpc-addr",
    rpc,
    "--http-open",
    "--rpc-open",
  ];
  const agent = hearsay("agent", "--name", "agent", ...own, "--join", a.address, "--ready-json");
  const { http } = JSON.parse(await agent.firstLine()) as { http: string };
  const metrics = async (): Promise<string> => (await fetch(`http://${http}/metrics`)).text();
  const sample = 'hearsay_halt_seconds{kind="ring",name="mail",reason="memberMissing"}';
  await expect.poll(metrics).toContain(sample);
  await expect
    .poll(async () => (await ended(hearsay("doctor", "--http", http))).stdout, { timeout: 120_000 })
    .toMatch(
      /^ring-halted: The ring mail has been halted at a, .*\n.*`hearsay force-leave [bcd ]{5}`/u,
    );

  expect((await ended(hearsay("force-leave", "b", "--http", http))).status).toBe(0);
  const answer = await fetch(`http://${http}/v1/members/c/force-leave`, { method: "POST" });
  expect(answer.status).toBe(200);
  expect(a.stats().jobs.running).toBe(0);
  await promisify(execFile)("serf", ["force-leave", `-rpc-addr=${rpc}`, "d"]);
  await until("the job runs", 20_000, () => a.stats().jobs.running === 1);
  await expect.poll(metrics).toContain('hearsay_halts{kind="ring"} 0');
});
