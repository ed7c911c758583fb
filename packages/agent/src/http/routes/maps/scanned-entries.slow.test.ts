/** The routes of maps, at a node that has none of the durable sessions in memory. */
import { setImmediate } from "node:timers/promises";
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { afterAll, beforeAll, expect, test } from "vitest";
import { mapBrowserRoutes } from "../../dashboard/dashboard-maps.ts";
import { mapRoutes } from "./map-routes.ts";
import { StreamSlots } from "../../server/stream-slots.ts";

const MAP = "hearsay.sessions sessions";
const ENTRIES = Array.from({ length: 300 }, (_, i) => ({ key: `k${100 + i}`, value: i }));
const cluster = new VirtualCluster({ seed: 1 });
const database = new VirtualDatabase(cluster);

beforeAll(() =>
  cluster.run(async () => {
    await cluster.form(["app", "agent"], { database, maps: { holdAll: true } });
    const map = cluster.node("app").map(MAP, { durable: true });
    await Promise.all(ENTRIES.map(({ key, value }) => map.set(key, value)));
    await cluster.sleep("12s");
  }),
);

afterAll(() => cluster.close());

async function ask(operation: string, query = "", key = ""): Promise<unknown> {
  const node = cluster.node("agent");
  const routes = [...mapRoutes(node, new StreamSlots(1)), ...mapBrowserRoutes(node)];
  const route = routes.find((one) => one.operation === operation)!;
  const answer = route.serve(
    {
      role: "admin",
      method: route.method,
      url: `/?${query}`,
      header: () => undefined,
      body: async () => new Uint8Array(),
    },
    { map: MAP, key },
  );
  // The routes wait for turns of the real event loop, and the database for virtual time.
  const settled = Promise.allSettled([answer]);
  while (!(await Promise.race([settled, setImmediate()])))
    await cluster.run(() => cluster.sleep(5));
  const { body } = await answer;
  if (typeof body === "string") return JSON.parse(body);
  let text = "";
  for await (const piece of { [Symbol.asyncIterator]: () => body }) text += piece;
  return JSON.parse(text);
}

test.each([
  ["", ENTRIES, undefined],
  ["limit=260", ENTRIES.slice(0, 260), "k359"],
  ["limit=40&after=k359", ENTRIES.slice(260), undefined],
  ["prefix=k39", ENTRIES.slice(290), undefined],
])("the listing with %j comes from the database", async (query, entries, next) => {
  expect(await ask("getMap", query)).toEqual({ map: MAP, entries, next });
});

test("the dashboard browses the database", async () => {
  expect(await ask("browseMap", "after=k398")).toEqual({
    entries: [{ key: "k399", texts: ["299"] }],
  });
});

test("a key is read and deleted in the database", async () => {
  expect(await ask("getKey", "", "k101")).toMatchObject({ value: 1 });
  await ask("deleteKey", "", "k102");
  expect(database.row(MAP, "k102")?.value).toBeUndefined();
  await expect(ask("getKey", "", "k102")).rejects.toMatchObject({ code: "ERR_NOT_FOUND" });
});

test("watching is refused, and a listing fails without the database", async () => {
  await expect(ask("followMap")).rejects.toThrow("list it instead");
  database.isDown = true;
  await expect(ask("getMap")).rejects.toMatchObject({ code: "ERR_DATABASE" });
});
