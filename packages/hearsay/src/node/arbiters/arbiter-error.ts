/**
 * The one form of an arbiter's errors.
 * @module
 */
import { HearsayError } from "../../kernel/index.ts";

export interface ArbiterFailure {
  readonly expected: string;
  readonly received: string;
  readonly cure: string;
  readonly cause?: unknown;
}

export function arbiterError(
  store: "PostgreSQL" | "Kubernetes",
  { expected, received, cure, cause }: ArbiterFailure,
): HearsayError {
  const message = `${store} arbiter: expected ${expected}, got ${received}; ${cure}`;
  return new HearsayError("ERR_ARBITER", message, { expected, received, cause });
}
