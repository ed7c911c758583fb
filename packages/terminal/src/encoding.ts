/**
 * Detects the encoding of text that users save in files or pipe to a command.
 * @module
 */

/**
 * Detects the encoding from the first two bytes. Without a byte-order mark, UTF-16 is recognized by
 * the zero byte in the first character, because every file that hearsay reads begins with an ASCII
 * character.
 */
export function encodingOf([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
  return "utf-8";
}
