/**
 * The counters of a node that has not started.
 * @module
 */
import type { NodeStats } from "../../core/composition/index.ts";
import type { DriverStats } from "./driver.ts";

export const NO_TRAFFIC: NodeStats & DriverStats = {
  packetsSent: 0,
  packetsReceived: 0,
  bytesSent: 0,
  bytesReceived: 0,
  streamBytesSent: 0,
  streamBytesReceived: 0,
  totalBytesSent: 0,
  totalBytesReceived: 0,
  messagesReceived: 0,
  drops: {},
  queues: {},
  streams: 0,
  links: 0,
  envelopeDrops: {},
  lateWakeUps: 0,
  worstLatenessMs: 0,
};
