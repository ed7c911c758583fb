/**
 * Tests a schema that uses `withFilter` on three instances: a mutation on one instance reaches the
 * subscriptions on all instances.
 * @module
 */
import assert from "node:assert/strict";
import { createPubSub } from "@hearsay/adapters/graphql-subscriptions";
import { buildSchema, parse, subscribe } from "graphql";
import { withFilter } from "graphql-subscriptions";
import { nextListenerError, startNodes } from "./support/nodes.mjs";

const schema = buildSchema(`
  type Query { unused: Int }
  type Subscription { said(room: String!): String }
`);
const method = process.env.SET === "oldest" ? "asyncIterator" : "asyncIterableIterator";
const nodes = await startNodes();
const engines = nodes.map((node) => createPubSub(node));

schema.getSubscriptionType().getFields().said.subscribe = withFilter(
  (_root, _args, { pubsub }) => pubsub[method]("SAID"),
  (event, { room }) => event.room === room,
);

const document = parse(`subscription { said(room: "tea") }`);
const streams = await Promise.all(
  engines.map((pubsub) => subscribe({ schema, document, contextValue: { pubsub } })),
);
const said = async (stream) => (await stream.next()).value.data.said;
const firsts = streams.map((stream) => said(stream));

await engines[0].publish("SAID", { room: "coffee", said: "elsewhere" });
await engines[0].publish("SAID", { room: "tea", said: "hello" });
assert.deepEqual(await Promise.all(firsts), ["hello", "hello", "hello"]);

// An exception in a listener is reported, and the other subscriptions continue.
const id = await engines[1].subscribe("SAID", () => {
  throw new Error("a mistake of the application");
});
const reported = nextListenerError(nodes[1]);
await engines[2].publish("SAID", { room: "tea", said: "again" });
assert.equal((await reported).message, "a mistake of the application");
for (const stream of streams) assert.equal(await said(stream), "again");
engines[1].unsubscribe(id);

await streams[1].return();
assert.deepEqual(
  nodes[1].topics().filter(({ open }) => open),
  [],
);

const last = streams[0].next();
await Promise.all(nodes.map((node) => node.close()));
assert.equal((await last).done, true);
