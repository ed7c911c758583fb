/**
 * The sources of options, and the name of an option in each source.
 *
 *     --log-level warn          ┐
 *     HEARSAY_LOG_LEVEL=warn    ├─▶ the first that is set ─▶ field parser ─▶ settings
 *     {"logLevel": "warn"}      ┘                                └─▶ a one-line error with
 *                                                                    source, key, rule and value
 *
 * Every source provides strings or lists of strings, as flags do. An empty variable counts as not
 * set.
 * @module
 */
import { invisibleAdvice } from "../files/invisible.ts";
import { misplacedSecret } from "./misplaced-secrets.ts";
import type { OptionSpec } from "./options.ts";
import { BrokenRule } from "./rules.ts";
import type { Field } from "./rules.ts";
import { UsageError } from "@hearsay/terminal";
import type { Environment } from "@hearsay/terminal";

/**
 * Flags as commander parses them: `undefined`, a string, a list of strings, or `true` for a flag
 * without a value.
 */
export type Flags = Readonly<Record<string, string | readonly string[] | boolean | undefined>>;

export interface OptionSources {
  readonly flags: Flags;
  readonly env: Environment;
  readonly file?: ConfigFile | undefined;
}

/** A configuration file, with its values converted to the string form of flags. */
export interface ConfigFile {
  readonly path: string;
  readonly isExposed: boolean;
  /** The files that have a secret in them, and that other users can read. */
  readonly exposedSecrets?: readonly string[];
  /** Warnings about lines of the file that are valid but look like mistakes. */
  readonly warnings?: readonly string[];
  readonly values: Readonly<Record<string, string | readonly string[]>>;
  /**
   * The location of each option, for error messages. An option without an entry is reported under
   * its own name in this file.
   */
  readonly places?: Readonly<Record<string, string>>;
}

/** The parsed values, keyed by field name. */
export type Settings<F> = { readonly [K in keyof F]: F[K] extends Field<infer T> ? T : never };

/**
 * Parses each field from the option with the same key. Every field must have such an option.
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
  // An event handler is exempt, because its script may set variables for the commands that it runs.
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

/** Creates the error for an invalid option, using the name under which the user gave the option. */
export function invalidOption(
  option: OptionSpec,
  sources: OptionSources,
  rule: string,
  received: unknown,
): UsageError {
  const name = nameAsGiven(option, sources);
  const got = option.secret === true ? "" : `, got ${JSON.stringify(received)}`;
  // Flags need no advice here, because the command line already reports invisible characters in its
  // arguments.
  const isFlag = sources.flags[option.key] !== undefined;
  const advice = isFlag
    ? undefined
    : invisibleAdvice(String(received ?? givenValue(option, sources)));
  const cause = advice === undefined ? "" : `. The value has ${advice}`;
  return new UsageError(`${name}: expected ${rule}${got}${cause}`);
}

/**
 * Returns an option's raw value before validation, for example the path of the configuration file.
 */
export function givenValue(
  option: OptionSpec,
  { flags, env, file }: OptionSources,
): string | readonly string[] | boolean | undefined {
  return flags[option.key] ?? fromEnvironment(option, env) ?? file?.values[option.key];
}

function fromEnvironment(option: OptionSpec, env: Environment): string | string[] | undefined {
  // An environment file saved on Windows leaves a carriage return at the end of each value.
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
