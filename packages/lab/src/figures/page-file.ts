/**
 * Writes the output file of the `--html` option.
 * @module
 */
import { appendFileSync, writeFileSync } from "node:fs";
import { CommandError } from "@hearsay/terminal";

/**
 * Checks that the file can be written, so that a command fails before its runs and not an hour
 * later.
 * @throws CommandError
 */
export function checkPageFile(file: string): void {
  attempt(file, () => appendFileSync(file, ""));
}

/** @throws CommandError */
export function writePageFile(file: string, page: string): void {
  attempt(file, () => writeFileSync(file, page));
}

function attempt(file: string, act: () => void): void {
  try {
    act();
  } catch (error) {
    throw new CommandError(`--html: cannot write ${file}: ${(error as Error).message}`);
  }
}
