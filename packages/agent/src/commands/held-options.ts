/**
 * Options and helpers shared by the commands for rings, jobs, locks, requests and presence.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { AgentClient } from "../client/agent-client.ts";
import type { HeldCalls } from "../client/held-calls.ts";
import type { Flags } from "../configuration/option-sources.ts";
import type { OptionSpec } from "../configuration/options.ts";

export function ringOptions(defaultPolicy: string): readonly OptionSpec[] {
  return [
    {
      key: "policy",
      flags: "--policy <policy>",
      description: `which side of a partition keeps working: majority, oldest, none, all or quorum:3 (default: ${defaultPolicy}; if the agent has a database, the database decides)`,
    },
    {
      key: "tag",
      flags: "--tag <key=value>",
      description: "only members with this tag take part; repeatable",
      list: true,
    },
  ];
}

export function ringQuery({ policy, tag }: Flags): object {
  return { policy, tags: Array.isArray(tag) ? tag.join(",") : undefined };
}

export async function callsOf(agent: AgentClient | Promise<AgentClient>): Promise<HeldCalls> {
  const [client, code] = await Promise.all([agent, import("../client/held-calls.ts")]);
  return new code.HeldCalls(client);
}

/**
 * Reads a flag that is given in seconds, and returns milliseconds.
 * @throws UsageError
 */
export function msFlag(flags: Flags, key: string): number | undefined {
  const text = flags[key];
  if (text === undefined) return undefined;
  const seconds = Number(text);
  if (seconds >= 0.001 && seconds <= 86_400) return Math.round(1000 * seconds);
  throw new UsageError(`--${key}: expected seconds, 0.001 to 86400, got ${JSON.stringify(text)}`);
}

/** Wraps any JSON value, including a primitive, as a request body. */
export function jsonBody(value: unknown): object {
  return { toJSON: () => value };
}
