/**
 * Datagrams over UDP and streams over TCP at one address: what memberlist has, and what nodes use. Or streams alone.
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
 * A transport on UDP and TCP.
 *
 * Port 0 takes a port that is free for both; a given port is tried once. Bound to a wildcard, it
 * returns `0.0.0.0` or `[::]`; `advertisableAddress` chooses the address to announce.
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
 * Windows assigns TCP ports in order, and reserves UDP ports in blocks of hundreds. After one failure, the system's next port would
 * be in the same block.
 */
function withRandomPort(address: Address): Address {
  return toAddress(addressHost(address), randomInt(...DYNAMIC_PORTS)) as Address;
}

/**
 * A transport on TCP alone, for nodes that are `tcpOnly`: no UDP port is opened, and no datagram comes or goes.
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

/** Two nodes may have one port number, the first at `0.0.0.0` and the second at `[::]`. */
function onFreeFamilies<Options extends TcpOptions>(
  options: Options,
  make: (options: Options) => Transport,
): Transport {
  const wanted = parseAddress(options.bind);
  if (!isDualStack(wanted, options) || addressPort(wanted) === 0) return make(options);
  return ifTaken(make(options), () => make({ ...options, ipv6Only: true }));
}
