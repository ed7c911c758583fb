/**
 * The trial of GraphQL Yoga. One instance publishes an event whose only subscriber is at another
 * instance.
 * @module
 */
import { Arrivals } from "./graphql-subscriptions.mjs";

async function connect({ node, redisPort }) {
  if (node) return (await import("@hearsay/adapters/graphql-yoga")).createEventTarget(node);
  const { createRedisEventTarget } = await import("@graphql-yoga/redis-event-target");
  const { Redis } = await import("ioredis");
  const [publishClient, subscribeClient] = [0, 1].map(() => new Redis(redisPort, "127.0.0.1"));
  return createRedisEventTarget({ publishClient, subscribeClient });
}

export async function open({ node, redisPort, name }) {
  const { createPubSub } = await import("graphql-yoga");
  const pubSub = createPubSub({ eventTarget: await connect({ node, redisPort }) });
  const arrivals = new Arrivals();
  void (async () => {
    for await (const { number } of pubSub.subscribe("inbox", name)) arrivals.add(number);
  })();
  // Yoga does not report when a subscription is active, so the instance publishes to itself until
  // an event arrives.
  do pubSub.publish("inbox", name, { number: -1 });
  while ((await arrivals.wait(-1, 100)) !== "ok");
  return {
    name: () => name,
    publish: (to, number) => pubSub.publish("inbox", to, { number, text: "x".repeat(100) }),
    receive: (number) => arrivals.wait(number),
  };
}

export async function exchange(from, to, number) {
  await from("publish", await to("name"), number);
  return to("receive", number);
}
