/**
 * Uses of our types that compiled with 0.3, in which a schema had no input type. This file is
 * type-checked but never run.
 */
import { defineMap, defineRequest, defineTopic } from "hearsay";
import type { HearsayNode, ReplicatedMap, RequestDefinition, RequestHandler } from "hearsay";
import type { RequestSchemas, Schema, Topic, ValueDefinition } from "hearsay";
import * as v from "valibot";
import * as z from "zod";

declare const node: HearsayNode;

const order = z.object({
  count: z.number().default(1),
  at: z.iso.datetime().transform((text) => new Date(text)),
});
type Order = z.infer<typeof order>;
const value: Order = { count: 1, at: new Date() };
const length = z.string().transform((text) => text.length);

// A value of the output type can be written if JSON serialization turns it into a valid input.
const orders = node.map(defineMap("orders", order));
await orders.set("a", value);
await orders.update("a", (old) => old && { ...old, count: old.count + 1 });
await node.topic(defineTopic("orders", order)).publish(value);
const echo = defineRequest("echo", { value: order, answer: order });
node.handle(echo, (given) => given);

// An annotation can give only the output type, even if the input type is unrelated to it.
export const annotated: ReplicatedMap<Order> = orders;
export const lengths: ReplicatedMap<number> = node.map(defineMap("lengths", length));
export const topic: Topic<number> = node.topic(defineTopic("lengths", length));
export const anyTopic: Topic = node.topic<number>("numbers");
export const anyMaps: ReplicatedMap<any>[] = [orders, node.map(defineMap("lengths", length))];
export const inferred: ReplicatedMap<Order> = node.map("orders");
export const definition: ValueDefinition<"map", number> = defineMap("lengths", length);
export const request: RequestDefinition<Order, Order> = echo;
export const schemas: RequestSchemas<number, Order> = { value: length, answer: order };
export const schema: Schema<number> = length;
export const answer: number = await node.request("count", "key", value);
const handler: RequestHandler<Order, Order> = (given) => given;
node.handle(echo, handler);
node.handle("named", ({ count }: Order) => count);
// @ts-expect-error An annotated map still checks its writes.
await annotated.set("a", 1);

// Calls can have explicit type arguments.
await node.map<Order>(defineMap<Order>("orders", order)).set("a", value);
await node.map<Order>(defineMap("orders", order)).set("a", value);
await node.topic<Order>(defineTopic<Order>("orders", order)).publish(value);
node.handle<Order, Order>(defineRequest<Order, Order>("echo", { value: order }), handler);
node.handle(defineRequest<Order>("echo", { value: order }), ({ count }) => count);
await node.request<Order, Order>(echo, "key", value);
await node.requestTo<number>("member", "count", value);
// @ts-expect-error A type argument still checks the writes.
await node.map<number>("numbers").set("a", "1");
// @ts-expect-error A type argument still checks the answers.
node.handle<Order, number>("count", () => "1");

await node.map(defineMap<number>("numbers")).add("a");

export async function generic<T>(
  item: T,
  map: ReplicatedMap<T>,
  ours: Schema<T>,
  ofZod: z.ZodType<T>,
  ofValibot: v.GenericSchema<T>,
): Promise<ReplicatedMap<T>> {
  await map.set("a", item);
  await map.update("a", (old) => old ?? item);
  await node.topic<T>("a").publish(item);
  await node.map(defineMap("a", ours)).set("a", item);
  await node.map(defineMap("a", ofZod)).set("a", item);
  await node.map(defineMap("a", ofValibot)).set("a", item);
  const same = defineRequest("a", { value: ofValibot, answer: ofValibot });
  node.handle(same, (given) => given);
  await node.request(same, "key", item);
  return node.map(defineMap("a", ofValibot));
}

export function valueOf<T>(map: ReplicatedMap<T>): T | undefined {
  return map.get("a");
}
export const read: Order | undefined = valueOf(orders);
type ValueOf<M> = M extends ReplicatedMap<infer T> ? T : never;
export const extracted: ValueOf<typeof orders> = value;

// Schemas can have recursive types.
type Tree = Date | Tree[] | { [key: string]: Tree };
declare const tree: z.ZodType<Tree, string>;
await node.map(defineMap("json", z.json())).set("a", { list: [1] });
export const trees: ReplicatedMap<Tree> = node.map(defineMap("trees", tree));
