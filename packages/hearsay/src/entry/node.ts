/**
 * `hearsay/node`: the Node.js implementations of sockets, the clock, entropy and DNS.
 * @module
 */

/** @tier building-block */
export { DnsResolver } from "../runtime/platform/resolver.ts";
/** @tier building-block */
export { entropyRng } from "../runtime/platform/entropy.ts";
/** @tier building-block */
export { nativeCrc32 } from "../runtime/platform/crc32.ts";
/** @tier building-block */
export { nodeAead, PooledNonces } from "../runtime/platform/aead.ts";
/** @tier building-block */
export { NodeClock } from "../runtime/platform/clock.ts";
/** @tier building-block */
export { nodePorts } from "../node/platform/node-ports.ts";
/** @tier building-block */
export { SnapshotFiles } from "../cluster/maps/platform/snapshot-files.ts";
/** @tier building-block */
export { tcpAlone, udpTcp } from "../runtime/platform/udp-tcp.ts";
/** @tier building-block */
export { TcpStreams } from "../runtime/platform/tcp.ts";
/** @tier building-block */
export { UdpDatagrams } from "../runtime/platform/udp.ts";
export type { Lookup } from "../runtime/platform/resolver.ts";
export type { TcpOptions } from "../runtime/platform/tcp.ts";
export type { UdpOptions } from "../runtime/platform/udp.ts";
export type { UdpTcpOptions } from "../runtime/platform/udp-tcp.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  advertisableAddress,
  /** @deprecated Internal. */
  chooseAddress,
} from "../runtime/platform/advertised-address.ts";
export type {
  /** @deprecated Internal. */
  AdvertisedAddress,
} from "../runtime/platform/advertised-address.ts";

/** @tier private For the adapters. */
export {
  /** @deprecated Internal. */
  asPromise,
} from "../runtime/calls/listener.ts";
export {
  /** @deprecated Internal. */
  TimeSlice,
} from "../runtime/calls/time-slice.ts";
export {
  /** @deprecated Internal. */
  jsonText,
} from "../runtime/encoding/topic-encoding.ts";
export {
  /** @deprecated Internal. */
  inLoadContext,
} from "../runtime/platform/load-context.ts";
export {
  /** @deprecated Internal. */
  adapterTime as realTime,
} from "../runtime/platform/adapter-time.ts";

/** @tier private For the agent. */
export {
  /** @deprecated Internal. */
  fileText,
} from "../runtime/platform/file-text.ts";
