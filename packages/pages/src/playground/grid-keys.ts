/**
 * The keys that move the focus within a square table, which is a single tab stop.
 * @module
 */

export type Cell = readonly [row: number, column: number];

/** Returns the cell to which a key leads, or `undefined` if the table does not use the key. */
export function cellAfter(
  [row, column]: Cell,
  { key, ctrlKey }: Pick<KeyboardEvent, "key" | "ctrlKey">,
  size: number,
): Cell | undefined {
  const last = size - 1;
  switch (key) {
    case "ArrowUp":
      return [Math.max(0, row - 1), column];
    case "ArrowDown":
      return [Math.min(last, row + 1), column];
    case "ArrowLeft":
      return [row, Math.max(0, column - 1)];
    case "ArrowRight":
      return [row, Math.min(last, column + 1)];
    case "Home":
      return [ctrlKey ? 0 : row, 0];
    case "End":
      return [ctrlKey ? last : row, last];
    default:
      return undefined;
  }
}
