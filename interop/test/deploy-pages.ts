/** The blocks of docs/deploy.md and docs/production.md, and the application that tests deploy with them. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { CHAT } from "./chat.ts";
import { removeFolder } from "./remove-folder.ts";

const ROOT = join(import.meta.dirname, "..", "..");
export const PAGES: string = join(ROOT, "docs");

const SERVER = `import { sharedNode } from "hearsay";
// Real time: the start of a large application, four times as long as PM2 waits by default.
await new Promise((resolve) => setTimeout(resolve, 12_000));
await import("./chat.mjs");
console.log(sharedNode().describe());
`;

export function blocksIn(markdown: string): { title: string | undefined; text: string }[] {
  const fences = markdown.matchAll(/^```\w*(?: title="([^"]+)")?.*\n([^]*?)^```$/gmu);
  return Array.from(fences, ([, title, text = ""]) => ({ title, text }));
}

/** Call it with literals: deploy-pages.test.ts looks for a call for each block. */
export function blockOf(page: string, title: string): string {
  const blocks = blocksIn(readFileSync(join(PAGES, `${page}.md`), "utf8"));
  const block = blocks.find((one) => one.title === title);
  if (block === undefined) throw new Error(`${page}.md has no block with the title ${title}`);
  return block.text;
}

/**
 * Runs a script in which `program` is a stand-in that prints `OUTPUT`, and returns the arguments of
 * each call. The test then does what the program would have done.
 */
export function callsOf(program: string, script: string, cwd: string = tmpdir()): string[] {
  const standIn = `exec 3>&1 >/dev/null; ${program}() { echo "$*" >&3; echo OUTPUT; }`;
  const options = { cwd, encoding: "utf8" } as const;
  return execFileSync("sh", ["-ec", `${standIn}\n${script}`], options)
    .trim()
    .split("\n");
}

/** Reads the words of the form `NAME=value`. */
export function variablesOf(text: string): Record<string, string> {
  return Object.fromEntries(Array.from(text.matchAll(/(\w+)=(\S+)/gu), ([, ...pair]) => pair));
}

/** A folder that is removed after the test. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-deploy-"));
  onTestFinished(() => removeFolder(folder));
  return folder;
}

/** Installs examples/chat in a folder, with a `server.mjs` that takes 12 s to start it. */
export function slowChat(folder: string = temporaryFolder()): string {
  const filter = (path: string): boolean => !path.endsWith("node_modules");
  cpSync(dirname(CHAT), folder, { recursive: true, filter });
  symlinkSync(join(ROOT, "node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "server.mjs"), SERVER);
  return folder;
}
