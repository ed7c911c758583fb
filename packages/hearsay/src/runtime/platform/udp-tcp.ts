/**
 * The transport that nodes use, like memberlist's: datagrams over UDP and streams over TCP at one
 * address. There is also a TCP-only variant.
 * @module
 */
import { randomInt } from "node:crypto";
import { addressHost, addressPort, parseAddress } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";
import { pairTransports } from "../host/transport-pair.ts";
import type { DatagramTransport, Transport } from "../host/transport.ts";
import { ifTaken } from "./if-taken.ts";
import { isDualStack, toAddress } from "./socket-address.ts";
import { TcpStreams } from "./tcp.ts";
import type { TcpOptions } from "./tcp.ts";
import { UdpDatagrams } from "./udp.ts";
import type { UdpOptions } from "./udp.ts";

/** The options of UDP and TCP, which share `bind`. */
export interface UdpTcpOptions extends UdpOptions, TcpOptions {}

// The first attempt nearly always succeeds.
/** With port 0, how many TCP ports to try until one is free for UDP, too. */
export const PORT_ATTEMPTS = 16;

/** The dynamic ports of RFC 6335. The end is exclusive. */
const DYNAMIC_PORTS = [49_152, 65_536] as const;

/**
 * Creates a transport that uses UDP and TCP.
 *
 * Port 0 picks a port that is free for both protocols, whereas a fixed port is tried only once. If
 * the transport is bound to a wildcard, its `bind` method returns `0.0.0.0` or `[::]`; use
 * `advertisableAddress` to choose the address to advertise.
 *
 * @example const transport = udpTcp({ bind: "0.0.0.0:7946" });
 * @throws HearsayError `ERR_ADDRESS`
 */
export function udpTcp(options: UdpTcpOptions): Transport {
  const wanted = parseAddress(options.bind);
  return onFreeFamilies(options, (chosen) => {
    let attempt = 0;
    return pairTransports({
      attempts: addressPort(wanted) === 0 ? PORT_ATTEMPTS : 1,
      streams: () =>
        new TcpStreams(attempt++ === 0 ? chosen : { ...chosen, bind: withRandomPort(wanted) }),
      datagrams: (at) => new UdpDatagrams({ ...chosen, bind: at }),
    });
  });
}

/**
 * Retries use a random port, because Windows assigns TCP ports in order, and reserves UDP ports in
 * blocks of hundreds. After one failure, the system's next port would be in the same block.
 */
function withRandomPort(address: Address): Address {
  return toAddress(addressHost(address), randomInt(...DYNAMIC_PORTS)) as Address;
}

/**
 * Creates a transport that uses only TCP, for nodes with `tcpOnly`. It opens no UDP port, and
 * neither sends nor receives datagrams.
 *
 * @throws HearsayError `ERR_ADDRESS`
 */
export function tcpAlone(options: TcpOptions): Transport {
  const datagrams = (at: Address): DatagramTransport => ({
    bind: () => Promise.resolve(at),
    send: noop,
    close: () => Promise.resolve(),
  });
  return onFreeFamilies(options, (chosen) =>
    pairTransports({ streams: () => new TcpStreams(chosen), datagrams }),
  );
}

/**
 * If a dual-stack address is in use, falls back to an IPv6-only socket. Two nodes may share a port
 * number, the first at `0.0.0.0` and the second at `[::]`.
 */
function onFreeFamilies<Options extends TcpOptions>(
  options: Options,
  make: (options: Options) => Transport,
): Transport {
  const wanted = parseAddress(options.bind);
  if (!isDualStack(wanted, options) || addressPort(wanted) === 0) return make(options);
  return ifTaken(make(options), () => make({ ...options, ipv6Only: true }));
}
