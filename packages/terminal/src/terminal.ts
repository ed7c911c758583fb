/**
 * The input, output and exit status of a command.
 * @module
 */
export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * The standard streams and environment variables of a process. They are passed as an argument, so
 * that tests can supply their own.
 */
export interface Terminal {
  readonly env: Environment;
  readonly stdin: Input;
  readonly stdout: Output;
  readonly stderr: Output;
}

/** A stream of strings or bytes, in chunks of any size. */
export interface Input extends AsyncIterable<string | Uint8Array> {
  readonly isTTY?: boolean;
}

export interface Output {
  /**
   * Writes a chunk. `done` is called when the reader can accept more data, or when the reader has
   * gone.
   */
  write(text: string | Uint8Array, done?: (error?: Error | null) => void): unknown;
  readonly isTTY?: boolean;
  /** The width in columns, if the output is a terminal. */
  readonly columns?: number | undefined;
}

/**
 * The exit statuses. Shells use 2 for incorrect usage, and report 130 (128 + SIGINT) for a command
 * that Ctrl-C has interrupted.
 */
export const EXIT = { ok: 0, failed: 1, usage: 2, found: 3, interrupted: 130 } as const;

/** The explanation of the exit statuses that is printed below a command's help. */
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

/**
 * The command was valid, but the operation failed. The error is reported as one line on stderr,
 * with exit status 1.
 */
export class CommandError extends Error {
  override readonly name = "CommandError";
  readonly exitStatus: number = EXIT.failed;
}

/**
 * The command line, or a file that it names, is invalid. The error is reported as one line on
 * stderr, with exit status 2.
 */
export class UsageError extends Error {
  override readonly name = "UsageError";
  readonly exitStatus: number = EXIT.usage;
}

/**
 * Whether an error is a `CommandError` or a `UsageError`, for which only the message is printed.
 * `instanceof` would not work, because each published package bundles its own copy of these
 * classes.
 */
export function isReported(error: unknown): error is CommandError | UsageError {
  return error instanceof Error && "exitStatus" in error && typeof error.exitStatus === "number";
}

/** Creates a usage error such as `--seeds: expected a whole number, got "x"`. */
export function expected(option: string, rule: string, received: unknown): UsageError {
  return new UsageError(`${option}: expected ${rule}, got ${JSON.stringify(received)}`);
}

/**
 * Writes a string, and waits until the reader can accept more data. Resolves with `false` if the
 * reader has gone.
 */
export function written(output: Output, text: string): Promise<boolean> {
  return new Promise((resolve) => {
    output.write(text, (error?: Error | null) => resolve(error === undefined || error === null));
  });
}

/**
 * Whether output to this stream should be coloured. NO_COLOR (https://no-color.org) takes
 * precedence over FORCE_COLOR. Without either variable, only output to a terminal is coloured.
 */
export function hasColour(env: Environment, stream: Output): boolean {
  if (env["NO_COLOR"]) return false;
  if (env["FORCE_COLOR"]) return env["FORCE_COLOR"] !== "0";
  return stream.isTTY === true && env["TERM"] !== "dumb";
}

/**
 * Whether the terminal will display each non-ASCII symbol in one column. Terminals choose their
 * encoding from the locale.
 */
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
