import { describe, expect, expectTypeOf, test } from "vitest";
import * as z from "zod";
import type { HearsayError } from "../../../core/kernel/index.ts";
import { defineMap, defineRequest, defineTopic } from "../definitions.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const order = z.object({ items: z.array(z.object({ price: z.number() })) });
const total = defineRequest("total", { value: order, answer: z.number() });
const orders = defineTopic("orders", order);
const latest = defineMap("latest", order);

const GOOD = { items: [{ price: 1 }, { price: 2 }] };
const BAD = { items: [{ price: 1 }, { price: "2" }] };
const INVALID = { code: "ERR_INVALID", message: expect.stringContaining("value.items[1].price") };

function withPair(act: (a: HearsayNode, b: HearsayNode, cluster: VirtualCluster) => Promise<void>) {
  const cluster = new VirtualCluster();
  return cluster.run(async () => act(...(await cluster.form(["a", "b"])), cluster));
}

describe("a request with schemas", () => {
  test("is typed at both ends", () =>
    withPair(async (a, b) => {
      b.handle(total, ({ items }) => items.reduce((sum, { price }) => sum + price, 0));
      const answer = await a.requestTo("b", total, GOOD);
      expectTypeOf(answer).toEqualTypeOf<number>();
      expect([answer, await a.request(total, "key", GOOD)]).toEqual([3, 3]);
      // @ts-expect-error A price is a number.
      await expect(a.requestTo("b", total, BAD)).rejects.toMatchObject(INVALID);
      // @ts-expect-error The answer is a number.
      a.handle(total, () => "3");
      // @ts-expect-error It is no topic.
      expect(() => a.topic(total)).toThrow("the definition of a topic");
    }));

  test("keeps a bad value of a peer from the handler", () =>
    withPair(async (a, b) => {
      let runs = 0;
      b.handle(total, () => ++runs);
      const refusal = { ...INVALID, code: "ERR_HANDLER", cause: { code: "ERR_INVALID" } };
      await expect(a.requestTo("b", "total", BAD)).rejects.toMatchObject(refusal);
      expect(runs).toBe(0);
    }));

  test("refuses a bad answer, and ends a stream at a bad part", () =>
    withPair(async (a, b, cluster) => {
      const refusal = { code: "ERR_INVALID", option: "answer" };
      const stop = b.handle("total", () => "3");
      await expect(a.requestTo("b", total, GOOD)).rejects.toMatchObject(refusal);
      stop();
      let hasEnded = false;
      b.handle("total", async function* () {
        try {
          yield 1;
          for (;;) yield "2";
        } finally {
          hasEnded = true;
        }
      });
      const parts = a.streamFrom("b", total, GOOD);
      expect(await parts.next()).toEqual({ done: false, value: 1 });
      await expect(parts.next()).rejects.toMatchObject(refusal);
      await cluster.until(() => hasEnded);
    }));
});

test("a topic and a map with a schema refuse bad values, their own and a peer's", () =>
  withPair(async (a, b, cluster) => {
    const troubles: HearsayError[] = [];
    const got: number[] = [];
    a.on("trouble", ({ error }) => troubles.push(error));
    a.topic(orders).subscribe(({ value }) => void got.push(value.items.length));
    await Promise.all([a.topic(orders).ready(), a.map(latest).ready(), b.map("latest").ready()]);
    // @ts-expect-error A price is a number.
    await expect(async () => a.topic(orders).publish(BAD)).rejects.toMatchObject(INVALID);
    // @ts-expect-error A price is a number.
    await expect(async () => a.map(latest).set("own", BAD)).rejects.toMatchObject(INVALID);
    for (const [key, value] of Object.entries({ bad: BAD, good: GOOD })) {
      await b.topic("orders").publish(value);
      await b.map("latest").set(key, value, { copies: 1 });
    }
    await cluster.until(() => got.length > 0);
    expect(got).toEqual([2]);
    expect(["bad", "good"].map((key) => a.map(latest).get(key))).toEqual([undefined, GOOD]);
    expect(troubles).toMatchObject([INVALID, INVALID]);
  }));

test("a definition by types alone checks nothing at run time", () =>
  withPair(async (a) => {
    const flags = a.map(defineMap<boolean>("flags"));
    expectTypeOf(flags.get("new")).toEqualTypeOf<boolean | undefined>();
    expect(flags).toBe(a.map("flags"));
  }));

test("what is not a schema is refused", () => {
  expect(() => defineTopic("a", { type: "string" } as never)).toThrow("a Standard Schema");
});

test("a schema that throws refuses the value, with a trouble", () =>
  withPair(async (a, b) => {
    const troubles: string[] = [];
    a.on("trouble", ({ error }) => troubles.push(error.code));
    const links = a.map(
      defineMap(
        "links",
        z.string().refine((text) => new URL(text)),
      ),
    );
    await Promise.all([links.ready(), b.map("links").ready()]);
    await b.map("links").set("k", "nonsense", { copies: 1 });
    expect([links.get("k"), troubles]).toEqual([undefined, ["ERR_INVALID"]]);
  }));

test("a value that its schema would refuse after JSON is not written", () =>
  withPair(async (a) => {
    const dates = a.map(defineMap("dates", z.date()));
    const refusal = { code: "ERR_INVALID", message: expect.stringContaining("z.coerce.date()") };
    await expect(async () => dates.set("k", new Date(0))).rejects.toMatchObject(refusal);
    const due = defineRequest("due", { value: z.object({ at: z.date() }) });
    await expect(a.requestTo("b", due, { at: new Date(0) })).rejects.toMatchObject(refusal);
  }));
