/**
 * Runs the same program with each schema library. The compiler checks the types, and the program
 * prints what the second node has received.
 */
import { type } from "arktype";
import { defineMap, defineRequest, defineTopic } from "hearsay";
import type { HearsayNode, Schema } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import * as v from "valibot";
import * as yup from "yup";
import * as z from "zod";
import * as z3 from "zod/v3";

interface Output {
  items: number[];
  at: Date;
  id: number;
}

let ids = 0;
const nextId = (): number => ++ids;
const toDate = (text: string): Date => new Date(text);

const SCHEMAS = {
  zod: z.object({
    items: z.array(z.number()),
    at: z.string().transform(toDate),
    id: z.number().default(nextId),
  }),
  "zod 3": z3.object({
    items: z3.array(z3.number()),
    at: z3.string().transform(toDate),
    id: z3.number().default(nextId),
  }),
  "asynchronous zod": z.object({
    items: z.array(z.number()),
    at: z.string().transform(async (text) => toDate(text)),
    id: z.number().default(nextId),
  }),
  Valibot: v.object({
    items: v.array(v.number()),
    at: v.pipe(v.string(), v.transform(toDate)),
    id: v.optional(v.number(), nextId),
  }),
  "asynchronous Valibot": v.objectAsync({
    items: v.array(v.number()),
    at: v.pipe(v.string(), v.transform(toDate)),
    id: v.optional(v.number(), nextId),
  }),
  ArkType: type({ items: "number[]", at: "string.date.parse", id: ["number", "=", nextId] }),
  Yup: yup.object({
    items: yup.array(yup.number().required()).required(),
    at: yup.date().required(),
    id: yup.number().default(nextId),
  }),
};

const INPUT = { items: [1], at: "2030-01-02T00:00:00.000Z" };

/** This function is type-checked but never called. */
export async function types(node: HearsayNode): Promise<Output[]> {
  const zod = node.map(defineMap("a", SCHEMAS.zod));
  const valibot = node.topic(defineTopic("a", SCHEMAS.Valibot));
  const ark = defineRequest("a", { value: SCHEMAS.ArkType, answer: SCHEMAS.ArkType });
  const ofYup = node.map(defineMap("a", SCHEMAS.Yup));
  await zod.set("a", INPUT);
  await valibot.publish(INPUT);
  valibot.subscribe(({ value }) => value satisfies Output);
  node.handle(ark, (value) => (value satisfies Output) && INPUT);
  // @ts-expect-error A field without a default is required.
  await zod.set("a", { at: INPUT.at });
  // @ts-expect-error The same for a topic.
  await valibot.publish({ at: INPUT.at });
  // @ts-expect-error The same for a request.
  await node.request(ark, "a", { at: INPUT.at });
  // @ts-expect-error The same for an answer.
  node.handle(ark, () => ({ at: INPUT.at }));
  // @ts-expect-error The same with Yup.
  await ofYup.set("a", { items: ["1"], at: new Date(), id: 1 });
  const length = z.string().transform((text) => text.length);
  const lengths = node.map(defineMap("a", length), { policy: "all" });
  (await lengths.update("a", (old = 0) => "x".repeat(old + 1))) satisfies number | undefined;
  // @ts-expect-error The schema refuses its own output.
  await lengths.set("a", 1);
  // @ts-expect-error The same in an update.
  await lengths.update("a", (old) => old);
  const reads = [zod.get("a"), await zod.take("a"), await ofYup.latest("a")];
  return [await node.request(ark, "a", INPUT), ...reads.flatMap((read) => read ?? [])];
}

async function observe(schema: Schema<Output, unknown>): Promise<object> {
  const cluster = new VirtualCluster();
  const map = defineMap("map", schema);
  const topic = defineTopic("topic", schema);
  const request = defineRequest("request", { value: schema, answer: schema });
  return cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    const messages: Output[] = [];
    const changes: Output[] = [];
    for (const node of [a, b]) {
      node.topic(topic).subscribe(({ value }) => void messages.push(value));
      node
        .map(map, { policy: "majority" })
        .watch(({ value }) => void (value && changes.push(value)));
    }
    await Promise.all([a, b].flatMap((node) => [node.map(map).ready(), node.topic(topic).ready()]));
    b.handle(request, ({ at }) => ({ items: [at.getUTCFullYear()], at }));
    await a.topic(topic).publish(INPUT);
    const updated = await a.map(map).update("key", () => INPUT);
    await cluster.until(() => messages.length === 2 && changes.length === 2);
    let get: unknown;
    try {
      get = b.map(map).get("key")?.at.getUTCFullYear();
    } catch (error) {
      get = (error as Error).message;
    }
    const stored = [updated, ...changes, await b.map(map).latest("key")];
    stored.push(await b.map(map).take("key"));
    const answer = await a.requestTo("b", request, INPUT);
    const refused = a.map(map).set("key", { ...INPUT, items: [1, "x"] });
    return {
      refusal: await refused.catch(({ code, option }) => `${code} ${option}`),
      years: [...messages, ...stored, answer].map((value) => value?.at.getUTCFullYear()),
      ids: [messages, stored].map((values) => new Set(values.map((value) => value?.id)).size),
      answer: answer.items,
      get,
    };
  });
}

const results: Record<string, object> = {};
for (const [name, schema] of Object.entries(SCHEMAS)) results[name] = await observe(schema);
console.log(JSON.stringify(results));
