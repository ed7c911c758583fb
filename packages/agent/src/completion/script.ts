/**
 * Generates a shell completion script from the same command definitions as the help.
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

/** Returns the completion script, or `undefined` if the shell is not supported. */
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

/** The lab package is optional. Without it, its commands are completed without their options. */
async function labTrees(terminal: Terminal): Promise<readonly CommandTree[]> {
  const lab = await import("@hearsay/lab").catch(() => undefined);
  return lab?.commandTrees(terminal) ?? [];
}
