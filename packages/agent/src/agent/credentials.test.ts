import { describe, expect, it } from "vitest";
import { agentSettings } from "../configuration/agent-settings.ts";
import { clientSettings } from "../configuration/client-settings.ts";
import type { Flags } from "../configuration/option-sources.ts";
import { readToken } from "../secrets/token.ts";
import { readCredentials } from "./credentials.ts";

const KEY = "EREREREREREREREREREREQ==";
const TOKEN = "0123456789abcdef";
const RPC = { rpcAddr: "127.0.0.1:7373" };

function credentials(flags: Flags, env: Record<string, string> = {}) {
  return readCredentials(
    agentSettings({ bind: "127.0.0.1", httpOpen: true, rpcOpen: true, ...flags }, env),
    undefined,
    env,
  );
}

describe("the token of the HTTP API", () => {
  it("is the key of the RPC, unless it has its own", () => {
    expect(credentials(RPC).token).toBeUndefined();
    expect(credentials({ ...RPC, rpcAuth: "sesame" }).token).toBe("sesame");
    expect(credentials({ ...RPC, rpcAuth: "sesame", httpToken: TOKEN }).token).toBe(TOKEN);
  });

  it("is what a client sends that has the same key, whatever its characters", () => {
    const rpcAuth = "é b";
    const clients = [
      clientSettings({ httpToken: rpcAuth }, { SERF_RPC_AUTH: "other" }),
      clientSettings({}, { HEARSAY_RPC_AUTH: rpcAuth }),
      clientSettings({}, { SERF_RPC_AUTH: rpcAuth }),
    ];
    expect(credentials({ ...RPC, rpcAuth }).token).toBe("%C3%A9%20b");
    for (const client of clients) expect(readToken(client).token).toBe("%C3%A9%20b");
  });

  it("is no short key of the RPC on the network", () => {
    const flags = { ...RPC, http: "0.0.0.0:7980" };
    expect(() => credentials({ ...flags, rpcAuth: "sesame" })).toThrow("or a token from");
    expect(credentials({ ...flags, rpcAuth: TOKEN }).token).toBe(TOKEN);
  });
});

it.each<[Flags, RegExp]>([
  [{}, /^encrypted with a generated secret$/u],
  [{ secret: "false" }, /^not encrypted$/u],
  [{ secret: TOKEN + TOKEN }, /^encrypted, and every connection needs the handshake$/u],
  [{ secret: TOKEN + TOKEN, requireHandshake: "false" }, /^encrypted$/u],
  [{ encrypt: [KEY] }, /^encrypted$/u],
  [{ encrypt: [KEY], verifyIncoming: "false" }, /^encrypted, but also accepted without/u],
  [{ encrypt: [KEY], verifyOutgoing: "false" }, /^not encrypted by this agent/u],
])("with %j, traffic is %s", (flags, expected) => {
  expect(credentials(flags).encryption).toMatch(expected);
});

describe("variables", () => {
  it.each([
    "ENCRYPT",
    "ENCRYPT_FILE",
    "KEYRING",
    "SECRET",
    "SECRET_FILE",
    "HTTP_TOKEN",
    "RPC_AUTH",
  ])("an empty HEARSAY_%s is a warning", (name) => {
    const { warnings } = credentials({}, { [`HEARSAY_${name}`]: " \r" });
    expect(warnings).toEqual([expect.stringMatching(`^HEARSAY_${name} is empty`)]);
  });

  it.each([
    ["HEARSAY_ENCRYPT_KEY", "HEARSAY_ENCRYPT"],
    ["HEARSAY_ENCRYPTION_KEY", "HEARSAY_ENCRYPT"],
    ["HEARSAY_KEY_FILE", "HEARSAY_ENCRYPT_FILE"],
    ["HEARSAY_KEYRING_FILE", "HEARSAY_KEYRING"],
    ["HEARSAY_TOKEN", "HEARSAY_HTTP_TOKEN"],
    ["HEARSAY_TAGS", "HEARSAY_TAG"],
    ["HERESAY_SECRET", "HEARSAY_SECRET"],
    ["SERF_ENCRYPT_KEY", "HEARSAY_ENCRYPT"],
    ["SERF_RPC_AUTH", "HEARSAY_RPC_AUTH"],
  ])("%s is a warning that names %s, and not the value", (name, meant) => {
    expect(credentials(RPC, { [name]: KEY }).warnings).toEqual([
      `the agent does not read the variable ${name}; did you mean ${meant}?`,
    ]);
  });

  it("of Kubernetes and of other programs are no warning", () => {
    const env = {
      HEARSAY_SERVICE_PORT_HTTP: "7980",
      HEARSAY_HTTP_PORT: "tcp://10.0.0.1:7980",
      HEARSAY_HTTP_PORT_7980_TCP_PROTO: "tcp",
      HEARSAY_DEMO: "1",
      HEARSAY_FENCING_TOKEN: "7",
      HEARSAY_NIGHTLY: "1",
      HEARSAY_PRESET: "",
      SESSION_SECRET: "",
    };
    expect(credentials({}, env).warnings).toEqual([]);
  });
});
