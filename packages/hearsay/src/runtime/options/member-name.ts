/**
 * Checks the name of a member before it becomes part of a command, which protocols trust.
 * @module
 */
import { utf8Size } from "../../core/codec/index.ts";
import { MAX_NAME_BYTES, optionError } from "../../core/kernel/index.ts";

/** Any string passes, because an unknown name has its own error. @throws HearsayError `ERR_OPTION` */
export function checkMemberName(name: string): void {
  if (typeof name === "string") return;
  throw optionError("member", "the name of a member, such as member.name", name);
}

/** Whether a member could have this name. Peers drop a message with any other name. */
export function isPossibleName(name: string): boolean {
  return name !== "" && utf8Size(name) <= MAX_NAME_BYTES;
}
