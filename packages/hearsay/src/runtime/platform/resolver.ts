/**
 * Resolves seeds to addresses with the system's resolver.
 *
 *     10.0.0.1  10.0.0.1:7946  [fd00::1]:7946  fd00::1      used without a lookup
 *     node1.example  node1.example:7946                     resolved to every address of the name
 * @module
 */
import { formatAddress, HearsayError, parseIp, splitHostPort } from "../../core/kernel/index.ts";
import type { AbortSignalLike, Address } from "../../core/kernel/index.ts";
import type { Resolver } from "../host/clock.ts";
import { withoutUnusableIpv6 } from "./address-families.ts";
import { systemCode } from "./socket-error.ts";
import { lookUpName } from "./system-lookup.ts";

/**
 * Resolves with all addresses of a name as strings, or rejects with the operating system's error.
 */
export type Lookup = (
  name: string,
  signal?: AbortSignalLike,
) => Promise<readonly { readonly address: string }[]>;

const systemLookup: Lookup = async (name, signal) => {
  const found = await lookUpName(name, { verbatim: true }, signal);
  return withoutUnusableIpv6(found.map(({ address }) => address)).map((address) => ({ address }));
};

export class DnsResolver implements Resolver {
  readonly #lookup: Lookup;

  /** @param ask the function that resolves names; by default the system's resolver */
  constructor(ask: Lookup = systemLookup) {
    this.#lookup = ask;
  }

  async resolve(
    seed: string,
    defaultPort: number,
    signal?: AbortSignalLike,
  ): Promise<readonly Address[]> {
    const split = splitHostPort(seed);
    const port = split?.port ?? defaultPort;
    if (split === undefined || port === 0) {
      const expected =
        "host, host:port, an IPv4 or IPv6 address, or [ipv6]:port, with a port other than 0";
      throw new HearsayError("ERR_ADDRESS", `seed ${JSON.stringify(seed)}: expected ${expected}`, {
        option: "seeds",
        expected,
        received: seed,
      });
    }
    const ip = parseIp(split.host);
    if (ip !== undefined) return [formatAddress(ip, port) as Address];
    const found = await this.#ask(seed, split.host, signal);
    const addresses = new Set<Address>();
    for (const { address } of found) {
      // A link-local address with a zone ID fails to parse and is skipped. It would be useless to
      // other nodes.
      const bytes = parseIp(address);
      if (bytes !== undefined) addresses.add(formatAddress(bytes, port) as Address);
    }
    if (addresses.size === 0) throw resolveError(seed, split.host, undefined);
    return [...addresses];
  }

  async #ask(seed: string, name: string, signal?: AbortSignalLike): ReturnType<Lookup> {
    try {
      return await this.#lookup(name, signal);
    } catch (error) {
      throw resolveError(seed, name, error);
    }
  }
}

function resolveError(seed: string, name: string, cause: unknown): HearsayError {
  const code = cause === undefined ? "no address" : systemCode(cause);
  const [why, remedy] = EXPLANATIONS[code] ?? [
    cause instanceof Error ? cause.message : "it has no usable address",
    "check the name, or give an IP address",
  ];
  return new HearsayError(
    "ERR_RESOLVE",
    `seed ${JSON.stringify(seed)}: the name ${JSON.stringify(name)} did not resolve: ${why} (${code}); ${remedy}`,
    { option: "seeds", received: seed, cause },
  );
}

const EXPLANATIONS: Readonly<Record<string, readonly [why: string, remedy: string]>> = {
  ENOTFOUND: ["there is no such name", "check the spelling, or give an IP address"],
  EAI_AGAIN: [
    "no name server answered",
    "check this machine's network and DNS settings, or give an IP address",
  ],
};
