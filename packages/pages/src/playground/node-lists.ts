/**
 * Writes lists of node names for the commands of a scenario.
 * @module
 */

/** Joins names, and shortens three or more consecutive names to a range such as `n1..n3`. */
export function listText(names: readonly string[]): string {
  const ranges: string[][] = [];
  for (const name of names) {
    const range = ranges.at(-1);
    const [, number] = /^n([1-9]\d*)$/u.exec(range?.at(-1) ?? "") ?? [];
    if (number !== undefined && name === `n${Number(number) + 1}`) range?.push(name);
    else ranges.push([name]);
  }
  return ranges
    .map((range) => (range.length < 3 ? range.join(" ") : `${range[0]}..${range.at(-1)}`))
    .join(" ");
}

/** Returns the two sides of the partition that the playground's button creates. */
export function halvesText(names: readonly string[]): string {
  const half = Math.ceil(names.length / 2);
  return `${listText(names.slice(0, half))} | ${listText(names.slice(half))}`;
}

/** Returns the names from `n<first>` to `n<last>`. */
export function numberedNames(first: number, last: number): string[] {
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, i) => `n${first + i}`);
}
