/**
 * Decodes a file that a person has saved, such as the secret file of a program or an agent. Windows
 * PowerShell 5.1 saves files as UTF-16, with `\r\n` line endings.
 * @module
 */

/** Returns the text without a byte-order mark, and with `\n` line endings. */
export function fileText(bytes: Uint8Array): string {
  try {
    const text = new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
    return text.replaceAll(/\r\n?/gu, "\n");
  } catch {
    // The agent refuses a file with invalid text. The library decodes it leniently, because a
    // program may have a secret of raw bytes, or comments in Latin-1.
    return new TextDecoder().decode(bytes);
  }
}

/**
 * Without a byte-order mark, UTF-16 is recognized by the zero byte of an initial ASCII character.
 */
function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
  return "utf-8";
}
