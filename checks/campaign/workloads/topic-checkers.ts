/**
 * The guarantees of topics, for both kinds of node.
 * @see docs/guarantees.md#topics
 * @module
 */
import type { Conditions } from "../conditions/conditions.ts";
import { hasHandedOver, REPAIR_MS, SPREAD_MS } from "../conditions/copies.ts";
import { describeCall, hasSucceeded, ms } from "../run/history.ts";
import type { Call, History, Instance } from "../run/history.ts";
import type { Checker, Workload } from "../run/workload.ts";

/** A node knows the age of a message only approximately. */
const AGE_SLACK_MS = 15_000;

export interface Message {
  /** The index in `messages`, which the payload contains. */
  readonly id: number;
  readonly name: string;
  readonly bytes: number;
  readonly call: Call;
}

export interface Subscription {
  readonly name: string;
  readonly by: Instance;
  readonly wantsHistory: boolean;
  readonly ready: Call;
  closedMs: number;
  readonly receipts: { atMs: number; id: number; origin: string; bytes: number }[];
  /** The calls of `onMissed`. */
  readonly losses: { atMs: number; origin: string; count: number; uncertain: boolean }[];
}

export interface TopicRecord {
  readonly history: History;
  readonly given: () => Conditions;
  readonly messages: Message[];
  readonly subscriptions: Subscription[];
}

