/**
 * An operator's day with marked secrets: the usual mistakes, then a running cluster. Everything that
 * comes out is searched for the secrets, also in base64 and hex.
 */
import { createHash, hkdfSync } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { Command, until } from "@hearsay/terminal/test/processes";
import { runCommand } from "../packages/agent/src/cli.ts";

/** Stands for a database or an agent that is down. */
const down = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
await once(down, "listening");
afterAll(() => void down.close());
const DOWN = `127.0.0.1:${(down.address() as AddressInfo).port}`;

const mark = (name: string, form: "base64" | "base64url" | "hex"): string => {
  return createHash("sha256").update(name).digest(form);
};
const SECRET = mark("secret", "base64");
const KEY = mark("key", "base64");
const NEW_KEY = mark("new key", "base64");
const TOKEN = mark("token", "hex");
const RPC_AUTH = mark("rpc", "base64url").slice(0, 20);
const PASSWORD = "tiger-lily9";
const SENTENCE = "correct horse battery staple";
const DATABASE = `postgres://app:${PASSWORD}@${DOWN}/app`;
const KEY_OF_SECRET = Buffer.from(hkdfSync("sha256", SECRET, "hearsay", "gossip key", 32));

const MARKS: Readonly<Record<string, Buffer>> = {
  ...Object.fromEntries(
    Object.entries({ SECRET, KEY, NEW_KEY, TOKEN, RPC_AUTH, PASSWORD, SENTENCE }).map(
      ([name, text]) => [name, Buffer.from(text)],
    ),
  ),
  KEY_OF_SECRET,
  "bytes of KEY": Buffer.from(KEY, "base64"),
  "bytes of NEW_KEY": Buffer.from(NEW_KEY, "base64"),
};

/** The names of the secrets of which a part is in `output`. */
function leaksIn(output: string): string[] {
  return Object.keys(MARKS).filter((name) => {
    const bytes = MARKS[name] as Buffer;
    const parts = [bytes.subarray(0, 11), bytes.subarray(-11)];
    const forms = parts.flatMap((part) => [
      part.toString("latin1"),
      encodeURIComponent(part.toString("latin1")),
      part.toString("hex"),
      part.join(","),
      // Inside a longer string of base64, the same bytes have three spellings.
      part.toString("base64", 0, 9),
      part.toString("base64", 1, 10),
      part.toString("base64", 2, 11),
    ]);
    return forms.some((form) => output.includes(form));
  });
}

