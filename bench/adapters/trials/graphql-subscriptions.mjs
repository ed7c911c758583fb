/**
 * The trial of graphql-subscriptions. One instance publishes an event whose only subscriber is at
 * another instance.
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

/**
 * Tracks the numbers that have arrived at an instance, and the calls that are waiting for a number.
 * Other trials also use this class.
 */
export class Arrivals {
  #early = new Set();
  #waiting = new Map();

  add(number) {
    const arrive = this.#waiting.get(number);
    if (arrive === undefined) this.#early.add(number);
    else arrive();
  }

  /** Resolves with `"ok"` when `number` arrives, or with `"missing"` after `ms` milliseconds. */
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
