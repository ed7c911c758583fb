/**
 * Begins and answers the comparisons of single stores.
 * @module
 */
import type { PeerId, Peers } from "../kernel/index.ts";
import type { AntiEntropyConfig } from "./config.ts";
import type { HostedStores, StoreRow } from "./hosted-stores.ts";
import { guarded } from "./moment.ts";
import type { Moment } from "./moment.ts";
import type { Searches } from "./searches.ts";
import type { Speaker } from "./speaker.ts";
import type { StoreTurn } from "./store.ts";
import { bytesOf, ENVELOPE_BYTES } from "./wire.ts";
import type { Talk, TalkPart } from "./wire.ts";

export interface TalksParts {
  readonly config: AntiEntropyConfig;
  readonly peers: Peers;
  readonly stores: HostedStores;
  readonly speaker: Speaker;
  readonly searches: Searches;
  turn(store: string, moment: Moment, packetBytes?: number): StoreTurn;
  /** A peer mentions a store that is not open here. */
  unknown(store: string, moment: Moment): void;
}

/** In a session, large words must not hold up changes. */
const TALK_FLOW = 2;

export class Talks {
  readonly #parts: TalksParts;

  constructor(parts: TalksParts) {
    this.#parts = parts;
  }

  /** With `isPosted`, the whole comparison uses the session. */
  begin(rows: readonly StoreRow[], peer: PeerId, moment: Moment, isPosted = false): void {
    const { config, peers, speaker, searches } = this.#parts;
    const parts: TalkPart[] = [];
    for (const { spec, comparison } of rows) {
      if (speaker.isTalking(spec.store, peer) || searches.isTooEarly(spec.store)) continue;
      const room = config.packetBytes - ENVELOPE_BYTES - 3 * spec.store.length;
      const turn = this.#parts.turn(spec.store, moment, room);
      const words =
        comparison.beginWith === undefined
          ? comparison.begin(turn)
          : comparison.beginWith(peers.channelsOf(peer), turn);
      if (words !== undefined) parts.push({ store: spec.store, step: 0, words });
    }
    this.say(parts, peer, isPosted, moment);
  }

  say(parts: readonly TalkPart[], peer: PeerId, isPosted: boolean, { effects }: Moment): void {
    const { speaker } = this.#parts;
    if (!isPosted) return speaker.say(parts, peer, effects);
    for (const part of parts)
      speaker.post({ type: "talk", parts: [part] }, peer, effects, TALK_FLOW);
  }

  answers({ parts }: Talk, moment: Moment): TalkPart[] {
    const { config, stores, speaker, searches, unknown } = this.#parts;
    const answers: TalkPart[] = [];
    for (const { store, step, words } of parts) {
      const row = stores.get(store);
      if (row === undefined) unknown(store, moment);
      else if (step + 1 >= config.maxSteps) moment.effects.drop("talkTooLong");
      else if (!searches.isTooEarly(store) && speaker.mayAnswer(moment.effects)) {
        const turn = this.#parts.turn(store, moment);
        const answer = guarded(moment, () => row.comparison.answer(bytesOf(words), turn));
        if (answer !== undefined) answers.push({ store, step: step + 1, words: answer });
        searches.review(store, moment);
      }
    }
    return answers;
  }
}
