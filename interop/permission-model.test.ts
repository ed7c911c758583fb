/** Programs under the permission model of Node.js, each test with a new temporary folder. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { PATIENCE_MS } from "../scripts/gate.mjs";

const FILES = ["--allow-fs-read=*", "--allow-fs-write=*"];
const IMPORTS = `import { createNode } from "hearsay"; import { createGossip } from "hearsay/gossip";`;

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-permission-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function outputOf(flags: string[], program: string, folder = newFolder()): Promise<string> {
  const args = [...flags, "--input-type=module", "--eval", IMPORTS + program];
  const options = { cwd: import.meta.dirname, env: { TMPDIR: folder }, timeout: PATIENCE_MS };
  return (await promisify(execFile)(process.execPath, args, options)).stdout;
}

test("two processes that may use the network and the files find each other", async () => {
  const program = `
    const node = createNode({ discovery: "local" });
    const met = new Promise((resolve) => node.on("join", ({ isSelf }) => isSelf || resolve()));
    await node.start();
    await met;
    console.log("met");
    await node.close();`;
  const [flags, folder] = [["--permission", "--allow-net", ...FILES], newFolder()];
  const outputs = [1, 2].map(() => outputOf(flags, program, folder));
  expect(await Promise.all(outputs)).toEqual(["met\n", "met\n"]);
});

const starting = (create: string): string => `
  const node = ${create};
  await node.start().then(() => console.log("started"), (error) => console.log(error.code, error.message));
  await node.stop();`;

test.each([
  `createNode({ discovery: "local" })`,
  `createNode({ name: "a", bind: "127.0.0.1:0", tcpOnly: true })`,
  `createGossip({ bind: "127.0.0.1:0" })`,
])("without --allow-net, start() of %s rejects and names the flag", async (create) => {
  const output = await outputOf(["--permission", ...FILES], starting(create));
  expect(output).toMatch(/^ERR_SOCKET .*--allow-net/u);
});

test("a node starts under --permission-audit, which refuses nothing", async () => {
  const program = starting(`createNode({ discovery: "local" })`);
  expect(await outputOf(["--permission-audit"], program)).toBe("started\n");
});
