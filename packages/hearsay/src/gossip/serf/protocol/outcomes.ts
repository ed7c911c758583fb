/**
 * Helpers that report the outcome of a command.
 * @module
 */
import type { ErrorCode, TenantEffects } from "../../../core/kernel/index.ts";
import type { SerfMessage } from "./wire.ts";

type Effects = TenantEffects<SerfMessage>;

export function done(id: number, effects: Effects): void {
  effects.notify({ type: "serfDone", id });
}

export function refuse(id: number, code: ErrorCode, message: string, effects: Effects): void {
  effects.notify({ type: "serfRefused", id, code, message });
}

/** Whether a message of this size can be sent. If not, the command fails. */
export function fits(
  what: string,
  encodedBytes: number,
  limit: number,
  id: number,
  effects: Effects,
): boolean {
  // Serf counts its own type byte, but not memberlist's.
  const size = encodedBytes - 1;
  if (size <= limit) return true;
  const message = `${what}: expected at most ${limit} bytes encoded, got ${size}`;
  refuse(id, "ERR_MESSAGE_TOO_LARGE", message, effects);
  return false;
}
