/**
 * Tracks lost statements: those that a node has given up on, but that may still be running on the
 * server. A backend that waits for a lock or a synchronous standby does not notice that its client
 * has gone, and the client cannot tell that wait from a dead connection. Only the server's list of
 * backends shows the difference.
 * @see docs/internals/postgres.md#stalls-and-dead-connections
 * @module
 */
import type { PostgresRow } from "./postgres-errors.ts";

/**
 * Lists the busy backends of this role, without locking a table. `id` changes with each
 * transaction. After `SET ROLE`, or without `track_activities`, the server shows only transaction
 * IDs.
 */
export const BUSY_BACKENDS: string =
  "SELECT concat(pid, ' ', coalesce(date_part('epoch', xact_start)::text, concat(backend_xid, ' ', backend_xmin))) AS id, " +
  "CASE WHEN state = 'active' THEN query END AS query FROM pg_stat_activity " +
  "WHERE datname = current_database() AND usename = session_user AND pid <> pg_backend_pid() AND (state = 'active' " +
  "OR coalesce(state, 'disabled') = 'disabled' AND (backend_xid IS NOT NULL OR backend_xmin IS NOT NULL))";

/** The server truncates statements to `track_activity_query_size`, which is at least 100 bytes. */
const COMPARED_LENGTH = 80;

/** Lost statements with the same text. */
interface Group {
  readonly lane: string;
  readonly text: string;
  count: number;
  /**
   * The backends that were running this statement in every list since the latest statement was
   * lost. It is unset before the first list.
   */
  backends?: ReadonlySet<unknown>;
}

export class LostStatements {
  #groups: readonly Group[] = [];

  add(lane: string, statement: string): void {
    const text = statement.trimStart().slice(0, COMPARED_LENGTH);
    const earlier = this.#groups.find((group) => group.lane === lane && group.text === text);
    const others = this.#groups.filter((group) => group !== earlier);
    this.#groups = [...others, { lane, text, count: (earlier?.count ?? 0) + 1 }];
  }

  /** Counts the lost statements in one lane or, without `lane`, in all lanes. */
  count(lane?: string): number {
    let sum = 0;
    for (const group of this.#groups) if ((lane ?? group.lane) === group.lane) sum += group.count;
    return sum;
  }

  /**
   * Forgets the statements that the server no longer runs. One list may show healthy statements of
   * other nodes, so only a second list proves a stall.
   * @param list runs `BUSY_BACKENDS`
   * @returns the lanes that have a proven stall
   */
  async review(list: () => Promise<readonly PostgresRow[]>): Promise<ReadonlySet<string>> {
    // Capture the groups first, because the list says nothing about a statement that is lost later.
    const groups = this.#groups;
    const rows = await list();
    const stalled = new Set<string>();
    const unproven = new Set<string>();
    for (const group of groups) {
      const { lane, text, backends } = group;
      const matches = rows.filter(({ id, query }) => {
        const mayBeSame = query === null || String(query).includes(text);
        return mayBeSame && backends?.has(id) !== false;
      });
      group.backends = new Set(matches.map(({ id }) => id));
      group.count = Math.min(group.count, matches.length);
      if (group.count > 0) (backends === undefined ? unproven : stalled).add(lane);
    }
    this.#groups = this.#groups.filter(({ count }) => count > 0);
    return stalled.difference(unproven);
  }
}
