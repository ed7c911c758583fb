/**
 * Converts a value that application code has thrown to plain data. Any value can be thrown,
 * including an object whose getters throw.
 * @module
 */

export interface Thrown {
  readonly message: string;
  readonly name: string | undefined;
  readonly code: string | number | undefined;
}

/** Returns the message, name and code of a thrown value. This function never throws. */
export function describeThrown(value: unknown): Thrown {
  const [message, name, code] = [read(value, "message"), read(value, "name"), read(value, "code")];
  return {
    message: typeof message === "string" ? message : textOf(value),
    name: typeof name === "string" ? name : undefined,
    code: typeof code === "string" || Number.isFinite(code) ? (code as string | number) : undefined,
  };
}

function read(value: unknown, key: string): unknown {
  try {
    return (value as Record<string, unknown> | undefined)?.[key];
  } catch {
    return undefined;
  }
}

function textOf(value: unknown): string {
  try {
    return String(value);
  } catch {
    return "a value that cannot be converted to a string";
  }
}
