/**
 * A multi-value register. It keeps all concurrent values until a replica that has seen them writes
 * a new value, so the application resolves conflicts.
 * @module
 */
import { CausalStore } from "./causal-store.ts";
import type { Delta } from "./delta-crdt.ts";
import { ValueGuard } from "./values.ts";
import type { ValueOptions } from "./values.ts";

export class MVRegister<V> extends CausalStore<V> {
  readonly #guard: ValueGuard<V>;

  constructor(options: ValueOptions<V>) {
    super(options);
    this.#guard = new ValueGuard(options.value, this.limits.maxValueBytes);
  }

  /**
   * The current values, in the same order on all replicas: none before the first write, usually
   * one, and several after concurrent writes.
   */
  values(): readonly V[] {
    return this.siblings("").map(({ value }) => value as V);
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE` */
  set(value: V): Delta<V> {
    this.#guard.check(value);
    return this.replace("", value);
  }
}
