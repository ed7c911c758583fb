import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import * as z from "zod";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { defineMap, defineRequest, defineTopic } from "./definitions.ts";

const AT = new Date("2030-01-02T00:00:00.000Z");

/** The stored JSON, as a node without the schema reads it. */
function storedBy(schema: z.ZodType, value: unknown): unknown {
  return JSON.parse(new TextDecoder().decode(defineMap("m", schema).encoding?.encode(value)));
}

const id = z.number().default(7);
const length = z.string().transform((text) => text.length);

test.each<[string, z.ZodType, unknown, unknown]>([
  ["a default", z.object({ id }), {}, { id: 7 }],
  ["a default in an array", z.array(z.object({ id })), [{}, { id: 1 }], [{ id: 7 }, { id: 1 }]],
  ["a default of the whole value", id, undefined, 7],
  [
    "a default that is a Date",
    z.object({ at: z.coerce.date().default(AT) }),
    {},
    { at: AT.toJSON() },
  ],
  ["a field that the schema does not know", z.object({ id }), { more: 1 }, { more: 1, id: 7 }],
  ["the input of a transform", z.object({ id, length }), { length: "ab" }, { length: "ab", id: 7 }],
  [
    "no default that the schema refuses",
    z.object({ id, length: length.default(0) }),
    {},
    { id: 7 },
  ],
  [
    "no default that the schema would convert again",
    z.object({
      id,
      cents: z
        .number()
        .transform((n) => n * 100)
        .prefault(1),
    }),
    {},
    { id: 7 },
  ],
  [
    "no field that would change another",
    z.object({ n: z.number().optional() }).transform(({ n }) => ({ n: n ?? 1, isNew: !n })),
    {},
    {},
  ],
  [
    "a default next to an output that JSON cannot carry",
    z.object({ id, big: z.coerce.bigint(), other: z.bigint().default(1n) }),
    { big: "1" },
    { big: "1", id: 7 },
  ],
])("a write stores %s", (_, schema, given, stored) => {
  expect(storedBy(schema, given)).toEqual(stored);
});

test("update gets the output, stores the input, and resolves with the output", async () => {
  const cluster = new VirtualCluster();
  const map = (await cluster.launch({ name: "a" })).map(defineMap("m", length), { policy: "all" });
  await cluster.run(async () => {
    await map.set("k", "ab");
    expect(await map.update("k", (old = 0) => "x".repeat(old + 1))).toBe(3);
    expect(await map.latest("k")).toBe(3);
  });
});

test("a Date reads back as a string, unless the schema of the doc comments revives it", async () => {
  const example = 'node.map(defineMap("logins", z.object({ at: z.coerce.date() })));';
  expect(readFileSync(new URL("../../node/node.ts", import.meta.url), "utf8")).toContain(example);
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a" });
  const maps = [
    node.map<{ at: Date }>("plain"),
    node.map(defineMap("logins", z.object({ at: z.coerce.date() }))),
  ];
  const topic = node.topic(defineTopic("logins", z.object({ at: z.coerce.date() })));
  const due = defineRequest("due", { value: z.string(), answer: z.coerce.date() });
  node.handle(due, () => AT);
  const messages = topic.messages();
  await cluster.run(async () => {
    await Promise.all([...maps.map((map) => map.set("k", { at: AT })), topic.publish({ at: AT })]);
    expect(maps.map((map) => map.get("k")?.at)).toEqual([AT.toJSON(), AT]);
    expect((await messages.next()).value).toMatchObject({ value: { at: AT } });
    expect(await node.requestTo("a", due, "k")).toEqual(AT);
  });
});

test("two definitions with one schema object open the same map or topic, and another schema is refused", async () => {
  const node = await new VirtualCluster().launch({ name: "a" });
  const schema = z.number();
  expect(node.map(defineMap("m", schema))).toBe(node.map(defineMap("m", schema)));
  expect(node.topic(defineTopic("t", schema))).toBe(node.topic(defineTopic("t", schema)));
  const refusal = expect.objectContaining({ code: "ERR_OPTION", option: "encoding" });
  expect(() => node.map(defineMap("m", z.string()))).toThrow(refusal);
  expect(() => node.topic(defineTopic("t", z.string()))).toThrow(refusal);
});
