/**
 * A list field for a long list that is encoded again after each small change, such as the grants in
 * a vote file. Its bytes equal those of `list`, but it copies the blocks of items that it has
 * encoded before.
 *
 * Invariant: a block is reused only for the same objects in the same order, so items must never be
 * modified.
 * @module
 */
import { containerHeaderSize, list, writeArrayHeader, Writer } from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { isBytes } from "../../../core/kernel/index.ts";

interface Block<T> {
  readonly items: readonly T[];
  readonly bytes: Uint8Array;
}

const BLOCK_ITEMS = 128;

export function blockList<T extends object>(item: Field<T>, maxCount: number): Field<readonly T[]> {
  /** The blocks by their first item. */
  const blocks = new WeakMap<T, Block<T>>();

  function blockAt(items: readonly T[], at: number): Block<T> | undefined {
    const block = blocks.get(items[at] as T);
    return block?.items.every((one, i) => one === items[at + i]) === true ? block : undefined;
  }

  function addBlock(items: readonly T[]): Block<T> {
    const size = items.reduce((sum, one) => sum + item.sizeOf(one), 0);
    const writer = new Writer(new Uint8Array(size));
    for (const one of items) {
      item.write(writer, one);
      // An outdated block would keep its bytes, and items that have left the list, in memory.
      blocks.delete(one);
    }
    const block = { items, bytes: writer.bytes };
    blocks.set(items[0] as T, block);
    return block;
  }

  /** Divides a list into encoded blocks, and the items between them that fill no block. */
  function partsOf(items: readonly T[]): readonly (Uint8Array | T)[] {
    if (items.length < BLOCK_ITEMS) return items;
    const parts: (Uint8Array | T)[] = [];
    let loose: T[] = [];
    for (let at = 0; at < items.length;) {
      const block = blockAt(items, at);
      if (block !== undefined) {
        parts.push(...loose.splice(0), block.bytes);
        at += BLOCK_ITEMS;
      } else if (loose.push(items[at++] as T) === BLOCK_ITEMS) {
        parts.push(addBlock(loose).bytes);
        loose = [];
      }
    }
    return parts.concat(loose);
  }

  return {
    ...list(item, maxCount),
    write(writer, items) {
      writeArrayHeader(writer, items.length);
      for (const part of partsOf(items)) {
        if (isBytes(part)) writer.raw(part);
        else item.write(writer, part);
      }
    },
    sizeOf(items) {
      let size = containerHeaderSize(items.length);
      for (const part of partsOf(items)) size += isBytes(part) ? part.length : item.sizeOf(part);
      return size;
    },
  };
}
