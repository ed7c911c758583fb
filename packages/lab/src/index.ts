/**
 * The commands of `@hearsay/lab`. The `hearsay` executable, which is part of `@hearsay/agent`,
 * loads them from this module.
 *
 *     hearsay sim … ──▶ runCommand ──▶ commands/sim.ts ──▶ sim/ and measure/
 *                                      declares it         are loaded on demand, and run it
 *
 * @module
 */
import { treeOf } from "@hearsay/terminal/command-tree";
import { Command, runProgram } from "@hearsay/terminal/program";
import type { End } from "@hearsay/terminal/program";
import { addExperiment } from "./commands/experiment.ts";
import { addPapers } from "./commands/papers.ts";
import { addReplay } from "./commands/replay.ts";
import { addSim } from "./commands/sim.ts";

/** The streams from which a command reads and to which it writes. `process` has all of them. */
export interface Streams {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly stdin: AsyncIterable<string | Uint8Array> & { readonly isTTY?: boolean };
  readonly stdout: Output;
  readonly stderr: Output;
}

export interface Output {
  write(text: string | Uint8Array, done?: (error?: Error | null) => void): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number | undefined;
}

/** A description of a command and its options, for shell completion. */
export interface CommandTree {
  readonly name: string;
  readonly description: string;
  readonly options: readonly {
    readonly flags: readonly string[];
    readonly description: string;
    /**
     * The kind of value that the option takes: a list of choices, `file`, `directory` or `text`. It
     * is `undefined` if the option takes no value.
     */
    readonly value: readonly string[] | "file" | "directory" | "text" | undefined;
  }[];
  /** Whether the command takes a file as an argument. */
  readonly takesFile: boolean;
  readonly commands: readonly CommandTree[];
}

/**
 * Runs one command to completion.
 * @param args the command (`sim`, `papers`, `experiment` or `replay`), followed by its arguments
 * @returns the exit status; invalid arguments never cause a rejection
 */
export function runCommand(args: readonly string[], streams: Streams): Promise<number> {
  return runProgram(args, streams, (program, end) => declare(program, streams, end));
}

/** Describes all the commands that `runCommand` can run. */
export function commandTrees(streams: Streams): readonly CommandTree[] {
  const program = new Command("hearsay").enablePositionalOptions();
  declare(program, streams, () => {});
  return treeOf(program).commands;
}

function declare(program: Command, streams: Streams, end: End): void {
  for (const add of [addSim, addPapers, addExperiment, addReplay]) add(program, streams, end);
}
