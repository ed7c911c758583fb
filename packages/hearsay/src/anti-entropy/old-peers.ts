/**
 * What changes need for peers of earlier versions. Both versions read posted messages on a link, up to `maxFrameBytes`.
 *
 *     9fb040c    confirms offers, but never declines one: it is silent. It sends large changes on a link or on a stream.
 *     c5a98ea    reads news, but no offers. Its context in a comparison shows which writes it has.
 *
 * Both end a link on which they get a message of an unknown kind.
 * @module
 */
import type { Carrier, PeerId, Peers, Rng } from "../kernel/index.ts";
import type { Moment } from "./moment.ts";
import type { Speaker } from "./speaker.ts";
import { ROW_RANGES } from "./wire.ts";
import type { Confirmed, Declined, News, Offer } from "./wire.ts";

/** Peers of c5a98ea that are asked for their context at a time. */
const COMPARED = 3;

/** A change as this peer reads it. */
export function readableBy(peer: PeerId, peers: Peers, change: News | Offer): News | Offer {
  if (change.type === "news" || peers.understands(peer, ROW_RANGES)) return change;
  const { store, hops, delta } = change;
  return { type: "news", store, hops, delta };
}

/** Some of these peers that confirm only in a comparison. */
export function confirmingByContext(waiting: readonly PeerId[], peers: Peers, rng: Rng): PeerId[] {
  const old = waiting.filter((peer) => !peers.understands(peer, ROW_RANGES));
  while (old.length > COMPARED) old.splice(rng.below(old.length), 1);
  return old;
}

/** The answer to an offer that came outside a session. Its sender may not read `declined`. */
export function unpostedAnswer(answer: Confirmed | Declined): Confirmed | undefined {
  return answer.type === "confirmed" ? answer : undefined;
}

/** Answers such an offer on the way that it came. Today's nodes also send offers in datagrams. */
export function answerUnposted(
  answer: Confirmed | Declined,
  peer: PeerId,
  carrier: Carrier,
  speaker: Speaker,
  { effects }: Moment,
): void {
  const confirmed = unpostedAnswer(answer);
  if (confirmed === undefined) return;
  if (carrier === "link") effects.sendLinked(peer, confirmed);
  else speaker.send(confirmed, peer, effects);
}
