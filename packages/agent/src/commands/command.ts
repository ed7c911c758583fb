/**
 * Helpers that declare commands, and utilities that most commands share.
 *
 *     hearsay topics ──▶ index.ts declares the commands ──▶ one command's action runs
 *                    ──▶ the action loads the HTTP client, tables, …
 *
 * The help output needs the declarations of all commands, so each command's file must load quickly:
 * an action imports its own dependencies when it runs. `checks/rules/layers.mjs` enforces that.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { Option, ValuedOption } from "@hearsay/terminal/program";
import type { Command, End } from "@hearsay/terminal/program";
import type { AgentClient } from "../client/agent-client.ts";
import type { Readable } from "../client/follow.ts";
import type { AgentAnswer } from "../client/request.ts";
import type { Flags } from "../configuration/option-sources.ts";
import { CLIENT_OPTIONS } from "../configuration/options.ts";
import type { OptionSpec } from "../configuration/options.ts";

/** Declares one command. */
export type AddCommand = (program: Command, context: CommandContext) => void;

export class CommandContext {
  readonly terminal: Terminal;
  /** Sets the exit status. A command needs to call it only for a status other than 0. */
  readonly end: End;
  /** Flags of `serf agent`, as `name=value`. */
  readonly serfFlags: readonly string[];

  constructor(terminal: Terminal, end: End, serfFlags: readonly string[] = []) {
    this.terminal = terminal;
    this.end = end;
    this.serfFlags = serfFlags;
  }

  /**
   * Returns a client for the agent that the flags or the environment select.
   * @throws UsageError
   */
  async client(flags: Flags): Promise<AgentClient> {
    const { clientOf } = await import("../client/client-of.ts");
    return clientOf(flags, this.terminal.env);
  }

  print(text: string): void {
    this.terminal.stdout.write(`${text}\n`);
  }

  printJson(value: unknown): void {
    this.print(JSON.stringify(value, undefined, 2));
  }

  /** Prints the result as JSON with `--json`, and otherwise the human-readable text. */
  show(flags: Flags, result: unknown, text: string): void {
    if (flags["json"] === true) this.printJson(result);
    else this.print(text);
  }

  /**
   * Calls `act` for each value, and prints each text as soon as it is available. With `--json`, a
   * single value prints its result, and several values print an array of results.
   */
  async showEach(
    flags: Flags,
    values: readonly string[],
    act: (value: string) => Promise<readonly [result: unknown, text: string]>,
  ): Promise<void> {
    const results: unknown[] = [];
    try {
      for (const value of values) {
        const [result, text] = await act(value);
        results.push(result);
        if (flags["json"] !== true) this.print(text);
      }
    } finally {
      // After a failure, the results so far are printed too.
      const isDone = results.length > 0 && flags["json"] === true;
      if (isDone) this.printJson(values.length === 1 ? results[0] : results);
    }
  }

  async showTable(
    flags: Flags,
    result: unknown,
    head: readonly string[],
    rows: readonly (readonly string[])[],
  ): Promise<void> {
    const { columns } = await import("@hearsay/terminal/tables");
    this.show(flags, result, columns(head, rows));
  }

  /**
   * Prints a line for each event that an agent streams, until Ctrl-C or until `--count` events have
   * been printed.
   * @param open opens the stream
   * @param readable formats an event if `--json` is not given
   */
  async follow(
    flags: Flags,
    open: (agent: AgentClient, stop: AbortSignal) => Promise<AgentAnswer>,
    readable: Readable,
  ): Promise<void> {
    const count = wholeNumberFlag(flags, "count", 1);
    const agent = await this.client(flags);
    const { follow } = await import("../client/follow.ts");
    const followed = {
      open: (stop: AbortSignal) => open(agent, stop),
      readable,
      json: flags["json"] === true,
      count,
    };
    await untilSignal((stop) => follow(followed, this.terminal, stop));
  }
}

/** Adds a command that calls a running agent, with the options that select the agent. */
export function clientCommand(
  parent: Command,
  usage: string,
  description: string,
  { isDefault = false }: { readonly isDefault?: boolean } = {},
): Command {
  return addOptions(parent.command(usage, { isDefault }).description(description), CLIENT_OPTIONS);
}

export function addOptions(command: Command, options: readonly OptionSpec[]): Command {
  for (const { flags, description, variable, list, values } of options) {
    const hint = variable === undefined ? "" : ` [${variable}]`;
    const helpText = `${description}${hint}`;
    const option = values ? new ValuedOption(flags, helpText, values) : new Option(flags, helpText);
    if (list === true) {
      option.argParser((text: string, previous: string[] = []) => [...previous, text]);
    }
    command.addOption(option);
  }
  return command;
}

/**
 * Parses a flag as a whole number. Returns `undefined` if the flag was not given.
 * @throws UsageError
 */
export function wholeNumberFlag(flags: Flags, key: string, min: number): number | undefined {
  const text = flags[key];
  if (text === undefined) return undefined;
  const count = Number(text);
  if (Number.isInteger(count) && count >= min && text !== "") return count;
  const got = JSON.stringify(text);
  const flag = key.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`);
  throw new UsageError(`--${flag}: expected a whole number of ${min} or more, got ${got}`);
}

/**
 * Runs `work`. The first SIGINT or SIGTERM aborts `stop`, and the second terminates the process as
 * usual.
 */
export async function untilSignal(work: (stop: AbortSignal) => Promise<void>): Promise<void> {
  const stop = new AbortController();
  const onSignal = (): void => stop.abort();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, onSignal);
  try {
    await work(stop.signal);
  } finally {
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.off(signal, onSignal);
  }
}
