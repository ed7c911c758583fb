/**
 * Tests GraphQL Yoga on three instances: clients receive the events of all instances, and receive
 * an error after an event was lost.
 * @module
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { createEventTarget } from "@hearsay/adapters/graphql-yoga";
import { createPubSub, createSchema, createYoga } from "graphql-yoga";
import { startNodes, until } from "./support/nodes.mjs";

const serializer = {
  stringify: (value) => (value === "unreadable" ? "{" : JSON.stringify(value)),
  parse: (text) => JSON.parse(text),
};
const nodes = await startNodes();
const pubSubs = nodes.map((node) =>
  createPubSub({ eventTarget: createEventTarget(node, { serializer }) }),
);
const subscribers = (node) => node.topics().reduce((sum, topic) => sum + topic.subscribers, 0);

/** Subscribes with server-sent events, and collects the text of the response. */
async function connect(instance) {
  const said = {
    subscribe: (_, { room }) => pubSubs[instance].subscribe("said", room),
    resolve: (text) => text,
  };
  const schema = createSchema({
    typeDefs: "type Query { unused: Int } type Subscription { said(room: String!): String }",
    resolvers: { Subscription: { said } },
  });
  const server = createServer(createYoga({ schema, logging: false }));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const response = await fetch(`http://127.0.0.1:${server.address().port}/graphql`, {
    method: "POST",
    headers: { "content-type": "application/json", accept: "text/event-stream" },
    body: JSON.stringify({ query: `subscription { said(room: "tea") }` }),
  });
  let text = "";
  const ended = (async () => {
    for await (const bytes of response.body) text += Buffer.from(bytes).toString();
  })().finally(() => server.close().closeAllConnections());
  await until(() => subscribers(nodes[instance]) === 1);
  return { text: () => text, ended };
}

const clients = [await connect(0), await connect(1)];
pubSubs[0].publish("said", "coffee", "elsewhere");
pubSubs[0].publish("said", "tea", "hello");
pubSubs[2].publish("said", "tea", "welcome");
for (const { text } of clients) {
  await until(() => text().includes('"hello"') && text().includes('"welcome"'));
  assert.doesNotMatch(text(), /elsewhere/u);
}

pubSubs[2].publish("said", "tea", "unreadable");
for (const { text, ended } of clients) {
  await ended;
  assert.match(text(), /"errors"/u);
}
await until(() => nodes.every((node) => subscribers(node) === 0));

// A reader that is too slow for Yoga's queue gets an error, and the process does not crash.
const slow = pubSubs[1].subscribe("numbers");
const first = slow.next();
for (let number = 0; number < 1100; number++) pubSubs[1].publish("numbers", number);
assert.equal((await first).value, 0);
for (let number = 1; number <= 1024; number++) assert.equal((await slow.next()).value, number);
pubSubs[1].publish("numbers", 1100);
await assert.rejects(slow.next(), { code: "ERR_MISSED" });

await Promise.all(nodes.map((node) => node.close()));
