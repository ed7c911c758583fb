/**
 * Gives each message of a peer to the part that handles it.
 * @module
 */
import { assertNever, NO_PEER } from "../kernel/index.ts";
import type { ExchangeInput, TenantInput } from "../kernel/index.ts";
import type { Changes } from "./changes.ts";
import type { HandOvers } from "./hand-overs.ts";
import type { HostedStores } from "./hosted-stores.ts";
import type { ListedReplicas } from "./listed-replicas.ts";
import { guarded } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import { answerUnposted, unpostedAnswer } from "./peers-of-9fb040c.ts";
import type { Searches } from "./searches.ts";
import type { ThrottledSender } from "./throttled-sender.ts";
import type { Summaries } from "./summaries.ts";
import type { HandOverAnswers } from "./hand-over-answers.ts";
import type { Comparisons } from "./comparisons.ts";
import type { AntiEntropyMessage } from "./messages.ts";

type MessageInput = Extract<TenantInput<AntiEntropyMessage>, { readonly type: "message" }>;

interface DispatchParts {
  readonly stores: HostedStores;
  readonly replicas: ListedReplicas;
  readonly throttled: ThrottledSender;
  readonly changes: Changes;
  readonly searches: Searches;
  readonly summaries: Summaries;
  readonly comparisons: Comparisons;
  readonly handOvers: HandOvers;
  readonly handOverAnswers: HandOverAnswers;
}

export class MessageDispatch {
  readonly #parts: DispatchParts;

  constructor(parts: DispatchParts) {
    this.#parts = parts;
  }

  onMessage({ message, peer, carrier, isPosted }: MessageInput, context: InputContext): void {
    const { changes, summaries, searches, comparisons, replicas, throttled } = this.#parts;
    const { effects } = context;
    changes.heard(peer);
    switch (message.type) {
      case "change":
        summaries.onChange(message);
        return changes.onChange(message, peer, context);
      case "changeWave":
        return changes.onWave(message, peer, context);
      case "changeEcho":
        return changes.onEcho(message, peer, context);
      case "summary":
        return guarded(context, () => summaries.onSummary(message, peer, context));
      case "seek":
        return searches.onSeek(message, peer, isPosted === true, context);
      case "sought":
        return searches.onSought(message, peer, isPosted === true, context);
      case "handOver":
        return this.#parts.handOverAnswers.onHandOver(message, peer, context);
      case "handOverAnswer":
        return this.#parts.handOvers.onAnswer(message, peer, context);
      case "handOverHint":
        return this.#parts.handOvers.onHint(message);
      case "talk":
        comparisons.sendParts(
          comparisons.answers(message, context),
          peer,
          isPosted === true,
          context,
        );
        if (replicas.lists(peer)) return;
        for (const { store, step } of message.parts) {
          if (step <= 1) changes.onUnlistedReplica(store, peer, context);
        }
        return;
      case "news":
        return changes.onNews(message, peer, context);
      case "offer": {
        const answer = changes.onOffer(message, peer, context);
        if (isPosted) return effects.post(peer, answer);
        return answerUnposted(answer, peer, carrier, throttled, context);
      }
      case "confirmed":
      case "declined":
        return changes.onAnswer(message, peer, isPosted ? "session" : carrier, context);
      default:
        assertNever(message);
    }
  }

  /** A message from a stream is answered there. Only nodes of 9fb040c and c5a98ea send changes on streams. */
  onStreamed(message: AntiEntropyMessage, context: InputContext): AntiEntropyMessage | undefined {
    const { changes, comparisons } = this.#parts;
    switch (message.type) {
      case "talk": {
        const parts = comparisons.answers(message, context);
        return parts.length === 0 ? undefined : { type: "talk", parts };
      }
      case "news":
        changes.onNews(message, NO_PEER, context);
        return undefined;
      case "offer":
        return unpostedAnswer(changes.onOffer(message, NO_PEER, context));
      default:
        context.effects.drop("unasked");
        return undefined;
    }
  }

  /** On a busy node, a large message takes long to arrive: its store learns that the sender lives. */
  onStream(input: ExchangeInput, context: InputContext): void {
    const { throttled, stores } = this.#parts;
    const before = throttled.comparisonOn(input.exchange);
    throttled.handle(input, context.effects, (message) => this.onStreamed(message, context));
    const after = throttled.comparisonOn(input.exchange);
    const name = (after ?? before)?.store;
    if (name === undefined) return;
    const hasCome = input.type === "chunk" && after?.continues === true;
    stores.get(name)?.store.streamed?.(throttled.hasStream(name), hasCome, context.now);
  }
}
