/**
 * Wraps help text to the width of the terminal.
 * @module
 */

/**
 * The minimum width of a wrapped column of text. If a column would be narrower, its continuation
 * lines start at the left margin.
 */
export const MIN_COLUMNS = 24;

/**
 * Breaks long lines at spaces. Continuation lines are aligned with the last column of the original
 * line, which starts after the last gap of two or more spaces.
 */
export function wrapLines(text: string, width: number): string {
  return text
    .split("\n")
    .map((line) => wrapLine(line, width))
    .join("\n");
}

function wrapLine(line: string, width: number): string {
  if (line.length <= width) return line;
  const [before = ""] = /^.*\s{2,}(?=\S)|^\s*/u.exec(line) ?? [];
  const indent = width - before.length >= MIN_COLUMNS ? before.length : 0;
  const lines: string[] = [];
  let current = line.slice(0, indent);
  let isStart = true;
  for (const word of line.slice(indent).split(" ")) {
    if (!isStart && current.length + 1 + word.length > width) {
      lines.push(current);
      current = " ".repeat(indent);
      isStart = true;
    }
    current += isStart ? word : ` ${word}`;
    isStart = false;
  }
  return [...lines, current].join("\n");
}
