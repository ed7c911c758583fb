/**
 * A discovery provider that queries DNS for A and AAAA records, or for SRV records.
 * @module
 */
import crypto from "node:crypto";
import { ADDRCONFIG } from "node:dns";
import type { SrvRecord } from "node:dns";
import dns from "node:dns/promises";
import { option, optionError, optionTable, splitHostPort } from "../../../core/kernel/index.ts";
import { later, RESPONSE_MS, within } from "../../../core/kernel/index.ts";
import type {
  AbortSignalLike,
  Discovery,
  DiscoveryQuery,
  OptionTable,
} from "../../../core/kernel/index.ts";
import { isHostPort } from "../../options/discovery-options.ts";
import { withoutUnusableIpv6 } from "../address-families.ts";
import { NodeClock } from "../clock.ts";
import { ServiceFailure } from "../services/service-failure.ts";
import { systemCode } from "../socket-error.ts";
import { afterLookup, lookUpName } from "../system-lookup.ts";
import { searchedNames } from "./search-domains.ts";

/** Options of `dnsDiscovery`. */
export interface DnsDiscoveryOptions {
  /**
   * Whether to look up SRV records, which include a port for each instance.
   * @default false: A and AAAA records
   */
  readonly srv?: boolean | undefined;
  /**
   * The `ip[:port]` addresses of the name servers, such as Consul's `127.0.0.1:8600`.
   * @default the system's name servers
   */
  readonly servers?: readonly string[] | undefined;
}

export const DNS_DISCOVERY_OPTIONS: OptionTable<DnsDiscoveryOptions> =
  optionTable<DnsDiscoveryOptions>({
    srv: option.parsed<boolean | undefined>("true or false", (_, value) => Boolean(value), false),
    // The resolver checks the entries.
    servers: option.rule("an array of ip[:port]", Array.isArray, undefined),
  });

type Resolver = InstanceType<(typeof dns)["Resolver"]>;

/** The error codes that a name server returns for a service that has no instances yet. */
const NO_RECORDS: ReadonlySet<string> = new Set(["ENOTFOUND", "ENODATA"]);

/**
 * Discovers instances by resolving a DNS name.
 * @param target `name[:port]`; the port defaults to the port of this node's `bind`, or 7946
 * @throws HearsayError `ERR_OPTION`
 */
export function dnsDiscovery(target: string, options: DnsDiscoveryOptions = {}): Discovery {
  const { srv, servers } = DNS_DISCOVERY_OPTIONS.resolve(options);
  const { host, port } = splitDnsTarget(target, srv === true, "name");
  if (servers !== undefined) resolverOf(servers);
  const find = async (query: DiscoveryQuery): Promise<string[]> => {
    const { signal } = query;
    if (!srv && servers === undefined) return withPort(await bySearch(host, signal), port);
    const resolver = resolverOf(servers);
    signal.addEventListener("abort", () => resolver.cancel());
    if (!srv) return withPort(await byServers(resolver, host), port);
    const names = servers ? [host] : searchedNames(host);
    const records = await firstFound(names, (name) => orNone(resolver.resolveSrv(name)), signal);
    const clock = new NodeClock();
    const found = pageOf(records, query).map(async ({ name, port: its }) => {
      // In RFC 2782, the target "." means that there is no such service.
      if (name === "" || name === ".") return [];
      // A target whose lookup fails or hangs is listed by name. The node then uses the other
      // targets, and treats the list as incomplete until the name resolves.
      const byName = (): string[] => [name];
      const deadline = { clock, at: later(clock.now(), RESPONSE_MS), onTimeout: byName };
      const hosts = servers ? byServers(resolver, name) : within(bySystem(name), { deadline });
      return withPort(await hosts.catch(byName), its);
    });
    return (await within(Promise.all(found), { signal })).flat();
  };
  return { name: `the DNS name ${target}`, listsAll: true, find };
}

/**
 * @param optionName the name of the option in error messages
 * @throws HearsayError `ERR_OPTION`
 */
export function splitDnsTarget(
  target: string,
  srv: boolean,
  optionName: string,
): NonNullable<ReturnType<typeof splitHostPort>> {
  const split = isHostPort(target) ? splitHostPort(target) : undefined;
  if (split !== undefined && !(srv && split.port !== undefined)) return split;
  throw optionError(optionName, srv ? "a DNS name" : "name[:port], such as app.internal", target);
}

