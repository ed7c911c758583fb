import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { runCommand } from "../index.ts";

let folder = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "hearsay-"));
});
afterAll(() => rmSync(folder, { recursive: true }));

async function trials(...args: string[]): Promise<{ status: number; out: string; err: string }> {
  const terminal = new MemoryTerminal();
  const status = await runCommand(["sim", "trials", ...args], terminal);
  return { status, out: terminal.stdout.text, err: terminal.stderr.text };
}

function program(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

describe("hearsay sim trials", () => {
  test("runs a program of one's own, and prints the fewest faults that make it fail", async () => {
    const path = program(
      "lease.mjs",
      `export default () => ({
        options: { preset: "local" },
        async program(node, platform) {
          const until = platform.wallMs() + 600000;
          for (;;) {
            if (platform.wallMs() > until) throw new Error(node.name + " has lost its lease");
            await platform.sleep("1s");
          }
        },
      });`,
    );
    const failed = await trials(path, "--seeds", "6", "--nodes", "2", "--faults", "clock");
    expect(failed.status).toBe(1);
    expect(failed.out).toMatch(
      /n\d has lost its lease\n.*\n {2}cluster n1..n2 seed=\d+\n {2}clock n\d \+\d+h\n/u,
    );
    const passed = await trials(path, "--seeds", "2", "--faults", "loss", "--json");
    expect(passed.status).toBe(0);
    expect(JSON.parse(passed.out)).toMatchObject({ trials: 2, missing: 0, failures: [] });
  });

  test("names the seed and the node of a failure, and prints its filtered timeline", async () => {
    const path = program(
      "ask.mjs",
      `export default () => ({
        async program(node, platform) {
          node.handle("ask", () => "no");
          await platform.sleep("1s");
          if (node.name === "n2") throw new Error(await node.requestTo("n1", "ask"));
        },
        check: (cluster) => cluster.sleep("5s"),
      });`,
    );
    const args = [path, "--seed", "7", "--seeds", "1", "--nodes", "2", "--faults", "clock"];
    const { out } = await trials(
      ...args,
      "--timeline",
      "type=answer name=ask",
      "--timeline",
      "kind=failure",
    );
    expect(out).toMatch(/seed 7, node n2, /u);
    expect(out).toMatch(/n1 +→ n2 requests answer "ask".*\n.*n2 +FAILED: no\n$/u);
    for (const wrong of ["n1", "kind=ping", "colour=red"]) {
      expect(await trials(...args, "--timeline", wrong)).toMatchObject({ status: 2, out: "" });
    }
  });

  test("refuses what is no program, and faults that do not exist", async () => {
    expect(await trials("--faults", "fire")).toMatchObject({ status: 2 });
    const path = program("empty.mjs", "export const nothing = 1;");
    const { status, err } = await trials(path, "--seeds", "1");
    expect(status).not.toBe(0);
    expect(err).toMatch(/empty.mjs: expected a default export/u);
  });
});
