import { expect, test } from "vitest";
import { later } from "../../../core/kernel/index.ts";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { callListener } from "../../../runtime/calls/listener.ts";
import { resolveTopicOptions } from "./topic-options.ts";
import { Topic } from "./topic.ts";

const MEGABYTE = new Uint8Array(1_000_000);

function setUp() {
  const clock = new SteppedClock();
  const troubles: string[] = [];
  const owner = {
    clock,
    after: (ms: number, callback: () => void) => clock.wake(later(clock.now(), ms), callback),
    calls: { notify: callListener },
    receivers: () => [],
    reconsider: () => {},
    buffer: { maxEvents: 2, maxBytes: 1 << 20 },
    host: { trouble: ({ message }: Error) => troubles.push(message) },
  };
  const encoding = { encode: () => MEGABYTE, decode: (bytes: Uint8Array) => bytes[0] };
  const open = (count: number, payload = MEGABYTE) => {
    const topic = new Topic("news", resolveTopicOptions({ encoding }), owner as never);
    topic.begin();
    for (let number = 1; number <= count; number++)
      topic.deliver({ origin: "a", number, hops: 1, payload, ageMs: 1000 } as never);
    return topic;
  };
  const read = async (topic: Topic<number | undefined>) => {
    const got: unknown[] = [];
    topic.subscribe(({ value }) => got.push(value));
    await clock.advance(0);
    return got;
  };
  return { clock, troubles, open, read };
}

test("all topics of a node share 32 MiB, and a drop is reported", async () => {
  const { troubles, open, read } = setUp();
  const [first, second, ofAnotherNode] = [open(20), open(20), setUp().open(20)];
  const got = [await read(first), await read(second), await read(ofAnotherNode)];
  expect(got.map(({ length }) => length)).toEqual([20, 13, 20]);
  expect(troubles).toEqual([expect.stringMatching(/^7 messages of a .* up to 32 MiB/u)]);
  expect(second.view().missed).toBe(7);
});

test.for(["subscriber", "close", "timeout"])("a %s frees the held bytes", async (cause) => {
  const { clock, open, read } = setUp();
  const full = open(33);
  if (cause === "subscriber") await read(full);
  else if (cause === "close") full.end("closed");
  else await clock.advance(31_000);
  expect(await read(open(33))).toHaveLength(33);
});

test("a held message is a copy, and a loss before the first subscriber is reported", async () => {
  const { troubles, open, read } = setUp();
  const payload = Uint8Array.of(1);
  const topic = open(1, payload);
  payload[0] = 2;
  topic.miss("a", 3);
  expect(await read(topic)).toEqual([1]);
  expect(troubles).toEqual([expect.stringMatching(/^3 messages of a .* fell further behind/u)]);
});

test("a handler can unsubscribe at its first held message", async () => {
  const { clock, open } = setUp();
  const got: number[] = [];
  const off = open(3).subscribe(({ number }) => (off(), got.push(number)));
  await clock.advance(0);
  expect(got).toEqual([1]);
});

test("an iterator gets more held messages than maxEvents", async () => {
  const { clock, open } = setUp();
  const messages = open(5, Uint8Array.of(1)).messages();
  await clock.advance(0);
  expect((await messages.next()).value).toMatchObject({ type: "message", number: 1 });
});