/**
 * Selects one page of SRV records. Each target costs a lookup, so a gossip node resolves only a few
 * at a time. Name servers shuffle their records, so the records are sorted by a hash. That gives
 * each node its own stable order, which also spreads the nodes over the targets.
 */
function pageOf(records: readonly SrvRecord[], query: DiscoveryQuery): readonly SrvRecord[] {
  const { enough, address, page } = query;
  if (enough === undefined) return records;
  const keyOf = ({ name, port }: SrvRecord): string =>
    crypto.createHash("sha256").update(`${address} ${name.toLowerCase()} ${port}`).digest("hex");
  const rest = records
    .map((record) => ({ record, key: keyOf(record) }))
    .filter(({ key }) => key >= (page?.from ?? ""))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
  if (page !== undefined) page.next = rest[enough]?.key;
  return rest.slice(0, enough).map(({ record }) => record);
}

/**
 * Resolves a name with the system's search domains. If the query with a search domain times out or
 * is refused, glibc tries the bare name, and reports only that the bare name does not exist. An
 * empty result is therefore trusted only after a separate query for each domain has confirmed it.
 */
async function bySearch(host: string, signal: AbortSignalLike): Promise<readonly string[]> {
  const lookUp = async (name: string): Promise<string[]> => {
    // Wait for any lookup in flight instead of sharing it. Rings rely on the age of a list, so the
    // response to an earlier query must not count as fresh.
    await within(afterLookup(name), { signal });
    return bySystem(name);
  };
  const found = await lookUp(host);
  if (found.length > 0) return found;
  const searched = searchedNames(host).filter((name) => name !== host);
  // A trailing dot turns the search off.
  return firstFound(searched, (name) => lookUp(name.replace(/\.?$/u, ".")), signal);
}

/**
 * Uses the system's resolver, which knows the search domains and `/etc/hosts`. `ADDRCONFIG` is not
 * enough to filter out unusable IPv6 addresses, because glibc counts a link-local address as IPv6
 * connectivity.
 */
async function bySystem(name: string): Promise<string[]> {
  const found = await orNone(lookUpName(name, { hints: ADDRCONFIG }));
  return withoutUnusableIpv6(found.map(({ address }) => address));
}

/**
 * Returns the records of the first name that has any. A failed lookup is thrown only if no other
 * name has records.
 */
async function firstFound<T>(
  names: readonly string[],
  lookUp: (name: string) => Promise<readonly T[]>,
  signal: AbortSignalLike,
): Promise<readonly T[]> {
  let failure: unknown;
  for (const name of names) {
    try {
      const records = await lookUp(name);
      if (records.length > 0) return records;
    } catch (error) {
      if (signal.aborted) throw error;
      failure ??= error;
    }
  }
  if (failure !== undefined) throw failure;
  return [];
}

async function byServers(resolver: Resolver, name: string): Promise<string[]> {
  const families = [resolver.resolve4(name), resolver.resolve6(name)];
  return withoutUnusableIpv6((await Promise.all(families.map((one) => orNone(one)))).flat());
}

function resolverOf(servers: readonly string[] | undefined): Resolver {
  // Two short attempts are enough, because discovery repeats the lookup anyway.
  const resolver = new dns.Resolver({ timeout: 1000, tries: 2 });
  try {
    if (servers !== undefined) resolver.setServers(servers);
  } catch {
    throw optionError("servers", "an array of ip[:port]", servers);
  }
  return resolver;
}

async function orNone<T>(records: Promise<readonly T[]>): Promise<readonly T[]> {
  try {
    return await records;
  } catch (cause) {
    const received = systemCode(cause);
    if (NO_RECORDS.has(received)) return [];
    const remedy = "check this machine's network and DNS settings";
    throw new ServiceFailure({ expected: "an answer from a name server", received, remedy, cause });
  }
}

export function withPort(ips: readonly string[], port: number | undefined): string[] {
  return ips.map((ip) => (ip.includes(":") ? `[${ip}]` : ip) + (port ? `:${port}` : ""));
}
