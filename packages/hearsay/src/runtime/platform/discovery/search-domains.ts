/**
 * Applies the system's search domains to a name, which Node.js does for `lookup` but not for
 * `resolveSrv`.
 * @see resolv.conf(5)
 * @module
 */
import fs from "node:fs";
import { VARIABLES } from "../probes.ts";
import type { Variables } from "../probes.ts";

/** The names to query for `name`, in the order of the system's resolver. */
export function searchedNames(
  name: string,
  resolvConf: string = readResolvConf(),
  env: Variables = VARIABLES,
): string[] {
  if (name.endsWith(".")) return [name];
  const lines = resolvConf.split("\n").map((line) => wordsOf(line.replace(/[#;].*/u, "")));
  const configured = lines.findLast(([key]) => key === "search" || key === "domain")?.slice(1);
  const domains = env["LOCALDOMAIN"] === undefined ? configured : wordsOf(env["LOCALDOMAIN"]);
  const options = lines.filter(([key]) => key === "options").flat();
  options.push(...wordsOf(env["RES_OPTIONS"] ?? ""));
  const ndots = Number(options.findLast((option) => /^ndots:\d+$/u.test(option))?.slice(6) ?? 1);
  const searched = (domains ?? []).filter((one) => one !== ".").map((one) => `${name}.${one}`);
  return name.split(".").length > ndots ? [name, ...searched] : [...searched, name];
}

function wordsOf(text: string): string[] {
  return text.match(/\S+/gu) ?? [];
}

/** Windows has no such file. */
function readResolvConf(): string {
  try {
    return fs.readFileSync("/etc/resolv.conf", "latin1");
  } catch {
    return "";
  }
}
