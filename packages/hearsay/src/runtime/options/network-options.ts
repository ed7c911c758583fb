/**
 * The options that both kinds of node have, and their checks.
 * @module
 */
import {
  option,
  optionError,
  HearsayError,
  parseAddress,
  parseIp,
  addressBytes,
  addressPort,
  splitHostPort,
  HOUR_MS,
  RESPONSE_MS,
} from "../../core/kernel/index.ts";
import type { OptionRow, Address, Discovery, Tenant } from "../../core/kernel/index.ts";
import { utf8Size } from "../../core/codec/index.ts";
import { SILENT } from "../host/clock.ts";
import type { Logger } from "../host/clock.ts";
import type { Transport } from "../host/transport.ts";
import type { TenantContext } from "./tenant-context.ts";
import type { ResolvedWireOptions } from "./encryption-options.ts";

/** The default port of memberlist and Serf. */
export const DEFAULT_PORT = 7946;

/** This is less than the 10 seconds after which Docker kills a container. */
export const DEFAULT_CLOSE_TIMEOUT_MS = 8000;

type MakeTenants = (context: TenantContext) => readonly Tenant[];

/**
 * The rows that the option tables of both kinds of node share. `checkBind` and `checkAdvertise`
 * validate the addresses.
 */
export const NETWORK_ROWS: {
  readonly bind: OptionRow<string>;
  readonly advertise: OptionRow<undefined>;
  readonly tenants: OptionRow<MakeTenants>;
  readonly transport: OptionRow<undefined>;
  readonly logger: OptionRow<Logger>;
  readonly seedRetryMs: OptionRow<number>;
  readonly closeTimeoutMs: OptionRow<number>;
} = {
  bind: option.orNull(option.unchecked("ip:port", `0.0.0.0:${DEFAULT_PORT}`)),
  advertise: option.unchecked("ip:port", undefined),
  tenants: option.function<MakeTenants>(() => []),
  transport: withMethods(["bind", "send", "open", "close"], undefined),
  logger: option.orNull(withMethods(["debug", "info", "warn", "error"], SILENT)),
  // Seeds that start at the same time answer within seconds.
  seedRetryMs: option.orNull(option.integer<number>(10, HOUR_MS, RESPONSE_MS)),
  closeTimeoutMs: option.integer(0, HOUR_MS, DEFAULT_CLOSE_TIMEOUT_MS),
};

/** The checked options that determine a node's sockets, its address and its peers. */
export interface CheckedNetworkOptions {
  readonly name: string;
  readonly bind: { readonly host: string; readonly port: number };
  readonly advertise: Address | undefined;
  readonly seeds: readonly string[];
  readonly discovery: Discovery | undefined;
  readonly cluster: string | undefined;
  /** The settings for the envelopes of packets and streams, and the allowed addresses. */
  readonly wire: ResolvedWireOptions;
  readonly tcpOnly: boolean;
  readonly transport: Transport | undefined;
  readonly logger: Logger;
}

export function withMethods<T>(names: readonly string[], byDefault: T): OptionRow<T> {
  const parse = (name: string, value: unknown): T => {
    const missing = names.find(
      (method) => typeof Reflect.get(Object(value), method) !== "function",
    );
    if (missing !== undefined) throw optionError(name, `an object with a method ${missing}`, value);
    return value as T;
  };
  return option.parsed<T>(`an object with the methods ${names.join(", ")}`, parse, byDefault);
}

export function checkNodeName(name: unknown, maxBytes: number): string {
  const expected = `a string of 1 to ${maxBytes} bytes`;
  if (typeof name !== "string" || name === "") throw optionError("name", expected, name);
  if (utf8Size(name) > maxBytes) throw optionError("name", expected, name);
  return name;
}

/**
 * The host must be an IP address only with the built-in transport (`isOurs`), because a custom
 * transport may have other kinds of hosts.
 */
export function checkBind(bind: unknown, isOurs: boolean): CheckedNetworkOptions["bind"] {
  const split = typeof bind === "string" ? splitHostPort(bind) : undefined;
  if (split === undefined || (isOurs && parseIp(split.host) === undefined)) {
    throw optionError("bind", "ip:port of this machine, such as 0.0.0.0:7946", bind);
  }
  return { host: split.host, port: split.port ?? DEFAULT_PORT };
}

export function checkAdvertise(advertise: unknown): Address {
  const expected = "an IP address that others reach, with a port, such as 10.0.0.7:7946";
  if (typeof advertise !== "string") throw optionError("advertise", expected, advertise);
  try {
    const address = parseAddress(advertise);
    if (isOneHost(addressBytes(address))) return address;
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
  }
  throw optionError("advertise", expected, advertise);
}

/**
 * Whether the address is neither a wildcard, which stands for all addresses of a machine, nor a
 * multicast or broadcast address.
 */
function isOneHost(ip: Uint8Array): boolean {
  const first = ip[0] as number;
  return ip.some((byte) => byte !== 0) && (ip.length === 4 ? first < 224 : first !== 0xff);
}

export function checkSeeds(seeds: readonly string[]): readonly string[] {
  for (const [i, seed] of seeds.entries()) {
    if (typeof seed !== "string" || splitHostPort(seed) === undefined) {
      throw optionError(`seeds[${i}]`, "host[:port], such as node1.example:7946", seed);
    }
    const port = splitHostPort(seed)?.port;
    if (port === 0) throw optionError(`seeds[${i}]`, "a port other than 0", seed);
  }
  return [...seeds];
}

/**
 * Returns the address to advertise: the option `advertise` with its port filled in, or else an
 * address derived from the bound address.
 */
export function advertisedAddress(
  advertise: Address | undefined,
  bound: Address,
  advertisable: (bound: Address) => Address,
): Address {
  if (advertise === undefined) return advertisable(bound);
  if (addressPort(advertise) !== 0) return advertise;
  return `${advertise.slice(0, advertise.lastIndexOf(":"))}:${addressPort(bound)}` as Address;
}
