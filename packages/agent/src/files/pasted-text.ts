/**
 * Explains parse errors that are caused by pasting from a web page or a chat: invisible characters
 * and Markdown code fences.
 *
 * A file that parses is never refused for an invisible character, because a value or a comment may
 * contain such a character on purpose.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { INVISIBLE, invisibleAdvice, withoutInvisible } from "./invisible.ts";
import { placeOf } from "./structured-text.ts";

const FENCE = /^[^\S\n]*(?:```+|~~~+)[\w-]*[^\S\n]*$/mu;

/**
 * Calls `parse`. If it fails, and removing a code fence or an invisible character changes the
 * error, the error names that cause.
 * @param parse must have no side effects, because it is called again after an error
 * @throws UsageError
 */
export function parsePasted<T>(file: string, text: string, parse: (text: string) => T): T {
  try {
    return parse(text);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const isFixed = (changed: string): boolean => errorOf(parse, changed) !== gistOf(error);
    const fence = FENCE.exec(text);
    if (fence !== null && isFixed(text.replaceAll(new RegExp(FENCE, "gmu"), ""))) {
      throw fenceError(file, text, fence.index);
    }
    const at = invisibleCause(text, isFixed);
    if (at === undefined) throw error;
    const advice = invisibleAdvice(text.slice(at));
    throw new UsageError(`${error.message}. ${file}:${placeOf(text, at)} has ${advice}`);
  }
}

/**
 * Rejects a file that begins with a code fence. No supported format begins that way, and a secret
 * file would otherwise be accepted, because any text is a valid secret.
 * @throws UsageError
 */
export function refuseOpeningFence(file: string, text: string): void {
  const fence = FENCE.exec(text);
  if (fence === null || text.slice(0, fence.index).trim() !== "") return;
  if (text.trim().includes("\n")) throw fenceError(file, text, fence.index);
}

function fenceError(file: string, text: string, offset: number): UsageError {
  const advice = "remove the lines with ``` or ~~~ that were copied with the text";
  return new UsageError(`${file}:${placeOf(text, offset)}: found a Markdown code fence; ${advice}`);
}

/**
 * Returns the offset of an invisible character that causes the error. A binary search skips the
 * harmless characters, such as those in comments.
 */
function invisibleCause(text: string, isFixed: (changed: string) => boolean): number | undefined {
  const offsets = Array.from(text.matchAll(INVISIBLE), ({ index }) => index);
  const fixes = (count: number): boolean => {
    const end = offsets[count] ?? text.length;
    return isFixed(withoutInvisible(text.slice(0, end)) + text.slice(end));
  };
  let [tooFew, enough] = [0, offsets.length];
  if (enough === 0 || !fixes(enough)) return undefined;
  while (enough - tooFew > 1) {
    const middle = (tooFew + enough) >> 1;
    if (fixes(middle)) enough = middle;
    else tooFew = middle;
  }
  return offsets[tooFew];
}

function errorOf(parse: (text: string) => unknown, text: string): string | undefined {
  try {
    parse(text);
    return undefined;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return gistOf(error);
  }
}

/**
 * Returns the message without its column number, because the column changes when a character is
 * removed.
 */
function gistOf({ message }: UsageError): string {
  return message.replace(/(:\d+):\d+/u, "$1");
}
