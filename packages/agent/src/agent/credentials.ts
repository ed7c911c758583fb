/**
 * The credentials for the agent's three ports, and the related warnings for the operator.
 *
 *     gossip      --encrypt, --keyring or --secret
 *     Serf's RPC  --rpc-auth
 *     HTTP API    --http-token, or else --rpc-auth, because the API can do all that the RPC can
 *                 --http-app-token and --http-read-token have fewer rights
 *
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { Environment } from "@hearsay/terminal";
import type { AgentConfig, AgentSettings } from "../configuration/agent-settings.ts";
import { formatHostPort, isLoopback } from "../configuration/host-port.ts";
import { variableWarnings } from "../configuration/variable-warnings.ts";
import { exposure } from "../files/small-file.ts";
import { readApiTokens } from "./api-tokens.ts";
import type { ApiTokens } from "./api-tokens.ts";
import { readDatabaseUrl } from "../secrets/database-url.ts";
import { readKeys } from "../secrets/key-source.ts";
import type { KeySettings, KeySource } from "../secrets/key-source.ts";
import { readSecret } from "../secrets/secret.ts";
import type { SecretSource } from "../secrets/secret.ts";

export interface Credentials extends ApiTokens {
  readonly keys: readonly string[];
  readonly secret: SecretSource["secret"];
  readonly databaseUrl: string | undefined;
  /** Describes the encryption, to complete the sentence "traffic between members is …". */
  readonly encryption: string;
  /** The warnings for the operator. They never contain a key. */
  readonly warnings: readonly string[];
}

/** A port through which the cluster can be changed. */
interface GuardedPort {
  readonly name: string;
  readonly hasKey: boolean;
  readonly remedy: string;
}

/**
 * @param keysOf reads the keys of the cluster
 * @throws UsageError, CommandError
 */
export function readCredentials(
  settings: AgentSettings,
  file: AgentConfig | undefined,
  env: Environment,
  keysOf: (settings: KeySettings) => KeySource = readKeys,
): Credentials {
  const { keys, warnings: ofKeys } = keysOf(settings);
  const { secret, warnings: ofSecret } = readSecret(settings);
  const { url: databaseUrl, warnings: ofDatabase } = readDatabaseUrl(settings);
  const { tokens, warnings: ofToken } = readApiTokens(settings, { keys, secret });
  const exposed = file?.exposedSecrets ?? [];
  const ofFile = exposed.flatMap((path) => exposure(path, "secrets", { isExposed: true }));
  const hasKey = keys.length > 0 || typeof secret === "string";
  if (file?.isEmpty === true && !hasKey) {
    throw new UsageError(
      `--serf-config: ${file.path} contains no .json file, so the agent would start without a key; add the files, or remove the option`,
    );
  }
  const warnings = [
    ...variableWarnings(env, settings),
    ...unprotectedPortWarnings(portsOf(settings, hasKey, tokens.token !== undefined)),
    ...ofKeys,
    ...ofSecret,
    ...ofDatabase,
    ...ofToken,
    ...ofFile,
  ];
  return {
    keys,
    secret,
    databaseUrl,
    ...tokens,
    encryption: encryptionOf(settings, hasKey),
    warnings,
  };
}

/**
 * Returns the warning about unencrypted gossip that a starting agent logs instead of the node's
 * process warning. `--check` shows this information next to the port.
 */
export function unencryptedWarnings(
  { bind, verifyOutgoing = true }: AgentSettings,
  { keys, secret, token }: Credentials,
): string[] {
  const hasKey = keys.length > 0 || typeof secret === "string";
  // With a token, `unprotectedPortWarnings` already names the gossip port.
  const isSettled = hasKey ? verifyOutgoing : token !== undefined;
  if (isSettled || secret === false || isLoopback(bind.host)) return [];
  const remedy = hasKey
    ? "remove --verify-outgoing false once all members have the key"
    : "give all members the same --secret-file or --encrypt-file (encrypt_key in Serf's files), or pass --secret false on a network that you trust";
  return [`gossip on ${formatHostPort(bind)} is not encrypted: ${remedy} (HEARSAY_UNENCRYPTED)`];
}

function encryptionOf(settings: AgentSettings, hasKey: boolean): string {
  const { verifyIncoming = true, verifyOutgoing = true } = settings;
  if (!hasKey) return "not encrypted";
  if (!verifyOutgoing) return "not encrypted by this agent (--verify-outgoing false)";
  if (settings.requireHandshake) return "encrypted, and every connection needs the handshake";
  if (verifyIncoming) return "encrypted";
  return "encrypted, but also accepted without encryption (--verify-incoming false)";
}

function portsOf(settings: AgentSettings, hasKey: boolean, hasToken: boolean): GuardedPort[] {
  const { rpcAddr, rpcAuth, verifyIncoming = true } = settings;
  const gossip = {
    name: "the gossip port",
    hasKey: hasKey && verifyIncoming,
    remedy: hasKey
      ? "remove --verify-incoming false when all members encrypt"
      : "give all members a key with --encrypt-file or HEARSAY_ENCRYPT (encrypt_key in Serf's files)",
  };
  const http = {
    name: "the HTTP API",
    hasKey: hasToken,
    remedy: "set a token with --http-token-file or HEARSAY_HTTP_TOKEN",
  };
  const rpc = {
    name: "Serf's RPC port",
    hasKey: rpcAuth !== undefined,
    remedy: "set a key with HEARSAY_RPC_AUTH (rpc_auth in Serf's files)",
  };
  return rpcAddr === undefined ? [gossip, http] : [gossip, http, rpc];
}

/**
 * Warns about ports without a key if another port has one. A key on any port shows that the
 * operator wants to restrict access, and every port can be used to send events and change the
 * cluster.
 */
function unprotectedPortWarnings(ports: readonly GuardedPort[]): string[] {
  const locked = ports.filter(({ hasKey }) => hasKey).map(({ name }) => name);
  if (locked.length === 0) return [];
  const others = `${locked.join(" and ")} ${locked.length === 1 ? "needs" : "need"} one`;
  return ports
    .filter(({ hasKey }) => !hasKey)
    .map(({ name, remedy }) => {
      return `${name} needs no key, although ${others}: any process that reaches it can change the cluster; ${remedy}`;
    });
}
