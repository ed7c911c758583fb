/**
 * graphql-subscriptions: one instance publishes an event, for which only another one has a subscriber.
 * @module
 */

async function connect({ node, redisPort }) {
  if (node) return (await import("@hearsay/adapters/graphql-subscriptions")).createPubSub(node);
  const { RedisPubSub } = await import("graphql-redis-subscriptions");
  return new RedisPubSub({ connection: { host: "127.0.0.1", port: redisPort } });
}

export async function open({ node, redisPort, name }) {
  const pubsub = await connect({ node, redisPort });
  const arrivals = new Arrivals();
  await pubsub.subscribe(`inbox ${name}`, ({ number }) => arrivals.add(number));
  return {
    name: () => name,
    publish: (to, number) => pubsub.publish(`inbox ${to}`, { number, text: "x".repeat(100) }),
    receive: (number) => arrivals.wait(number),
    close: () => pubsub.close(),
  };
}

export async function exchange(from, to, number) {
  await from("publish", await to("name"), number);
  return to("receive", number);
}

/** The numbers that have reached an instance, and the calls that wait for one. Other trials use it, too. */
export class Arrivals {
  #early = new Set();
  #waiting = new Map();

  add(number) {
    const arrive = this.#waiting.get(number);
    if (arrive === undefined) this.#early.add(number);
    else arrive();
  }

  /** Resolves with `"ok"`, or with `"missing"` after a time. */
  async wait(number, ms = 10_000) {
    if (this.#early.delete(number)) return "ok";
    return new Promise((resolve) => {
      const end = (outcome) => {
        clearTimeout(timer);
        this.#waiting.delete(number);
        resolve(outcome);
      };
      const timer = setTimeout(end, ms, "missing");
      this.#waiting.set(number, () => end("ok"));
    });
  }
}
