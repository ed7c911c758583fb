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
import type { CompositionConfig } from "../../core/composition/index.ts";
import type { Transport } from "../host/transport.ts";

interface NetworkOptions {
  readonly bind?: string;
  readonly advertise?: string;
  readonly composition?: Partial<CompositionConfig>;
  readonly transport?: Transport;
  readonly seeds?: unknown;
}

/**
 * Fills in `bind` and the packet size. Invalid options are left unchanged, so that their own checks
 * report them.
 */
export function withNetworkDefaults<Options extends NetworkOptions>(
  options: Options,
): Options & Pick<NetworkOptions, "bind" | "composition"> {
  if (options.transport !== undefined) return options;
  const { bind = needsIpv6(options) ? `[::]:${DEFAULT_PORT}` : `0.0.0.0:${DEFAULT_PORT}` } =
    options;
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
