/**
 * Formats numbers and lists for display: `1,000 keys`, `1.5 MB`, `a, b and 18 more`.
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
 * The maximum number of characters of the names in a list. The first name is always shown in full.
 * This limit and the next were chosen to fit one line.
 */
const LIST_CHARACTERS = 60;
const LIST_NAMES = 5;

/**
 * Lists as many complete names as fit on about one line, followed by the number of omitted names.
 */
export function nameList(names: readonly string[]): string {
  let length = 0;
  const shown = names
    .slice(0, LIST_NAMES)
    .filter((name, i) => (length += name.length) <= LIST_CHARACTERS || i === 0);
  if (shown.length < names.length) shown.push(`${figure(names.length - shown.length)} more`);
  return shown.length < 2 ? shown.join("") : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}
