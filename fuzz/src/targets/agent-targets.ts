/**
 * Fuzz targets for the agent's input: HTTP requests, flags, environment variables, and key files.
 * @module
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { UsageError } from "@hearsay/terminal";
import { createNode } from "hearsay";
import { MemoryNetwork } from "hearsay/runtime";
import { once } from "../once.ts";
import { promise } from "../target.ts";
import type { Target } from "../target.ts";

type Modules = {
  api: typeof import("../../../packages/agent/src/http/api.ts");
  agentSettings: typeof import("../../../packages/agent/src/configuration/agent-settings.ts");
  clientSettings: typeof import("../../../packages/agent/src/configuration/client-settings.ts");
  settings: typeof import("../../../packages/agent/src/configuration/settings.ts");
  options: typeof import("../../../packages/agent/src/configuration/agent-options.ts");
  keyring: typeof import("../../../packages/agent/src/secrets/keyring-file.ts");
  hexLine: typeof import("../../../packages/agent/src/decode/hex-line.ts");
};

const FILES: { readonly [Name in keyof Modules]: string } = {
  api: "http/api.js",
  agentSettings: "configuration/agent-settings.js",
  clientSettings: "configuration/client-settings.js",
  settings: "configuration/settings.js",
  options: "configuration/agent-options.js",
  keyring: "secrets/keyring-file.js",
  hexLine: "decode/hex-line.js",
};

/** The agent's package exports nothing, so this imports the built modules that its command runs. */
function agent<Name extends keyof Modules>(name: Name): Promise<Modules[Name]> {
  const url = new URL(`../../../packages/agent/build/${FILES[name]}`, import.meta.url);
  return import(url.href) as Promise<Modules[Name]>;
}

const decode = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
const encode = (text: string): Uint8Array => new TextEncoder().encode(text);

/** All requests go to the same node, which must survive each of them. */
const api = once(async () => {
  const network = new MemoryNetwork({ defer: queueMicrotask });
  const node = createNode({ name: "ann", transport: network.transport("10.0.0.1:7946") });
  await node.start();
  await node.map("flags").set("a", 1);
  node.topic("t").subscribe(() => {});
  node.state.set("load", 1);
  const { createApi } = await agent("api");
  const troubles: string[] = [];
  const logger = {
    error: (about: unknown) => void troubles.push(String((about as { err?: Error }).err?.stack)),
  };
  return { api: createApi(node, { logger }), node, troubles };
});

const ROUTES = [
  ["GET", "/health"],
  ["GET", "/v1/members/ann"],
  ["GET", "/v1/members/ann/explain"],
  ["POST", "/v1/members/bob/force-leave"],
  ["POST", "/v1/join", '{"addresses":["10.0.0.9:7946"]}'],
  ["PUT", "/v1/tags", '{"tags":{"role":"web"}}'],
  ["PATCH", "/v1/tags", '{"set":{"a":"b"},"delete":["role"]}'],
  ["POST", "/v1/keys", '{"key":"EREREREREREREREREREREQ=="}'],
  ["PUT", "/v1/keys/primary", '{"fingerprint":"0123456789abcdef"}'],
  ["DELETE", "/v1/keys/0123456789abcdef"],
  ["POST", "/v1/topics/t", "hello"],
  ["GET", "/v1/stats"],
  ["GET", "/v1/topics"],
  ["GET", "/v1/overlay?overlay=randomLinks"],
  ["GET", "/v1/members?state=alive&tag=role=web&limit=3"],
  ["POST", "/v1/examination", '{"members":["ann"]}'],
  ["GET", "/v1/maps/flags"],
  ["GET", "/v1/maps/flags/keys/a"],
  ["PUT", "/v1/maps/flags/keys/a?copies=0&timeoutMs=10", '{"x":[1,null]}'],
  ["DELETE", "/v1/maps/flags/keys/a"],
  ["GET", "/v1/state/members/ann/load"],
  ["PUT", "/v1/state/keys/load?ttlMs=1000", "[1,2]"],
  ["DELETE", "/v1/state/keys/load"],
  ["GET", "/v1/aggregates/load"],
  ["GET", "/metrics"],
];

/** These paths are skipped, because they shut the node down or have responses that never end. */
const NOT_ASKED = /leave$|\/events|\/messages|\/changes|\/results/u;

