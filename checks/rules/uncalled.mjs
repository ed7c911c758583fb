/**
 * Lists the functions of the library that no test has called. A call does not prove that a function
 * is tested, so this is only a report, and an uncalled function does not fail it. It reads the
 * folder `HEARSAY_CALLS`, in which the tests of the same nightly run have recorded their calls
 * (`scripts/record-calls.mjs`).
 * @module
 */
import { readdirSync, readFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { compile } from "../../scripts/source-hooks.mjs";
import { reportFigure, runsAs } from "../gate/report.mjs";
import { isTest, readLibrary, root, visit } from "./sources.mjs";

/** @typedef {import("../../scripts/call-recorder.mjs").CallRecord} CallRecord */

/**
 * Returns the records of all processes, keyed by the URL of their module.
 * @param {string} folder
 * @returns {Map<string, CallRecord[]>}
 */
export function readCalls(folder) {
  /** @type {Map<string, CallRecord[]>} */
  const calls = new Map();
  for (const name of readdirSync(folder)) {
    for (const line of readFileSync(join(folder, name), "utf8").split("\n").slice(0, -1)) {
      /** @type {CallRecord} */
      const record = JSON.parse(line);
      const records = calls.get(record[0]) ?? [];
      records.push(record);
      calls.set(record[0], records);
    }
  }
  return calls;
}

/**
 * Lists the uncalled functions of a module. V8 omits the functions inside an uncalled function, and
 * all functions of a module that was never loaded.
 * @param {string} url
 * @param {string} text The TypeScript source of the module.
 * @param {readonly CallRecord[]} records
 * @returns {{ line: number, message: string }[]}
 */
export function uncalledIn(url, text, records) {
  if (records.length === 0) {
    return hasFunctions(url, text) ? [{ line: 1, message: "no test loads this module" }] : [];
  }
  const uncalled = new Map(
    records.map(([, offset, name]) => [`${offset} ${name}`, { offset, name }]),
  );
  for (const [, offset, name, isCalled] of records) {
    // V8 also lists the field initializers of a class, as `<instance_members_initializer>`.
    if (isCalled || name.startsWith("<")) uncalled.delete(`${offset} ${name}`);
  }
  return Array.from(uncalled.values(), ({ offset, name }) => ({
    line: sourceLine(compile(url, text), offset),
    message: `no test calls ${name || "this function"}`,
  }));
}

/** @type {(url: string, text: string) => boolean} */
function hasFunctions(url, text) {
  let isFound = false;
  visit(url, text, ({ type }) => {
    isFound ||= /^(?:Arrow)?Function/u.test(type);
  });
  return isFound;
}

/** @type {(compiled: string, offset: number) => number} */
function sourceLine(compiled, offset) {
  const inlineMap = Buffer.from(compiled.slice(compiled.lastIndexOf(",") + 1), "base64");
  const lines = compiled.slice(0, offset).split("\n");
  const map = new SourceMap(JSON.parse(inlineMap.toString()));
  const entry = map.findEntry(lines.length - 1, lines.at(-1)?.length ?? 0);
  return "originalLine" in entry ? entry.originalLine + 1 : 1;
}

function main() {
  const folder = process.env["HEARSAY_CALLS"];
  if (!folder) throw new Error("set HEARSAY_CALLS to an empty folder, and run all tests first");
  const calls = readCalls(folder);
  const sources = [...readLibrary()].filter(([file]) => !isTest(file));
  const findings = sources.flatMap(([file, text]) => {
    const url = pathToFileURL(join(root, "packages", file)).href;
    return uncalledIn(url, text, calls.get(url) ?? []).map(({ line, message }) => {
      return `packages/${file}:${line}  ${message}\n`;
    });
  });
  process.stdout.write(findings.join(""));
  reportFigure("functions and modules that no test of this run has called", `${findings.length}`);
}

if (runsAs(import.meta.url)) main();
