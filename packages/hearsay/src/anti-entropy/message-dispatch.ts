/**
 * Gives each message of a peer to the part that handles it.
 * @module
 */
import { assertNever, NO_PEER } from "../kernel/index.ts";
import type { ExchangeInput, TenantInput } from "../kernel/index.ts";
import type { Changes } from "./changes.ts";
import type { HostedStores } from "./hosted-stores.ts";
import type { ListedHolders } from "./listed-holders.ts";
import { guarded } from "./moment.ts";
import type { Moment } from "./moment.ts";
import { answerUnposted, unpostedAnswer } from "./peers-of-9fb040c.ts";
import type { Searches } from "./searches.ts";
import type { Speaker } from "./speaker.ts";
import type { Summaries } from "./summaries.ts";
import type { Talks } from "./talks.ts";
import type { AntiEntropyMessage } from "./wire.ts";

type MessageInput = Extract<TenantInput<AntiEntropyMessage>, { readonly type: "message" }>;

interface DispatchParts {
  readonly stores: HostedStores;
  readonly holders: ListedHolders;
  readonly speaker: Speaker;
  readonly changes: Changes;
  readonly searches: Searches;
  readonly summaries: Summaries;
  readonly talks: Talks;
}

export class MessageDispatch {
  readonly #parts: DispatchParts;

  constructor(parts: DispatchParts) {
    this.#parts = parts;
  }

  onMessage({ message, peer, carrier, isPosted }: MessageInput, moment: Moment): void {
    const { changes, summaries, searches, talks, holders, speaker } = this.#parts;
    const { effects } = moment;
    changes.heard(peer);
    switch (message.type) {
      case "change":
        return changes.onChange(message, peer, moment);
      case "changeWave":
        return changes.onWave(message, peer, moment);
      case "changeEcho":
        return changes.onEcho(message, peer, moment);
      case "summary":
        return guarded(moment, () => summaries.onSummary(message, peer, moment));
      case "seek":
        return searches.onSeek(message, peer, isPosted === true, moment);
      case "sought":
        return searches.onSought(message, peer, isPosted === true, moment);
      case "talk":
        talks.say(talks.answers(message, moment), peer, isPosted === true, moment);
        if (holders.lists(peer)) return;
        for (const { store, step } of message.parts) {
          if (step <= 1) changes.onUnlistedHolder(store, peer, moment);
        }
        return;
      case "news":
        return changes.onNews(message, peer, moment);
      case "offer": {
        const answer = changes.onOffer(message, peer, moment);
        if (isPosted) return effects.post(peer, answer);
        return answerUnposted(answer, peer, carrier, speaker, moment);
      }
      case "confirmed":
      case "declined":
        return changes.onAnswer(message, peer, isPosted ? "session" : carrier, moment);
      default:
        assertNever(message);
    }
  }

  /** A message from a stream is answered there. Only nodes of 9fb040c and c5a98ea send changes on streams. */
  onStreamed(message: AntiEntropyMessage, moment: Moment): AntiEntropyMessage | undefined {
    const { changes, talks } = this.#parts;
    switch (message.type) {
      case "talk": {
        const parts = talks.answers(message, moment);
        return parts.length === 0 ? undefined : { type: "talk", parts };
      }
      case "news":
        changes.onNews(message, NO_PEER, moment);
        return undefined;
      case "offer":
        return unpostedAnswer(changes.onOffer(message, NO_PEER, moment));
      default:
        moment.effects.drop("unasked");
        return undefined;
    }
  }

  /** On a busy node, a large message takes long to arrive: its store learns that the sender lives. */
  onStream(input: ExchangeInput, moment: Moment): void {
    const { speaker, stores } = this.#parts;
    const before = speaker.talk(input.exchange);
    speaker.handle(input, moment.effects, (message) => this.onStreamed(message, moment));
    const talk = speaker.talk(input.exchange);
    const name = (talk ?? before)?.store;
    if (name === undefined) return;
    const hasCome = input.type === "chunk" && talk?.continues === true;
    stores.get(name)?.store.streamed?.(speaker.hasTalk(name), hasCome, moment.now);
  }
}
