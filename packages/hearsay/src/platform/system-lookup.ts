/**
 * Asks the system's resolver without exhausting its threads. `getaddrinfo` cannot be cancelled, and
 * by default libuv runs only two such calls at a time for the whole process.
 * @module
 */
import dns from "node:dns/promises";
import { noop } from "../api/index.ts";
import { systemCode } from "./socket-error.ts";

type Answer = Promise<readonly { readonly address: string }[]>;

/** Names without an answering name server that a process remembers. Beyond the limit, it forgets them all. */
const MAX_UNANSWERED_NAMES = 16_384;

const running = new Map<string, Answer>();
const unanswered = new Set<string>();
/** Names that got no answer last time take turns, which leaves a thread for all other names. */
let retries: Promise<void> | undefined;

/** Concurrent calls for one name share the lookup of the first call. */
export function lookUpName(name: string, options: { hints?: number; verbatim?: boolean }): Answer {
  const shared = running.get(name);
  if (shared !== undefined) return shared;
  const ask = async (): Answer => {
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
  running.set(name, answer);
  return answer;
}

/** Resolves when the running lookup of this name, if any, has settled. */
export async function afterLookup(name: string): Promise<void> {
  await running.get(name)?.catch(noop);
}
