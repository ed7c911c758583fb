/**
 * Starts a query whose filters are regular expressions, without holding the event loop.
 *
 * The node compares the tags of all members with the filters at once, to know whose answers it waits for. So the comparisons are
 * made before, in steps, and the node finds their results.
 * @module
 */
import type { HearsayNode, SerfQuery } from "hearsay";
import { checkPatterns, compileInSteps, useMatches } from "./match-pattern.ts";
import { SerialQueue } from "./serial-queue.ts";
import { nextTurn } from "../turns.ts";

const queue = new SerialQueue();

/**
 * @param filters regular expressions by tag
 * @param ask starts the query with these filters
 * @throws HearsayError `ERR_OPTION` for expressions that are invalid, or that would hold up the members; what `ask` throws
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
      // The node may take the command a moment later.
      await nextTurn();
      return query;
    } finally {
      forget();
    }
  });
}
