/**
 * Compatibility with agents of 0.1 and 0.2, which ignore conditional headers and pagination
 * parameters. A command reaches its agent over HTTP, so the cluster's rejection of old peers does
 * not protect the command.
 * @module
 */
import type { PageQuery } from "../http/routes/maps/key-pages.ts";
import { jsonOf } from "./request.ts";
import type { AgentAnswer } from "./request.ts";

/**
 * Detects an old agent, which would write regardless of a condition. A newer agent rejects a
 * conditional request for `/health`, because it cannot check the condition.
 * @param get sends a GET request with these headers
 */
export async function ignoresConditions(
  get: (path: string, headers: Readonly<Record<string, string>>) => Promise<AgentAnswer>,
): Promise<boolean> {
  const answer = await get("/health", { "if-match": "*" });
  await jsonOf(answer);
  return answer.status === 200;
}

/** Returns the error message for an old agent. */
export function upgradeMessage(at: string): string {
  const lack = "does not support conditional writes or reads from a map's owner";
  return `the agent at ${at} runs hearsay 0.1 or 0.2, which ${lack}; upgrade it`;
}

/** Filters keys on the client side, because an old agent responds with all keys. */
export function isSelected(key: string, { prefix = "", after }: PageQuery): boolean {
  return key.startsWith(prefix) && (after === undefined || key > after);
}
