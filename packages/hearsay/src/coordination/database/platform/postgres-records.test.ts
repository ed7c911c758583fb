/** The choice of an arbiter's row, on a table in memory. `interop/` runs the SQL itself. */
import { expect, test } from "vitest";
import { arbiterConformance } from "../../../../../simulator/src/conformance/index.ts";
import { postgres } from "./postgres.ts";

type Row = Record<"cluster" | "name" | "version" | "value", string>;

function arbitersOn(table: Row[]) {
  const run = (text: string, values: string[]): object[] => {
    const [cluster = "", name = "", version = "", value = "", expected] = values;
    if (!text.includes('"hearsay_arbiter"')) return [{ found: 1 }];
    const visible = table.filter((row) => row.name === name && ["", cluster].includes(row.cluster));
    if (text.startsWith("SELECT")) {
      return visible.length > 0 ? structuredClone(visible) : [{ cluster: null, version: null }];
    }
    if (expected !== undefined) {
      const matching = visible.filter((row) => row.version === expected);
      return matching.map((row) => Object.assign(row, { version, value }));
    }
    if (visible.some((row) => row.cluster === cluster)) return [];
    table.push({ cluster, name, version, value });
    return [{}];
  };
  const database = postgres(async (text, values) => {
    if (!text.includes("json_array_elements")) return run(text, values);
    const calls = JSON.parse(values[0]!) as string[][];
    return calls.flatMap((call) =>
      run(text, call).map((row) => Object.assign({ key: call[2] ?? call[1] }, row)),
    );
  });
  return (cluster?: string) => database.connect(cluster).arbiter;
}

const cases = arbiterConformance({
  make: () => {
    const arbiterOf = arbitersOn([]);
    return { connect: () => arbiterOf("shop") };
  },
});
test.each(cases)("$name", ({ run }) => run());

test("clusters that race for the default row each get a record of their own", async () => {
  const table: Row[] = [];
  const arbiters = ["shop", "blog", undefined].map(arbitersOn(table));
  const versions = await Promise.all(
    arbiters.map((arbiter, i) => arbiter.swap("job", undefined, `${i}`)),
  );
  expect(table.map(({ cluster }) => cluster === "")).toEqual([true, false, false]);
  expect(await Promise.all(arbiters.map((arbiter) => arbiter.read("job")))).toEqual(
    versions.map((version, i) => ({ version, value: `${i}` })),
  );
});

test("the first cluster that writes a record of postgresArbiter takes it over", async () => {
  const table = [{ cluster: "", name: "job", version: "v1", value: "old" }];
  const arbiterOf = arbitersOn(table);
  const [shop, blog] = [arbiterOf("shop"), arbiterOf("blog")];
  expect(await blog.read("job")).toEqual({ version: "v1", value: "old" });
  const version = await shop.swap("job", "v1", "new");
  expect(table).toEqual([{ cluster: "", name: "job", version, value: "new" }]);
  expect(await shop.read("job")).toEqual({ version, value: "new" });
  expect(await blog.read("job")).toBeUndefined();
});
