/**
 * Finds the keys with a prefix. The trie starts as one leaf, and a search splits only the leaf that it ends in, along its own prefix.
 * The first search therefore costs one scan instead of a sort, and repeating a search costs as much as its result.
 *
 * A removed key stays in its leaf, where searches skip it. The owner discards the trie when there are too many of those.
 * @see Idreos, Kersten and Manegold 2007, Database Cracking
 * @module
 */

/** The keys, by slot. @internal */
export interface SlotKeys {
  /** The length of the common prefix of a key and a string; -1 for a free slot. */
  commonLength(slot: number, text: string): number;
  /** A code unit of a key; -1 at its end. */
  codeAt(slot: number, index: number): number;
}

interface TrieNode {
  /** Empty once the node has children. */
  slots: number[];
  /** By the next code unit; under -1, the key that ends here. */
  children: Map<number, TrieNode> | undefined;
}

/** So many keys are scanned rather than split. @internal */
export const LEAF_KEYS = 64;
/** Levels that one search adds, so that a long prefix does not create a long chain of nodes. */
const SPLIT_LEVELS = 32;

/** @internal */
export class PrefixTrie {
  readonly #keys: SlotKeys;
  readonly #root: TrieNode = { slots: [], children: undefined };

  constructor(keys: SlotKeys) {
    this.#keys = keys;
  }

  add(slot: number): void {
    let node = this.#root;
    for (let depth = 0; node.children !== undefined; depth++) {
      node = childOf(node, this.#keys.codeAt(slot, depth));
    }
    node.slots.push(slot);
  }

  /** The slots of the keys with a prefix, in no particular order. A slot that was reused can appear more than once. */
  find(prefix: string): number[] {
    let node: TrieNode | undefined = this.#root;
    for (let depth = 0; node !== undefined && depth < prefix.length; depth++) {
      if (node.slots.length > LEAF_KEYS) this.#split(node, depth, prefix);
      if (node.children === undefined) break;
      node = node.children.get(prefix.charCodeAt(depth));
    }
    const found: number[] = [];
    const pending = node === undefined ? [] : [node];
    for (const { slots, children } of pending) {
      for (const slot of slots) {
        if (this.#keys.commonLength(slot, prefix) === prefix.length) found.push(slot);
      }
      for (const child of children?.values() ?? []) pending.push(child);
    }
    return found;
  }

  /** Moves each key of a leaf to the node at which it departs from the prefix. */
  #split(leaf: TrieNode, depth: number, prefix: string): void {
    const followed = prefix.slice(0, depth + SPLIT_LEVELS);
    const path = [leaf];
    const { slots } = leaf;
    leaf.slots = [];
    for (const slot of slots) {
      const common = this.#keys.commonLength(slot, followed);
      // The slot is free, or was reused for a key of another leaf.
      if (common < depth) continue;
      while (path.length <= common - depth) {
        path.push(childOf(path.at(-1) as TrieNode, followed.charCodeAt(depth + path.length - 1)));
      }
      const node = path[common - depth] as TrieNode;
      if (common === followed.length) node.slots.push(slot);
      else childOf(node, this.#keys.codeAt(slot, common)).slots.push(slot);
    }
  }
}

function childOf(node: TrieNode, code: number): TrieNode {
  node.children ??= new Map();
  let child = node.children.get(code);
  if (child === undefined) {
    child = { slots: [], children: undefined };
    node.children.set(code, child);
  }
  return child;
}
