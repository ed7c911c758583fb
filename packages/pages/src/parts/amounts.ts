/**
 * Numbers and lists for people: `1,000 keys`, `1.5 MB`, `a, b and 18 more`.
 * @module
 */

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });

export function figure(value: number): string {
  return whole.format(value);
}

export function counted(count: number, one: string, many = `${one}s`): string {
  return `${figure(count)} ${count === 1 ? one : many}`;
}

export function byteSize(bytes: number): string {
  const units = ["B", "KB", "MB", "GB", "TB"];
  let [value, unit] = [bytes, 0];
  for (; value >= 999.5 && unit < units.length - 1; unit++) value /= 1000;
  return `${value.toFixed(unit > 0 && value < 9.95 ? 1 : 0)} ${units[unit]}`;
}

/**
 * Characters that the names of a list may take. The first name is always whole. Both limits are
 * chosen to fit one line.
 */
const LIST_CHARACTERS = 60;
const LIST_NAMES = 5;

/** As many whole names as fit into about a line, and the number of the others. */
export function nameList(names: readonly string[]): string {
  let length = 0;
  const shown = names
    .slice(0, LIST_NAMES)
    .filter((name, i) => (length += name.length) <= LIST_CHARACTERS || i === 0);
  if (shown.length < names.length) shown.push(`${figure(names.length - shown.length)} more`);
  return shown.length < 2 ? shown.join("") : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}
