/** Short forms of the calls of a database, for tests on real servers. */
import type { postgres } from "hearsay/postgres";

export type Services = ReturnType<ReturnType<typeof postgres>["connect"]>;
type Write = Parameters<Services["rows"]["write"]>[0][number];

export function put(key: string, more: Partial<Write> = {}): Write {
  return { map: "m", key, writer: "w", value: Uint8Array.of(1), ttlMs: undefined, ...more };
}

export async function keysOf({ rows }: Services): Promise<string[]> {
  return (await rows.load("m", undefined, 10_000)).items.map(({ key }) => key);
}

export function claim(services: Services, claimant: string): Promise<boolean> {
  return services.claimTick({ ring: "cron", key: "noon", claimant, keepMs: 3_600_000 });
}

/** Follows the changes, as the polling replica does. */
export async function follow({ rows }: Services) {
  let { cursor } = await rows.changes(undefined, 1);
  return async (limit = 100): Promise<{ keys: string[]; isRestored: boolean }> => {
    const keys: string[] = [];
    for (;;) {
      const changes = await rows.changes(cursor, limit);
      ({ cursor } = changes);
      keys.push(...changes.items.map(({ key }) => key));
      if (!changes.hasMore) return { keys, isRestored: changes.isRestored };
    }
  };
}
