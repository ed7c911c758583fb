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
