/** The scripts of `hearsay completion` in the shells themselves. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { lacksProgram } from "../../../../scripts/gate.mjs";
import { runCommand } from "../cli.ts";

let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "hearsay-completion-"));
  writeFileSync(join(folder, "one file.json"), "");
});
afterAll(() => rmSync(folder, { recursive: true }));

/** What a program prints that has read the script of its shell as `$1`. */
async function run(shell: string, program: string, ...args: string[]): Promise<string> {
  const terminal = new MemoryTerminal();
  expect(await runCommand(["completion", shell], terminal)).toBe(0);
  const script = join(folder, shell);
  writeFileSync(script, terminal.stdout.text);
  // Without the files of the user who runs the test.
  const flags = { bash: ["--norc"], zsh: ["-f"], fish: ["--no-config"] }[shell] ?? [];
  const words = shell === "fish" ? ["-c", program] : ["-c", program, shell];
  const result = spawnSync(shell, [...flags, ...words, script, ...args], {
    cwd: folder,
    encoding: "utf8",
    timeout: 240_000,
  });
  expect(result.stderr).toBe("");
  return result.stdout;
}

const CASES: [line: string, completed: string][] = [
  ["hearsay mem", "members"],
  ["hearsay kv ", "add delete destroy export get import list open set watch"],
  // The value of an option is no command.
  ["hearsay members --http ", ""],
  ["hearsay kv set --co", "--conflict --copies"],
  ["hearsay agent --name kv --preset ", "lan local wan"],
  ["hearsay members --state d", "dead"],
  ["hearsay sim run --tr", "--trace"],
];

describe.skipIf(lacksProgram("bash"))("bash", () => {
  const program = `
    source "$1"; shift
    read -ra COMP_WORDS <<< "$1"
    [[ $1 == *' ' ]] && COMP_WORDS+=('')
    COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))
    _hearsay
    printf '%s\\n' "\${COMPREPLY[@]}"`;

  it.each(CASES)("completes %j", async (line, completed) => {
    expect(sorted(await run("bash", program, line))).toBe(completed);
  });
});

describe.skipIf(lacksProgram("fish"))("fish", () => {
  const program = `source $argv[1]; complete -C $argv[2] | string split -f 1 \\t`;

  it.each([...CASES, ["hearsay agent --config one", "one file.json"]] as typeof CASES)(
    "completes %j",
    async (line, completed) => {
      expect(sorted(await run("fish", program, line))).toBe(completed);
    },
  );
});

describe.skipIf(lacksProgram("zsh"))("zsh", () => {
  // A shell in a terminal of its own: completion exists in no other.
  const program = `
    zmodload zsh/zpty
    zpty inner 'TERM=dumb zsh -f -i'
    zpty -w inner "PS1=; unsetopt zle_bracketed_paste; autoload -Uz compinit; compinit -D; source '$1'"
    zpty -w -n inner "$2"$'\\t'
    sleep 0.5
    zpty -w -n inner $'\\C-a: \\C-e\\n'"echo THE''END"$'\\n'
    zpty -r inner out '*THEEND*'
    zpty -d inner
    print -r -- "$out"`;

  it.each([
    ["hearsay mem", "hearsay members "],
    ["hearsay kv se", "hearsay kv set "],
    ["hearsay agent --preset l", "lan    local"],
    ["hearsay sim run --tr", "hearsay sim run --trace "],
    ["hearsay agent --config one", "one\\ file.json"],
  ])("completes %j", async (line, shown) => {
    expect(await run("zsh", program, line)).toContain(shown);
  });
});

it("has no script for other shells", async () => {
  const terminal = new MemoryTerminal();
  expect(await runCommand(["completion", "tcsh"], terminal)).toBe(2);
  expect(terminal.stderr.text).toContain('shell: expected bash, zsh or fish, got "tcsh"');
});

function sorted(lines: string): string {
  return lines.trim().split("\n").toSorted().join(" ");
}
