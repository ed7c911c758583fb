/**
 * The command line of the agent package.
 *
 *     hearsay members … ──▶ commands/index.ts loads commands/members.ts
 *                       ──▶ its action loads its dependencies, and runs
 *     hearsay --help    ──▶ loads all files in commands/, but none of their dependencies
 *
 * @module
 */
import { readFileSync } from "node:fs";
import { EXIT, EXIT_HELP } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { runProgram } from "@hearsay/terminal/program";
import { CommandContext } from "./commands/command.ts";
import { loadCommands, withoutHelp } from "./commands/index.ts";

/**
 * A flag after a non-breaking space becomes part of the previous value, which may still be valid.
 */
const HIDDEN_FLAG = /[\u00A0\u2007\u202F]--?[a-z]/u;

/**
 * Runs one command to completion.
 * @param args the arguments, without the program's name
 * @returns the exit status; the promise never rejects because of a user error
 */
export async function runCommand(args: readonly string[], terminal: Terminal): Promise<number> {
  const given = withoutHelp(args);
  const { ours: line, serf } =
    given[0] === "agent"
      ? (await import("./configuration/serf-flags.ts")).takeSerfFlags(given)
      : { ours: given, serf: [] };
  const hasHiddenFlag = args.some((arg) => HIDDEN_FLAG.test(arg));
  if (hasHiddenFlag) await reportInvisible(args, terminal);
  const commands = await loadCommands(line);
  // A named command does not accept `--version`.
  const version = commands.length === 1 ? undefined : await packageVersion();
  const status = await runProgram(line, terminal, (program, end) => {
    program.description("Run, watch and debug a gossip cluster.").addHelpText("after", EXIT_HELP);
    if (version !== undefined) program.version(version, "-V, --version");
    const context = new CommandContext(terminal, end, serf);
    for (const add of commands) add(program, context);
  });
  if (status === EXIT.usage && !hasHiddenFlag) await reportInvisible(args, terminal);
  return status;
}

/**
 * Reports invisible characters in the arguments. A shell does not split words at a non-breaking
 * space, so a pasted command can fail in many ways.
 */
async function reportInvisible(args: readonly string[], { stderr }: Terminal): Promise<void> {
  const { invisibleAdvice } = await import("./files/invisible.ts");
  const advices = args.map((arg) => invisibleAdvice(arg));
  const at = advices.findIndex((advice) => advice !== undefined);
  if (at >= 0) stderr.write(`hearsay: argument ${at + 1} has ${advices[at]}\n`);
}

async function packageVersion(): Promise<string> {
  const { PACKAGE_FOLDER } = await import("./package-folder.ts");
  const file = new URL("package.json", PACKAGE_FOLDER);
  return (JSON.parse(readFileSync(file, "utf8")) as { version: string }).version;
}
