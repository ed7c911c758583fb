/**
 * The credentials for the agent's three ports, and the related warnings for the operator.
 *
 *     gossip      --encrypt, --keyring or --secret
 *     Serf's RPC  --rpc-auth
 *     HTTP API    --http-token, or else --rpc-auth, because the API can do all that the RPC can
 *                 with the generated secret, a generated token by default
 *                 --http-app-token and --http-read-token have fewer rights
 *
 * @module
 */
import { randomBytes } from "node:crypto";
import { UsageError } from "@hearsay/terminal";
import type { Environment } from "@hearsay/terminal";
import type { AgentConfig, AgentSettings } from "../configuration/agent-settings.ts";
import { isLoopback } from "../configuration/host-port.ts";
import { variableWarnings } from "../configuration/variable-warnings.ts";
import { exposure } from "../files/small-file.ts";
import { readApiTokens } from "./api-tokens.ts";
import type { ApiTokens } from "./api-tokens.ts";
import { checkOpenPorts } from "./open-ports.ts";
import { readDatabaseUrl } from "../secrets/database-url.ts";
import { readKeys } from "../secrets/key-source.ts";
import type { KeySettings, KeySource } from "../secrets/key-source.ts";
import { readSecret } from "../secrets/secret.ts";
import type { SecretSource } from "../secrets/secret.ts";

export interface Credentials extends ApiTokens {
  readonly keys: readonly string[];
  readonly secret: SecretSource["secret"];
  /** Whether the node uses the secret that the library generates on loopback. */
  readonly isLocal: boolean;
  readonly isTokenGenerated: boolean;
  readonly databaseUrl: string | undefined;
  /** Describes the encryption, to complete the sentence "traffic between members is …". */
  readonly encryption: string;
  /** The warnings for the operator. They never contain a key. */
  readonly warnings: readonly string[];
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
  const isSerfs = file?.node !== undefined;
  // Serf does not encrypt without a key, and has no local discovery.
  const mayGenerate = isSerfs ? discoversLocally(settings) : isLoopback(settings.bind.host);
  const isLocal = !hasKey && secret === undefined && mayGenerate;
  const isTokenGenerated = isLocal && tokens.token === undefined && !settings.httpOpen;
  const token = isTokenGenerated ? randomBytes(24).toString("base64url") : tokens.token;
  const hasToken = token !== undefined;
  const warnings = [
    ...variableWarnings(env, settings),
    ...checkOpenPorts(settings, { hasKey: hasKey || isLocal, hasToken, isSerfs }),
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
    token,
    isLocal,
    isTokenGenerated,
    encryption: isLocal
      ? generatedEncryption(settings)
      : encryptionOf(settings, hasKey, typeof secret === "string"),
    warnings,
  };
}

function generatedEncryption(settings: AgentSettings): string {
  const exception = ", unless the application already runs without a secret";
  return `encrypted with a generated secret${discoversLocally(settings) ? exception : ""}`;
}

function discoversLocally({
  bind,
  discovery,
  join,
  database,
  databaseFile,
}: AgentSettings): boolean {
  const hasOtherSource = join.length > 0 || (database ?? databaseFile) !== undefined;
  return (
    isLoopback(bind.host) && (discovery === "local" || (discovery === "auto" && !hasOtherSource))
  );
}

function encryptionOf(settings: AgentSettings, hasKey: boolean, hasSecret: boolean): string {
  const { verifyIncoming = true, verifyOutgoing = true, requireHandshake = hasSecret } = settings;
  if (!hasKey) return "not encrypted";
  if (!verifyOutgoing) return "not encrypted by this agent (--verify-outgoing false)";
  if (requireHandshake) return "encrypted, and every connection needs the handshake";
  if (verifyIncoming) return "encrypted";
  return "encrypted, but also accepted without encryption (--verify-incoming false)";
}
