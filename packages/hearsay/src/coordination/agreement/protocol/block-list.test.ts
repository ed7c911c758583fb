import { expect, test, vi } from "vitest";
import { list, record, text, Writer } from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { Sfc32 } from "../../../core/kernel/index.ts";
import { blockList } from "./block-list.ts";

interface Item {
  readonly key: string;
}

const ITEM = record<Item>({ key: text(64) });

function encode(field: Field<readonly Item[]>, items: readonly Item[]): string {
  const writer = new Writer(new Uint8Array(field.sizeOf(items)));
  field.write(writer, items);
  expect(writer.at).toBe(writer.bytes.length);
  return writer.bytes.toHex();
}

test("the bytes equal those of a plain list after any insertion, replacement or removal", () => {
  const [field, plain, rng] = [blockList(ITEM, 4096), list(ITEM, 4096), new Sfc32(1)];
  let serial = 0;
  const make = (length: number): Item[] => Array.from({ length }, () => ({ key: `k${serial++}` }));
  const items = make(600);
  for (let i = 0; i < 300; i++) {
    const most = i % 20 === 0 ? 200 : 3;
    items.splice(rng.below(items.length + 1), rng.below(most), ...make(rng.below(most)));
    expect(encode(field, items)).toBe(encode(plain, items));
  }
});

test("a list that loses its oldest item and gains a new item is not encoded again", () => {
  const write = vi.fn<Field<Item>["write"]>((writer, one) => ITEM.write(writer, one));
  const sizeOf = (one: Item): number => ITEM.sizeOf(one);
  const field = blockList({ ...ITEM, read: (reader) => ITEM.read(reader), write, sizeOf }, 4096);
  const items = Array.from({ length: 3000 }, (_, i) => ({ key: `old${i}` }));
  encode(field, items);
  for (let i = 0; i < 200; i++) {
    write.mockClear();
    items.shift();
    items.push({ key: `new${i}` });
    encode(field, items);
    expect(write.mock.calls.length).toBeLessThan(256);
  }
});
