import { expect, expectTypeOf, test } from "vitest";
import { exchangeId, incarnation, streamId } from "./ids.ts";
import type { ExchangeId, Incarnation, StreamId } from "./ids.ts";

test("an id keeps its number and sign, and has a type of its own", () => {
  const ids: [ExchangeId, StreamId, Incarnation] = [
    exchangeId(-1),
    streamId(-2),
    incarnation(0xffff_ffff),
  ];
  expect(ids).toEqual([-1, -2, 0xffff_ffff]);
  expectTypeOf(exchangeId).returns.not.toExtend<StreamId | Incarnation>();
  expectTypeOf(streamId).returns.not.toExtend<ExchangeId | Incarnation>();
});
