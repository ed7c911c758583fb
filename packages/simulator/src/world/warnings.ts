/**
 * Process warnings about the configuration of a simulation.
 * @module
 */
import type { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";

interface Warnings {
  readonly process?: { emitWarning?(message: string, options: object): void };
  readonly console: { warn(message: string): void };
}

/**
 * The options that have already caused a warning. Without this set, a warning would repeat for
 * every node, and for every seed of a campaign.
 */
const warned = new Set<unknown>();

/** Emits a process warning, once for each option. */
export function warnOnce({ code, message, option }: HearsayError): void {
  if (warned.has(option)) return;
  warned.add(option);
  // oxlint-disable-next-line no-restricted-globals -- a warning does not affect the simulation
  const host = globalThis as unknown as Warnings;
  if (host.process?.emitWarning === undefined) host.console.warn(message);
  else host.process.emitWarning(message, { type: "HearsayWarning", code });
}
