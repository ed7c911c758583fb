/**
 * The replicated set that `node.set` returns. It is an observed-remove set: a deletion removes only
 * the additions that the deleting node has seen, so a concurrent addition wins.
 *
 *     node A  add x ──┬──▶ add x again ──┐
 *                     │                  ├──▶ x is in the set
 *     node B          └──▶ delete x ─────┘
 *
 * @module
 */
import type { MapRowChange } from "../protocol/index.ts";
import { SET_OPTIONS, WRITE_OPTIONS } from "./write-options.ts";
import type { SetOptions, WriteOptions, WriteResult } from "./write-options.ts";
import type { ClearOptions, KeyOptions } from "./write-options.ts";
import { checkText } from "./entry-checks.ts";
import { SharedValue } from "./shared-value.ts";
import type { SharedPorts } from "./shared-value.ts";

/** A change of a set: an element was added, possibly again, or removed. */
export interface SetChange {
  readonly type: "add" | "delete";
  readonly set: string;
  readonly element: string;
  /** Whether this node made the change. */
  readonly isLocal: boolean;
}

/** The value of every element. */
const PRESENT: Uint8Array = Uint8Array.of(1);

/**
 * A replicated set of strings, returned by `node.set`. An addition wins over a concurrent removal.
 */
export class ReplicatedSet extends SharedValue<SetChange> {
  constructor(name: string, ports: SharedPorts) {
    super(name, ports, ["add", "delete"]);
  }

  /** The number of elements. */
  get size(): number {
    return this.store?.size ?? 0;
  }

  /** Whether the element is in the set on this node. */
  has(element: string): boolean {
    return (this.store?.values(element).length ?? 0) > 0;
  }

  /**
   * With `copies: "all"`, the result says how many replicas have confirmed the write, and names the
   * others.
   */
  add(element: string, options: SetOptions & { readonly copies: "all" }): Promise<WriteResult>;
  /**
   * Adds an element. Adding an existing element again protects it from concurrent removals.
   * @throws HearsayError `ERR_OPTION` if the element is not a string or is too long;
   *   `ERR_QUEUE_FULL` if the set is full; `ERR_TIMEOUT` if too few replicas confirm the write in
   *   time; `ERR_STATE` if the node is not running
   */
  add(element: string, asked?: SetOptions): Promise<void>;
  add(element: string, asked?: SetOptions): Promise<WriteResult | void> {
    return this.ports.calls.run(() => {
      checkText("element", element);
      const options = SET_OPTIONS.resolve(asked);
      const { ttlMs } = options;
      return this.write({ type: "set", key: element, value: PRESENT, ttlMs }, options);
    }, asked);
  }

  /**
   * With `copies: "all"`, the result says how many replicas have confirmed the write, and names the
   * others.
   */
  delete(element: string, options: WriteOptions & { readonly copies: "all" }): Promise<WriteResult>;
  /**
   * Removes an element. A concurrent addition that this node has not seen wins over the removal.
   * Before `ready()`, the call waits for this node's copy.
   * @throws HearsayError as `add` does
   */
  delete(element: string, options?: WriteOptions): Promise<void>;
  delete(element: string, options?: WriteOptions): Promise<WriteResult | void> {
    return this.ports.calls.run(() => {
      checkText("element", element);
      return this.write({ type: "delete", key: element }, WRITE_OPTIONS.resolve(options));
    }, options);
  }

  /**
   * Removes all elements that this node currently has, or only the elements with a `prefix`. Each
   * element is removed as by `delete`. Elements that are added during the call remain. Before
   * `ready()`, the call waits for this node's copy.
   * @throws HearsayError as `add` does; some elements may already have been removed
   */
  clear(options: ClearOptions = {}): Promise<void> {
    return this.ports.calls.run(() => this.deleteChosen(options), options);
  }

  /**
   * Iterates over the local elements, optionally only those with a `prefix`. You can also write
   * `for (const element of set)`.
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