const folder = mkdtempSync(join(tmpdir(), "hearsay-day-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function file(name: string, text: string): string {
  writeFileSync(join(folder, name), text, { mode: 0o600 });
  return join(folder, name);
}

type Variables = Readonly<Record<string, string>>;

/** Runs a command in this process, which is a hundred times cheaper than a new one. */
async function run(args: readonly string[], env: Variables = {}) {
  let output = "";
  const stdout = {
    write(chunk: string | Uint8Array, done?: () => void): void {
      output += Buffer.from(chunk).toString();
      done?.();
    },
  };
  const status = await runCommand(args, {
    env: { HEARSAY_HTTP: DOWN, ...env },
    stdin: Readable.from([]),
    stdout,
    stderr: stdout,
  });
  return { status, output };
}

async function expectRefused(args: readonly string[], env: Variables = {}): Promise<string> {
  const { status, output } = await run(args, env);
  expect({ args, output, status, leaks: leaksIn(output) }).toEqual({
    args,
    output,
    status: 2,
    leaks: [],
  });
  return output;
}

test("the search finds a secret in every encoding", () => {
  for (const text of [SECRET, `a${SECRET}`, `ab${SECRET}`]) {
    for (const form of ["utf8", "base64", "hex"] as const) {
      expect(leaksIn(Buffer.from(text).toString(form))).toEqual(["SECRET"]);
    }
  }
  expect(leaksIn(KEY_OF_SECRET.toString("base64"))).toEqual(["KEY_OF_SECRET"]);
});

describe("a mistake is refused without showing the secret", () => {
  const CHECK = ["agent", "--check", "--http-open"];
  const RANDOM = [SECRET, TOKEN, RPC_AUTH, DATABASE];

  /** Each command with its usage line and help, subcommands included. */
  async function commands(
    path: readonly string[] = [],
  ): Promise<{ path: readonly string[]; help: string }[]> {
    const { output: help } = await run([...path, "--help"]);
    const listed = help.match(/^(?:Commands|\w[\w ]* commands):\n(?: .*\n?)*/gmu)?.join("") ?? "";
    const names = Array.from(listed.matchAll(/^ {2}(?!help)([a-z-]+)/gmu), ([, name = ""]) => name);
    const inner = await Promise.all(names.map((name) => commands([...path, name])));
    return [{ path, help }, ...inner.flat()];
  }

  test("a mistyped flag or a stray argument, in every command", async () => {
    const all = await commands();
    expect(all.map(({ path }) => path.join(" "))).toEqual(
      expect.arrayContaining(["kv set", "keys use", "sim"]),
    );
    for (const { path, help } of all) {
      for (const value of [SECRET, SENTENCE]) {
        for (const flag of [`--secrt=${value}`, `-secret=${value}`, `--secret ${value}`]) {
          // The flag `-s` of a command would take the rest of `-secret=…` as its value.
          if (flag.startsWith("-s") && /^ {2}-s,/mu.test(help)) continue;
          await expectRefused([...path, flag]);
        }
      }
      await expectRefused([...path, `--secret${TOKEN}`]);
      const takesNoArgument = /^Usage: [a-z -]+\[options\](?: \[command\])?$/mu.test(help);
      if (!takesNoArgument) continue;
      for (const value of [...RANDOM, SENTENCE, `HEARSAY_SECRET=${SENTENCE}`]) {
        // Its usage line hides an argument. A refused sentence is only recognized if it is the secret.
        await expectRefused(
          [...path, value],
          path[0] === "experiment" ? { HEARSAY_SECRET: SENTENCE } : {},
        );
      }
    }
  });

  test("a secret as the value of any other option of the agent", async () => {
    const { output: help } = await run(["agent", "--help"]);
    const flags = Array.from(help.matchAll(/^ {2}(--[a-z-]+) </gmu), ([, flag = ""]) => flag);
    expect(flags.length).toBeGreaterThan(40);
    for (const flag of flags) {
      const { output } = await run([...CHECK, flag, SECRET], { HEARSAY_SECRET: SECRET });
      expect({ flag, leaks: leaksIn(output) }).toEqual({ flag, leaks: [] });
      for (const value of RANDOM) {
        const { status, output: other } = await run([...CHECK, flag, value]);
        // This agent does not know the value as a secret, and it is a valid name or path.
        if (status !== 2 && value !== DATABASE) continue;
        expect({ other, leaks: leaksIn(other) }).toEqual({ other, leaks: [] });
      }
    }
  });

  test.each<[string, string[], Variables?]>([
    ["a flag without its value", [...CHECK, "--name", `--secret=${SENTENCE}`]],
    ["a secret in place of its file", [...CHECK, "--secret-file", SENTENCE]],
    ["the same in a variable", CHECK, { HEARSAY_SECRET_FILE: SENTENCE }],
    ["a token in place of its file", ["members", "--http-token-file", SENTENCE]],
    ["a password in the agent's URL", ["members", "--http", `http://admin:${PASSWORD}@${DOWN}`]],
    ["a token in the agent's URL", ["doctor", "--http", `http://${DOWN}/?token=${PASSWORD}`]],
    ["a cut key", [...CHECK, `-encrypt=${KEY.slice(0, 30)}`]],
    ["a key in place of a packet", ["decode", "--key", KEY.slice(0, 30), "00"]],
    ["a key in place of a fingerprint", ["keys", "use", TOKEN]],
    ["a secret beside keys", [...CHECK, "--secret", SECRET, "--encrypt", KEY]],
    ["a short old secret", CHECK, { HEARSAY_SECRET: `${SECRET},${PASSWORD}` }],
    ["a wrong scheme", CHECK, { HEARSAY_DATABASE: DATABASE.replace("postgres", "mysql") }],
    ["two variables in one line", CHECK, { HEARSAY_LOG_LEVEL: `warn HEARSAY_SECRET=${SENTENCE}` }],
    ["the secret as the label", [...CHECK, "--label", SENTENCE], { HEARSAY_SECRET: SENTENCE }],
  ])("%s", async (_, args, env) => {
    expect(await expectRefused(args, env)).toMatch(/^hearsay: /u);
  });

  test.each([
    ["a.json", `{"secret": ${SECRET}}`],
    ["a.json", `{"secret": "${SENTENCE}\n}`],
    ["a.json", `{"secrt": "${SENTENCE}"}`],
    ["a.json", `{"secret: ${SENTENCE}": ""}`],
    ["a.json", `{"secret": ["${SENTENCE}"]}`],
    ["a.json", TOKEN],
    ["a.yaml", `secret: "${SENTENCE}`],
    ["a.yaml", `name: a\nsecret:${SECRET}`],
    ["a.yaml", `{ secret:${TOKEN} }`],
    ["a.yaml", `name: a\n  secret:${SENTENCE}`],
    ["a.yaml", `secret:\n${TOKEN}:`],
    ["a.yaml", `secret: *${TOKEN}`],
    ["a.yaml", `join:\n  - ${DOWN}\n  - ${DATABASE}`],
    ["a.toml", `secret = ${SECRET}`],
    ["a.toml", `secret = "${SENTENCE}`],
    ["a.toml", `secret = "${SENTENCE}"\nsecret = "${SENTENCE}"`],
    ["a.toml", `${TOKEN} = 1.5`],
    ["a.env", `HEARSAY_SECRET=${SENTENCE}`],
  ])("a broken file, %s: %#", async (name, text) => {
    for (const flag of [
      "--config",
      "--serf-config",
      "--tags-file",
      "--encrypt-file",
      "--keyring",
    ]) {
      // Any object of strings is a valid file of tags.
      if (flag === "--tags-file" && /^\{"[^"]*": "[^"]*"\}$/u.test(text)) continue;
      expect(await expectRefused([...CHECK, flag, file(name, text)])).toContain(name);
    }
  });

  test.each([
    ["secret", SENTENCE],
    ["encrypt_key", KEY],
    ["httpToken", TOKEN],
    ["rpc-auth", PASSWORD],
    ["database", DATABASE],
    ["secretFile", "/run/secrets/hearsay"],
  ])("the option %s among the tags, in every format", async (name, value) => {
    const sources: [string[], Variables?][] = [
      [["--config", file("t.yaml", `tag:\n  role: web\n  ${name}: ${value}\n`)]],
      [["--config", file("t.toml", `[tag]\nrole = "web"\n${name} = "${value}"\n`)]],
      [["--config", file("u.toml", `tag = { ${name} = "${value}" }\n`)]],
      [["--config", file("t.json", JSON.stringify({ tag: { [name]: value } }))]],
      [["--serf-config", file("serf.json", JSON.stringify({ tags: { [name]: value } }))]],
      [["--tags-file", file("tags.json", JSON.stringify({ [name]: value }))]],
      [["--tag", `${name}=${value}`]],
      [[`-tag=${name}=${value}`]],
      [[], { HEARSAY_TAG: `role=web ${name}=${value}` }],
    ];
    for (const [args, env] of sources) {
      expect(await expectRefused([...CHECK, ...args], env)).toContain("tag");
    }
  });

  test("but harmless tags with such names are accepted", async () => {
    const tags = [
      "database=primary",
      "encrypt=true",
      "secret=no",
      `public_key=${NEW_KEY}`,
      "tls_secret=wildcard-example-com-tls",
    ];
    expect((await run([...CHECK, ...tags.flatMap((tag) => ["--tag", tag])])).status).toBe(0);
  });

  test("a mistyped variable gets a warning", async () => {
    const { status, output } = await run(CHECK, { HEARSAY_SECRT: SECRET });
    expect([status, leaksIn(output)]).toEqual([0, []]);
    expect(output).toContain("HEARSAY_SECRT");
  });

  test("a weak secret gets an error", async () => {
    const { status, output } = await run(CHECK, { HEARSAY_SECRET: SENTENCE });
    expect([status === 0, leaksIn(output)]).toEqual([false, []]);
    expect(output).toMatch(/weak.*openssl rand/u);
  });
});

describe.each<[string, Variables]>([
  ["a secret", { HEARSAY_SECRET: SECRET }],
  ["a key", { HEARSAY_ENCRYPT: KEY }],
])("a cluster with %s", (kind, encryption) => {
  const variables = { ...encryption, HEARSAY_HTTP_TOKEN: TOKEN, HEARSAY_RPC_AUTH: RPC_AUTH };

  async function start(name: string, more: readonly string[], env: Variables = {}) {
    const ports = ["--bind", "127.0.0.1:0", "--http", "127.0.0.1:0", "--rpc-addr", "127.0.0.1:0"];
    const args = [
      "agent",
      "--name",
      name,
      ...ports,
      "--ready-json",
      "--log-level",
      "trace",
      ...more,
    ];
    const agent = new Command(args, { ...variables, ...env });
    onTestFinished(() => void agent.child.kill("SIGKILL"));
    await agent.shows(/\n/u);
    return { agent, ...(JSON.parse(agent.stdout) as { address: string; http: string }) };
  }

  test("shows no secret in its logs, recordings, metrics, dashboard, doctor or tags", async () => {
    const [recording, environment] = [
      join(folder, `${kind}.recording`),
      join(folder, `${kind}.env`),
    ];
    const config = file("day.yaml", "tag:\n  role: web\n");
    const a = await start("a", [
      "--config",
      config,
      "--record",
      recording,
      "--record-payloads",
      "--hide-secrets",
      "--event-handler",
      `user:deploy=env > '${environment}'; echo 'Bearer ${TOKEN}'; exit 1`,
    ]);
    const b = await start("b", ["--join", a.address]);
    // Has another secret, and a database that does not answer.
    const stranger = await start("c", ["--join", a.address], {
      HEARSAY_ENCRYPT: "",
      HEARSAY_SECRET: `${mark("stranger", "base64")},${SENTENCE}`,
      HEARSAY_DATABASE: DATABASE,
    });
    const outputs = new Map<string, string>();
    const ask = async (http: string, ...args: string[]) => {
      const result = await run(args, { HEARSAY_HTTP: http, HEARSAY_HTTP_TOKEN: TOKEN });
      outputs.set(`${outputs.size} ${args[0]}`, result.output);
      return result;
    };
    await until(async () => expect((await ask(a.http, "members")).output).toMatch(/^b .*alive/mu));

    await ask(b.http, "event", "deploy");
    await until(() => expect(a.agent.stderr).toContain("an event handler has failed"));
    for (const tag of [`note=${TOKEN}`, `${RPC_AUTH}=1`, `secret=${SENTENCE}`]) {
      expect((await ask(a.http, "tags", "--set", tag)).output).toContain(
        "every member can read tags",
      );
    }
    file("day.yaml", `tag:\n  role: web\n  secret: ${SENTENCE}\n`);
    a.agent.child.kill("SIGHUP");
    await until(() => expect(a.agent.stderr).toContain("options were not reloaded"));

    const [old] = /\b[\da-f]{16}\b/u.exec((await ask(a.http, "keys")).output) as string[];
    for (const step of [
      ["install", NEW_KEY],
      ["use", NEW_KEY],
      ["remove", old as string],
    ]) {
      for (const { http } of [a, b]) {
        const { status, output } = await ask(http, "keys", ...step);
        const isRefused = /come from the secret.*"new,old"/u.test(output);
        expect([status, isRefused]).toEqual(kind === "a secret" ? [1, true] : [0, false]);
      }
    }

    await until(async () =>
      expect((await ask(a.http, "doctor")).output).toContain("Give both nodes the same secret"),
    );
    const headers = { authorization: `Bearer ${TOKEN}` };
    const get = async (http: string, path: string): Promise<string> => {
      const answer = await fetch(`http://${http}${path}`, { headers });
      const isStream = answer.headers.get("content-type")?.includes("event-stream") === true;
      const text = isStream ? String(await answer.body?.cancel()) : await answer.text();
      outputs.set(`${outputs.size} ${path}`, text);
      return text;
    };
    const { paths } = JSON.parse(await get(a.http, "/openapi.json")) as {
      paths: Record<string, object>;
    };
    const readable = Object.keys(paths).filter(
      (path) => "get" in (paths[path] as object) && !path.includes("{"),
    );
    expect(readable).toEqual(expect.arrayContaining(["/metrics", "/v1/members", "/v1/keys"]));
    expect(await get(a.http, "/v1/dashboard/serf")).toContain("Bearer [hidden]");
    for (const { http } of [a, stranger]) {
      await Promise.all(["/", ...readable].map((path) => get(http, path)));
      await Promise.all(
        ["doctor", "info", "members", "tags"].map((name) => ask(http, name, "--json")),
      );
    }

    const agents = [a, b, stranger].map(({ agent }) => agent);
    for (const agent of agents) agent.child.kill("SIGTERM");
    await Promise.all(agents.map(({ ended }) => ended));
    for (const [i, { stdout, stderr }] of agents.entries())
      outputs.set(`log ${i}`, stdout + stderr);
    for (const path of [recording, environment]) outputs.set(path, readFileSync(path, "utf8"));
    expect(outputs.get(environment)).toContain("SERF_USER_EVENT=deploy");
    const leaks = [...outputs].flatMap(([where, text]) =>
      leaksIn(text).map((name) => `${name} in ${where}`),
    );
    expect(leaks).toEqual([]);
  });
});
