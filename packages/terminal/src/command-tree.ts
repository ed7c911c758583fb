/**
 * Describes the commands of a program as plain data, derived from the same definitions as its help.
 * @module
 */
import type { Command, Option } from "commander";
import { ValuedOption } from "./program.ts";

export interface CommandTree {
  readonly name: string;
  readonly description: string;
  readonly options: readonly OptionForm[];
  /** Whether an operand is a file. */
  readonly takesFile: boolean;
  readonly commands: readonly CommandTree[];
}

export interface OptionForm {
  /** The option's short and long flags, such as `-V` and `--version`. */
  readonly flags: readonly string[];
  readonly description: string;
  /** The kind of value that the option takes, or `undefined` if it takes no value. */
  readonly value: ValueForm | undefined;
}

/** The kind of an option's value: a list of choices, a file, a directory, or any string. */
export type ValueForm = readonly string[] | "file" | "directory" | "text";

/** The help option, which every command has. */
const HELP: OptionForm = { flags: ["-h", "--help"], description: "display help", value: undefined };

export function treeOf(command: Command): CommandTree {
  return {
    name: command.name(),
    description: command.description(),
    options: [...command.options.filter(({ hidden }) => !hidden).map(optionForm), HELP],
    takesFile: command.registeredArguments.some((argument) => argument.name() === "file"),
    commands: command.commands.map((child) => treeOf(child)),
  };
}

function optionForm(option: Option): OptionForm {
  const { short, long, flags, description } = option;
  const [, placeholder] = /[<[]([^>\]]+)[>\]]/u.exec(flags) ?? [];
  return {
    flags: [short, long].filter((flag) => flag !== undefined),
    description,
    value: option instanceof ValuedOption ? option.values : valueForm(placeholder),
  };
}

/**
 * Derives the kind of value from an option's placeholder. A placeholder such as `true|false` lists
 * the choices, and by convention the placeholder for a file is always `file`.
 */
function valueForm(placeholder: string | undefined): ValueForm | undefined {
  if (placeholder === undefined) return undefined;
  const name = placeholder.replace("...", "");
  if (name === "file") return name;
  if (name === "directory" || name === "folder") return "directory";
  return name.includes("|") ? name.split("|") : "text";
}
