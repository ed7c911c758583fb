/**
 * A campaign on a real Redis, with workers in processes of their own. One dies during its work.
 */
import { execFile } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { Command, PROGRAM } from "@hearsay/terminal/test/processes";
import { TestProcess } from "@hearsay/terminal/test/test-process";
import { lacksProgram, sized } from "../scripts/gate.mjs";
import { freePort } from "../scripts/free-port.mjs";
import { removeFolder } from "./test/remove-folder.ts";
import { until } from "./test/until.ts";

const run = promisify(execFile);
const SEEDS = sized(6, 30);

test.skipIf(lacksProgram("redis-server"))(
  "a worker that dies in the middle of a seed loses none: the report is that of a run on this machine",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "hearsay-queue-"));
    const port = await freePort();
    const options = ["--port", `${port}`, "--bind", "127.0.0.1", "--save", "", "--dir", folder];
    const redis = new TestProcess(["redis-server", ...options]);
    const url = `redis://127.0.0.1:${port}`;
    const worker = () => new Command(["sim", "worker", "--queue", url, "--workers", "1"]);
    const workers: Command[] = [];
    try {
      await until("Redis answers", 10_000, async () => {
        const { stdout } = await run("redis-cli", ["-p", `${port}`, "ping"]);
        return stdout.startsWith("PONG");
      });
      workers.push(worker(), worker());
      const args = ["sim", "campaign", "--seeds", `${SEEDS}`, "--nodes", "12..24", "--json"];
      const campaign = run(process.execPath, [PROGRAM, ...args, "--queue", url]);
      // Both run a seed, and one of them dies.
      const active = ["-p", `${port}`, "llen", "bull:hearsay-seeds:active"];
      await until("both workers are at work", 20_000, async () => {
        return Number((await run("redis-cli", active)).stdout) === 2;
      });
      workers[0]?.kill("SIGKILL");
      const { stdout } = await campaign;
      const { stdout: local } = await run(process.execPath, [PROGRAM, ...args]);
      // The speed differs from run to run.
      const [queued, own] = [stdout, local].map((text) => {
        return Object.assign(JSON.parse(text) as object, { speed: {} });
      });
      expect(queued).toEqual(own);
      expect(queued).toMatchObject({ seeds: SEEDS, missing: 0 });
    } finally {
      for (const process of [...workers, redis]) process.kill("SIGKILL");
      removeFolder(folder);
    }
  },
);
