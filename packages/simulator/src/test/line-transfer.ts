/**
 * Bulk data on a slow line, as all campaigns draw, measure and judge it. The measurement reads only
 * `stats()`, as a user's monitoring does.
 * @see docs/campaigns.md
 * @module
 */
import type { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type { VirtualCluster } from "../programs/index.ts";

/** Bulk data crosses a line at most this many times. */
const MAX_CROSSINGS = 2;
/** Handshakes, probes and the comparisons of idle maps, which a node exchanges without any data. */
const BACKGROUND_BYTES_PER_MS = 1;
/** The guarantee applies to transfers for which the line needs at least this time. */
const NEEDED_MS = 10_000;
const GIVE_UP_MS = 6 * NEEDED_MS;
const POLL_MS = 500;
/** Repeated data can still be queued when the last new data arrives. */
const AFTERMATH_MS = 5000;

export interface SlowLine {
  readonly bitsPerSecond: number;
  /** The latency in each direction during a transfer. */
  readonly latencyMs: number;
}

export interface LineTransfer {
  /** Names the data and the node that has the line. */
  readonly what: string;
  readonly payloadBytes: number;
  /** The number of nodes to which the node may have to send the payload. */
  readonly receivers: number;
  readonly isComplete: boolean;
  readonly ms: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

export interface Traffic {
  readonly totalBytesReceived: number;
  readonly totalBytesSent: number;
}

/** A faster line needs more data, and therefore more CPU time, so it is drawn less often. */
export function drawLine(rng: Sfc32): SlowLine {
  return {
    bitsPerSecond: rng.below(4) === 0 ? 2_000_000 : 256_000,
    latencyMs: rng.below(2) === 0 ? 50 : 300,
  };
}

/** Splits what the line carries in 10 s into values that fit a map. */
export function bulkFor({ bitsPerSecond }: SlowLine): { count: number; bytes: number } {
  const count = 80;
  return { count, bytes: (bitsPerSecond * NEEDED_MS) / 8000 / count };
}

/** Counts a node's bytes from now until the transfer that `start` begins is complete. */
export async function measureTransfer(
  cluster: VirtualCluster,
  node: { stats(): Traffic },
  transfer: Pick<LineTransfer, "what" | "payloadBytes" | "receivers">,
  start: () => Promise<() => boolean> | (() => boolean),
): Promise<LineTransfer> {
  const [fromMs, before] = [cluster.now(), node.stats()];
  const isDone = await start();
  for (let ms = 0; ms < GIVE_UP_MS && !isDone(); ms += POLL_MS) await cluster.sleep(POLL_MS);
  const isComplete = isDone();
  await cluster.sleep(AFTERMATH_MS);
  const after = node.stats();
  return {
    ...transfer,
    isComplete,
    ms: cluster.now() - fromMs,
    receivedBytes: after.totalBytesReceived - before.totalBytesReceived,
    sentBytes: after.totalBytesSent - before.totalBytesSent,
  };
}

/** Yields a description of each bound that a transfer has exceeded. */
export function* checkTransfer(transfer: LineTransfer): Iterable<string> {
  const { what, payloadBytes, receivers, ms, receivedBytes, sentBytes } = transfer;
  const maxBytes = (copies: number): number =>
    MAX_CROSSINGS * copies * payloadBytes + BACKGROUND_BYTES_PER_MS * ms;
  if (receivedBytes > maxBytes(1))
    yield `${what}: received ${receivedBytes} bytes for a payload of ${payloadBytes}`;
  if (sentBytes > maxBytes(receivers))
    yield `${what}: sent ${sentBytes} bytes for ${receivers} × ${payloadBytes}`;
  if (!transfer.isComplete) yield `${what}: incomplete after ${GIVE_UP_MS} ms`;
}
