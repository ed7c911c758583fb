/**
 * A script that completes command lines, made from the commands that the help is made from.
 *
 *     commander's definitions ─▶ tree ─▶ places ─┬─▶ bash
 *     @hearsay/lab, if installed ─▶ tree ─┘      ├─▶ zsh
 *                                                └─▶ fish
 * @module
 */
import type { Terminal } from "@hearsay/terminal";
import { treeOf } from "@hearsay/terminal/command-tree";
import type { CommandTree } from "@hearsay/terminal/command-tree";
import type { Command } from "@hearsay/terminal/program";
import { bashScript } from "./bash.ts";
import { fishScript } from "./fish.ts";
import { placesOf } from "./places.ts";
import { zshScript } from "./zsh.ts";

const SCRIPTS = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;

/** `undefined` for another shell. */
export async function scriptFor(
  shell: string,
  program: Command,
  terminal: Terminal,
): Promise<string | undefined> {
  if (!Object.hasOwn(SCRIPTS, shell)) return undefined;
  const tree = treeOf(program);
  const lab = await labTrees(terminal);
  const commands = tree.commands.map((own) => lab.find(({ name }) => name === own.name) ?? own);
  return SCRIPTS[shell as keyof typeof SCRIPTS](placesOf({ ...tree, commands }));
}

/** The package is optional, and that of 0.1 has no trees: then its commands are completed without options. */
async function labTrees(terminal: Terminal): Promise<readonly CommandTree[]> {
  const lab = await import("@hearsay/lab").catch(() => undefined);
  return lab !== undefined && "commandTrees" in lab ? lab.commandTrees(terminal) : [];
}
