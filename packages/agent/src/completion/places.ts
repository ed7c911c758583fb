/**
 * Where the cursor can be on a command line, and what fits there.
 *
 *     hearsay kv set --copies |      the place `kv set`, the value of `--copies`
 *
 * Each shell's script has this table in its own syntax, and walks the line in the same way: from place to place by the names of
 * commands, past the value of each option that takes one.
 * @module
 */
import type { CommandTree, ValueForm } from "@hearsay/terminal/command-tree";

export interface Place {
  /** The commands up to here: `kv set`; empty for the program alone. */
  readonly at: string;
  readonly commands: readonly Word[];
  readonly options: readonly Word[];
  /** Flags that take a value, by what it is. */
  readonly values: ReadonlyMap<string, readonly string[]>;
  readonly takesFile: boolean;
}

export interface Word {
  readonly text: string;
  readonly description: string;
}

/** The program's own place is the first. */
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

/** `file`, `directory`, `text`, or the values with spaces between them. */
function formText(value: ValueForm): string {
  return typeof value === "string" ? value : `one of ${value.join(" ")}`;
}
