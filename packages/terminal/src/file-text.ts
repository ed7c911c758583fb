/**
 * Decodes text files as editors and shells save them: in UTF-8 or UTF-16, with or without a
 * byte-order mark, and with the line endings of any operating system. For example, Windows
 * PowerShell 5 writes UTF-16 for `hearsay keygen > file`.
 * @module
 */
import { encodingOf } from "./encoding.ts";
import { UsageError } from "./terminal.ts";

/**
 * @param file the name of the file, for the error message
 * @returns the text, with all line endings converted to `\n`
 * @throws UsageError
 */
export function fileText(file: string, bytes: Uint8Array): string {
  const encoding = encodingOf(bytes);
  try {
    // The decoder removes the byte-order mark.
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return text.replaceAll(/\r\n?/gu, "\n");
  } catch {
    const where = `${file}:${invalidLineOf(bytes)}`;
    throw new UsageError(
      `${where}: expected text in UTF-8, got another encoding; save it as UTF-8`,
    );
  }
}

function invalidLineOf(bytes: Uint8Array): number {
  const LINE_END = 0x0a;
  const decoder = new TextDecoder("utf-8", { fatal: true });
  let [line, start] = [1, 0];
  for (;;) {
    const end = bytes.indexOf(LINE_END, start);
    try {
      decoder.decode(bytes.subarray(start, end < 0 ? bytes.length : end));
    } catch {
      return line;
    }
    if (end < 0) return line;
    [line, start] = [line + 1, end + 1];
  }
}
