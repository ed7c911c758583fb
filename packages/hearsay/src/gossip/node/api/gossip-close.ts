/**
 * The graceful part of a gossip node's shutdown: the hand-overs of maps and messages, and the leave.
 *
 * Invariant: each hand-over ends only when a peer has confirmed it, or when no other node can be
 * running. The shutdown reports the hand-overs that have not ended.
 * @module
 */
import { HearsayError, later, RESPONSE_MS, within } from "../../../core/kernel/index.ts";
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

interface ClosingGossip {
  readonly node:
    | (RunningGossip & { readonly publications: GossipPublications; readonly seeds: GossipSeeds })
    | undefined;
  readonly options: CheckedGossipOptions;
  readonly clock: Clock;
  /** Aborts when the node stops. */
  readonly signal: AbortSignalLike;
  readonly maps: GossipMaps;
  endTopics(): Promise<void>;
  warn(error: HearsayError): void;
}

const OF_MAPS = "this node's maps or their latest writes";
const OF_MESSAGES = "the messages that this node has published or taken over";
/**
 * Links send only what their peers' acknowledgements allow, so this many bytes in a second show a
 * transfer in progress. Heartbeats and dials take far fewer.
 */
const PROGRESS_BYTES = 4 << 10;

export async function closeGossip(closing: ClosingGossip): Promise<void> {
  const { node, options, signal, warn } = closing;
  const { closeTimeoutMs, hasDefaultTimeout } = options;
  const clock = afterInput(closing.clock);
  const until = (promise: Promise<unknown>, at: Instant): Promise<boolean> =>
    within(
      promise.then(() => true),
      { deadline: { clock, at, onTimeout: () => false }, signal },
      // The wait rejects only if the node has stopped.
    ).catch(() => true);
  const startedAt = closing.clock.now();
  node?.seeds.command({ type: "close" });
  const unconfirmed = new Set([OF_MAPS, OF_MESSAGES]);
  const maps = closing.maps.handOver(closeTimeoutMs).then(() => unconfirmed.delete(OF_MAPS));
  // Maps are handed over before messages. Otherwise, each of two closing nodes could refuse what
  // its peer still has to hand over.
  const messages = Promise.all([
    closing.endTopics(),
    until(maps, later(startedAt, MAPS_SHARE * closeTimeoutMs)),
  ])
    .then(() => node?.publications.handOver())
    .then(() => unconfirmed.delete(OF_MESSAGES));
  const all = Promise.all([maps, messages]);
  const progress = watchProgress(closing);
  const extension = new Extension(
    (pauseMs) => hasDefaultTimeout && progress() <= pauseMs + RESPONSE_MS,
    () => warn(stillTransferringError([...unconfirmed])),
  );
  let endsAt = later(startedAt, closeTimeoutMs);
  while (!(await until(all, Math.min(endsAt, closing.clock.now() + RESPONSE_MS) as Instant))) {
    progress();
    if (closing.clock.now() < endsAt) continue;
    const ms = extension.next();
    if (ms > 0) endsAt = later(closing.clock.now(), ms);
    else {
      const message = `close() timed out after ${Math.round(endsAt - startedAt)} ms: no peer has confirmed ${[...unconfirmed].join(", or ")}, so that data may be lost. Check the seeds, or raise closeTimeoutMs`;
      warn(new HearsayError("ERR_TIMEOUT", message));
      break;
    }
  }
  if (node === undefined) return;
  const left = within(node.seeds.leave(), { deadline: { clock, at: endsAt, onTimeout: noop } });
  await Promise.all([left.catch(noop), node.seeds.list.withdraw()]);
}

/** Returns a function that samples the traffic, and returns the time since a transfer progressed. */
function watchProgress({ node, clock }: ClosingGossip): () => number {
  const sentBytes = (): number => node?.machine.stats().totalBytesSent ?? 0;
  let [bytes, at] = [sentBytes(), -Infinity];
  return () => {
    if (sentBytes() - bytes >= PROGRESS_BYTES) at = clock.now();
    bytes = sentBytes();
    return clock.now() - at;
  };
}
