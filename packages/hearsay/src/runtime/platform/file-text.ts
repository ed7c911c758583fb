/**
 * Decodes a file that a person has saved, such as a secret file or a list of seeds. The agent must
 * derive the same key from a secret file, so `fileText` of `@hearsay/terminal` has the same rules.
 * @module
 */
import util from "node:util";
import { ServiceFailure } from "./services/service-failure.ts";

/**
 * Returns the text without a byte-order mark, and with `\n` line endings.
 * @throws ServiceFailure if the file is not text in UTF-8
 */
export function fileText(bytes: Uint8Array): string {
  let cause: unknown;
  try {
    const text = new util.TextDecoder("utf-8", { fatal: true }).decode(bytes);
    // ASCII text in UTF-16 is valid UTF-8, in which every other character is NUL.
    if (!text.includes("\0")) return text.replaceAll(/\r\n?/gu, "\n");
  } catch (error) {
    cause = error;
  }
  throw new ServiceFailure({
    expected: "text in UTF-8",
    received: "another encoding or binary data",
    remedy:
      "save it as UTF-8, in PowerShell with: (Get-Content FILE) | Set-Content -Encoding utf8 FILE",
    cause,
  });
}
