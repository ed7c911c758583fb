/**
 * Which limits of its nodes a history has exceeded.
 * @module
 */
import type { GossipHistory } from "./history.ts";

/** What a message costs in the log, apart from its payload. */
const OVERHEAD_BYTES = 200;
/** One cycle of rumors. */
const BURST_MS = 200;

/** The limits beyond which a node may lose messages, with their documented defaults. */
export function exceededLogLimits({ plan, accepted }: GossipHistory): Record<LogLimit, boolean> {
  const { repair, plumtree, rumor } = plan.options;
  const bytes = accepted.reduce((sum, message) => sum + message.bytes + OVERHEAD_BYTES, 0);
  const origins = new Set(accepted.map(({ publisher }) => publisher)).size;
  const maxOrigins = [repair, plumtree, rumor].map((group) => group?.maxOrigins ?? 4096);
  return {
    maxCount: accepted.length > (repair?.maxCount ?? (plan.api === "createNode" ? 16_384 : 4096)),
    maxBytes: bytes > (repair?.maxBytes ?? 16 * 2 ** 20),
    maxOrigins: origins > Math.min(...maxOrigins),
  };
}

type LogLimit = "maxCount" | "maxBytes" | "maxOrigins";

export function isWithinLimits(history: GossipHistory): boolean {
  return !Object.values(exceededLogLimits(history)).includes(true);
}

/** Also the tiny limits that excuse nothing. For a queue, a larger burst counts as exceeding it. */
export function exceededLimits(history: GossipHistory): Record<string, boolean> {
  const { plumtree, rumor, hyparview, sampling } = history.plan.options;
  const log = exceededLogLimits(history);
  const times = history.accepted.map(({ call }) => call.settledMs).toSorted((a, b) => a - b);
  const hasBurst = (size = Infinity): boolean =>
    times.some((ms, i) => (times[i + size] ?? Infinity) - ms < BURST_MS);
  const running = (ms: number): number =>
    history.runs.filter(({ startMs, exitMs }) => startMs <= ms && ms < exitMs).length;
  const peers = Math.max(...history.runs.map(({ startMs }) => running(startMs))) - 1;
  return {
    ...log,
    "plumtree.maxOrigins": log.maxOrigins && plumtree?.maxOrigins !== undefined,
    "rumor.maxOrigins": log.maxOrigins && rumor?.maxOrigins !== undefined,
    maxMissing: hasBurst(plumtree?.maxMissing),
    maxHot: hasBurst(rumor?.maxHot),
    passiveSize: peers > (hyparview?.activeSize ?? Infinity) + (hyparview?.passiveSize ?? 0),
    viewSize: peers > (sampling?.viewSize ?? Infinity),
  };
}
