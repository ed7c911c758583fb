/**
 * The positions ("places") that the cursor can have on a command line, and the completions that are
 * valid at each place.
 *
 *     hearsay kv set --copies |      the place `kv set`, the value of `--copies`
 *
 * Each shell's script contains this table in its own syntax. All scripts scan the line in the same
 * way: a command name leads to the next place, and the value of an option is skipped.
 * @module
 */
import type { CommandTree, ValueForm } from "@hearsay/terminal/command-tree";

export interface Place {
  /** The command path, such as `kv set`. It is empty for the program itself. */
  readonly at: string;
  readonly commands: readonly Word[];
  readonly options: readonly Word[];
  /** The flags that take a value, grouped by the kind of value. */
  readonly values: ReadonlyMap<string, readonly string[]>;
  readonly takesFile: boolean;
}

export interface Word {
  readonly text: string;
  readonly description: string;
}

/** Flattens a command tree into places. The first place is the root of the tree. */
export function placesOf({ options, takesFile, commands }: CommandTree, at = ""): Place[] {
  const values = new Map<string, string[]>();
  for (const { flags, value } of options) {
    if (value === undefined) continue;
    const form = formText(value);
    values.set(form, [...(values.get(form) ?? []), ...flags]);
  }
  const place: Place = {
    at,
    commands: commands.map(({ name, description }) => ({ text: name, description })),
    options: options.flatMap(({ flags, description }) => {
      return flags.map((text) => ({ text, description }));
    }),
    values,
    takesFile,
  };
  return [place, ...commands.flatMap((child) => placesOf(child, `${at} ${child.name}`.trim()))];
}

/** Returns `file`, `directory`, `text`, or `one of` followed by the space-separated choices. */
function formText(value: ValueForm): string {
  return typeof value === "string" ? value : `one of ${value.join(" ")}`;
}
