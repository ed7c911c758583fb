/**
 * Options of a network.
 * @module
 */
import { optionNames } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";
import type { Latency } from "./distributions.ts";

export interface NetworkOptions {
  /**
   * The one-way delay between two hosts in milliseconds: a constant, a range, or a distribution.
   * @default 1
   */
  readonly latencyMs?: Latency;
  /**
   * The latency for each pair of hosts. Rows are senders and columns are receivers, in the order in
   * which the hosts are added.
   * @default latencyMs
   */
  readonly latencyMatrixMs?: readonly (readonly Latency[])[];
  /**
   * The maximum additional delay in milliseconds. Each delay is drawn uniformly between 0 and this
   * value. More jitter reorders more datagrams.
   * @default 0
   */
  readonly jitterMs?: number;
  /** The probability that a datagram is lost, in `0..1`. @default 0 */
  readonly loss?: number;
  /** The bandwidth of each direction between two hosts, in bits per second. @default no limit */
  readonly bandwidth?: number;
  /** The probability that a datagram arrives twice. @default 0 */
  readonly duplicate?: number;
  /** The probability that an old datagram is sent again together with a new datagram. @default 0 */
  readonly replay?: number;
  /** The probability that some bytes of a datagram are flipped. @default 0 */
  readonly corrupt?: number;
}

export const NETWORK_OPTIONS: OptionNames<NetworkOptions> = optionNames<NetworkOptions>(
  {
    latencyMs: "a latency",
    latencyMatrixMs: "rows of latencies",
    jitterMs: "ms",
    loss: "a number in 0..1",
    bandwidth: "a number",
    duplicate: "a number in 0..1",
    replay: "a number in 0..1",
    corrupt: "a number in 0..1",
  },
  "network",
);
