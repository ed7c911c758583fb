/**
 * The commands of a program as plain data, read from the definitions that its help is made from.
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
  /** `-V` and `--version`. */
  readonly flags: readonly string[];
  readonly description: string;
  /** `undefined` for an option without a value. */
  readonly value: ValueForm | undefined;
}

/** What a value is: one of a list, a place on the disk, or any text. */
export type ValueForm = readonly string[] | "file" | "directory" | "text";

/** Options of all commands. */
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

/** `true|false` has its values, and a file is called `file` everywhere. */
function valueForm(placeholder: string | undefined): ValueForm | undefined {
  if (placeholder === undefined) return undefined;
  const name = placeholder.replace("...", "");
  if (name === "file") return name;
  if (name === "directory" || name === "folder") return "directory";
  return name.includes("|") ? name.split("|") : "text";
}
