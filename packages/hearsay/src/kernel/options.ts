/**
 * Validation of options.
 * @module
 */
import { HearsayError, optionError } from "./errors.ts";

// The ranges that callers give are our choice, unless they name a constant: wide, so that they only catch mistakes such as a
// wrong unit. These ends are no choice: 255 and 65,535 fill a field of 8 or 16 bits, 65,507 is the largest UDP payload over
// IPv4, and 65,000 leaves room for headers in it.
/**
 * A whole number in `low..high`.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkInteger(option: string, value: unknown, low: number, high: number): void {
  if (!Number.isInteger(value) || (value as number) < low || (value as number) > high) {
    throw optionError(option, `a whole number in ${low}..${high}`, value);
  }
}

/**
 * The defaults, replaced by the given values; `undefined` counts as missing.
 * @throws HearsayError `ERR_OPTION` for an option that does not exist
 */
export function withDefaults<T extends object>(defaults: T, given: Partial<T>): T {
  checkNames(given, defaults);
  const chosen = Object.entries(given).filter(([, value]) => value !== undefined);
  return { ...defaults, ...(Object.fromEntries(chosen) as Partial<T>) };
}

/**
 * Checks that `known` has a property for each given option, so that a misspelt one is not silently
 * ignored.
 * @param group the option that these belong to, if they belong to one
 * @throws HearsayError `ERR_OPTION`, with the known name that is nearest; never with the value, which may be a key
 */
export function checkNames(given: object, known: object, group?: string): void {
  for (const name of Object.keys(given)) {
    if (Object.hasOwn(known, name)) continue;
    const names = Object.keys(known);
    const nearest = nearestName(name, names);
    const option = group === undefined ? name : `${group}.${name}`;
    const advice =
      nearest === undefined ? `there are ${names.join(", ")}` : `did you mean ${nearest}?`;
    throw new HearsayError("ERR_OPTION", `${option}: there is no such option; ${advice}`, {
      option,
      expected: nearest ?? names.join(", "),
      received: name,
    });
  }
}

/** The one of `names` that is closest to a misspelt `name`, if any is close. */
export function nearestName(name: string, names: readonly string[]): string | undefined {
  const wanted = name.toLowerCase();
  const ranked = names
    .map((known) => ({ known, distance: editDistance(wanted, known.toLowerCase()) }))
    .sort((a, b) => a.distance - b.distance);
  const [best] = ranked;
  if (best !== undefined && best.distance <= Math.max(1, Math.floor(wanted.length / 3))) {
    return best.known;
  }
  return names.find((known) => {
    const other = known.toLowerCase();
    return wanted.length > 3 && (other.includes(wanted) || wanted.includes(other));
  });
}

/** Edit distance: insertions, deletions, substitutions and swaps of neighbours. */
function editDistance(a: string, b: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const change = a[i - 1] === b[j - 1] ? 0 : 1;
      let least = Math.min(
        (row[j - 1] as number) + 1,
        (last[j] as number) + 1,
        (last[j - 1] as number) + change,
      );
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      if (isSwap) least = Math.min(least, (beforeLast[j - 2] as number) + 1);
      row.push(least);
    }
    beforeLast = last;
    last = row;
  }
  return last[b.length] as number;
}
