import { expect, test } from "vitest";
import type { Instant } from "../../core/kernel/index.ts";
import { SpareOffers } from "./spare-offers.ts";

class AskedNode {
  readonly opened: string[] = [];
  readonly dropped: string[] = [];
  readonly stores = new Map<string, unknown>();
  readonly machine = new SpareOffers(
    { stores: this.stores, config: { maxStores: 200 } } as never,
    () => this.isBusy,
  );
  readonly effects = {
    notify: ({ store }: { store: string }) => this.opened.push(store),
    drop: (reason: string) => this.dropped.push(reason),
  };
  isBusy = false;
  now = 0 as Instant;

  ask(count: number): this {
    for (let i = 0; i < count; i++) this.machine.onRequest(`${i}`, this as never);
    return this;
  }

  /** Returns the number of spares that have opened. */
  runUntil(end: number): number {
    while (this.machine.deadline <= end) {
      this.now = this.machine.deadline;
      this.machine.timeout(this as never);
    }
    return this.opened.length;
  }
}

test("the first request opens a spare at once, and the others follow in batches", () => {
  const node = new AskedNode().ask(100);
  expect([0, 20, 40].map((ms) => node.runUntil(ms))).toEqual([1, 65, 100]);
});

test("requests wait while the node is busy, and one for a store that has opened is void", () => {
  const node = Object.assign(new AskedNode(), { isBusy: true }).ask(3);
  expect(node.runUntil(9000)).toBe(0);
  node.stores.set("1", {});
  node.isBusy = false;
  node.runUntil(9020);
  expect(node.opened).toEqual(["0", "2"]);
});

test("a request expires after 10 s, and requests beyond the node's stores are dropped", () => {
  const node = Object.assign(new AskedNode(), { isBusy: true }).ask(201);
  node.runUntil(10_000);
  node.isBusy = false;
  expect([node.runUntil(20_000), node.dropped]).toEqual([0, ["tooManyStores"]]);
});
