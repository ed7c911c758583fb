/** `--check` reads files and options with the code of a start, so what it refuses starts no agent. */
import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryTerminal } from "@hearsay/terminal/test/memory-terminal";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { runCommand } from "../cli.ts";
import { AGENT_OPTIONS } from "../configuration/agent-options.ts";
// Loaded before the time of a test runs.
import "../files/toml-text.ts";
import "../files/yaml-text.ts";
import "./check.ts";

const KEY = "EREREREREREREREREREREQ==";
const [ADMIN, APP, READ] = [
  "admin-token-of-the-test",
  "app-token-of-the-test",
  "read-token-of-the-test",
] as const;
const SECRET = "kY3vQ8mZr1Lw6TnB0cXe5HsJ9dUa2GfP";

/** Every file that an operator writes: its option, its name, and valid content. */
const FILES = [
  ["--config", "a.json", '{ "name": "a" }'],
  ["--config", "a.yaml", "name: a\npreset: lan"],
  ["--config", "a.toml", 'name = "a"'],
  ["--serf-config", "a.json", '{ "node_name": "a" }'],
  ["--tags-file", "tags", '{ "role": "web" }'],
  ["--keyring", "keyring", `[ "${KEY}" ]`],
  ["--encrypt-file", "key", KEY],
  ["--secret-file", "secret", SECRET],
  ["--database-file", "database", "postgres://app@db.invalid/shop"],
  ["--http-token-file", "token", ADMIN],
  ["--http-app-token-file", "token", APP],
  ["--http-read-token-file", "token", READ],
] as const;

let folder: string;

beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "hearsay-bad-"))));
afterEach(() => rmSync(folder, { recursive: true }));

async function check(args: readonly string[], env: Record<string, string> = {}) {
  const terminal = new MemoryTerminal({
    HEARSAY_BIND: "127.0.0.1",
    HEARSAY_HTTP_OPEN: "true",
    ...env,
  });
  const status = await runCommand(["agent", "--check", ...args], terminal);
  return [status, terminal.stdout.text + terminal.stderr.text];
}

function checkPath(option: string, path: string) {
  const needsAdmin = /-(?:app|read)-/u.test(option);
  return check([option, path], {
    ...(needsAdmin && { HEARSAY_HTTP_TOKEN: ADMIN }),
    ...(option === "--database-file" && { HEARSAY_SECRET: SECRET }),
  });
}

function checkFile(option: string, name: string, text: string | Buffer) {
  writeFileSync(join(folder, name), text, { mode: 0o600 });
  return checkPath(option, join(folder, name));
}

/** A file without a size and without an end. */
function endlessPipe(): string {
  const pipe = join(mkdtempSync(join(folder, "pipe-")), "pipe");
  execFileSync("mkfifo", [pipe]);
  const writer = spawn("sh", ["-c", 'exec yes > "$0"', pipe], { stdio: "ignore" });
  onTestFinished(() => void writer.kill());
  return pipe;
}

const refused = (pattern: RegExp) => [2, expect.stringMatching(pattern)];
const STARTS = [0, expect.stringContaining("would start")];

it("the table has every option that names a file, except the files that the agent writes itself", () => {
  const options = AGENT_OPTIONS.filter(({ flags }) => /<(?:file|path)>/u.test(flags)).map(
    ({ flags }) => flags.split(" ")[0],
  );
  expect(new Set(options)).toEqual(
    new Set([...FILES.map(([option]) => option), "--record", "--serf-snapshot"]),
  );
});

it.each([
  ["a reserved name", { hs: "x" }, /--tags-file: \S+tags: tags\.hs: expected another name/u],
  ["too many bytes", { a: "x".repeat(600) }, /--tags-file: \S+tags: .*512/u],
])("the error for %s in a tags file names the file", async (_, tags, pattern) => {
  expect(await checkFile("--tags-file", "tags", JSON.stringify(tags))).toEqual(refused(pattern));
});

describe.each(FILES)("%s %s", (option, name, valid) => {
  it("is refused in UTF-16, with or without a byte-order mark", async () => {
    for (const text of [valid, `\uFEFF${valid}`]) {
      expect(await checkFile(option, name, Buffer.from(text, "utf16le"))).toEqual(
        refused(/:1: expected text in UTF-8.*PowerShell/u),
      );
    }
  });

  it("is refused if it is empty, blank or only comments", async () => {
    expect(await checkFile(option, name, valid)).toEqual(STARTS);
    for (const text of ["", " \t\r\n\n", "\uFEFF", "\u00A0\u200B\n", "\0".repeat(64)]) {
      expect(await checkFile(option, name, text), JSON.stringify(text)).toEqual(
        refused(/is an empty file/u),
      );
    }
    for (const text of [
      "# The deployment writes the real content of this file.\n#\n",
      "// The deployment writes the real content of this file.",
    ]) {
      expect(await checkFile(option, name, text), text).toEqual(refused(/only comments/u));
    }
  });

  it.skipIf(process.platform === "win32")("is read only up to its limit", async () => {
    expect(await checkPath(option, endlessPipe())).toEqual(refused(/at most 65536 bytes/u));
  });

  it("names a pasted code fence", async () => {
    expect(await checkFile(option, name, `\n\`\`\`text\n${valid}\n\`\`\`\n`)).toEqual(
      refused(/:2:1: found a Markdown code fence/u),
    );
  });

  // Any text is a valid secret, and the members must keep agreeing on it.
  it.skipIf(option === "--secret-file")(
    "names a closing fence, and an invisible character",
    async () => {
      expect(await checkFile(option, name, `${valid}\n\`\`\`\n`)).toEqual(refused(/code fence/u));
      expect(await checkFile(option, name, `${valid[0]}\u2060${valid.slice(1)}`)).toEqual(
        refused(/:1:2 has an invisible character \(U\+2060\): delete it/u),
      );
    },
  );
});

