/**
 * Type guards for values from outside.
 *
 *     const isMember = object<MemberJson>({ name: text, tags: record(text), … });
 *
 * The HTTP API's schemas do more (they make its documentation, too), and take longer to load than a command takes to run.
 * The compiler keeps both in step: each guard has the type of its schema.
 * @module
 */
export type TypeGuard<T> = (value: unknown) => value is T;

/** The value of a JSON text; `undefined` if it is invalid or has another form. */
export function parsed<T>(json: string, guard: TypeGuard<T>): T | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return guard(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

export const text: TypeGuard<string> = (value) => typeof value === "string";
export const number: TypeGuard<number> = (value) => typeof value === "number";
export const boolean: TypeGuard<boolean> = (value) => typeof value === "boolean";
export const anything: TypeGuard<unknown> = (_value): _value is unknown => true;

/** ISO 8601. */
export const instant: TypeGuard<string> = (value): value is string =>
  text(value) && !Number.isNaN(Date.parse(value));

export function oneOf<const T extends string>(...texts: readonly T[]): TypeGuard<T> {
  return (value): value is T => texts.includes(value as T);
}

export function list<T>(item: TypeGuard<T>): TypeGuard<T[]> {
  return (value): value is T[] => Array.isArray(value) && value.every(item);
}

export function record<T>(item: TypeGuard<T>): TypeGuard<Record<string, T>> {
  return (value): value is Record<string, T> => isObject(value) && Object.values(value).every(item);
}

/** Of a property that may be absent. */
export function optional<T>(guard: TypeGuard<T>): TypeGuard<T | undefined> {
  return (value): value is T | undefined => value === undefined || guard(value);
}

export function nullable<T>(guard: TypeGuard<T>): TypeGuard<T | null> {
  return (value): value is T | null => value === null || guard(value);
}

/** May have more properties: a newer agent's. */
export function object<T extends object>(fields: {
  readonly [K in keyof T]-?: TypeGuard<T[K]>;
}): TypeGuard<T> {
  const guards = Object.entries<TypeGuard<unknown>>(fields);
  return (value): value is T =>
    isObject(value) && guards.every(([key, guard]) => guard(value[key]));
}

/** One of several objects, distinguished by their `type`. */
export function tagged<T extends { type: string }>(guards: {
  readonly [K in T["type"]]: TypeGuard<Of<T, K>>;
}): TypeGuard<T> {
  return (value): value is T => {
    if (!isObject(value) || !text(value["type"]) || !Object.hasOwn(guards, value["type"]))
      return false;
    return guards[value["type"] as T["type"]](value);
  };
}

type Of<T, K> = T extends { type: infer Types }
  ? K extends Types
    ? Omit<T, "type">
    : never
  : never;

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
