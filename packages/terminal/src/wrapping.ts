/**
 * Help that fits the terminal.
 * @module
 */

/** A column of text that is narrower than this begins at the left again. Chosen by eye. */
export const MIN_COLUMNS = 24;

/** Breaks long lines at spaces. What follows stands below the last column of its line: behind the last gap of two spaces. */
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
