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
export {
  /** @deprecated Internal. */
  advertisableAddress,
  /** @deprecated Internal. */
  chooseAddress,
} from "../platform/index.ts";
export type {
  /** @deprecated Internal. */
  AdvertisedAddress,
} from "../platform/index.ts";

/** @tier private For the adapters. */
export {
  /** @deprecated Internal. */
  asPromise,
} from "../api/calls/listener.ts";
export {
  /** @deprecated Internal. */
  TimeSlice,
} from "../api/calls/time-slice.ts";
export {
  /** @deprecated Internal. */
  jsonText,
} from "../api/encoding/topic-encoding.ts";
export {
  /** @deprecated Internal. */
  inLoadContext,
} from "../platform/load-context.ts";
export {
  /** @deprecated Internal. */
  adapterTime as realTime,
} from "../platform/adapter-time.ts";
