/**
 * Runs the guides. This check follows each page of `docs/guides/` block by block, in a new folder
 * in which `hearsay` is installed.
 *
 *     ```js run                 a program that must exit by itself without an error; also `ts run`
 *     ```js title="hello.mjs"   a file in any language, which is written into the folder
 *     ```sh run                 commands that must succeed
 *     ```sh terminal            commands in a new terminal, which runs until the end of the page
 *     ```text output            lines that the previous block prints in order; numbers may differ
 *     ```text output 1          lines that the first terminal of the page has printed by then
 *     <!-- ctrl-c 1 -->         Ctrl-C in the first terminal
 *
 * Commands that are followed by an output block are retried until they print that output, for at
 * most a minute. Ports from 7900 to 7999 are replaced with free ports, so that guides can run at
 * the same time as other guides and real agents.
 *
 * Usage: `node checks/packages/guides.mjs [PAGE...]`.
 * @module
 */
import { spawn } from "node:child_process";
import {
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, delimiter, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "../../scripts/free-port.mjs";
import { Assertions } from "../gate/report.mjs";
import { root } from "../rules/sources.mjs";

/**
 * @typedef {"program" | "file" | "commands" | "terminal" | "output" | "interrupt"} Kind
 * @typedef {{
 *   kind: Kind, line: number, text: string, name?: string | undefined, isTyped: boolean,
 *   terminal?: number
 * }} Block
 *   `terminal` is the number of the terminal that the block refers to. An output block without a
 *   number refers to the previous block.
 * @typedef {{
 *   output: string, code: number | null | undefined, end: (signal?: NodeJS.Signals) => void
 * }} Running
 *   `code` is undefined while the process is running.
 */

/** The timeout for commands, and for expected output to appear. */
const TIMEOUT_MS = 60_000;

/**
 * @param {string} markdown
 * @returns {Block[]}
 */
export function guideBlocks(markdown) {
  const fence =
    /^(?<ticks>`{3,}|~{3,})(?<language>\w+) (?:(?<word>run|terminal|output)(?: (?<terminal>\d+))?|title="(?<name>[^"]+)")[ \t]*\n(?<text>[^]*?)^\k<ticks>[ \t]*$|^<!-- ctrl-c (?<interrupted>\d+) -->$/gmu;
  return Array.from(markdown.matchAll(fence), ({ index, groups = {} }) => ({
    kind: groups["interrupted"] ? "interrupt" : kindOf(groups["language"], groups["word"]),
    line: markdown.slice(0, index).split("\n").length,
    text: groups["text"] ?? "",
    name: groups["name"],
    isTyped: groups["language"] === "ts",
    ...(terminalOf(groups) !== undefined && { terminal: Number(terminalOf(groups)) }),
  }));
}

/** @param {Record<string, string | undefined>} groups */
function terminalOf({ terminal, interrupted }) {
  return terminal ?? interrupted;
}

/**
 * @param {string | undefined} language
 * @param {string | undefined} word
 * @returns {Kind}
 */
function kindOf(language, word) {
  if (word === undefined) return "file";
  if (word === "output") return "output";
  if (word === "terminal") return "terminal";
  return language === "sh" ? "commands" : "program";
}

/**
 * Whether `output` contains the lines of `expected` in the same order. Numbers and the amount of
 * whitespace may differ.
 * @param {string} expected
 * @param {string} output
 */
export function showsLines(expected, output) {
  const lines = expected
    .trim()
    .split("\n")
    .map((line) =>
      line
        .trim()
        .replaceAll(/[\\^$.*+?()[\]{}|]/gu, "\\$&")
        .replaceAll(/\d+/gu, "\\d+")
        .replaceAll(/\s+/gu, "\\s+")
        .replaceAll("…", ".*"),
    );
  return new RegExp(lines.join("[^]*\\n\\s*"), "u").test(output);
}

/**
 * Runs the blocks of one page.
 * @param {string} page
 * @param {string} markdown
 * @param {string} modules The `node_modules` folder in which `hearsay` is installed.
 * @param {Assertions} assertions
 * @param {number} [patienceMs]
 */
export async function checkGuide(page, markdown, modules, assertions, patienceMs = TIMEOUT_MS) {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-guide-"));
  symlinkSync(modules, join(folder, "node_modules"), "junction");
  const withPorts = await freePorts(`${markdown} 7946 7980`);
  const env = {
    ...process.env,
    HEARSAY_HTTP: withPorts("127.0.0.1:7980"),
    NO_COLOR: "1",
    PATH: [join(modules, ".bin"), process.env["PATH"]].join(delimiter),
  };
  /** @type {(command: string, args: readonly string[]) => Running} */
  const open = (command, args) => start(command, args, folder, env);
  /** @type {Running[]} */
  const terminals = [];
  const blocks = guideBlocks(withPorts(markdown));
  try {
    for (const [index, { kind, line, text, name, isTyped, terminal: number }] of blocks.entries()) {
      const following = blocks[index + 1];
      const isShown = following?.kind === "output" && following.terminal === undefined;
      const expected = isShown ? following.text : "";
      const claim = `${page}:${line}`;
      if (kind === "file") writeFileSync(join(folder, basename(name ?? "")), text);
      if (kind === "program") {
        const file = `block-${line}.${isTyped ? "mts" : "mjs"}`;
        writeFileSync(join(folder, file), text);
        const program = () => open(process.execPath, [file]);
        await checkCommands(claim, program, expected, assertions, patienceMs);
      }
      if (kind === "commands") {
        const commands = () => open("sh", ["-e", "-c", text]);
        await checkCommands(claim, commands, expected, assertions, patienceMs);
      }
      if (kind === "terminal") {
        const terminal = open("sh", ["-e", "-c", text]);
        terminals.push(terminal);
        await checkTerminal(claim, terminal, expected, assertions, patienceMs);
      }
      if (number !== undefined) {
        const terminal = terminals[number - 1];
        if (terminal === undefined) throw new Error(`${claim}: the page has no terminal ${number}`);
        if (kind === "interrupt") terminal.end("SIGINT");
        else await checkTerminal(claim, terminal, text, assertions, patienceMs);
      }
    }
  } finally {
    for (const terminal of terminals) terminal.end();
    await until(() => terminals.every(({ code }) => code !== undefined), patienceMs);
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Waits until a terminal has printed the expected lines, or any output if `expected` is empty.
 * @param {string} claim
 * @param {Running} terminal
 * @param {string} expected
 * @param {Assertions} assertions
 * @param {number} patienceMs
 */
async function checkTerminal(claim, terminal, expected, assertions, patienceMs) {
  const isShown = () => terminal.output !== "" && showsLines(expected, terminal.output);
  await until(() => isShown() || terminal.code !== undefined, patienceMs);
  assertions.that(isShown(), `${claim} is printed in a terminal`, report(terminal, expected));
}

/**
 * @param {string} claim
 * @param {() => Running} open
 * @param {string} expected
 * @param {Assertions} assertions
 * @param {number} patienceMs
 */
async function checkCommands(claim, open, expected, assertions, patienceMs) {
  const deadline = performance.now() + patienceMs;
  // Back off between attempts, because each attempt starts processes and loads the machine.
  let pauseMs = 250;
  for (;;) {
    const running = open();
    await until(() => running.code !== undefined, patienceMs);
    const isRight = running.code === 0 && showsLines(expected, running.output);
    if (!isRight && expected !== "" && performance.now() < deadline) {
      running.end();
      await sleep(pauseMs);
      pauseMs = Math.min(1.5 * pauseMs, 2000);
      continue;
    }
    running.end();
    assertions.that(isRight, `${claim} runs to its end`, report(running, expected));
    return;
  }
}

/**
 * @param {Running} running
 * @param {string} expected
 */
function report({ code, output }, expected) {
  const end = code === undefined ? "it still runs" : `exit code ${code}`;
  const wanted = expected === "" ? "" : `expected:\n${expected}\n`;
  return `${wanted}printed:\n${output}\n${end}`;
}

/**
 * Starts a program in a new process group. `end` sends a signal to the whole group.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {string} cwd
 * @param {NodeJS.ProcessEnv} env
 * @returns {Running}
 */
function start(command, args, cwd, env) {
  const child = spawn(command, args, {
    cwd,
    env,
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
  });
  /** @type {Running} */
  const running = {
    output: "",
    code: undefined,
    end: (signal = "SIGKILL") => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, signal);
      } catch {
        // All processes of the group have already exited.
      }
    },
  };
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text) => (running.output += text));
  }
  child.on("error", ({ message }) => {
    running.output += message;
    running.code = null;
  });
  child.on("close", (code) => (running.code = code));
  return running;
}

/**
 * @param {() => boolean} isSo
 * @param {number} patienceMs
 */
async function until(isSo, patienceMs) {
  const deadline = performance.now() + patienceMs;
  while (!isSo() && performance.now() < deadline) await sleep(20);
}

/**
 * Returns a function that replaces the ports of a page with free ports. A given port always gets
 * the same replacement.
 * @param {string} page
 * @returns {Promise<(text: string) => string>}
 */
async function freePorts(page) {
  const shown = [...new Set(page.match(/\b79\d\d\b/gu) ?? [])];
  const ports = await Promise.all(shown.map(() => freePort()));
  const free = new Map(shown.map((port, index) => [port, String(ports[index])]));
  return (text) => text.replaceAll(/\b79\d\d\b/gu, (port) => free.get(port) ?? port);
}

/**
 * Whether this check runs a page. It runs the pages in `docs/guides/`, and any other page that has
 * an output block.
 * @param {string} page
 * @param {string} markdown
 */
export function isGuide(page, markdown) {
  const showsOutput = guideBlocks(markdown).some(({ kind }) => kind === "output");
  return showsOutput || page.startsWith("docs/guides/");
}

export function guidePages() {
  const docs = readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" });
  const pages = docs.filter((file) => file.endsWith(".md")).map((file) => `docs/${file}`);
  return ["README.md", ...pages.toSorted()].filter((page) =>
    isGuide(page, readFileSync(join(root, page), "utf8")),
  );
}

if (import.meta.main) {
  const named = process.argv.slice(2).map((path) => basename(path));
  const pages = guidePages();
  const unknown = named.filter((name) => !pages.some((page) => basename(page) === name));
  if (unknown.length > 0) throw new Error(`no such guide: ${unknown.join(", ")}`);
  const assertions = new Assertions();
  for (const page of pages) {
    if (named.length > 0 && !named.includes(basename(page))) continue;
    const markdown = readFileSync(join(root, page), "utf8");
    const modules = join(root, "node_modules");
    await checkGuide(page, markdown, modules, assertions);
  }
  assertions.conclude("guides");
}
