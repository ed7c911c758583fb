import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { runCommand } from "../cli.ts";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";

const DOCS = readFileSync(new URL("../../../../docs/internals/agent.md", import.meta.url), "utf8");

async function output(...args: string[]): Promise<string> {
  const terminal = new MemoryTerminal();
  await runCommand(args, terminal);
  return terminal.stdout.text;
}

it("docs/internals/agent.md shows what decode prints", async () => {
  const [, args, line] = /\$ hearsay (decode [0-9a-f]+)\n(.*)\n/u.exec(DOCS) ?? [];
  expect(await output(...(args ?? "").split(" "))).toBe(`${line}\n`);
});
