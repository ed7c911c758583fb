/**
 * Gives each input of membership to the part that handles it. `membership.ts` has the picture.
 * @module
 */
import { assertNever } from "../kernel/index.ts";
import type {
  Address,
  Instant,
  NodeSignal,
  PeerId,
  ProbeSeq,
  Rng,
  TenantInput,
} from "../kernel/index.ts";
import type { Addressee } from "./addressee.ts";
import type { ClaimSource } from "./claims/transitions.ts";
import type { MembershipCommand } from "./events.ts";
import type { MadeParts } from "./membership-parts.ts";
import { handleTimeouts } from "./part-timers.ts";
import { UNUSED_SEQ } from "./probing/ping-sender.ts";
import type { Dead, MembershipMessage, Suspect } from "./wire.ts";

type ReceivedMessage = MembershipMessage | Addressee;
type InputAfterStart = Exclude<TenantInput<ReceivedMessage, MembershipCommand>, { type: "start" }>;

export function dispatchInput(parts: MadeParts, input: InputAfterStart): void {
  const { now, rng, effects } = parts.call;
  const { tcpPinger, pushPull, exchanges, commands, gossiper } = parts;
  switch (input.type) {
    case "message":
      return handleMessage(parts, input.message, input.from, input.peer, now, rng);
    case "timeout":
      return handleTimeouts(parts, now, rng);
    case "accepted":
    case "opened":
    case "chunk":
    case "writable":
    case "ended":
    case "failed":
      if (!tcpPinger.owns(input.exchange)) return pushPull.handleExchange(input, now, exchanges);
      return tcpPinger.handleExchange(input, effects, parts.pingSender);
    case "spent":
      return commands.handleSpent(input.key);
    case "news":
      return gossiper.handleNews(input.waiting, now);
    case "command":
      return commands.handle(input.command, now, rng);
    case "signal":
      if (input.signal.type === "departed") {
        commands.handleDeparted(input.signal.name, now, input.signal.prune);
      } else if (input.signal.type === "backlog") fetchNews(parts, input.signal, now);
      return;
    case "linkUp":
    case "linkDown":
    case "linkFree":
      return;
    default:
      assertNever(input);
  }
}

function handleMessage(
  parts: MadeParts,
  message: ReceivedMessage,
  from: Address,
  peer: PeerId,
  now: Instant,
  rng: Rng,
): void {
  const { aliveClaims, deathClaims, news } = parts;
  switch (message.type) {
    case "alive":
      return aliveClaims.handleAlive(message, gossipFrom(from), now, rng, news);
    case "ping":
      return parts.responder.handlePing(message, from, peer);
    case "ack":
      return dispatchAck(parts, message.seq, message.payload);
    case "suspect":
      if (isRefuted(parts, message)) return news.resendRefutation(from);
      return deathClaims.handleSuspect(message, gossipFrom(from), now, news);
    case "dead":
      if (isRefuted(parts, message)) return news.resendRefutation(from);
      return deathClaims.handleDead(message, gossipFrom(from), now, news);
    case "indirectPing":
      return parts.responder.handleIndirectPing(message, from);
    case "nack":
      return parts.prober.handleNack(message.seq, from);
    case "addressee":
      return;
    default:
      assertNever(message);
  }
}

/** Finds the part that has sent the ping. */
export function dispatchAck(
  parts: MadeParts,
  seq: ProbeSeq,
  payload: Uint8Array | undefined,
): void {
  const { now, effects } = parts.call;
  const { prober, relay, responder, takeovers, healer, pings, udpWatch, pathTrials } = parts;
  const { pingSender, news, exchanges } = parts;
  if (prober.handleAck(seq, payload, now, pingSender)) return;
  if (relay.handleAck(seq, responder)) return;
  if (takeovers.handleAck(seq, news)) return;
  if (healer.handleAck(seq, now, exchanges)) return;
  if (pings.handleAck(seq, payload, now, pingSender)) return;
  if (udpWatch.handleAck(seq, now, pingSender)) return;
  if (pathTrials.handleAck(seq, now, pingSender)) return;
  if (seq !== UNUSED_SEQ) effects.drop("lateAck");
}

/** Pings a member, because it fills its ack with queued gossip. */
function fetchNews(
  parts: MadeParts,
  { peer, isStale }: Extract<NodeSignal, { type: "backlog" }>,
  now: Instant,
): void {
  const member = parts.table.byPeer(peer);
  if (member === undefined) return;
  if (isStale === true) parts.pushPull.exchangeEarly(member.address, now, parts.exchanges);
  else parts.pingSender.fetchNews(member);
}

/** Whether this is an accusation that this node has already refuted. */
function isRefuted(parts: MadeParts, { node, incarnation }: Suspect | Dead): boolean {
  const { member, isLeaving } = parts.local;
  return node === member.name && incarnation < member.incarnation && !isLeaving;
}

function gossipFrom(address: Address): ClaimSource {
  return { via: "gossip", address };
}
