/**
 * The trial of Keyv, compared with `@keyv/redis`. An exchange sets a key and reads it at another
 * instance. It then deletes a key and checks the deletion in the same way.
 * @module
 */

export async function open({ node, redisPort }) {
  const { default: Keyv } = await import("keyv");
  const store = node
    ? (await import("@hearsay/adapters/keyv")).createKeyvStore(node)
    : new (await import("@keyv/redis")).default(`redis://127.0.0.1:${redisPort}`);
  const keyv = new Keyv({ store, throwOnErrors: true });
  await keyv.get("ready");
  return {
    set: (key, value) => keyv.set(key, value, 3_600_000),
    get: async (key) => (await keyv.get(key)) ?? null,
    delete: (key) => keyv.delete(key),
    close: () => keyv.disconnect(),
  };
}

export async function exchange(from, to, number) {
  await from("set", `key ${number}`, number);
  if ((await to("get", `key ${number}`)) !== number) return "unknown";
  await from("set", `gone ${number}`, number);
  await to("delete", `gone ${number}`);
  return (await from("get", `gone ${number}`)) === null ? "ok" : "still there";
}

export async function verify(instances, numbers) {
  let lost = 0;
  for (const number of numbers) {
    const found = await Promise.all(instances.map((call) => call("get", `key ${number}`)));
    if (found.some((value) => value !== number)) lost++;
  }
  return `${lost}`;
}
