import * as fc from "fast-check";
import { expect, test } from "vitest";
import { channelMessage } from "../../core/codec/index.ts";
import { encode } from "../../core/kernel/index.ts";
import { GREATEST_STAMP, PUBLICATION_FIELDS } from "../broadcast/publication.ts";
import { GOSSIP_FIELDS, BATCH_FIELDS, BATCH, GOSSIP, PLUMTREE_CHANNEL } from "./wire.ts";
import type { Gossip, Batch } from "./wire.ts";

const BY_TABLE = channelMessage<Gossip>(PLUMTREE_CHANNEL, 1, "gossip", GOSSIP_FIELDS, undefined, 1);

const uint32 = fc.integer({ min: 0, max: 0xffff_ffff });
const gossips: fc.Arbitrary<Gossip> = fc.record({
  type: fc.constant("gossip" as const),
  origin: fc.string({ maxLength: 20, unit: "grapheme" }),
  epoch: uint32,
  number: uint32,
  topic: fc.string({ maxLength: 20 }),
  hops: fc.integer({ min: 0, max: 65_535 }),
  payload: fc.option(fc.uint8Array({ maxLength: 2000 }), { nil: undefined }),
  tree: fc.string({ maxLength: 20 }),
  askAfterMs: uint32,
  ageMs: fc.option(uint32, { nil: undefined }),
  stamp: fc.option(fc.integer({ min: 1, max: GREATEST_STAMP }), { nil: undefined }),
});

test("what is written out by hand says what the table says", async () => {
  await fc.assert(
    fc.property(gossips, (gossip) => {
      const bytes = encode(BY_TABLE, gossip);
      expect(GOSSIP.sizeOf(gossip)).toBe(bytes.length);
      expect(encode(GOSSIP, gossip)).toEqual(bytes);
      expect(GOSSIP.decode(bytes, 3, bytes.length)).toEqual(gossip);
      expect(BY_TABLE.decode(bytes, 3, bytes.length)).toEqual(gossip);
    }),
  );
});

test("so is the message of a burst", async () => {
  const table = channelMessage<Batch>(PLUMTREE_CHANNEL, 5, "batch", BATCH_FIELDS, undefined, 1);
  await fc.assert(
    fc.property(fc.array(gossips, { minLength: 1, maxLength: 5 }), ([first, ...others]) => {
      const { origin, epoch, number, topic, hops, tree, askAfterMs, stamp } = first as Gossip;
      const payloads = [first, ...others].map((gossip) => gossip?.payload);
      const id = { origin, epoch, number, stamp };
      const batch: Batch = { type: "batch", ...id, topic, hops, tree, askAfterMs, payloads };
      const bytes = encode(BATCH, batch);
      expect(bytes).toEqual(encode(table, batch));
      expect(BATCH.decode(bytes, 3, bytes.length)).toEqual(batch);
      expect(table.decode(bytes, 3, bytes.length)).toEqual(batch);
    }),
  );
});

test("payloads of versions with fewer or more fields are read", () => {
  const gossip: Gossip = {
    type: "gossip",
    origin: "a",
    epoch: 7,
    number: 1,
    topic: "t",
    hops: 2,
    payload: Uint8Array.of(5),
    tree: "",
    askAfterMs: 0,
    ageMs: undefined,
  };
  const old = channelMessage<Omit<Gossip, "tree" | "askAfterMs" | "ageMs" | "stamp">>(
    PLUMTREE_CHANNEL,
    1,
    "gossip",
    PUBLICATION_FIELDS,
  );
  const few = encode(old, gossip);
  expect(GOSSIP.decode(few, 3, few.length)).toEqual(gossip);
  const more = Uint8Array.of(...encode(GOSSIP, gossip), 0xc0, 42);
  more[3] = 0x9b;
  expect(GOSSIP.decode(more, 3, more.length)).toEqual(gossip);
});
