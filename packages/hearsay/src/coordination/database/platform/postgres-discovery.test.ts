/** What needs no database. The tests in `interop/` run the statements. */
import { expect, test } from "vitest";
import { queryOf } from "../../../runtime/platform/test/discovery-query.ts";
import { postgresDiscovery } from "./postgres-discovery.ts";

function poolWith(rows: readonly object[]) {
  return {
    statements: [] as [text: string, values: string[]][],
    async query(text: string, values: string[]) {
      this.statements.push([text, values]);
      return { rows };
    },
  };
}

test("a node registers before it lists its cluster, and texts are escaped both ways", async () => {
  const pool = poolWith([{ address: "192.0.2.2:7946" }, { address: "caf%00e9:7946" }]);
  const found = await postgresDiscovery(pool).find(queryOf({ cluster: "50%" }));
  expect(found).toEqual(["192.0.2.2:7946", "café:7946"]);
  expect(pool.statements).toEqual([
    [
      expect.stringMatching(/^INSERT INTO "hearsay_nodes"/u),
      ["50%0025", "192.0.2.1:7946", "a", "60000"],
    ],
    [expect.stringContaining("REVOKE"), []],
    [expect.stringContaining('SELECT address FROM "hearsay_nodes"'), ["50%0025"]],
  ]);
});

test("a peek registers nothing, and the first lookup after it still lists expired rows", async () => {
  const pool = poolWith([{ address: "192.0.2.2:7946" }]);
  const provider = postgresDiscovery(pool);
  expect(await provider.peek?.(queryOf())).toEqual(["192.0.2.2:7946"]);
  expect(pool.statements).toEqual([
    [expect.stringMatching(/^SELECT .* expires >= now/u), [""]],
    [expect.stringContaining("REVOKE"), []],
  ]);
  await provider.find(queryOf());
  expect(pool.statements.at(-1)?.[0]).not.toContain("expires");
});

test("a node withdraws only its own row: another may have its address by now", async () => {
  const pool = poolWith([]);
  await postgresDiscovery(pool, { schema: "ops", table: "nodes" }).withdraw?.(queryOf());
  const text = 'DELETE FROM "ops"."nodes" WHERE cluster = $1 AND address = $2 AND name = $3';
  expect(pool.statements).toEqual([[text, ["", "192.0.2.1:7946", "a"]]]);
});
