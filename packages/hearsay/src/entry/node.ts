/**
 * `hearsay/node`: sockets, clock, entropy and DNS of Node.js.
 * @module
 */

/** @tier building-block */
export {
  DnsResolver,
  entropyRng,
  nativeCrc32,
  nodeAead,
  NodeClock,
  nodePorts,
  PooledNonces,
  SnapshotFiles,
  tcpAlone,
  TcpStreams,
  UdpDatagrams,
  udpTcp,
} from "../platform/index.ts";
export type { Lookup, TcpOptions, UdpOptions, UdpTcpOptions } from "../platform/index.ts";

/** @tier internal */
export { advertisableAddress, chooseAddress } from "../platform/index.ts";
export type { AdvertisedAddress } from "../platform/index.ts";

/** @tier private For the adapters. */
export { asPromise } from "../api/calls/listener.ts";
export { TimeSlice } from "../api/calls/time-slice.ts";
export { inLoadContext } from "../platform/load-context.ts";
export { realTime } from "../platform/real-time.ts";
