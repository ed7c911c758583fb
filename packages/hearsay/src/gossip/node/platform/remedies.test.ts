/** A gossip node reads no `HEARSAY_*` variable but the secret, has no flags, and the agent's commands cannot reach it. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

/** A variable, a command of the agent, or a flag other than the flags of Node.js. */
const OF_OTHER_NODES =
  /HEARSAY_\w+|`hearsay [a-z]+|`--[a-z]+|[a-z] --(?!allow-fs-|allow-net)[a-z]+[ -][a-z]/gu;

/** The sources of a module and of all modules that it loads, by URL. */
function sourcesOf(url: URL, found = new Map<string, string>()): Map<string, string> {
  if (found.has(url.href)) return found;
  const code = readFileSync(url, "utf8").replaceAll(/^\s*(?:\/\*[^]*?\*\/|\/\/.*)/gmu, "");
  found.set(url.href, code);
  for (const [, path] of code.matchAll(/^(?:import|export) (?!type)[^;]*? from "(\.[^"]+)"/gmu)) {
    sourcesOf(new URL(path as string, url), found);
  }
  return found;
}

test("no message of a gossip node advises a variable, a flag or a command of the agent", () => {
  const sources = sourcesOf(new URL("process-gossip.ts", import.meta.url));
  const named = [...sources].flatMap(([url, code]) => {
    return (code.match(OF_OTHER_NODES) ?? []).map((word) => `${url.split("/").at(-1)}: ${word}`);
  });
  // Codes of warnings, and the variable of the secret.
  expect(named.filter((one) => !one.startsWith("secret-variables.ts")).toSorted()).toEqual([
    "local-secret.ts: HEARSAY_SECRET",
    "loopback-secret.ts: HEARSAY_SECRET",
    "loopback-secret.ts: HEARSAY_SECRET",
    "unencrypted.ts: HEARSAY_LOOPBACK",
    "unencrypted.ts: HEARSAY_SECRET",
  ]);
});
