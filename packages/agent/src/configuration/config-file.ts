/**
 * The file of `--config`: a JSON object with the options' keys, such as `{"bind": "0.0.0.0:7946", "tag": {"role": "web"}}`.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { nearestName } from "hearsay/kernel";
import { parseJsonText } from "../files/json-text.ts";
import { readSmallFile } from "../files/small-file.ts";
import type { ConfigFile } from "./option-sources.ts";
import type { OptionSpelling } from "./options.ts";

/** @throws UsageError */
export function readConfigFile(path: string, options: readonly OptionSpelling[]): ConfigFile {
  const content = readSmallFile("--config", path);
  if (content === undefined) throw new UsageError(`--config: there is no ${path}`);
  const json = parseJsonText(path, content.text);
  if (typeof json !== "object" || json === null || Array.isArray(json)) {
    throw new UsageError(`${path}: expected a JSON object with options as its keys`);
  }
  const values: Record<string, string | readonly string[]> = {};
  for (const [key, value] of Object.entries(json)) {
    const option = options.find((spelling) => spelling.key === key);
    if (option === undefined) throw new UsageError(`${path}: ${unknownKey(key, options)}`);
    values[key] = textOf(option, value, path);
  }
  return { path, isExposed: content.isExposed, values };
}

function unknownKey(key: string, options: readonly OptionSpelling[]): string {
  if (key === "config") return "a configuration file cannot name another one (config)";
  const names = options.map((option) => option.key);
  const meant = nearestName(key.replaceAll(/[-_]/gu, ""), names);
  const advice =
    meant === undefined ? "hearsay agent --help has them all" : `did you mean ${meant}?`;
  return `no option is called ${JSON.stringify(key)}; ${advice}`;
}

/** As a flag would have it. @throws UsageError */
function textOf(option: OptionSpelling, value: unknown, path: string): string | readonly string[] {
  if (option.list === true) {
    const isRecord = typeof value === "object" && value !== null && !Array.isArray(value);
    const items = isRecord && option.isRecord === true ? Object.values(value) : value;
    if (!Array.isArray(items) || !items.every((item) => typeof item === "string")) {
      const rule = option.isRecord === true ? "an object of texts" : "an array of texts";
      throw new UsageError(`${path}: ${option.key}: expected ${rule}`);
    }
    return isRecord ? Object.keys(value).map((name, i) => `${name}=${items[i]}`) : items;
  }
  if (typeof value === "string") return value;
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  const got = value === null ? "null" : Array.isArray(value) ? "a list" : "an object";
  throw new UsageError(`${path}: ${option.key}: expected one value, got ${got}`);
}
