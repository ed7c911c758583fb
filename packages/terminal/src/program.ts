/**
 * The `hearsay` program. It runs the requested command, and converts the command's errors to an
 * exit status.
 * @module
 */
import { Command, CommanderError, Option } from "commander";
import { lazyPattern } from "./lazy-pattern.ts";
import { formsOf, givenSecrets, redact, redactRefusedInput } from "./redaction.ts";
import { shortened } from "./shortened.ts";
import { EXIT, hasColour, isReported } from "./terminal.ts";
import type { Terminal } from "./terminal.ts";
import { MIN_COLUMNS, wrapLines } from "./wrapping.ts";

export { Command, Option };

/** An option that takes one value from a fixed list. Shell completion offers these values. */
export class ValuedOption extends Option {
  readonly values: readonly string[];

  constructor(flags: string, description: string, values: readonly string[]) {
    super(flags, description);
    this.values = values;
  }
}

/** The traditional terminal width, which is used when the output is not a terminal. */
const USUAL_COLUMNS = 80;

const UNKNOWN = /^(unknown (?:command|option)) '(.*)'/su;
const NAME = lazyPattern(
  String.raw`^[-\u2013\u2014]{0,3}[\p{L}\d_.?-]{0,15}$|^--?[a-z-]{1,26}$|^HEARSAY_[A-Z_]+$`,
);
const PROSE = lazyPattern(String.raw`^\p{L}+\s`);

/** Sets the exit status of a command that has finished without throwing. */
export type End = (status: number) => void;

/**
 * Runs one command to completion.
 * @param args the command-line arguments, without the program's name
 * @param declare adds the commands to the program
 * @returns the exit status. A user's mistake never causes a rejection
 */
export async function runProgram(
  args: readonly string[],
  terminal: Terminal,
  declare: (program: Command, end: End) => void,
): Promise<number> {
  let status: number = EXIT.ok;
  const report = (message: string, exitStatus: number): void => {
    const shown = redact(message, formsOf(givenSecrets(args, terminal.env)));
    terminal.stderr.write(
      `hearsay: ${shortened(exitStatus === EXIT.usage ? redactRefusedInput(shown) : shown)}\n`,
    );
  };
  const program = createProgram(terminal, (message) => report(message, EXIT.usage));
  declare(program, (code) => void (status = code));
  if (args.length === 0) {
    program.outputHelp({ error: true });
    return EXIT.usage;
  }
  try {
    await program.parseAsync(args, { from: "user" });
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
    if (!isReported(error)) throw error;
    report(error.message, error.exitStatus);
    return error.exitStatus;
  }
  return status;
}

function createProgram(terminal: Terminal, report: (message: string) => void): Command {
  const width = terminal.stdout.columns ?? USUAL_COLUMNS;
  return new Command("hearsay")
    .exitOverride()
    .enablePositionalOptions()
    .configureHelp({ minWidthToWrap: MIN_COLUMNS })
    .configureOutput({
      getOutHelpWidth: () => width,
      getErrHelpWidth: () => width,
      // Commander wraps descriptions and options, but not additional help text, so wrap all output
      // here.
      writeOut: (text) => void terminal.stdout.write(wrapLines(text, width)),
      writeErr: (text) => void terminal.stderr.write(wrapLines(text, width)),
      outputError: (text) => report(oneLine(text)),
      getOutHasColors: () => hasColour(terminal.env, terminal.stdout),
    });
}

/**
 * Formats an error of Commander as one line. The error may have a second line with a suggestion.
 * For an unknown command or option without a suggestion, the line refers to `--help`.
 */
function oneLine(text: string): string {
  const line = text
    .replace(/^error: /u, "")
    .trim()
    .replaceAll(/\s*\n\s*/gu, " ")
    .replace(UNKNOWN, (_, what: string, word: string) => `${what} '${nameIn(word)}'`);
  if (/^unknown (?:command|option) '[^']*'$/u.test(line)) return `${line}; see --help`;
  // Commander lists the arguments after a colon. They are omitted, because they may be secrets.
  const excess = /^too many arguments[^:]*/u.exec(line)?.[0];
  if (excess !== undefined) return `${excess}. Put text with spaces in quotes.`;
  return line;
}

/**
 * Returns the name from an unknown `--name=value`. The value is omitted, and a word that does not
 * look like a name or is too long is hidden, because either may be a secret.
 */
function nameIn(word: string): string {
  const [name = ""] = word.split(/[=:\s]/u);
  return NAME().test(name) && !PROSE().test(word) ? name : "[hidden]";
}
