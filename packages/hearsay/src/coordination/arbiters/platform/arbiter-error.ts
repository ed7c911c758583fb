/**
 * Gives the errors of all built-in arbiters the same form.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { Arbiter } from "../../../core/kernel/index.ts";
import { ServiceFailure } from "../../../runtime/platform/services/service-failure.ts";

/** Creates an arbiter with `make`, and converts its service failures to `ERR_ARBITER`. */
export function withArbiterErrors(
  store: "PostgreSQL" | "Kubernetes",
  make: () => Arbiter,
): Arbiter {
  const fail = (error: unknown): never => {
    if (!(error instanceof ServiceFailure)) throw error;
    throw new HearsayError("ERR_ARBITER", `${store} arbiter: ${error.message}`, error);
  };
  try {
    const arbiter = make();
    return {
      read: (...args) => arbiter.read(...args).catch(fail),
      swap: (...args) => arbiter.swap(...args).catch(fail),
    };
  } catch (error) {
    return fail(error);
  }
}
