/**
 * The input, output and exit status of a command.
 * @module
 */
export type Environment = Readonly<Record<string, string | undefined>>;

/** The streams and variables of a process, handed in so that tests can bring their own. */
export interface Terminal {
  readonly env: Environment;
  readonly stdin: Input;
  readonly stdout: Output;
  readonly stderr: Output;
}

/** Input is text or bytes, in pieces of any size. */
export interface Input extends AsyncIterable<string | Uint8Array> {
  readonly isTTY?: boolean;
}

export interface Output {
  /** `done` is called when the reader has room for more, or when there is no reader any more. */
  write(text: string | Uint8Array, done?: (error?: Error | null) => void): unknown;
  readonly isTTY?: boolean;
  /** Of a terminal: how many letters fit into a line. */
  readonly columns?: number | undefined;
}

/**
 * The exit statuses; the last is what a shell reports for a command that Ctrl-C has ended. It is 128 + SIGINT; 2 is
 * what shells use for wrong usage.
 */
export const EXIT = { ok: 0, failed: 1, usage: 2, found: 3, interrupted: 130 } as const;

/** The same for people, below what a command's help says. */
export const EXIT_HELP = `
Exit status:
  0  success
  1  the operation failed: no member answered, an address is in use, no agent runs, a packet does not decode,
     or a scenario, campaign or replay found a difference
  2  the command line, the environment or a given file is invalid
  3  hearsay doctor found a problem, or hearsay ring once was not the first
  130  Ctrl-C stopped a campaign

A flag wins over its environment variable; lists in variables are separated by commas.
NO_COLOR turns colours off.`;

/** The operation was understood and did not succeed: one line on stderr, exit status 1. */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly exitStatus: number = EXIT.failed;
}

/** The command, or a file that it was given, was not understood: one line on stderr, exit status 2. */
export class UsageError extends Error {
  override readonly name = "UsageError";
  readonly exitStatus: number = EXIT.usage;
}

/**
 * Whether an error is one of these two, to be reported by its message alone. Each published package has this module in it,
 * so an error may be of another copy of its class.
 */
export function isReported(error: unknown): error is CommandError | UsageError {
  return error instanceof Error && "exitStatus" in error && typeof error.exitStatus === "number";
}

/** `--seeds: expected a whole number, got "x"` */
export function expected(option: string, rule: string, received: unknown): UsageError {
  return new UsageError(`${option}: expected ${rule}, got ${JSON.stringify(received)}`);
}

/** Writes, and waits until the reader has room for more; `false` when there is no reader any more. */
export function written(output: Output, text: string): Promise<boolean> {
  return new Promise((resolve) => {
    output.write(text, (error?: Error | null) => resolve(error === undefined || error === null));
  });
}

/** Whether to colour what goes to this stream: https://no-color.org, FORCE_COLOR, else a terminal. */
export function hasColour(env: Environment, stream: Output): boolean {
  if (env["NO_COLOR"]) return false;
  if (env["FORCE_COLOR"]) return env["FORCE_COLOR"] !== "0";
  return stream.isTTY === true && env["TERM"] !== "dumb";
}

/** Whether symbols beyond ASCII will be shown as one column each; terminals follow the locale. */
export function hasUnicode(
  env: Environment,
  platform: NodeJS.Platform = process.platform,
): boolean {
  if (platform === "win32")
    return env["WT_SESSION"] !== undefined || env["TERM_PROGRAM"] === "vscode";
  const locale =
    env["LC_ALL"] || env["LC_CTYPE"] || env["LANG"] || (platform === "darwin" ? "UTF-8" : "");
  return /utf-?8/iu.test(locale) && env["TERM"] !== "linux";
}
