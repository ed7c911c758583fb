import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { readCalls, uncalledIn } from "./uncalled.mjs";

const SOURCE = `interface Erased {
  value: number;
}
export function first(): void {}
export function second(): () => void {
  return () => {};
}
export function third(): void {}
`;

const script = (name: string) => new URL(`../../scripts/${name}.mjs`, import.meta.url).href;

test("a function that no process has called is listed with its line", () => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "hearsay-uncalled-")));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [calls, url] = [join(folder, "calls"), pathToFileURL(join(folder, "a.ts"))];
  mkdirSync(calls);
  writeFileSync(url, SOURCE);
  const program = `const [recorder, url, name, calls] = process.argv.slice(1);
    const { saveCalls } = await import(recorder);
    const functions = await import(url);
    await saveCalls(calls);
    functions[name]();
    await saveCalls(calls);`;
  const flags = [`--import=${script("register-sources")}`, "--input-type=module", "-e", program];
  for (const name of ["first", "second"]) {
    execFileSync(process.execPath, [...flags, script("call-recorder"), url.href, name, calls]);
  }
  const found = uncalledIn(url.href, SOURCE, readCalls(calls).get(url.href)!);
  expect(found.toSorted((a, b) => a.line - b.line)).toEqual([
    { line: 6, message: "no test calls this function" },
    { line: 8, message: "no test calls third" },
  ]);
});

test("a module that was never loaded is listed, unless it has no functions", () => {
  expect(uncalledIn("a.ts", SOURCE, [])).toEqual([
    { line: 1, message: "no test loads this module" },
  ]);
  expect(uncalledIn("a.ts", "export type Listener = () => void;", [])).toEqual([]);
});
