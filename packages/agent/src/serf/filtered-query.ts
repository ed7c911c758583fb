/**
 * Starts a query whose filters are regular expressions, without blocking the event loop.
 *
 * To know which members must respond, the node matches the tags of all members against the filters
 * in one synchronous step. This module therefore computes the matches beforehand, in small steps,
 * and the node only looks up the results.
 * @module
 */
import type { HearsayNode, SerfQuery } from "hearsay";
import { checkPatterns, compileInSteps, useMatches } from "./match-pattern.ts";
import { SerialQueue } from "./serial-queue.ts";
import { nextTurn } from "../turns.ts";

const queue = new SerialQueue();

/**
 * @param filters the regular expression for each tag
 * @param ask starts the query with these filters
 * @throws HearsayError `ERR_OPTION` for expressions that are invalid or that would take the members
 * too long to match, and any error that `ask` throws
 */
export async function askFiltered(
  node: Pick<HearsayNode, "members">,
  filters: Readonly<Record<string, string>>,
  ask: () => SerfQuery,
): Promise<SerfQuery> {
  const patterns = Object.values(filters);
  if (patterns.length === 0) return nextTurn().then(ask);
  checkPatterns(patterns);
  return queue.run(async () => {
    const members = node.members();
    const matches = new Map<string, Map<string, boolean>>();
    for (const [tag, pattern] of Object.entries(filters)) {
      const matcher = await compileInSteps(pattern);
      const results = matches.get(pattern) ?? new Map([["", matcher("")]]);
      matches.set(pattern, results);
      for (const { tags } of members) {
        const text = tags.get(tag) ?? "";
        if (results.has(text)) continue;
        await nextTurn();
        results.set(text, matcher(text));
      }
    }
    const forget = useMatches(matches);
    try {
      await nextTurn();
      const query = ask();
      // Keep the results for one more event-loop iteration, because the node may process the
      // command a moment later.
      await nextTurn();
      return query;
    } finally {
      forget();
    }
  });
}
