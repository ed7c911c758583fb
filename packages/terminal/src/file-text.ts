/**
 * Decodes the text that users save in files or pipe to a command. The text must be UTF-8, with or
 * without a byte-order mark.
 * @module
 */
import { UsageError } from "./terminal.ts";

/** The remedy names PowerShell, because its version 5.1 writes UTF-16 for `hearsay keygen > file`. */
export const NOT_UTF8: string =
  "expected text in UTF-8, got another encoding or binary data; save it as UTF-8, in PowerShell with: (Get-Content FILE) | Set-Content -Encoding utf8 FILE";

/**
 * Returns a function that decodes the consecutive pieces of one input, and removes the byte-order
 * mark. The function returns `undefined` if the input is not text in UTF-8.
 */
export function textDecoder(): (piece: Uint8Array, isLast: boolean) => string | undefined {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  return (piece, isLast) => {
    try {
      const text = decoder.decode(piece, { stream: !isLast });
      // ASCII text in UTF-16 is valid UTF-8, in which every other character is NUL.
      return text.includes("\0") ? undefined : text;
    } catch {
      return undefined;
    }
  };
}

/**
 * @param file the name of the file, for the error message
 * @returns the text, with all line endings converted to `\n`
 * @throws UsageError
 */
export function fileText(file: string, bytes: Buffer): string {
  const text = textDecoder()(bytes, true);
  if (text !== undefined) return text.replaceAll(/\r\n?/gu, "\n");
  const [valid = ""] = bytes.toString().replaceAll("\0", "\uFFFD").split("\uFFFD", 1);
  throw new UsageError(`${file}:${valid.split("\n").length}: ${NOT_UTF8}`);
}
