/**
 * What a function of the application has thrown, as plain data. It can be any value, also one whose getters throw.
 * @module
 */

/** @internal */
export interface Thrown {
  readonly message: string;
  readonly name: string | undefined;
  readonly code: string | number | undefined;
}

/** Never throws. @internal */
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
