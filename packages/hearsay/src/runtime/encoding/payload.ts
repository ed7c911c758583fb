/**
 * Validates and copies the payloads that an application sends.
 * @module
 */
import { HearsayError, isBytes } from "../../core/kernel/index.ts";

/** @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE` */
export function checkPayload(
  payload: unknown,
  limit: number,
  advice: string,
): asserts payload is Uint8Array {
  if (!isBytes(payload)) {
    throw new HearsayError("ERR_OPTION", `payload: expected a Uint8Array, got ${typeof payload}`, {
      option: "payload",
      expected: "a Uint8Array",
      received: payload,
    });
  }
  if (payload.length > limit) {
    throw new HearsayError(
      "ERR_MESSAGE_TOO_LARGE",
      `a payload of ${payload.length} bytes does not fit into ${limit}: ${advice}`,
      { option: "payload", expected: `at most ${limit} bytes`, received: payload.length },
    );
  }
}

/**
 * Returns a copy that the application cannot change afterwards. `slice` would not work, because on
 * a Node.js `Buffer` it returns a view of the same bytes.
 */
export function copyOf(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}
