/**
 * Converts each form of the option `discovery` into a provider.
 * @module
 */
import { HearsayError, optionError, splitHostPort } from "../../core/kernel/index.ts";
import type { Discovery } from "../../core/kernel/index.ts";

/**
 * How a node finds other members: a string such as `"auto"` or `"dns:app.internal"`, a list of
 * `host[:port]` addresses, a function that returns such a list, or a provider.
 */
export type DiscoveryOption = string | readonly string[] | Discovery["find"] | Discovery;

/** Whether the entry names a single node: a host, with or without a port. */
export function isHostPort(entry: unknown): entry is string {
  // A DNS name has at most 253 characters, and the rest of the limit allows for a port.
  const split = typeof entry === "string" && entry.length <= 300 ? splitHostPort(entry) : undefined;
  return split !== undefined && split.port !== 0 && !/[,;/]/u.test(split.host);
}

/**
 * @param option the name of the option in error messages
 * @throws HearsayError `ERR_OPTION`
 */
export function providerOf(given: DiscoveryOption, option = "discovery"): Discovery {
  if (typeof given === "function") return { name: "the program's function", find: given };
  if (Array.isArray(given)) return listOf(given as readonly unknown[], option);
  const provider = given as Partial<Discovery> | null;
  if (typeof provider?.find === "function" && typeof provider.name === "string") {
    return provider as Discovery;
  }
  // Show only the type, because the value may be a pool or a connection string that contains a
  // password.
  const expected = "a list, a function, or a provider with `name` and `find`";
  const message = `${option}: expected ${expected}, got a value of the type ${typeof given}`;
  throw new HearsayError("ERR_OPTION", message, { option, expected, received: typeof given });
}

function listOf(given: readonly unknown[], option: string): Discovery {
  const entries = Array.from(given, (entry, i) => {
    if (isHostPort(entry)) return entry;
    throw optionError(`${option}[${i}]`, "one host[:port], such as node1.example:7946", entry);
  });
  const name =
    entries.length > 3 ? `a list of ${entries.length}` : `the list [${entries.join(", ")}]`;
  return { name, find: () => entries };
}
