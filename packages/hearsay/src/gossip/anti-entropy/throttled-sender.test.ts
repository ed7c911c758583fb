/** How much work one input causes when many messages arrive on a connection at once. */
import { expect, test } from "vitest";
import { NEVER } from "../../core/kernel/index.ts";
import type { ExchangeId, PeerId } from "../../core/kernel/index.ts";
import { resolveAntiEntropyConfig } from "./config.ts";
import type { AntiEntropyConfig } from "./config.ts";
import type { InputContext } from "./input-context.ts";
import type { ComparisonMessage } from "./messages.ts";
import { ThrottledSender } from "./throttled-sender.ts";
import { streamFrame } from "./wire.ts";

const exchange = -1 as ExchangeId;
/** More than a step. */
const LARGE = 20_000;

function talk(step: number, bytes: number): ComparisonMessage {
  return { type: "comparison", parts: [{ store: "map", step, payload: new Uint8Array(bytes) }] };
}

/** Each message gets all allowed answers of `answerBytes`, or none for 0. */
function senderWith(answerBytes: number, config: Partial<AntiEntropyConfig> = {}) {
  const log: (string | number)[] = [];
  const names = ["write", "post", "finish", "abort", "drop"];
  const effects = Object.fromEntries(names.map((name) => [name, () => log.push(name)]));
  const context = { now: 0, effects } as unknown as InputContext;
  const sender = new ThrottledSender(
    resolveAntiEntropyConfig(config),
    { has: () => true } as never,
    {
      answer({ step }, length) {
        log.push(step);
        return answerBytes === 0
          ? []
          : Array.from({ length }, () => talk(0, answerBytes).parts[0]!);
      },
      streamed: (_, isOpen) => void (isOpen || log.push("closed")),
    },
  );
  const stream = (id: ExchangeId, ...messages: ComparisonMessage[]) => {
    const bytes = Buffer.concat(messages.map(streamFrame));
    sender.onStream({ type: "accepted", exchange: id, from: "10.0.0.1:1" as never }, context);
    sender.onStream({ type: "chunk", exchange: id, bytes }, context);
  };
  const post = (...messages: ComparisonMessage[]) => {
    for (const message of messages) sender.onPosted(message, 1 as PeerId, context);
  };
  return { sender, context, stream, post, taken: () => log.splice(0).join(" ") };
}

test("a stream is read in steps, also after its end", () => {
  const { sender, context, stream, taken } = senderWith(0);
  stream(exchange, ...[1, 2, 3, 4].map((step) => talk(step, LARGE)));
  expect([taken(), sender.deadline]).toEqual(["1", 1]);
  sender.onStream({ type: "writable", exchange }, context);
  expect(taken()).toBe("2");
  sender.onStream({ type: "ended", exchange }, context);
  expect(taken()).toBe("3");
  sender.step(context);
  expect([taken(), sender.deadline]).toEqual(["4 finish closed", NEVER]);
});

test("waiting streams take turns", () => {
  const { sender, context, stream, taken } = senderWith(0);
  for (const id of [1, 2])
    stream(-id as ExchangeId, ...[id, id, id].map((step) => talk(step, LARGE)));
  while (sender.deadline !== NEVER) sender.step(context);
  expect(taken()).toBe("1 2 1 2 1 2");
});

test("large answers to small messages count as work", () => {
  const { sender, context, stream, post, taken } = senderWith(LARGE);
  stream(exchange, talk(1, 1), talk(2, 1));
  expect(sender.deadline).toBe(NEVER);
  post(talk(3, 1), talk(4, 1));
  expect(taken()).toBe("1 write write 3 post post");
  sender.step(context);
  expect(taken()).toBe("4 post post 2 write write");
});

test("messages of sessions wait only behind a full step, and keep their order", () => {
  const { sender, context, post, taken } = senderWith(0);
  post(talk(1, 1), talk(2, LARGE), talk(3, 1), talk(4, 1));
  expect([taken(), sender.deadline]).toEqual(["1 2", 1]);
  sender.step(context);
  expect([taken(), sender.deadline]).toEqual(["3 4", NEVER]);
});

test("a full queue is processed immediately", () => {
  const { post, taken } = senderWith(0);
  post(talk(1, LARGE), talk(2, 8 << 20), talk(3, 8 << 20));
  expect(taken()).toBe("1 2");
});

test("without a budget, messages on connections wait for the next round", () => {
  const { sender, context, stream, post, taken } = senderWith(100, { maxRoundBytes: 1024 });
  post(talk(1, 1), talk(2, 1));
  stream(exchange, talk(3, 1));
  expect([taken(), sender.deadline]).toEqual(["1 post", NEVER]);
  sender.renew(context);
  expect(taken()).toBe("2 post");
  sender.renew(context);
  expect(taken()).toBe("3 write");
});
