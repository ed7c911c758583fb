/**
 * Replaces properties of shared objects, and restores them.
 * @module
 */

interface Patch {
  readonly target: object;
  readonly key: PropertyKey;
  /** `undefined` if the property was inherited or missing. */
  readonly before: PropertyDescriptor | undefined;
  readonly after: PropertyDescriptor;
}

export class Patches {
  #patches: Patch[] = [];

  /** Replaces a value by `wrap(value)`, unless the replacement is in place already. */
  wrap<T>(target: object, key: PropertyKey, wrap: (real: T) => unknown): void {
    if (this.#has(target, key)) return;
    this.#apply(target, key, { value: wrap(Reflect.get(target, key) as T), writable: true });
  }

  /** Replaces a property by a getter. The previous value shows wherever `get` returns `undefined`. */
  shadow(target: object, key: PropertyKey, get: () => unknown): void {
    if (this.#has(target, key)) return;
    const before = Object.getOwnPropertyDescriptor(target, key);
    this.#apply(target, key, { get: () => get() ?? before?.get?.call(target) ?? before?.value });
  }

  /** Restores each property that no other code, such as a test's fake timers, has replaced since. */
  restore(): void {
    for (const patch of this.#patches.reverse()) {
      if (!isInPlace(patch)) continue;
      if (patch.before === undefined) Reflect.deleteProperty(patch.target, patch.key);
      else Object.defineProperty(patch.target, patch.key, patch.before);
    }
    this.#patches = [];
  }

  #has(target: object, key: PropertyKey): boolean {
    return this.#patches.some((one) => one.target === target && one.key === key && isInPlace(one));
  }

  #apply(target: object, key: PropertyKey, after: PropertyDescriptor): void {
    const before = Object.getOwnPropertyDescriptor(target, key);
    Object.defineProperty(target, key, { ...after, configurable: true });
    this.#patches.push({ target, key, before, after });
  }
}

function isInPlace({ target, key, after }: Patch): boolean {
  const now = Object.getOwnPropertyDescriptor(target, key);
  return now?.value === after.value && now?.get === after.get;
}
