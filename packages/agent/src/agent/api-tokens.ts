/**
 * The tokens of the agent's HTTP API, one for each role.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { AgentSettings } from "../configuration/agent-settings.ts";
import { TOKENS } from "../http/server/roles.ts";
import { bearerOf } from "../secrets/bearer.ts";
import { readOwnToken } from "../secrets/token.ts";

export interface ApiTokens {
  /** The admin token, or else the key of Serf's RPC. */
  readonly token: string | undefined;
  readonly appToken: string | undefined;
  readonly readToken: string | undefined;
}

interface ClusterSecrets {
  readonly keys: readonly string[];
  readonly secret: string | false | undefined;
}

/** @throws UsageError, also if a token equals a credential that has more rights */
export function readApiTokens(
  settings: AgentSettings,
  { keys, secret }: ClusterSecrets,
): { readonly tokens: ApiTokens; readonly warnings: readonly string[] } {
  const admin = readOwnToken(TOKENS.admin.flag, settings.httpToken, settings.httpTokenFile);
  const app = readOwnToken(TOKENS.app.flag, settings.httpAppToken, settings.httpAppTokenFile);
  const read = readOwnToken(TOKENS.read.flag, settings.httpReadToken, settings.httpReadTokenFile);
  const rpcKey = settings.rpcAuth === undefined ? undefined : bearerOf(settings.rpcAuth);
  const secrets = secret ? [secret, ...secret.split(/[,\n]/u)].map((one) => one.trim()) : [];
  const stronger = new Map<string | undefined, string>([
    ...keys.map((key) => [key, "a key of the cluster"] as const),
    ...secrets.map((one) => [one, "the secret of the cluster"] as const),
    [rpcKey, "the key of Serf's RPC"],
    [admin.token, `the ${TOKENS.admin.name}`],
  ]);
  for (const [{ name, flag }, { token }] of [
    [TOKENS.app, app],
    [TOKENS.read, read],
  ] as const) {
    if (token === undefined) continue;
    const same = stronger.get(token);
    if (same !== undefined) {
      throw new UsageError(
        `${flag}: the ${name} is the same as ${same}, which has more rights; generate another one with hearsay keygen`,
      );
    }
    stronger.set(token, `the ${name}`);
  }
  return {
    tokens: { token: admin.token ?? rpcKey, appToken: app.token, readToken: read.token },
    warnings: [admin, app, read].flatMap(({ warnings }) => warnings),
  };
}