export function topicCheckers({
  history,
  given,
  messages,
  subscriptions,
}: TopicRecord): Record<string, Checker> {
  const { kind, maxCount, maxOrigins } = history.service;
  const isGossip = kind === "gossip";
  const has = ({ receipts }: Subscription, { id }: Message): boolean =>
    receipts.some((it) => it.id === id);
  const endOf = ({ by, closedMs }: Subscription): number =>
    Math.min(closedMs, by.endMs, history.endMs);
  const sentTo = ({ name }: Subscription): Message[] =>
    messages.filter((it) => it.name === name && hasSucceeded(it.call));
  const hasManyOrigins = (): boolean =>
    maxOrigins > 0 && new Set(messages.map(({ call }) => call.by)).size > maxOrigins;
  const isWithinLimits = (): boolean =>
    !hasManyOrigins() && (maxCount === 0 || messages.length <= maxCount);

  /** When a message has had the time to reach every subscriber. */
  function dueMs({ call }: Message): number {
    const sentMs = Math.max(call.settledMs, Math.min(call.by.readyMs, call.by.exitMs));
    return !isGossip && given().isSteady(sentMs - SPREAD_MS, sentMs + SPREAD_MS)
      ? sentMs + SPREAD_MS
      : given().calmFrom(sentMs, REPAIR_MS);
  }

  /** Whether the publisher or a recipient kept a message until some time, or the publisher flushed it. */
  function isKept(message: Message, atMs: number): boolean {
    const { by, calledMs } = message.call;
    if (by.runs(calledMs, atMs)) return true;
    if (
      subscriptions.some((it) => it.name === message.name && endOf(it) >= atMs && has(it, message))
    )
      return true;
    return hasHandedOver(given(), by) && given().isCalm(calledMs, atMs);
  }

  /** Whether a message may have waited in a connection, and no node could be asked for its age. */
  function mayLackAge(sentMs: number, atMs: number): boolean {
    if (given().isConnected(sentMs, atMs)) return false;
    const isLost = (it: Instance): boolean =>
      it.startMs <= atMs && sentMs <= it.exitMs && (it.endMs <= atMs || it.release === "previous");
    return (
      history.instances.some(isLost) ||
      given()
        .faultsAround(atMs)
        .some((it) => it.kind !== "crash" && atMs < it.toMs)
    );
  }

  /** Yields a violation for each origin of which a subscriber lacks more than it was told. */
  function* unreported(
    subscription: Subscription,
    owed: readonly Message[],
    what: string,
  ): ReturnType<Checker> {
    const { by, name, losses } = subscription;
    yield owed.length;
    const sinceMs = losses.findLast(({ uncertain }) => uncertain)?.atMs ?? 0;
    const missing = owed.filter((it) => !has(subscription, it) && it.call.calledMs >= sinceMs);
    for (const [origin, own] of Map.groupBy(missing, ({ call }) => call.by.name)) {
      const count = reportedCount(subscription, origin);
      // In a gap that spans its start, a gossip node cannot tell how many messages preceded the start.
      if (
        count >= (isGossip && own.some(({ call }) => call.by.startMs < by.startMs) ? 1 : own.length)
      )
        continue;
      const { call } = own[0] as Message;
      const text = `${by} lacks ${own.length} ${what} of ${name} at ${ms(endOf(subscription))}, such as ${describeCall(call)}, and was told of ${count}`;
      yield { text, atMs: endOf(subscription), sinceMs: call.calledMs, by, call };
    }
  }

  return {
    *"messages once"() {
      for (const { by, name, receipts } of subscriptions) {
        yield receipts.length;
        const seen = new Set<number>();
        for (const { id, atMs } of receipts) {
          if (seen.has(id))
            yield { text: `${by} received #${id} of ${name} again at ${ms(atMs)}`, atMs, by };
          seen.add(id);
        }
      }
    },

    *"messages unaltered"() {
      for (const { by, name, receipts } of subscriptions) {
        yield receipts.length;
        for (const { id, origin, bytes, atMs } of receipts) {
          const sent = messages[id];
          const isRefused =
            sent?.call.error !== undefined && sent.call.settledMs < sent.call.by.endMs;
          if (
            sent?.name === name &&
            sent.call.by.name === origin &&
            sent.bytes === bytes &&
            !isRefused
          )
            continue;
          yield {
            text: `${by} received #${id} of ${origin}, which was not published in that form`,
            atMs,
            by,
          };
        }
      }
    },

    *"messages in order"() {
      for (const { by, receipts } of isGossip ? [] : subscriptions) {
        yield receipts.length;
        const latest = new Map<Instance | undefined, number>();
        for (const { id, atMs } of receipts) {
          const publisher = messages[id]?.call.by;
          if (id < (latest.get(publisher) ?? 0))
            yield { text: `${by} received #${id} after #${latest.get(publisher)}`, atMs, by };
          latest.set(publisher, id);
        }
      }
    },

    /** From `ready()` on, a subscriber receives each message or is told of its loss. */
    *"messages or a report"() {
      for (const subscription of subscriptions.filter(({ ready }) => hasSucceeded(ready))) {
        const { ready, by, wantsHistory } = subscription;
        const atMs = endOf(subscription);
        const isOwed = (message: Message): boolean => {
          const { by: publisher, calledMs } = message.call;
          if (calledMs <= ready.settledMs || dueMs(message) > atMs || !isKept(message, atMs))
            return false;
          if (isGossip) return wantsHistory || given().isConnected(ready.calledMs, ready.settledMs);
          // The guarantee begins when the publisher learns of the subscription.
          const metMs = Math.max(ready.calledMs, publisher.startMs);
          const knownMs = Math.max(ready.settledMs, Math.min(publisher.readyMs, atMs));
          if (publisher === by) return true;
          return given().isConnected(metMs, knownMs)
            ? knownMs <= calledMs
            : given().calmFrom(metMs) <= calledMs;
        };
        yield* unreported(subscription, sentTo(subscription).filter(isOwed), "messages");
      }
    },

    /** Within the limits, a topic's first subscriber receives what running publishers have published. */
    *"history is complete"() {
      for (const subscription of isWithinLimits() ? subscriptions : []) {
        const { name, by, ready, wantsHistory } = subscription;
        const atMs = endOf(subscription);
        const isFirst =
          subscriptions.find((it) => it.by === by && it.name === name) === subscription;
        if (!wantsHistory || !isFirst || !hasSucceeded(ready)) continue;
        if (given().calmFrom(ready.settledMs, isGossip ? REPAIR_MS : SPREAD_MS) > atMs) continue;
        // The previous release replays no own messages, and its gossip node replays only the
        // messages that arrived while the topic was not open.
        const wasOwedBefore = (call: Call): boolean =>
          isGossip
            ? !messages.some(
                (it) => it.name === name && it.call.by === by && it.call.calledMs < ready.calledMs,
              )
            : call.by !== by;
        const isOwed = ({ call }: Message): boolean =>
          call.settledMs < ready.calledMs &&
          call.by.runs(call.calledMs, atMs) &&
          (by.release === "current" || wasOwedBefore(call));
        yield* unreported(subscription, sentTo(subscription).filter(isOwed), "earlier messages");
      }
    },

    *"no unwanted history"() {
      for (const { by, name, ready, receipts } of subscriptions.filter((it) => !it.wantsHistory)) {
        yield 1;
        for (const { id, atMs } of receipts) {
          const sinceMs = messages[id]?.call.settledMs ?? Infinity;
          if (sinceMs >= ready.calledMs - AGE_SLACK_MS || mayLackAge(sinceMs, atMs)) continue;
          // A gossip node may have lacked the capacity to wait for an age.
          if (isGossip && !given().isConnected(ready.calledMs) && !isWithinLimits()) continue;
          yield {
            text: `${by} wants no history of ${name}, but received #${id} of ${ms(sinceMs)} at ${ms(atMs)}`,
            atMs,
            sinceMs,
            by,
          };
        }
      }
    },

    /** A loss needs an exceeded limit, or a message that no reachable node has. No count is too high. */
    *"no false alarm"() {
      for (const subscription of subscriptions) {
        const { by, name, losses } = subscription;
        yield 1;
        for (const { atMs, origin, uncertain } of losses) {
          const hasExited = history.instances.some((it) => it.name === origin && it.endMs <= atMs);
          const hasCause =
            !isWithinLimits() || (!isGossip && (hasExited || !given().isCalm(0, atMs)));
          // The topic of a lost message is unknown to a gossip node.
          const lacking = messages.filter(
            (it) =>
              it.call.by.name === origin &&
              (isGossip || it.name === name) &&
              !has(subscription, it),
          );
          if (
            uncertain
              ? hasManyOrigins()
              : hasCause && reportedCount(subscription, origin) <= lacking.length
          )
            continue;
          yield {
            text: `${by} was told of a loss in ${name} from ${origin} at ${ms(atMs)}, and lacks ${lacking.length}`,
            atMs,
            by,
          };
        }
      }
    },
  };
}

export function topicCosts({
  history,
  given,
  messages,
  subscriptions,
}: TopicRecord): Workload["costs"] & {} {
  const { latencyMs, protocol } = history.service;
  return {
    /** Repair delivers every message in the end, so only its delay shows a broken broadcast. */
    *[protocol === "plumtree" ? "delay of a message, latencies" : "delay of a rumor, ms"]() {
      for (const { by, ready, receipts } of subscriptions) {
        for (const { id, atMs, bytes } of receipts) {
          const { call } = messages[id] ?? {};
          if (
            call === undefined ||
            call.by === by ||
            bytes > 1000 ||
            call.calledMs < ready.settledMs
          )
            continue;
          if (!given().isSteady(call.calledMs - 5000, atMs)) continue;
          yield (atMs - call.calledMs) / (protocol === "plumtree" ? Math.max(10, latencyMs) : 1);
        }
      }
    },
  };
}

function reportedCount({ losses }: Subscription, origin: string): number {
  return losses.reduce(
    (sum, it) => sum + (it.origin === origin && !it.uncertain ? it.count : 0),
    0,
  );
}
