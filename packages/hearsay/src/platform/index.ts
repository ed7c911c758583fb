/**
 * The layer that uses Node's APIs: sockets, clock, entropy and DNS.
 * @module
 */
export { nodeAead, PooledNonces } from "./aead.ts";
export { NodeClock } from "./clock.ts";
export { nativeCrc32 } from "./crc32.ts";
export { entropyRng } from "./entropy.ts";
export { nodePorts } from "./ports.ts";
export { DnsResolver } from "./resolver.ts";
export type { Lookup } from "./resolver.ts";
export { advertisableAddress, chooseAddress } from "./advertised-address.ts";
export type { AdvertisedAddress } from "./advertised-address.ts";
export { SnapshotFiles } from "./snapshot-files.ts";
export { TcpStreams } from "./tcp.ts";
export type { TcpOptions } from "./tcp.ts";
export { UdpDatagrams } from "./udp.ts";
export type { UdpOptions } from "./udp.ts";
export { tcpAlone, udpTcp } from "./udp-tcp.ts";
export type { UdpTcpOptions } from "./udp-tcp.ts";
