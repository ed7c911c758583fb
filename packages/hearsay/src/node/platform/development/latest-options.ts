/**
 * Lets a reloaded module open a topic or a map again with its new schema, encoding or merge
 * function. An open topic or map refuses a different object for these options, so it is given a
 * proxy that forwards to the latest object.
 * @module
 */

export class LatestOptions {
  readonly #forwarders = new Map<string, { latest: any; readonly forwarder: unknown }>();

  /**
   * Returns the arguments of `node.topic` or `node.map`, with `encoding` and `merge` replaced by
   * proxies.
   */
  arguments(method: string, [named, options, ...rest]: any[]): unknown[] {
    const prefix = `${method} ${named?.name ?? named}`;
    return [this.#forwarded(prefix, named), this.#forwarded(prefix, options), ...rest];
  }

  #forwarded(prefix: string, holder: any): unknown {
    const options = ["encoding", "merge"].filter((name) => holder?.[name] instanceof Object);
    if (options.length === 0) return holder;
    const entries = options.map((name) => [
      name,
      this.#forwarder(`${prefix} ${name}`, holder[name]),
    ]);
    return { ...holder, ...Object.fromEntries(entries) };
  }

  #forwarder(key: string, first: object): unknown {
    const entry = this.#forwarders.get(key) ?? {
      latest: first,
      forwarder: new Proxy(typeof first === "function" ? first.bind(undefined) : {}, {
        apply: (_, __, args): unknown => entry.latest(...args),
        getPrototypeOf: () => Object.getPrototypeOf(first) as object,
        has: (_, name) => name in first,
        get(_, name): unknown {
          const owner = name in entry.latest ? entry.latest : first;
          return typeof owner[name] === "function" ? owner[name].bind(owner) : owner[name];
        },
      }),
    };
    entry.latest = first;
    this.#forwarders.set(key, entry);
    return entry.forwarder;
  }
}
