/**
 * Requests beside nodes of 9fb040c.
 *
 * They do not read `isPassedOn`, `isQuestion` and `trace`, send nothing of what a handler threw,
 * and send no `presence`. They serve only the keys that they own.
 *
 * Such a node takes a question for a request whose value is broken JSON, so it calls no handler.
 * It refuses with `ERR_HANDLER` if it has the handler, and else with `ERR_NO_HANDLER`.
 * @module
 */
import type { RequestMessage } from "./wire.ts";

/** `?`, which is no JSON. */
const BROKEN_JSON = 0x3f;

/** Asks whether a member has a handler, in a form that 9fb040c answers too. */
export function questionOf(question: number, handler: string): RequestMessage {
  return {
    type: "request",
    id: question,
    handler,
    key: undefined,
    payload: Uint8Array.of(BROKEN_JSON),
    isJson: true,
    isStream: false,
    isRetry: false,
    isQuestion: true,
  };
}

/** What the refusal of a question says about the handler, if anything. */
export function presenceByRefusal(code: string): "ownKeysOnly" | "absent" | undefined {
  if (code === "ERR_HANDLER") return "ownKeysOnly";
  return code === "ERR_NO_HANDLER" ? "absent" : undefined;
}

/** The error message if only `member`, a node of 9fb040c, has the handler for a key of `owner`. */
export function upgradeMessage(owner: string | undefined, member: string, handler: string): string {
  return `${owner} owns the key and has no handler for ${handler}; ${member} has one, but runs 9fb040c, which serves only its own keys: upgrade it`;
}
