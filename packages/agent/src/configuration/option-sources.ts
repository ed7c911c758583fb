/**
 * The sources of options, and the name of an option in each source.
 *
 *     --log-level warn          ┐
 *     HEARSAY_LOG_LEVEL=warn    ├─▶ the first that there is ─▶ one field ──▶ settings
 *     {"logLevel": "warn"}      ┘                                └──▶ one line that names source, key, rule and value
 *
 * All come as text or lists of text, as flags are; an empty variable counts as not set.
 * @module
 */
import { invisibleAdvice } from "../files/invisible.ts";
import { misplacedSecret } from "./misplaced-secrets.ts";
import type { OptionSpec } from "./options.ts";
import { BrokenRule } from "./rules.ts";
import type { Field } from "./rules.ts";
import { UsageError } from "@hearsay/terminal";
import type { Environment } from "@hearsay/terminal";

/** What commander makes of flags: absent, text, or texts; `true` for a flag without a value. */
export type Flags = Readonly<Record<string, string | readonly string[] | boolean | undefined>>;

export interface OptionSources {
  readonly flags: Flags;
  readonly env: Environment;
  readonly file?: ConfigFile | undefined;
}

/** A configuration file, its values in the form of flags. */
export interface ConfigFile {
  readonly path: string;
  readonly isExposed: boolean;
  /** The files that have a secret in them, and that other users can read. */
  readonly exposedSecrets?: readonly string[];
  /** Lines of the file that are valid, but look like mistakes. */
  readonly warnings?: readonly string[];
  readonly values: Readonly<Record<string, string | readonly string[]>>;
  /** Where an option is, for messages, if not under its own name in this file. */
  readonly places?: Readonly<Record<string, string>>;
}

/** The parsed values, by the names of the fields. */
export type Settings<F> = { readonly [K in keyof F]: F[K] extends Field<infer T> ? T : never };

/**
 * Every field has an option of its name.
 * @throws UsageError
 */
export function parseOptions<F extends Readonly<Record<string, Field<unknown>>>>(
  fields: F,
  options: readonly OptionSpec[],
  sources: OptionSources,
): Settings<F> {
  const settings: Record<string, unknown> = {};
  for (const [key, field] of Object.entries(fields)) {
    const option = options.find((spec) => spec.key === key);
    if (option === undefined) throw new Error(`BUG: no option is called ${key}`);
    const value = givenValue(option, sources);
    refuseMisplacedSecret(option, options, sources);
    try {
      settings[key] = field(typeof value === "boolean" ? String(value) : value);
    } catch (error) {
      if (!(error instanceof BrokenRule)) throw error;
      throw invalidOption(option, sources, error.expected, error.received);
    }
  }
  return settings as Settings<F>;
}

/** @throws UsageError */
function refuseMisplacedSecret(
  option: OptionSpec,
  options: readonly OptionSpec[],
  sources: OptionSources,
): void {
  // A script may set variables for the commands that it runs.
  if (option.secret === true || option.key === "eventHandler") return;
  for (const text of [givenValue(option, sources) ?? []].flat()) {
    const name = misplacedSecret(String(text), options);
    if (name === undefined) continue;
    const isTag = option.isRecord === true;
    const problem = isTag
      ? `${name} would be published as a tag, instead of being used as an option`
      : `the value contains the option ${name}, which has no effect there`;
    const remedy = `Check the indentation, the quotes, and that each flag has a value${isTag ? "; if you mean a tag, rename it" : ""}`;
    throw new UsageError(`${nameAsGiven(option, sources)}: ${problem}. ${remedy}`);
  }
}

/** An invalid option, with the name by which it was given. */
export function invalidOption(
  option: OptionSpec,
  sources: OptionSources,
  rule: string,
  received: unknown,
): UsageError {
  const name = nameAsGiven(option, sources);
  const got = option.secret === true ? "" : `, got ${JSON.stringify(received)}`;
  // The command line reports invisible characters in its own arguments.
  const isFlag = sources.flags[option.key] !== undefined;
  const advice = isFlag
    ? undefined
    : invisibleAdvice(String(received ?? givenValue(option, sources)));
  const cause = advice === undefined ? "" : `. The value has ${advice}`;
  return new UsageError(`${name}: expected ${rule}${got}${cause}`);
}

/** One option's value before it is checked, such as the path of the configuration itself. */
export function givenValue(
  option: OptionSpec,
  { flags, env, file }: OptionSources,
): string | readonly string[] | boolean | undefined {
  return flags[option.key] ?? fromEnvironment(option, env) ?? file?.values[option.key];
}

function fromEnvironment(option: OptionSpec, env: Environment): string | string[] | undefined {
  // Files of variables that were saved on Windows leave a carriage return at the end of each.
  const text = option.variable === undefined ? undefined : env[option.variable]?.trim();
  if (text === undefined || text === "") return undefined;
  if (option.list !== true) return text;
  return text
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "");
}

/** The name under which the user gave the option. */
function nameAsGiven(option: OptionSpec, { flags, env, file }: OptionSources): string {
  const flag = option.flags.split(" ")[0] as string;
  const { key, variable } = option;
  if (flags[key] !== undefined) return flag;
  if (variable !== undefined && env[variable]) return variable;
  return file?.values[key] === undefined ? flag : (file.places?.[key] ?? `${file.path}: ${key}`);
}