it.each([
  ["a.toml", "#name = 'a'\n"],
  ["a.yaml", "#name: a\n"],
  ["a.json", "/* nothing yet */\n"],
  ["a.json", '//{"name": "a"}\n'],
])("%s with only %j is refused", async (name, text) => {
  expect(await checkFile("--config", name, text)).toEqual(refused(/only comments/u));
});

it.each([
  ["a.json", '{\n\u00A0\u00A0"name": "a"\n}', "2:[12]"],
  ["a.yaml", "# a\u00A0comment\nname:\u00A0a\npreset: lan # and\u00A0another", "2:6"],
  ["a.yaml", "tag:\n\u00A0\u00A0role: web", "2:[12]"],
  ["a.toml", 'name\u00A0= "a"', "1:5"],
])("an error in %s names the non-breaking space that causes it", async (name, text, place) => {
  expect(await checkFile("--config", name, text)).toEqual(
    refused(new RegExp(`:${place} has a non-breaking space \\(U\\+00A0\\)`, "u")),
  );
});

it("an invisible character that is not the cause is not blamed", async () => {
  const [status, text] = await checkFile("--config", "a.yaml", "# a\u00A0comment\nnmae: a");
  expect([status, text]).toEqual(refused(/unknown option "nmae"/u));
  expect(text).not.toContain("U+");
});

it.each([
  ["--config", "a.json", "{}"],
  ["--config", "a.yaml", "tag:\n  city: New\u00A0York"],
  ["--config", "a.toml", "eventHandler = ['''cat <<END\n```\nEND''']"],
  ["--secret-file", "secret", `#${SECRET}`],
  ["--http-token-file", "token", `~~~${ADMIN}`],
])("%s %s with %j still starts", async (option, name, text) => {
  expect(await checkFile(option, name, text)).toEqual(STARTS);
});

it("an empty folder of --serf-config starts no agent without a key", async () => {
  expect(await check(["--serf-config", folder])).toEqual(refused(/would start without a key/u));
  expect(await check(["--serf-config", folder], { HEARSAY_ENCRYPT: KEY })).toEqual([
    0,
    expect.stringContaining("contains no .json file"),
  ]);
});

it("--require-handshake needs encryption in both directions", async () => {
  const [flag, env] = ["--require-handshake", { HEARSAY_ENCRYPT: KEY }];
  const refusal = refused(/--require-handshake: expected a secret or keys/u);
  expect(await check([flag], env)).toEqual([0, expect.stringContaining("needs the handshake")]);
  expect(await check([flag, "--secret", "false"])).toEqual(refusal);
  expect(await check([flag, "--verify-incoming", "false"], env)).toEqual(refusal);
});

describe("tokens with fewer rights", () => {
  const admin = { HEARSAY_HTTP_TOKEN: ADMIN };

  it("are listed by --check", async () => {
    const env = { ...admin, HEARSAY_HTTP_APP_TOKEN: APP, HEARSAY_HTTP_READ_TOKEN: READ };
    expect(await check([], env)).toEqual([
      0,
      expect.stringMatching(/needs its token; the application token .*; the read-only token/u),
    ]);
  });

  it.each([
    ["admin token", { HEARSAY_HTTP_APP_TOKEN: ADMIN }],
    ["admin token", { HEARSAY_HTTP_READ_TOKEN: ADMIN }],
    ["application token", { HEARSAY_HTTP_APP_TOKEN: APP, HEARSAY_HTTP_READ_TOKEN: APP }],
    [
      "key of Serf's RPC",
      { HEARSAY_HTTP_APP_TOKEN: APP, HEARSAY_RPC_AUTH: APP, HEARSAY_RPC_ADDR: "127.0.0.1:0" },
    ],
    ["key of the cluster", { HEARSAY_HTTP_APP_TOKEN: KEY, HEARSAY_ENCRYPT: KEY }],
    [
      "secret of the cluster",
      { HEARSAY_HTTP_APP_TOKEN: SECRET, HEARSAY_SECRET: `new${SECRET},${SECRET}` },
    ],
  ])("must differ from the %s", async (other, env) => {
    expect(await check([], { ...admin, ...env })).toEqual(
      refused(new RegExp(`is the same as \\w+ ${other}`, "u")),
    );
  });

  it.each(["HEARSAY_HTTP_APP_TOKEN", "HEARSAY_HTTP_READ_TOKEN"])(
    "%s is refused while the API or the RPC port is open",
    async (variable) => {
      expect(await check([], { [variable]: APP })).toEqual(refused(/an admin token as well/u));
      expect(
        await check(["--rpc-addr", "127.0.0.1:0", "--rpc-open"], { ...admin, [variable]: APP }),
      ).toEqual(refused(/--rpc-auth as well/u));
    },
  );
});

it.skipIf(process.platform === "win32")(
  "publish --file and --serf-snapshot are read only up to their limits",
  async () => {
    const terminal = new MemoryTerminal({});
    expect(await runCommand(["publish", "news", "--file", endlessPipe()], terminal)).toBe(2);
    expect(terminal.stderr.text).toContain("at most 1048064 bytes");
    expect(await checkPath("--serf-snapshot", endlessPipe())).toEqual(
      refused(/at most 67108864 bytes/u),
    );
  },
);
