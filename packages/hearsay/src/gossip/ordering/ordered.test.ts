import { expect, test } from "vitest";
import { NEVER, parseAddress, RecordedEffects, Sfc32 } from "../../core/kernel/index.ts";
import type { ExchangeId, Instant, PeerId, TenantEffects } from "../../core/kernel/index.ts";
import { Flood } from "../flood/flood.ts";
import { Ordered } from "./ordered.ts";

const NOW = 0 as Instant;

test("publications that came another way are held back until the gap before them is filled", () => {
  const ordered = new Ordered(new Flood({ name: "a", epoch: 1 }));
  const acceptFetched = (number: number) => {
    const effects = new RecordedEffects();
    const publication = { topic: "t", origin: "b", epoch: 1, number, payload: undefined };
    expect(ordered.acceptFetched(publication, 1, NOW, effects)).toBe(true);
    return effects.take();
  };
  expect([...acceptFetched(3), ...acceptFetched(2)]).toEqual([]);
  expect(ordered.held).toBe(2);
  expect(acceptFetched(1)).toMatchObject([1, 2, 3].map((number) => ({ event: { number } })));
  expect(ordered.held).toBe(0);
  expect(acceptFetched(2)).toMatchObject([{ type: "drop" }]);
});

test("all effects of the inner protocol reach the node unchanged", () => {
  const [peer, exchange, address] = [1 as PeerId, 2 as ExchangeId, parseAddress("10.0.0.1:1")];
  const [first, second] = [{ type: "first" }, { type: "second" }];
  const act = (effects: TenantEffects): void => {
    effects.send(peer, first, second);
    effects.sendTo(address, first, second);
    effects.gossip(peer);
    effects.offer(first, 3, "key");
    effects.dial(exchange, address);
    effects.write(exchange, Uint8Array.of(1));
    effects.writePart(exchange, { size: 1, opener: 2, encode: () => Uint8Array.of(2) });
    effects.finish(exchange);
    effects.abort(exchange);
    effects.link(peer);
    effects.sendLinked(peer, first);
    effects.awaitLink(peer);
    effects.unlink(peer);
    effects.signal({ type: "peerUp", peer });
    effects.notify({ type: "other" });
    effects.drop("tooOld");
  };
  const ordered = new Ordered({
    name: "inner",
    wire: { messages: [] },
    deadline: NEVER,
    handle: (_input, _now, _rng, effects) => act(effects),
    acceptFetched: () => false,
  });
  const [direct, passed] = [new RecordedEffects(), new RecordedEffects()];
  act(direct);
  ordered.handle({ type: "timeout" }, NOW, new Sfc32(1), passed);
  const expected = direct.take();
  expect(expected).toHaveLength(16);
  expect(passed.take()).toEqual(expected);
});

test("with named topics, only a topic that a command has named waits for a gap", () => {
  const ordered = new Ordered(new Flood({ name: "a", epoch: 1 }), { topics: "named" });
  const effects = new RecordedEffects();
  const order = (isOrdered: boolean): void => {
    const command = { type: "order", topic: "t", isOrdered, history: false } as const;
    ordered.handle({ type: "command", command }, NOW, new Sfc32(1), effects);
  };
  const acceptFetched = (topic: string, number: number) => {
    ordered.acceptFetched(
      { topic, origin: "b", epoch: 1, number, payload: undefined },
      1,
      NOW,
      effects,
    );
    return effects.take();
  };
  order(true);
  expect(acceptFetched("t", 2)).toEqual([]);
  expect(acceptFetched("other", 4)).toMatchObject([{ event: { number: 4 } }]);
  expect(acceptFetched("t", 1)).toMatchObject([{ event: { number: 1 } }, { event: { number: 2 } }]);
  order(false);
  expect(acceptFetched("t", 6)).toMatchObject([{ event: { number: 6 } }]);
});