const http: Target = {
  name: "http",
  reads: "requests to the agent: method, path, a header, body",
  shape: "text",
  maxMs: 1000,
  maxBytes: 64 << 20,
  seeds: () =>
    ROUTES.map(([method, path, body]) =>
      encode([method, path, "application/json", body ?? ""].join("\n")),
    ),
  async run(input) {
    const [method = "", path = "", type = "", ...body] = decode(input).split("\n");
    const { api: tried, troubles } = await api();
    let request: Request;
    try {
      const hasBody = method !== "GET" && method !== "HEAD";
      const headers = { "content-type": type };
      const url = new URL(path, "http://127.0.0.1:7980");
      if (NOT_ASKED.test(url.pathname)) return;
      request = new Request(url, { method, headers, ...(hasBody && { body: body.join("\n") }) });
    } catch {
      // No client can send such a request.
      return;
    }
    const response = await tried.fetch(request);
    const text = await response.text();
    promise(troubles.length === 0, `a request failed: ${troubles.pop() ?? ""}`);
    const isJson = response.headers.get("content-type")?.startsWith("application/json");
    if (isJson === true && text !== "") JSON.parse(text);
    // Other 5xx statuses are legitimate: 502 if no member answered a join, and 503 if the node has
    // left.
    promise(response.status !== 500, `a request failed: ${text}`);
  },
};

const settings: Target = {
  name: "settings",
  reads: "flags and variables of `hearsay agent`",
  shape: "text",
  seeds: () =>
    [
      "name=a\nbind=127.0.0.1:7946\njoin=b:1\nlogLevel=debug",
      "tag=role=web\npreset=wan\nlabel=x\nallow=10.0.0.0/8",
      "encrypt=EREREREREREREREREREREQ==\nverifyIncoming=false",
      "recordBytes=1048576\nrecord=/tmp/x\napplicationVersions=2,5,5\nhttp=127.0.0.1:0",
    ].map(encode),
  async run(input) {
    const { agentSettings } = await agent("agentSettings");
    const { clientSettings, doctorSettings, tagsSettings } = await agent("clientSettings");
    const { demoSettings, decodeSettings, keygenSettings } = await agent("settings");
    const readers = [
      agentSettings,
      clientSettings,
      doctorSettings,
      tagsSettings,
      demoSettings,
      decodeSettings,
      keygenSettings,
    ];
    const { AGENT_OPTIONS } = await agent("options");
    const flags: Record<string, string | string[]> = {};
    const env: Record<string, string> = {};
    for (const line of decode(input).split("\n")) {
      const [key = "", ...value] = line.split("=");
      const option = AGENT_OPTIONS.find((one) => one.key === key) as
        | { readonly list?: boolean; readonly variable?: string }
        | undefined;
      flags[key] = option?.list === true ? [value.join("=")] : value.join("=");
      if (option?.variable !== undefined) env[option.variable] = value.join("=");
    }
    for (const read of readers) {
      for (const [byFlag, byVariable] of [
        [flags, {}],
        [{}, env],
      ] as const) {
        try {
          read(byFlag, byVariable);
        } catch (error) {
          if (!(error instanceof UsageError)) throw error;
        }
      }
    }
  },
};

const config: Target = {
  name: "config-file",
  reads: "the configuration file of `hearsay agent`",
  shape: "text",
  maxMs: 1000,
  seeds: () =>
    [
      '{"name":"a","bind":"127.0.0.1:7946","join":["b:1"],"tag":{"role":"web"}}',
      '{"preset":"wan","logLevel":"debug","recordBytes":1048576,"tcpOnly":true}',
      '{"encrypt":["EREREREREREREREREREREQ=="],"allow":["10.0.0.0/8"],\n"label":"x"}',
      "[]",
      "",
    ].map(encode),
  async run(input) {
    const { agentConfig, agentSettings } = await agent("agentSettings");
    const folder = mkdtempSync(join(tmpdir(), "hearsay-fuzz-"));
    const path = join(folder, "config.json");
    writeFileSync(path, input);
    try {
      agentSettings({}, {}, agentConfig({ config: path }, {}));
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
};

const keys: Target = {
  name: "key-files",
  reads: "keyrings, lists of keys, and lines of hexadecimal digits",
  shape: "text",
  maxMs: 1000,
  seeds: () =>
    ['["EREREREREREREREREREREQ=="]', "EREREREREREREREREREREQ== # old\n", "00 a1 b2"].map(encode),
  async run(input) {
    const { readKeyring, readKeyList } = await agent("keyring");
    const { parseHexLine, HexError } = await agent("hexLine");
    const folder = mkdtempSync(join(tmpdir(), "hearsay-fuzz-"));
    const file = join(folder, "keys");
    writeFileSync(file, input);
    try {
      for (const read of [
        () => readKeyring(file),
        () => readKeyList(file),
        () => parseHexLine(decode(input), 0xffff),
      ]) {
        try {
          read();
        } catch (error) {
          if (!(error instanceof UsageError || error instanceof HexError)) throw error;
        }
      }
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
};

export const AGENT_TARGETS: readonly Target[] = [http, settings, config, keys];
