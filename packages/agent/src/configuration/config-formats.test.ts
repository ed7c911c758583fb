import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { UsageError } from "@hearsay/terminal";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { checkAgent } from "../agent/check.ts";
import { agentConfig, agentSettings, configReader } from "./agent-settings.ts";

const folder = mkdtempSync(join(tmpdir(), "hearsay-formats-"));

afterAll(() => rmSync(folder, { recursive: true }));

async function settings(name: string, text: string, option = "config") {
  const flags = { [option]: join(folder, name) };
  writeFileSync(join(folder, name), text);
  return agentSettings(flags, {}, agentConfig(flags, {}, await configReader(flags, {})));
}

async function refusal(name: string, text: string, option?: string): Promise<string> {
  const error: unknown = await settings(name, text, option).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(UsageError);
  return (error as Error).message.replaceAll(join(folder, name), name);
}

const JSON_TEXT = `// ours
{ "name": "1.10", "join": ["a:1", "b"], "compress": true, "httpRate": 100, "tag": { "on": "no", "n": "7" } }`;
const YAML =
  "# ours\nname: 1.10\njoin:\n  - a:1\n  - b\ncompress: True\nhttpRate: 100\ntag: { on: no, n: 7 }\n";
const TOML = `name = "1.10"\njoin = ["a:1", "b"]\ncompress = true\nhttpRate = 1_00\n[tag]\non = "no"\nn = 7\n`;

it.each([
  ["a.yaml", YAML],
  ["a.YML", YAML],
  ["a.toml", TOML],
  ["json.yaml", JSON_TEXT],
])("%s gives the same settings as JSON", async (name, text) => {
  const expected = await settings("a.json", JSON_TEXT);
  expect(expected).toMatchObject({ name: "1.10", compress: true, tag: { on: "no", n: "7" } });
  expect(await settings(name, text)).toEqual({ ...expected, config: join(folder, name) });
});

it.each([
  ["a.yaml", "name: a\nname: b", "a.yaml:2:1: expected each name once"],
  ["a.yaml", "tag:\n\ta: b", "a.yaml:2:1: expected spaces as indentation"],
  ["a.yaml", "name: a\n---\nname: b", "a.yaml:2:1: expected one document"],
  ["a.yaml", "name: a\nnmae: b", 'a.yaml:2:1: unknown option "nmae"; did you mean name?'],
  ["a.yaml", "\n\npreset: moon", "a.yaml:3:1: preset: expected one of lan, wan, local"],
  ["a.yaml", "encrypt:\n", "a.yaml:1:1: encrypt: expected an array of strings"],
  ["a.yaml", "rpcAuth:\n", "a.yaml:1:1: rpcAuth: expected one value, got null"],
  ["a.yaml", "join: &a [*a]", "a.yaml:1:1: join: item 1: expected a string, got a list"],
  ["a.yaml", "tag:\n  zone:\n", 'a.yaml:1:1: tag: "zone": expected a string, got null'],
  ["a.yaml", "# nothing\n", "a.yaml is a file with only comments"],
  ["a.yaml", "- a\n", "a.yaml: expected options with their values"],
  ["a.toml", 'name = "a"\nbind = here', "a.toml:2:8: expected TOML: invalid value"],
  ["a.toml", "\n  name = 1.10", "a.toml:2:3: name: expected a string in quotes"],
  [
    "a.toml",
    "\n[tag]\nsince = 2020-01-01",
    'a.toml:2:2: tag: "since": expected a string in quotes',
  ],
  ["a.toml", '\n[tags]\na = "b"', 'a.toml:2:2: unknown option "tags"; did you mean tag?'],
  [
    "a.toml",
    '[tag]\njoin = ["a"]',
    "a.toml:2:1: join is below [tag], so it is a tag and not an option",
  ],
  ["a.conf", "# ours\nname: a", "the name of the file must end with .yaml, .yml or .toml"],
])("%s with %j is refused with its place", async (name, text, message) => {
  expect(await refusal(name, text)).toContain(message);
});

it.each([
  ["a.yaml", "rpcAuth: *sesame"],
  ["a.yaml", "rpcAuth: !sesame"],
  ["a.yaml", "rpcAuth: |sesame"],
  ["a.yaml", 'rpcAuth: "sesame'],
  ["a.toml", "rpcAuth = sesame"],
])("%s with %j is refused without a word of the key", async (name, text) => {
  const message = await refusal(name, text);
  expect(message).toMatch(/^a\.\w+:1:\d+: expected/u);
  expect(message).not.toContain("sesame");
});

it("warns of an option that TOML makes a tag, and refuses a secret there", async () => {
  const checked = async (text: string): Promise<string> => {
    const [config, terminal] = [join(folder, "a.toml"), new MemoryTerminal({})];
    writeFileSync(config, text);
    await checkAgent({ config, bind: "127.0.0.1" }, terminal);
    return terminal.stdout.text;
  };
  const warning = "a.toml:3:1: cluster is below [tag], so it is a tag and not an option";
  expect(await checked('[tag]\nrole = "web"\ncluster = "blue"')).toContain(warning);
  expect(await checked('[tag]\nrole = "web"')).not.toContain("Warnings");
  expect(await checked('tag.cluster = "blue"')).not.toContain("Warnings");
  const message = await refusal("a.toml", '[tag]\nsecret = "sesame"');
  expect(message).toContain("secret is below [tag]");
  expect(message).not.toContain("sesame");
  for (const key of ["http-token", "rpc_auth", "encrypt_key"]) {
    expect(await refusal("a.toml", `[tag]\n${key} = "sesame"`)).toContain(`${key} is below [tag]`);
  }
});

it("refuses what would fill the stack or the memory", async () => {
  const levels = Array.from({ length: 30 }, (_, i) => `a${i + 1}: &a${i + 1} [*a${i}, *a${i}]`);
  expect(await refusal("a.yaml", `a0: &a0 x\n${levels.join("\n")}`)).toContain("too many aliases");
  expect(await refusal("a.yaml", `join: ${"[".repeat(5000)}`)).toMatch(/^a\.yaml.*expected/u);
  expect(await refusal("a.toml", `join = ${"[".repeat(5000)}`)).toMatch(/^a\.toml.*expected/u);
});

it("says which flag a file of the other agent needs", async () => {
  const remedy = "pass it with --serf-config instead of --config";
  expect(await refusal("a.json", '{"bind":"a:1","Node_Name":"a"}')).toContain(remedy);
  expect(await refusal("a.json", '{"log_level":"warn"}')).toMatch(/logLevel\?.*--serf-config/u);
  expect(await refusal("a.json", '{"name":"a","log_level":"warn"}')).not.toContain("Serf");
  expect(() => agentConfig({ config: folder }, {})).toThrow(remedy);
  expect(await refusal("a.json", '{"name":"a"}', "serfConfig")).toContain("pass it with --config");
});
