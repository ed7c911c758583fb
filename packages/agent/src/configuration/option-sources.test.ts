import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { agentConfig, agentSettings, optionMessage } from "./agent-settings.ts";
import { optionError } from "hearsay/internal";
import { UsageError } from "@hearsay/terminal";

let folder: string;
let path: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hearsay-config-"));
  path = join(folder, "hearsay.json");
});

afterEach(() => rmSync(folder, { recursive: true }));

function settings(json: unknown, flags = {}, env = {}) {
  writeFileSync(path, typeof json === "string" ? json : JSON.stringify(json));
  const given = { config: path, ...flags };
  return agentSettings(given, env, agentConfig(given, env));
}

describe("a configuration file", () => {
  it("has the options by their names, in JSON's own types", () => {
    const json = {
      name: "n",
      bind: "[::1]:0",
      join: ["a:1", "b"],
      tag: { role: "web", note: "a=b,c" },
      compress: true,
      recordBytes: 65_536,
      httpRate: 100,
      logLevel: "warn",
    };
    expect(settings(json)).toMatchObject({
      ...json,
      bind: { host: "::1", port: 0 },
      config: path,
    });
  });

  it("gives way to variables, and these to flags", () => {
    const json = { name: "file", preset: "wan", logLevel: "warn" };
    const env = { HEARSAY_NAME: "variable", HEARSAY_PRESET: "local" };
    const { name, preset, logLevel } = settings(json, { name: "flag" }, env);
    expect([name, preset, logLevel]).toEqual(["flag", "local", "warn"]);
  });

  it("is found by a variable, too", () => {
    writeFileSync(path, '{"name":"n"}');
    const env = { HEARSAY_CONFIG: path };
    expect(agentSettings({}, env, agentConfig({}, env)).name).toBe("n");
  });

  it.each([
    [{ preset: "moon" }, 'preset: expected one of lan, wan, local, got "moon"'],
    [{ join: ["a:1", "b:0"] }, "join: expected host[:port] with a port other than 0"],
    [{ join: "a:1" }, "join: expected an array of strings"],
    [{ join: { a: "1" } }, "join: expected an array of strings"],
    [{ tag: { a: 1 } }, 'tag: "a": expected a string, got a number; put it in double quotes'],
    [{ tag: { a: "1", b: null } }, 'tag: "b": expected a string, got null'],
    [{ tag: "a" }, "tag: expected an object of strings, got a string"],
    [{ join: ["a", 1] }, "join: item 2: expected a string, got a number"],
    [{ name: ["a"] }, "name: expected one value, got a list"],
    [{ name: null }, "name: expected one value, got null"],
    [{ compress: "perhaps" }, 'compress: expected true or false, got "perhaps"'],
    [{ httpRate: 1.5 }, 'httpRate: expected a whole number in 1..1000000, got "1.5"'],
    [{ http: "0.0.0.0:80" }, "http: expected a loopback address"],
    [{ "log-level": "warn" }, 'unknown option "log-level"; did you mean logLevel?'],
    [{ nmae: "a" }, 'unknown option "nmae"; did you mean name?'],
    [{ nonsense: "a" }, 'unknown option "nonsense"; hearsay agent --help lists all options'],
    [{ config: "other" }, "a configuration file cannot include another file (config)"],
    [[], "expected a JSON object with options as its keys"],
  ])("%j is refused with file, key and rule", (json, message) => {
    const refusal = () => settings(json);
    expect(refusal).toThrow(UsageError);
    expect(refusal).toThrow(`${path}: ${message}`);
  });

  it.each([
    { encrypt: ["c2VjcmV0"] },
    { httpToken: "secret secret secret" },
    '{"encrypt":["secret',
  ])("%j is refused without a word of the secret", (json) => {
    const refusal = () => settings(json);
    expect(refusal).toThrow(path);
    expect(refusal).not.toThrow(/c2VjcmV0|secret/u);
  });

  it("may have comments, and a comma after the last value", () => {
    const json = '// ours\n{ "name": "n", /* soon: "preset": "wan", */ "tag": { "a": "//", }, }\n';
    expect(settings(json)).toMatchObject({ name: "n", preset: "lan", tag: { a: "//" } });
  });

  it("keeps numbers as they were typed", () => {
    const json = '{ "name": 1.10, "label": 12345678901234567890, "httpRate": 500.0 }';
    const expected = { name: "1.10", label: "12345678901234567890", httpRate: 500 };
    expect(settings(json)).toMatchObject(expected);
  });

  it("must be UTF-8, and may have a byte-order mark and Windows line endings", () => {
    const text = '{\r\n  "name": "zoë"\r\n}';
    writeFileSync(path, `\uFEFF${text}`);
    expect(agentConfig({ config: path }, {})?.values).toEqual({ name: "zoë" });
    writeFileSync(path, text, "latin1");
    expect(() => agentConfig({ config: path }, {})).toThrow(`${path}:2: expected text in UTF-8`);
  });

  it.each([
    ['{\n  "name": "n",\n  "bind" 7\n}', "3:10: expected a colon after the name"],
    ['{\n  "name": "n"\n  "bind": "a:1"\n}', "3:3: expected a comma after the previous value"],
    ['{\n  "name": \n', "3:1: expected a value"],
    ['{ "name": "n", "bind": "a:1", "name": "m" }', "1:31: expected each name once"],
    ['{ "tag": { "a": "1", "a": "2" } }', "1:22: expected each name once"],
    ["{ “name”: “n” }", "1:3: expected straight quotes, got “"],
    ["{ 'name': 'n' }", "1:3: expected double quotes, got single ones"],
    ['{ "snapshots": "C:\\data" }', String.raw`1:16: expected \\ for a backslash`],
    ['```json\n{ "name": "n" }\n```', "1:1: found a Markdown code fence"],
  ])("%j is refused with the place and the cause", (json, message) => {
    const refusal = () => settings(json);
    expect(refusal).toThrow(UsageError);
    expect(refusal).toThrow(`${path}:${message}`);
  });

  it("is refused when it would fill the stack", () => {
    expect(() => settings("[".repeat(60_000))).toThrow(`${path}: the JSON is nested too deeply`);
  });

  it("is named where the library refuses what it says", () => {
    const file = { path, isExposed: false, values: { advertise: "x" } };
    const error = optionError("advertise", "an IP address with a port", "x");
    const message = optionMessage(error, { flags: {}, env: {}, file })?.message;
    expect(message).toBe(`${path}: advertise: expected an IP address with a port, got "x"`);
  });

  it("that is not there is an error", () => {
    expect(() => agentConfig({ config: path }, {})).toThrow(`--config: ${path} does not exist`);
  });

  it.skipIf(process.platform === "win32")("knows whether others may read it", () => {
    writeFileSync(path, "{}");
    const isExposed = [0o600, 0o640].map((mode) => {
      chmodSync(path, mode);
      return agentConfig({ config: path }, {})?.isExposed;
    });
    expect(isExposed).toEqual([false, true]);
  });
});
