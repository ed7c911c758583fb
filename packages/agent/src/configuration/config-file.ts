/**
 * The file of `--config`: an object with the options' keys, such as `{"bind": "0.0.0.0:7946",
 * "tag": {"role": "web"}}`, in JSON, YAML or TOML.
 * @module
 */
import { statSync } from "node:fs";
import { UsageError } from "@hearsay/terminal";
import { nearestName } from "hearsay/internal";
import { parseJsonText } from "../files/json-text.ts";
import { parsePasted } from "../files/pasted-text.ts";
import { readSmallFile } from "../files/small-file.ts";
import type { SmallFile } from "../files/small-file.ts";
import { kindOf, notString } from "../files/structured-text.ts";
import type { StructuredText, TextReader } from "../files/structured-text.ts";
import type { ConfigFile } from "./option-sources.ts";
import type { OptionSpec } from "./options.ts";
import { isSerfField } from "./serf-fields.ts";

const SERF_REMEDY = "pass it with --serf-config instead of --config";

/**
 * Loads the YAML or TOML parser if the file extension calls for it. The import is lazy because most
 * agents need neither parser.
 */
export async function readerOf(path: string): Promise<TextReader | undefined> {
  if (/\.ya?ml$/iu.test(path)) return (await import("../files/yaml-text.ts")).readYaml;
  if (/\.toml$/iu.test(path)) return (await import("../files/toml-text.ts")).readToml;
  return undefined;
}

/**
 * @param reader the parser that `readerOf` returned for the path
 * @throws UsageError
 */
export function readConfigFile(
  path: string,
  options: readonly OptionSpec[],
  reader?: TextReader,
): ConfigFile {
  const { text, isExposed } = read(path);
  return parsePasted(path, text, (all) =>
    configOf(path, { text: all, isExposed }, options, reader),
  );
}

function configOf(
  path: string,
  content: SmallFile,
  options: readonly OptionSpec[],
  reader: TextReader | undefined,
): ConfigFile {
  const { value: object, places, headers } = structureOf(path, content.text, reader);
  if (typeof object !== "object" || object === null || Array.isArray(object)) {
    const rule = places ? "options with their values" : "a JSON object with options as its keys";
    throw new UsageError(`${path}: expected ${rule}`);
  }
  const at = (key: string): string => (places?.has(key) ? `${path}:${places.get(key)}` : path);
  const keys = Object.keys(object);
  const values: Record<string, string | readonly string[]> = {};
  const warnings: string[] = [];
  for (const [key, value] of Object.entries(object)) {
    const option = options.find((spec) => spec.key === key);
    if (option === undefined) {
      const isSerfs = places === undefined && keys.every(isSerfField);
      const remedy = isSerfs ? ` This looks like a file of Serf's agent: ${SERF_REMEDY}` : "";
      throw new UsageError(`${at(key)}: ${unknownKey(key, options, isSerfs)}${remedy}`);
    }
    if (option.isRecord === true && headers?.has(key) === true) {
      warnings.push(...misplacedOptions(key, Object(value), options, at));
    }
    values[key] = textOf(option, value, at(key));
  }
  const named = Object.fromEntries(keys.map((key) => [key, `${at(key)}: ${key}`]));
  const { isExposed } = content;
  const hasSecret = options.some(({ key, secret }) => secret === true && keys.includes(key));
  const exposedSecrets = isExposed && hasSecret ? [path] : [];
  return { path, isExposed, exposedSecrets, warnings, values, places: named };
}

function read(path: string) {
  try {
    const content = readSmallFile("--config", path);
    if (content !== undefined) return content;
  } catch (error) {
    if (!isFolder(path)) throw error;
    const remedy = `If it contains the files of Serf's agent, ${SERF_REMEDY}`;
    throw new UsageError(`--config: expected a file, got the directory ${path}. ${remedy}`);
  }
  throw new UsageError(`--config: ${path} does not exist`);
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

/**
 * Tries JSON first, whatever the file extension, because JSON may contain comments that the YAML
 * parser would reject.
 */
function structureOf(path: string, text: string, reader: TextReader | undefined): StructuredText {
  try {
    return { value: parseJsonText(path, text) };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    if (reader !== undefined) return reader(path, text);
    const first = text.split("\n").find((line) => !/^\s*(?:#|---|$)/u.test(line)) ?? "";
    if (!/^\w+ *[:=]/u.test(first)) throw error;
    const remedy = "For YAML or TOML, the name of the file must end with .yaml, .yml or .toml";
    throw new UsageError(`${error.message}. ${remedy}`);
  }
}

/**
 * Returns warnings for options below the header `[tag]`, where TOML treats them as tags. This is
 * not an error, because a tag may have the name of an option on purpose.
 * @throws UsageError for a secret, because all members would see it, and for a list, because a tag
 * cannot hold a list
 */
function misplacedOptions(
  header: string,
  table: Readonly<Record<string, unknown>>,
  options: readonly OptionSpec[],
  at: (key: string) => string,
): string[] {
  return Object.keys(table).flatMap((key) => {
    // Also match the spellings of flags and of Serf's files: `http-token`, `rpc_auth`,
    // `encrypt_key`.
    const plain = key
      .replaceAll(/[-_]/gu, "")
      .toLowerCase()
      .replace(/^encryptkey$/u, "encrypt");
    const option = options.find((one) => one.key.toLowerCase() === plain);
    if (option === undefined || option.key === header) return [];
    const text = `${at(key)}: ${key} is below [${header}], so it is a ${header} and not an option; move it above that line`;
    if (option.secret === true || typeof table[key] !== "string") throw new UsageError(text);
    return `${text}, or write ${header}.${key} = … instead of the header if you mean a ${header}`;
  });
}

function unknownKey(key: string, options: readonly OptionSpec[], isSerfs: boolean): string {
  if (key === "config") return "a configuration file cannot include another file (config)";
  const unknown = `unknown option ${JSON.stringify(key)}`;
  const names = options.map((option) => option.key);
  const meant = nearestName(key.replaceAll(/[-_]/gu, ""), names);
  if (meant !== undefined) return `${unknown}; did you mean ${meant}?`;
  return isSerfs ? `${unknown}.` : `${unknown}; hearsay agent --help lists all options`;
}

/**
 * Converts a value from the file to the string form that a flag would have.
 * @throws UsageError
 */
function textOf(option: OptionSpec, value: unknown, place: string): string | readonly string[] {
  if (option.list === true) {
    const isRecord = option.isRecord === true && kindOf(value) === "an object";
    if (!isRecord && !Array.isArray(value)) {
      const rule = option.isRecord === true ? "an object of strings" : "an array of strings";
      throw new UsageError(`${place}: ${option.key}: expected ${rule}, got ${kindOf(value)}`);
    }
    return Object.entries(value as object).map(([name, item]: [string, unknown], i) => {
      if (typeof item === "string") return isRecord ? `${name}=${item}` : item;
      const which = isRecord ? JSON.stringify(name) : `item ${i + 1}`;
      throw new UsageError(`${place}: ${option.key}: ${which}: ${notString(item)}`);
    });
  }
  if (typeof value === "string") return value;
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  throw new UsageError(`${place}: ${option.key}: expected one value, got ${kindOf(value)}`);
}
