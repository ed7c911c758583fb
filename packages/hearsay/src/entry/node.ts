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
} from "../node/index.ts";
export type { Lookup, TcpOptions, UdpOptions, UdpTcpOptions } from "../node/index.ts";

/** @tier internal */
export { advertisableAddress, chooseAddress } from "../node/index.ts";
export type { AdvertisedAddress } from "../node/index.ts";
