/**
 * Replaces properties of shared objects, and restores them.
 * @module
 */

interface Patch {
  readonly target: object;
  readonly key: PropertyKey;
  /** The original descriptor, or `undefined` if the property was inherited or missing. */
  readonly before: PropertyDescriptor | undefined;
  readonly after: PropertyDescriptor;
}

export class Patches {
  #patches: Patch[] = [];

  /** Replaces a value with `wrap(value)`, unless the replacement is already in place. */
  wrap<T>(target: object, key: PropertyKey, wrap: (real: T) => unknown): void {
    if (this.#has(target, key)) return;
    this.#apply(target, key, { value: wrap(Reflect.get(target, key) as T), writable: true });
  }

  /**
   * Replaces a property with a getter. When `get` returns `undefined`, the getter falls back to the
   * previous value.
   */
  shadow(target: object, key: PropertyKey, get: () => unknown): void {
    if (this.#has(target, key)) return;
    const before = Object.getOwnPropertyDescriptor(target, key);
    this.#apply(target, key, { get: () => get() ?? before?.get?.call(target) ?? before?.value });
  }

  /**
   * Restores each property, unless other code, such as the fake timers of a test, has replaced the
   * property in the meantime.
   */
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
