import { expect, test } from "vitest";
import { decideUpdate } from "../protocol/compare-and-swap.ts";
import type { CompareAndSwap } from "../protocol/index.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { OwnUpdates } from "./own-updates.ts";
import type { CheckedUpdateOptions } from "../../../gossip/maps/api/write-options.ts";

test.for([
  [false, 1, 2, "take, call 2, swap"],
  [false, 1, 0, "take, call 0, pass, sold out"],
  [true, 2, 2, "call 2, swap"],
  [true, 1, 2, "call 1, swap, call 2, swap"],
  [true, 0, 2, "call 0, take, call 2, swap"],
  [true, 0, 0, "call 0, take, call 0, pass, sold out"],
] as const)(
  "optimistic: %s, with %i on this node and %i at the leader: %s",
  async ([optimistic, local, current, expected]) => {
    const log: string[] = [];
    const requestVia = async (
      _route: unknown,
      _name: string,
      _key: string,
      asked: CompareAndSwap,
    ) => {
      log.push(asked.turn ?? "swap");
      return decideUpdate(asked, [Uint8Array.of(current)]).answer;
    };
    const node = { requests: { requestVia }, rings: { clock: new SteppedClock() } };
    const updates = new OwnUpdates(
      "m",
      node as never,
      () => ({ rule: "all", ownerOf: () => "b" }),
      {
        values: () => [Uint8Array.of(local)],
        isLeader: () => false,
        acceptsBundles: () => false,
        rows: { ofCall: () => "", mergeAnswer: () => {} },
      },
    );
    const sell = (values: readonly Uint8Array[]): Uint8Array => {
      const stock = values[0]![0]!;
      log.push(`call ${stock}`);
      if (stock === 0) throw new Error("sold out");
      return Uint8Array.of(stock - 1);
    };
    await updates
      .update("k", sell, { timeoutMs: 1000, optimistic } as CheckedUpdateOptions)
      .catch(({ message }: Error) => log.push(message));
    expect(log.join(", ")).toBe(expected);
  },
);
