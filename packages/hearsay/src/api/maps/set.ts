/**
 * A shared set, as an application holds it. Of a concurrent addition and removal, the addition wins.
 *
 *     ann  add x ──────────────▶ add x again ──▶ x stays
 *     bob           ──▶ has x ──▶ delete x  ──▶ what bob had seen is gone
 *
 * Made by `node.set`.
 * @module
 */
import type { MapRowChange } from "../../protocols/maps/replication/index.ts";
import { SET_OPTIONS, WRITE_OPTIONS } from "./write-options.ts";
import type { SetOptions, WriteOptions, WriteResult } from "./write-options.ts";
import type { ClearOptions, KeyOptions } from "./write-options.ts";
import { checkText } from "./map.ts";
import { SharedValue } from "./shared-value.ts";
import type { SharedPorts } from "./shared-value.ts";

/** An element was added, perhaps again, or removed. */
export interface SetChange {
  readonly type: "add" | "delete";
  readonly set: string;
  readonly element: string;
  /** Whether this node made the change. */
  readonly isLocal: boolean;
}

/** The value of every element. */
const PRESENT: Uint8Array = Uint8Array.of(1);

export class ReplicatedSet extends SharedValue<SetChange> {
  constructor(name: string, ports: SharedPorts) {
    super(name, ports, ["add", "delete"]);
  }

  /** Number of elements. */
  get size(): number {
    return this.store?.size ?? 0;
  }

  /** Whether the element is in the set on this node. */
  has(element: string): boolean {
    return (this.store?.values(element).length ?? 0) > 0;
  }

  /** With `copies: "all"`, the result says which replicas have confirmed the write. */
  add(
    element: string,
    options: SetOptions & { readonly copies: "all" },
  ): Promise<WriteResult & void>;
  /**
   * Adds an element. Adding it again protects it from removals by nodes that have not seen this addition.
   * @throws HearsayError `ERR_OPTION` if the element is no text or too long; `ERR_QUEUE_FULL` if there are too many elements or bytes;
   *   `ERR_TIMEOUT` if there are not enough copies in time; `ERR_STATE` if the node does not run
   */
  add(element: string, asked?: SetOptions): Promise<void>;
  async add(element: string, asked?: SetOptions): Promise<WriteResult | void> {
    checkText("element", element);
    const options = SET_OPTIONS.resolve(asked);
    const { ttlMs } = options;
    return this.write({ type: "set", key: element, value: PRESENT, ttlMs }, options);
  }

  /** With `copies: "all"`, the result says which replicas have confirmed the write. */
  delete(
    element: string,
    options: WriteOptions & { readonly copies: "all" },
  ): Promise<WriteResult & void>;
  /**
   * Removes an element. Additions that this node has not seen stay.
   * @throws HearsayError as `add` does
   */
  delete(element: string, options?: WriteOptions): Promise<void>;
  async delete(element: string, options?: WriteOptions): Promise<WriteResult | void> {
    checkText("element", element);
    return this.write({ type: "delete", key: element }, WRITE_OPTIONS.resolve(options));
  }

  /**
   * Removes the elements that this node has now, or those with a `prefix`, each as `delete` does. Elements that are added
   * meanwhile stay.
   * @throws HearsayError as `add` does; some elements may be removed then
   */
  clear(options: ClearOptions = {}): Promise<void> {
    return this.deleteChosen(options);
  }

  /**
   * All elements, or those with a `prefix`, at this node. `for (const element of set)` gives all of them, too.
   * @throws HearsayError `ERR_OPTION`
   */
  values(options: KeyOptions = {}): IterableIterator<string> {
    return this.chosenKeys(options);
  }

  /** The same as `values()`. */
  [Symbol.iterator](): IterableIterator<string> {
    return this.values();
  }

  protected tell(row: MapRowChange, isLocal: boolean): void {
    const type = row.values.length === 0 ? "delete" : "add";
    this.emit({ type, set: this.name, element: row.key, isLocal }, row);
  }
}
