/**
 * The option defaults that depend on the machine's network. They apply to every kind of node.
 * @module
 */
import { resolveCompositionConfig } from "../../core/composition/index.ts";
import { parseIp, splitHostPort } from "../../core/kernel/index.ts";
import { DEFAULT_PORT } from "../options/network-options.ts";
import { chooseAddress } from "./advertised-address.ts";
import { toAddress } from "./socket-address.ts";
import { maxDatagramBytes, isLoopback, outerAddress } from "./network.ts";
import { missingSecret, warnOfLoopback } from "./unencrypted.ts";
import type { Logger } from "../host/clock.ts";
import type { CompositionConfig } from "../../core/composition/index.ts";
import type { Transport } from "../host/transport.ts";

interface NetworkOptions {
  readonly bind?: string;
  readonly advertise?: string;
  readonly composition?: Partial<CompositionConfig>;
  readonly transport?: Transport;
  readonly seeds?: unknown;
  readonly secret?: unknown;
  readonly encryption?: unknown;
  readonly logger?: Logger;
}

/**
 * Fills in `bind` and the packet size. Invalid options are left unchanged, so that their own checks
 * report them.
 * @throws HearsayError `ERR_KEY` if the node would listen on the network without a secret
 */
export function withNetworkDefaults<Options extends NetworkOptions>(
  options: Options,
): Options & Pick<NetworkOptions, "bind" | "composition"> {
  if (options.transport !== undefined) return options;
  const bind = bindOf(options);
  const { composition } = options;
  const packetBytes = composition?.packetBytes ?? fittingPacketBytes(bind, options.advertise);
  const isDefault = packetBytes === undefined || typeof (composition ?? {}) !== "object";
  return { ...options, bind, ...(!isDefault && { composition: { ...composition, packetBytes } }) };
}

/**
 * Returns `bind` and `advertise` for a node with discovery. Such a node listens on both IP
 * families, because the provider may list addresses of either.
 */
export function addressesOf(
  { bind, advertise, transport }: NetworkOptions,
  { ip, prefersIpv6 }: { readonly ip?: string | undefined; readonly prefersIpv6?: boolean } = {},
): Pick<NetworkOptions, "bind" | "advertise"> {
  if (bind !== undefined || transport !== undefined) return {};
  const [four, six] = [outerAddress(4), outerAddress(6)];
  const named = ip !== undefined && parseIp(ip) !== undefined ? toAddress(ip, 0) : undefined;
  const own = advertise ?? named ?? (prefersIpv6 === true ? (six ?? four) : (four ?? six));
  const isDual = six !== undefined || own?.startsWith?.("[") === true;
  return { bind: `${isDual ? "[::]" : "0.0.0.0"}:${DEFAULT_PORT}`, ...(own && { advertise: own }) };
}

function bindOf(options: NetworkOptions): string {
  const mayServe = options.secret !== undefined || options.encryption !== undefined;
  const local = mayServe || options.bind !== undefined ? undefined : loopbackOf(options);
  if (local !== undefined) warnOfLoopback(local, options.logger);
  const bind =
    options.bind ?? local ?? `${needsIpv6(options) ? "[::]" : "0.0.0.0"}:${DEFAULT_PORT}`;
  if (mayServe || ipOf(bind) === undefined || isLoopback(bind)) return bind;
  throw missingSecret(`It would listen on ${bind}`);
}

/** Returns a loopback address to bind, unless the options name an address beyond loopback. */
function loopbackOf({ seeds, advertise }: NetworkOptions): string | undefined {
  if (typeof seeds === "function") return undefined;
  const hosts = [advertise, ...(Array.isArray(seeds) ? seeds : [])].flatMap((text: unknown) => {
    const host = typeof text === "string" ? splitHostPort(text)?.host : undefined;
    return host === undefined ? [] : [host.includes(":") ? `[${host}]` : host];
  });
  if (!hosts.every((host) => host === "localhost" || isLoopback(host))) return undefined;
  const isOwn = ipOf(advertise) !== undefined;
  const isIpv6 = hosts.length > 0 && hosts.every((host) => ipOf(host)?.length === 16);
  return `${isOwn || isIpv6 ? hosts[0] : "127.0.0.1"}:${DEFAULT_PORT}`;
}

/** A program that has not asked for IPv6 listens on IPv6 only if it could not work otherwise. */
function needsIpv6({ seeds, advertise }: NetworkOptions): boolean {
  if (advertise !== undefined) return ipOf(advertise)?.length === 16;
  const ips = Array.isArray(seeds) ? seeds.map(ipOf) : [];
  const isNeeded = ips.length > 0 && ips.every((ip) => ip?.length === 16);
  return (isNeeded || outerAddress(4) === undefined) && outerAddress(6) !== undefined;
}

function fittingPacketBytes(bind: string, advertise: string | undefined): number | undefined {
  if (ipOf(bind) === undefined || isLoopback(bind)) return undefined;
  const limits = [advertise, bind].map((text) => {
    const address = ipOf(text) && toAddress(splitHostPort(text as string)?.host as string, 0);
    return address && maxDatagramBytes(chooseAddress(address).address);
  });
  const limit = limits.find((one) => one !== undefined) ?? Infinity;
  return limit < resolveCompositionConfig().packetBytes ? limit : undefined;
}

function ipOf(text: unknown): Uint8Array | undefined {
  return typeof text === "string" ? parseIp(splitHostPort(text)?.host ?? "") : undefined;
}
