/**
 * The services of this machine that a node uses.
 * @module
 */
import zlib from "node:zlib";
import type { Ports } from "../host/clock.ts";
import type { Address } from "../../core/kernel/index.ts";
import { withoutOwnAliases } from "./address-families.ts";
import { nodeAead, CountingNonces } from "./aead.ts";
import { closeOnSignals } from "./automatic-shutdown.ts";
import { NodeClock } from "./clock.ts";
import { entropyRng } from "./entropy.ts";
import { beforeProcessExit } from "./exit-hook.ts";
import { HEAP_USERS, heapBytes } from "./heap.ts";
import { hostProcess } from "./host-process.ts";
import { hostNetworks, ownHosts } from "./networks.ts";
import { checkedNoise } from "./noise.ts";
import { DnsResolver } from "./resolver.ts";
import { keyOfSecret } from "./secret-key.ts";
import { toAddress } from "./socket-address.ts";
import { advertisableAddress, chooseAddress } from "./advertised-address.ts";
import { TcpStream } from "./tcp-stream.ts";
import { tcpAlone, udpTcp } from "./udp-tcp.ts";
import { checkUnencrypted } from "./unencrypted.ts";

/** Returns the platform services (`Ports`) that both kinds of node use on Node.js. */
export function socketPorts(): Ports {
  const clock = new NodeClock();
  const { handles } = clock;
  const names = new DnsResolver();
  let listensAt: Address | undefined;
  return {
    clock,
    rng: entropyRng(),
    resolver: {
      resolve: async (...call) => withoutOwnAliases(await names.resolve(...call), listensAt),
    },
    aead: nodeAead,
    nonces: new CountingNonces(),
    noise: checkedNoise(),
    keyOfSecret,
    advertisable: advertisableAddress,
    otherAddresses: (bound) => chooseAddress(bound).others,
    networks: hostNetworks,
    ownHosts,
    transport: (host, port, tcpOnly) => {
      listensAt = toAddress(host, port);
      const bind = host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
      return tcpOnly ? tcpAlone({ bind, handles }) : udpTcp({ bind, handles });
    },
    unheard: ({ message, code, cause }) => {
      const detail = cause instanceof Error ? cause.stack : undefined;
      process.emitWarning(message, { type: "HearsayWarning", code, ...(detail && { detail }) });
    },
    warn: ({ message, code }) => process.emitWarning(message, { type: "HearsayWarning", code }),
    onUnencrypted: checkUnencrypted,
    unref: (onIdle) => handles.unref(onIdle),
    process: hostProcess,
    onSignal: closeOnSignals,
    onExit: (last) =>
      beforeProcessExit(() => {
        last();
        TcpStream.flushAtExit();
      }),
    crc32: (bytes) => zlib.crc32(bytes),
    heapBytes,
    heapUsers: HEAP_USERS,
  };
}
