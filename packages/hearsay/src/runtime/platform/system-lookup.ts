/**
 * Asks the system's resolver without exhausting its threads. `getaddrinfo` cannot be cancelled, and
 * by default libuv runs only two such calls at a time for the whole process.
 * @module
 */
import dns from "node:dns/promises";
import { noop } from "../noop.ts";
import type { AbortSignalLike } from "../../core/kernel/index.ts";
import { systemCode } from "./socket-error.ts";

type Answer = Promise<readonly { readonly address: string }[]>;

/**
 * The number of host names for which a process remembers that no name server answered. Beyond the
 * limit, the process forgets them all.
 */
const MAX_UNANSWERED_NAMES = 16_384;

const running = new Map<string, { answer: Answer; signals: Set<AbortSignalLike | undefined> }>();
const unanswered = new Set<string>();
/**
 * Names whose last lookup got no response are looked up one at a time, which leaves a thread free
 * for all other names.
 */
let retries: Promise<void> | undefined;

/**
 * Concurrent calls for one name share the lookup of the first call. A lookup keeps the process
 * alive, so it does not start if the signals of all its callers have aborted.
 */
export function lookUpName(
  name: string,
  options: { hints?: number; verbatim?: boolean },
  signal?: AbortSignalLike,
): Answer {
  const shared = running.get(name);
  shared?.signals.add(signal);
  if (shared !== undefined) return shared.answer;
  const signals = new Set([signal]);
  const ask = async (): Answer => {
    if ([...signals].every((one) => one?.aborted)) throw signal?.reason;
    try {
      return await dns.lookup(name, { ...options, all: true });
    } catch (error) {
      if (unanswered.size >= MAX_UNANSWERED_NAMES) unanswered.clear();
      if (systemCode(error) === "EAI_AGAIN") unanswered.add(name);
      throw error;
    }
  };
  const isRetry = unanswered.delete(name);
  const lookup = isRetry && retries ? retries.then(ask) : ask();
  const answer = lookup.finally(() => running.delete(name));
  if (isRetry) retries = answer.then(noop, noop);
  running.set(name, { answer, signals });
  return answer;
}

/** Resolves when the running lookup of this name, if any, has settled. */
export async function afterLookup(name: string): Promise<void> {
  await running.get(name)?.answer.catch(noop);
}
