/**
 * Type guards for values from outside.
 *
 *     const isMember = object<MemberJson>({ name: text, tags: record(text), … });
 *
 * The HTTP API's schemas do more (they make its documentation, too), and take longer to load than a command takes to run.
 * The compiler keeps both in step: each guard has the type of its schema.
 * @module
 */
export type Form<T> = (value: unknown) => value is T;

/** The value of a JSON text; `undefined` if it is invalid or has another form. */
export function parsed<T>(json: string, form: Form<T>): T | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return form(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

export const text: Form<string> = (value) => typeof value === "string";
export const number: Form<number> = (value) => typeof value === "number";
export const boolean: Form<boolean> = (value) => typeof value === "boolean";
export const anything: Form<unknown> = (_value): _value is unknown => true;

/** ISO 8601. */
export const instant: Form<string> = (value): value is string =>
  text(value) && !Number.isNaN(Date.parse(value));

export function oneOf<const T extends string>(...texts: readonly T[]): Form<T> {
  return (value): value is T => texts.includes(value as T);
}

export function list<T>(item: Form<T>): Form<T[]> {
  return (value): value is T[] => Array.isArray(value) && value.every(item);
}

export function record<T>(item: Form<T>): Form<Record<string, T>> {
  return (value): value is Record<string, T> => isObject(value) && Object.values(value).every(item);
}

/** Of a property that may be absent. */
export function optional<T>(form: Form<T>): Form<T | undefined> {
  return (value): value is T | undefined => value === undefined || form(value);
}

export function nullable<T>(form: Form<T>): Form<T | null> {
  return (value): value is T | null => value === null || form(value);
}

/** May have more properties: a newer agent's. */
export function object<T extends object>(fields: {
  readonly [K in keyof T]-?: Form<T[K]>;
}): Form<T> {
  const forms = Object.entries<Form<unknown>>(fields);
  return (value): value is T => isObject(value) && forms.every(([key, form]) => form(value[key]));
}

/** One of several objects, distinguished by their `type`. */
export function tagged<T extends { type: string }>(forms: {
  readonly [K in T["type"]]: Form<Of<T, K>>;
}): Form<T> {
  return (value): value is T => {
    if (!isObject(value) || !text(value["type"]) || !Object.hasOwn(forms, value["type"]))
      return false;
    return forms[value["type"] as T["type"]](value);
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
