/**
 * Begins and answers the comparisons of single stores.
 * @module
 */
import type { PeerId, Peers } from "../kernel/index.ts";
import type { AntiEntropyConfig } from "./config.ts";
import type { HostedStores, StoreRow } from "./hosted-stores.ts";
import { guarded } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import type { Searches } from "./searches.ts";
import { COMPARISON_FLOW } from "./throttled-sender.ts";
import type { ThrottledSender } from "./throttled-sender.ts";
import type { StoreTurn } from "./store.ts";
import { bytesOf, ENVELOPE_BYTES } from "./wire.ts";
import type { Talk, TalkPart } from "./messages.ts";

export interface ComparisonsParts {
  readonly config: AntiEntropyConfig;
  readonly peers: Peers;
  readonly stores: HostedStores;
  readonly throttled: ThrottledSender;
  readonly searches: Searches;
  turn(store: string, context: InputContext, packetBytes?: number): StoreTurn;
  /** A peer mentions a store that is not open here. */
  unknown(store: string, context: InputContext): void;
  /** A store has read a message of a comparison. */
  answered(store: string, context: InputContext): void;
}

export class Comparisons {
  readonly #parts: ComparisonsParts;

  constructor(parts: ComparisonsParts) {
    this.#parts = parts;
  }

  /** With `isPosted`, the whole comparison uses the session. */
  begin(rows: readonly StoreRow[], peer: PeerId, context: InputContext, isPosted = false): void {
    const { config, peers, throttled, searches } = this.#parts;
    const parts: TalkPart[] = [];
    for (const { spec, comparison } of rows) {
      const isStreamed = !isPosted && throttled.isComparing(spec.store, peer);
      if (isStreamed || searches.isTooEarly(spec.store)) continue;
      const room = config.packetBytes - ENVELOPE_BYTES - 3 * spec.store.length;
      const turn = this.#parts.turn(spec.store, context, room);
      const words =
        comparison.beginWith === undefined
          ? comparison.begin(turn)
          : comparison.beginWith(peers.channelsOf(peer), turn);
      if (words !== undefined) parts.push({ store: spec.store, step: 0, words });
    }
    this.sendParts(parts, peer, isPosted, context);
  }

  sendParts(
    parts: readonly TalkPart[],
    peer: PeerId,
    isPosted: boolean,
    { effects }: InputContext,
  ): void {
    const { throttled } = this.#parts;
    if (!isPosted) return throttled.sendParts(parts, peer, effects);
    for (const part of parts)
      throttled.post({ type: "talk", parts: [part] }, peer, effects, COMPARISON_FLOW);
  }

  answers({ parts }: Talk, context: InputContext): TalkPart[] {
    const { config, stores, throttled, searches, unknown, answered } = this.#parts;
    const answers: TalkPart[] = [];
    for (const { store, step, words } of parts) {
      const row = stores.get(store);
      if (row === undefined) unknown(store, context);
      else if (step + 1 >= config.maxSteps) context.effects.drop("talkTooLong");
      else if (!searches.isTooEarly(store) && throttled.mayAnswer(context.effects)) {
        const turn = this.#parts.turn(store, context);
        const answer = guarded(context, () => row.comparison.answer(bytesOf(words), turn));
        if (answer !== undefined) answers.push({ store, step: step + 1, words: answer });
        searches.review(store, context);
        answered(store, context);
      }
    }
    return answers;
  }
}
