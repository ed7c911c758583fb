/**
 * Throws an error with a remedy if the platform lacks a feature that a node requires.
 * @module
 */
import { describeThrown, HearsayError } from "../../core/kernel/index.ts";

/** @throws HearsayError `ERR_PLATFORM` if `use` throws */
export function essential<T>(need: string, remedy: string, use: () => T): T {
  try {
    return use();
  } catch (cause) {
    const message = `${need}, which this platform does not provide (${describeThrown(cause).message}). ${remedy}`;
    throw new HearsayError("ERR_PLATFORM", message, { cause });
  }
}

/** @throws HearsayError `ERR_PLATFORM` if `use` throws */
export function withAlgorithm<T>(name: string, use: () => T): T {
  const remedy = `Use a runtime whose node:crypto has ${name}; OpenSSL's FIPS mode can disable it. On a network that is already private and encrypted, you can instead give all nodes \`secret: false\` and no \`encryption\``;
  return essential(`encryption needs ${name}`, remedy, use);
}
