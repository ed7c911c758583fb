/**
 * Reports the faults that a test injects by assignment, as in `disk.isFull = true`.
 * @module
 */

/** Receives a change as text, such as `isFull=true`. */
export type OnSetting = (words: string) => void;

/** Replaces the given properties of a disk or store with accessors that report each change. */
export function reportSettings<T extends object>(
  target: T,
  keys: readonly (keyof T & string)[],
  onSetting: OnSetting,
): void {
  for (const key of keys) {
    let value = target[key];
    Object.defineProperty(target, key, {
      get: () => value,
      set(next: typeof value) {
        if (next !== value) onSetting(`${key}=${String(next)}`);
        value = next;
      },
    });
  }
}

/** The machines that have a fault. The set reports each change. */
export class FaultyMachines extends Set<string> {
  readonly #report: () => void;

  constructor(key: string, onSetting: OnSetting) {
    super();
    this.#report = () => onSetting(`${key}=[${[...this].join(",")}]`);
  }

  override add(machine: string): this {
    if (this.has(machine)) return this;
    super.add(machine);
    this.#report();
    return this;
  }

  override delete(machine: string): boolean {
    const had = super.delete(machine);
    if (had) this.#report();
    return had;
  }

  override clear(): void {
    if (this.size === 0) return;
    super.clear();
    this.#report();
  }
}
