/**
 * Creates the client for the agent that a command's options select.
 * @module
 */
import type { Environment } from "@hearsay/terminal";
import type { Flags } from "../configuration/option-sources.ts";
import { clientSettings } from "../configuration/client-settings.ts";
import { readToken } from "../secrets/token.ts";
import { AgentClient } from "./agent-client.ts";

/** @throws UsageError */
export function clientOf(flags: Flags, env: Environment): AgentClient {
  const settings = clientSettings(flags, env);
  return new AgentClient(settings.http, readToken(settings).token);
}
