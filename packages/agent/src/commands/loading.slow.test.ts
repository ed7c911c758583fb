/** What a command loads decides how long it takes to start. */
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Keyring } from "hearsay/codec";
import { nodeAead } from "hearsay/node";
import { Command } from "@hearsay/terminal/test/processes";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { AgentKeys } from "../http/agent-keys.ts";
import { createApi } from "../http/api.ts";
import { serveHttp } from "../http/server.ts";
import type { HttpServer } from "../http/server.ts";
import { FAKE_KEY, FakeNode, memberView } from "../test/fake-node.ts";

/** commander has 40 KB of them. The schemas of the HTTP API alone have 100 KB, and the agent 400 KB. */
const MAX_BYTES = 170_000;
/** Node's `fetch`, which takes longer to load than most commands take to run. */
const FETCH = "NativeModule internal/deps/undici/undici";

/** Lists each module that the process imports in the file that `LOADED` names, and at its end what it has required. */
const HOOKS = `
  import { appendFileSync } from "node:fs";
  export function load(url, context, next) {
    appendFileSync(process.env.LOADED, url + "\\n");
    return next(url, context);
  }`;
const REGISTER = `
  import { appendFileSync } from "node:fs";
  import module, { register } from "node:module";
  import { pathToFileURL } from "node:url";
  register("${dataUrl(HOOKS)}");
  process.on("exit", () => {
    const required = Object.keys(module._cache).map((file) => pathToFileURL(file).href);
    appendFileSync(process.env.LOADED, [...required, ...process.moduleLoadList].join("\\n"));
  });`;

function dataUrl(code: string): string {
  return `data:text/javascript,${encodeURIComponent(code)}`;
}

describe("a command loads only what it needs", () => {
  const folder = mkdtempSync(join(tmpdir(), "hearsay-loading-"));
  let server: HttpServer;

  beforeAll(async () => {
    const node = new FakeNode();
    node.others.push(memberView("b", { state: "dead" }));
    node.keys = new Keyring(nodeAead, [FAKE_KEY]);
    const api = createApi(node, { onLeft: () => {}, keys: new AgentKeys(node.keys, [FAKE_KEY]) });
    server = await serveHttp(api, { host: "127.0.0.1", port: 0 });
  });

  afterAll(async () => {
    await server.close(100);
    rmSync(folder, { recursive: true });
  });

  it.each([
    "--version",
    "--help",
    "members",
    "explain b",
    "join 10.0.0.7:1",
    "leave",
    "force-leave b",
    "tags --set role=db",
    "info",
    "topics",
    "kv list",
    "keys",
    "keygen",
    "decode 0082a55365714e6f01a44e6f6465a162",
    "sim --help",
    "papers --help",
    "experiment --help",
    "replay --help",
  ])("hearsay %s", async (line) => {
    const list = join(folder, line.replaceAll(/\W/gu, "-"));
    const command = new Command(line.split(" "), {
      HEARSAY_HTTP: server.address,
      LOADED: list,
      NODE_OPTIONS: `--import=${dataUrl(REGISTER)}`,
    });
    expect(await command.ended, command.stderr).toMatchObject({ status: 0 });
    const loaded = [...new Set(readFileSync(list, "utf8").split("\n"))];
    expect(loaded).not.toContain(FETCH);
    const files = loaded.filter((url) => url.startsWith("file:")).map((url) => fileURLToPath(url));
    expect(files.length).toBeGreaterThan(3);
    const bytes = files.reduce((sum, file) => sum + statSync(file).size, 0);
    expect(bytes, files.join("\n")).toBeLessThan(MAX_BYTES);
  });
});
