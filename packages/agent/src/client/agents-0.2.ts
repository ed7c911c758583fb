/**
 * What commands do for agents of 0.1 and 0.2, which ignore conditional headers and the parameters of pages.
 * A command reaches its agent by HTTP, so the refusal of old peers does not protect it.
 * @module
 */
import type { PageQuery } from "../http/routes/maps/key-pages.ts";
import { jsonOf } from "./request.ts";
import type { AgentAnswer } from "./request.ts";

/**
 * Such an agent would write in spite of a condition. A newer one refuses a condition on `/health`, which it cannot check.
 * @param get sends a GET with these headers
 */
export async function ignoresConditions(
  get: (path: string, headers: Readonly<Record<string, string>>) => Promise<AgentAnswer>,
): Promise<boolean> {
  const answer = await get("/health", { "if-match": "*" });
  await jsonOf(answer);
  return answer.status === 200;
}

/** The error message for such an agent. */
export function upgradeMessage(at: string): string {
  const lack = "does not support conditional writes or reads from a map's owner";
  return `the agent at ${at} runs hearsay 0.1 or 0.2, which ${lack}; upgrade it`;
}

/** Such an agent answers with all keys, so the command selects them again. */
export function isSelected(key: string, { prefix = "", after }: PageQuery): boolean {
  return key.startsWith(prefix) && (after === undefined || key > after);
}
