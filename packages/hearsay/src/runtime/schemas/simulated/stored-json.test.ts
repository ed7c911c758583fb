import { expect, test } from "vitest";
import * as z from "zod";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { troublesOf } from "../../../node/test/troubles.ts";
import { defineMap, defineTopic } from "../definitions.ts";

const LENGTH = z.string().transform((text) => text.length);
const ASYNCHRONOUS = z.string().transform(async (text) => text.length);

function decode(schema: z.ZodType, json: string): unknown {
  return defineMap("m", schema).encoding?.decode(new TextEncoder().encode(json));
}

test("the encoding of a definition decodes to the output of its schema", () => {
  expect(decode(LENGTH, '"abc"')).toBe(3);
});

test.each([
  ["a value that the schema rejects", LENGTH, "1", "ERR_INVALID"],
  ["with an asynchronous schema", ASYNCHRONOUS, '"abc"', "ERR_OPTION"],
])("it does not decode %s", (_, schema, json, code) => {
  expect(() => decode(schema, json)).toThrow(expect.objectContaining({ code }));
});

test("a map gives the dashboard its stored JSON only if the schema is asynchronous", async () => {
  const cluster = new VirtualCluster();
  const a = await cluster.launch({ name: "a" });
  const maps = [a.map(defineMap("now", LENGTH)), a.map(defineMap("later", ASYNCHRONOUS))];
  await cluster.run(() => Promise.all(maps.map((map) => map.set("k", "abc"))));
  expect(maps.map((map) => map.unvalidated("k"))).toEqual([undefined, ["abc"]]);
});

test("a loss is reported after the earlier messages that still await their schema", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  const troubles = troublesOf(b);
  let accept: ((isValid: boolean) => void) | undefined;
  const verdict = new Promise<boolean>((resolve) => (accept = resolve));
  const slow = z.string().refine(() => verdict);
  const ours = a.topic("news", { delivery: "mail" });
  const theirs = b.topic(defineTopic("news", slow), { delivery: "mail" });
  const seen: unknown[] = [];
  theirs.subscribe(({ value }) => void seen.push(value), {
    onMissed: (loss) => void seen.push(loss),
  });
  await cluster.run(async () => {
    await Promise.all([ours.ready(), theirs.ready()]);
    await ours.publish("first");
    await cluster.sleep(100);
    cluster.links.block("udp");
    await ours.publish("lost");
    await cluster.sleep("9s");
    expect(seen).toEqual([]);
    accept?.(true);
    await cluster.sleep(1);
  });
  expect([seen, troubles]).toMatchObject([["first", { origin: "a", count: 1 }], []]);
});
