/**
 * The graceful part of closing a gossip node or one of its topics: the hand-overs of maps and
 * messages, and the leave.
 *
 * Invariant: each hand-over ends only when a peer has confirmed it, or when no other node can be
 * running. The wait is bounded, and reports the hand-overs that no peer has confirmed.
 * @module
 */
import { earlier, HearsayError, later, RESPONSE_MS, within } from "../../../core/kernel/index.ts";
import type { AbortSignalLike, Instant } from "../../../core/kernel/index.ts";
import { afterInput } from "../../../runtime/host/clock.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";
import { Extension, stillTransferringError } from "../../../runtime/subsystem/extension.ts";
import { MAPS_SHARE } from "../../map-relay/index.ts";
import type { GossipMaps } from "./gossip-maps.ts";
import type { CheckedGossipOptions } from "./gossip-options.ts";
import type { GossipPublications } from "./gossip-publications.ts";
import type { GossipSeeds } from "./gossip-seeds.ts";
import type { RunningGossip } from "./running-gossip.ts";

export interface Closing {
  readonly node:
    | (RunningGossip & { readonly publications: GossipPublications; readonly seeds: GossipSeeds })
    | undefined;
  readonly options: CheckedGossipOptions;
  readonly clock: Clock;
  /** Aborts when the node stops. */
  readonly signal: AbortSignalLike;
  warn(error: HearsayError): void;
}

interface ClosingGossip extends Closing {
  readonly maps: GossipMaps;
  endTopics(): Promise<void>;
}

const OF_MAPS = "this node's maps or their latest writes";
const OF_MESSAGES = "the messages that this node has published or taken over";
/**
 * Links send only what their peers' acknowledgements allow, so this many bytes in a second show a
 * transfer in progress. Heartbeats and dials take far fewer.
 */
const PROGRESS_BYTES = 4 << 10;

export async function closeGossip(closing: ClosingGossip): Promise<void> {
  const { node, options, warn } = closing;
  const { closeTimeoutMs, hasDefaultTimeout } = options;
  const startedAt = closing.clock.now();
  node?.seeds.command({ type: "close" });
  const pending = new Set([OF_MAPS, OF_MESSAGES]);
  const maps = closing.maps
    .handOver(closeTimeoutMs, hasDefaultTimeout)
    .then(() => pending.delete(OF_MAPS));
  // Maps are handed over before messages. Otherwise, each of two closing nodes could refuse what
  // its peer still has to hand over.
  const messages = Promise.all([
    closing.endTopics(),
    until(closing, maps, later(startedAt, MAPS_SHARE * closeTimeoutMs)),
  ])
    .then(() => node?.publications.handOver())
    .then(() => pending.delete(OF_MESSAGES));
  // Second copies of maps are not reported, because they lose nothing without a crash.
  const unconfirmed = (): string[] =>
    [...pending].filter((item) => item !== OF_MAPS || node?.maps?.closing?.isConfirmed !== true);
  const { endsAt, isDone } = await whileMoving(closing, Promise.all([maps, messages]), () => {
    if (unconfirmed().length > 0) warn(stillTransferringError(unconfirmed()));
  });
  if (!isDone && unconfirmed().length > 0) {
    const message = `close() timed out after ${Math.round(endsAt - startedAt)} ms: no peer has confirmed ${unconfirmed().join(", or ")}, so that data may be lost. Check the seeds, or raise closeTimeoutMs`;
    warn(new HearsayError("ERR_TIMEOUT", message));
  }
  if (node === undefined) return;
  const deadline = { clock: afterInput(closing.clock), at: endsAt, onTimeout: noop };
  const left = within(node.seeds.leave(), { deadline });
  await Promise.all([left.catch(noop), node.seeds.list.withdraw()]);
}

/** Waits until a peer has the messages of a topic that was closed. Never rejects. */
export async function flushTopic(closing: Closing, name: string): Promise<void> {
  const { node, clock, warn } = closing;
  if (node === undefined) return;
  const startedAt = clock.now();
  const wait = new AbortController();
  const flushed = node.publications.flush(wait.signal);
  node.seeds.command({ type: "review" });
  const { endsAt, isDone } = await whileMoving(closing, flushed, noop);
  if (isDone) return;
  wait.abort();
  const message = `close() of topic ${JSON.stringify(name)} timed out after ${Math.round(endsAt - startedAt)} ms: no peer has confirmed its latest messages. They are sent when a peer returns, and are lost if this node exits first. Check the seeds, or raise closeTimeoutMs`;
  warn(new HearsayError("ERR_TIMEOUT", message));
}

/** Waits for a hand-over for `closeTimeoutMs`, and by default for longer while data is moving. */
async function whileMoving(
  closing: Closing,
  handOver: Promise<unknown>,
  onExtended: () => void,
): Promise<{ endsAt: Instant; isDone: boolean }> {
  const { clock, options } = closing;
  const progress = watchProgress(closing);
  const extension = new Extension(
    (pauseMs) => options.hasDefaultTimeout && progress() <= pauseMs + RESPONSE_MS,
    onExtended,
  );
  let endsAt = later(clock.now(), options.closeTimeoutMs);
  while (!(await until(closing, handOver, earlier(endsAt, later(clock.now(), RESPONSE_MS))))) {
    progress();
    if (clock.now() < endsAt) continue;
    const ms = extension.next();
    if (ms === 0) return { endsAt, isDone: false };
    endsAt = later(clock.now(), ms);
  }
  return { endsAt, isDone: true };
}

/** Returns whether the promise has settled, or the node has stopped, by the given time. */
function until(
  { clock, signal }: Closing,
  promise: Promise<unknown>,
  at: Instant,
): Promise<boolean> {
  return within(
    promise.then(() => true),
    { deadline: { clock: afterInput(clock), at, onTimeout: () => false }, signal },
  ).catch(() => true);
}

/** Returns a function that samples the traffic, and returns the time since a transfer progressed. */
function watchProgress({ node, clock }: Closing): () => number {
  const sentBytes = (): number => node?.machine.stats().totalBytesSent ?? 0;
  let [bytes, at] = [sentBytes(), -Infinity];
  return () => {
    if (sentBytes() - bytes >= PROGRESS_BYTES) at = clock.now();
    bytes = sentBytes();
    return clock.now() - Math.max(at, node?.maps?.closing?.progressAt ?? at);
  };
}
