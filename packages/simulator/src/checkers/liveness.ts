/**
 * Computes the bound within which all live nodes must agree after the faults, without a manual
 * join.
 *
 *     detect  = (2 n − 1) × probeInterval
 *     settle  = 2 × longest suspicion
 *     heal    = ceil(log2 n) × meeting + pushPullInterval × scale(n)
 *     meeting = ceil((g + 1) / reconnectNodes) × reconnectInterval
 *               + probeInterval + 10 × gossipInterval
 *
 * `detect` is the longest time between two probes of a member by one node (SWIM, 4.3). `settle`
 * covers a suspicion that is already active, and a second suspicion that the first causes.
 *
 * In the worst case, each node is alone when the faults stop, has g dead members on its list, and
 * does not yet know which other nodes have died. Probe intervals are as long as local health can
 * make them. Real runs take far less time, which campaigns print.
 * @see docs/protocols/healing.md
 * @module
 */
import {
  pushPullScale,
  resolveMembershipConfig,
  suspicionTimeout,
} from "../../../hearsay/src/gossip/swim/index.ts";
import type { MembershipOptions } from "../../../hearsay/src/gossip/swim/index.ts";

/**
 * Returns the milliseconds within which `n` live nodes must agree, if `gone` other nodes never
 * answer.
 */
export function agreementBoundMs(n: number, gone: number, options: MembershipOptions): number {
  const config = resolveMembershipConfig(options);
  const { probeIntervalMs, suspicionMult, suspicionMaxTimeoutMult, reconnectNodes } = config;
  const known = n + gone;
  const slowestMs = probeIntervalMs * config.awarenessMaxMultiplier;
  const detectMs = (2 * known - 1) * probeIntervalMs + slowestMs;
  const settleMs = 2 * suspicionMaxTimeoutMult * suspicionTimeout(suspicionMult, known, slowestMs);
  const rounds = Math.ceil((gone + 1) / reconnectNodes);
  const meetingMs = rounds * config.reconnectIntervalMs + slowestMs + 10 * config.gossipIntervalMs;
  const healMs = bits(n) * meetingMs + config.pushPullIntervalMs * pushPullScale(known);
  return detectMs + settleMs + healMs;
}

/** Returns ceil(log2 n). */
function bits(n: number): number {
  return n <= 1 ? 0 : 32 - Math.clz32(n - 1);
}
