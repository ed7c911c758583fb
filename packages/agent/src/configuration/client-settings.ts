/**
 * Parses the options of client commands from flags and environment variables.
 * @module
 */
import type { Environment } from "@hearsay/terminal";
import { bearerOf } from "../secrets/bearer.ts";
import { API_ADDRESS } from "./api-rules.ts";
import { formatHostPort } from "./host-port.ts";
import { parseOptions } from "./option-sources.ts";
import type { Flags, Settings } from "./option-sources.ts";
import { CLIENT_OPTIONS, DEFAULT_HTTP, DOCTOR_OPTIONS, TAGS_OPTIONS } from "./options.ts";
import { ANY_TEXT, atMostOne, one, several, tags, textThat } from "./rules.ts";
import type { Rule } from "./rules.ts";

/**
 * The address at which a client reaches an agent: `host:port`, or a URL if the agent is behind a
 * proxy. Port 0 is rejected: it lets an agent pick a free port, but a client needs the actual port.
 */
const SERVED: Rule<string> = {
  expected: `${API_ADDRESS.expected}, with a port other than 0, or a URL such as https://agent.example`,
  read: (text) => {
    if (/^https?:/iu.test(text)) return urlOf(text);
    const address = API_ADDRESS.read(text);
    if (address === undefined || address.port === 0) return undefined;
    // Commands share HEARSAY_HTTP with the agent. An agent on [::] accepts IPv4 on every host.
    return formatHostPort(address.host === "::" ? { ...address, host: "127.0.0.1" } : address);
  },
};

function urlOf(text: string): string | undefined {
  if (!URL.canParse(text)) return undefined;
  const { origin, pathname, search, hash, username, password } = new URL(text);
  const isPlain = [search, hash, username, password].every((part) => part === "");
  return isPlain ? `${origin}${pathname.replace(/\/+$/u, "")}` : undefined;
}

/** A token may have any length here, because the key of Serf's RPC is also accepted as a token. */
const TOKEN_FIELDS = {
  httpToken: atMostOne(textThat("one line with a token", (text) => /^[^\n]+$/u.test(text))),
  httpTokenFile: atMostOne(ANY_TEXT),
};

const CLIENT_FIELDS = { http: one(SERVED, DEFAULT_HTTP), ...TOKEN_FIELDS };

/** `hearsay doctor` accepts several agents, and sends the same token to all of them. */
const DOCTOR_FIELDS = { http: several(SERVED), ...TOKEN_FIELDS };

const TAGS_FIELDS = {
  set: tags,
  delete: several(textThat("the name of a tag", (text) => text !== "")),
};

/** @throws UsageError */
export function clientSettings(flags: Flags, env: Environment): Settings<typeof CLIENT_FIELDS> {
  return withRpcKey(parseOptions(CLIENT_FIELDS, CLIENT_OPTIONS, sourcesOf(flags, env)), env);
}

/** @throws UsageError */
export function doctorSettings(flags: Flags, env: Environment): Settings<typeof DOCTOR_FIELDS> {
  const { http, ...token } = parseOptions(DOCTOR_FIELDS, DOCTOR_OPTIONS, sourcesOf(flags, env));
  return { http: http.length === 0 ? [DEFAULT_HTTP] : http, ...withRpcKey(token, env) };
}

/** If `--http-token` or `--http-token-file` is given, both token variables are ignored. */
function sourcesOf(flags: Flags, env: Environment): { flags: Flags; env: Environment } {
  if ((flags["httpToken"] ?? flags["httpTokenFile"]) === undefined) return { flags, env };
  return {
    flags,
    env: { ...env, HEARSAY_HTTP_TOKEN: undefined, HEARSAY_HTTP_TOKEN_FILE: undefined },
  };
}

/**
 * Falls back to the RPC key. An agent that has no API token requires its RPC key instead, and
 * scripts written for Serf keep that key in an environment variable.
 */
function withRpcKey<T extends Settings<typeof TOKEN_FIELDS>>(settings: T, env: Environment): T {
  if ((settings.httpToken ?? settings.httpTokenFile) !== undefined) return settings;
  const key = env["HEARSAY_RPC_AUTH"]?.trim() || env["SERF_RPC_AUTH"];
  return key ? { ...settings, httpToken: bearerOf(key) } : settings;
}

/** @throws UsageError */
export function tagsSettings(flags: Flags, env: Environment): Settings<typeof TAGS_FIELDS> {
  return parseOptions(TAGS_FIELDS, TAGS_OPTIONS, { flags, env });
}
