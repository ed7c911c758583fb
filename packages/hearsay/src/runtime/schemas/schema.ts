/**
 * The types that writes and reads get from a schema.
 * @see https://standardschema.dev, version 1
 * @module
 */

export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

export type SchemaResult<T> =
  | { readonly value: T; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

/**
 * The part of the Standard Schema interface that hearsay uses. Reads return the output type `T`,
 * and writes take the type `Input`. In every type with an `Input` parameter, the default `any`
 * means that writes take the output type.
 */
export interface Schema<T, Input = any> {
  readonly "~standard": {
    readonly validate: (value: unknown) => SchemaResult<T> | Promise<SchemaResult<T>>;
    readonly types?: { readonly input: Input; readonly output: unknown } | undefined;
  };
}

/**
 * The type that a write accepts: the schema's `Input`, and also its `Output` if JSON turns that
 * into a valid input, as it turns a `Date` into a string. Without an input type (`any`), a write
 * accepts `Output`.
 */
export type Written<Output, Input> = 0 extends 1 & Input
  ? Output
  : Input | ([Output] extends [Input] ? never : [AsJson<Output>] extends [Input] ? Output : never);

/**
 * Arrays need their own branch, because a mapped type would recurse forever on a recursive array
 * type.
 */
type AsJson<T> = T extends { toJSON(): infer Json }
  ? Json
  : T extends readonly [unknown, ...unknown[]]
    ? { [K in keyof T]: AsJson<T[K]> }
    : T extends readonly (infer Item)[]
      ? AsJson<Item>[]
      : T extends object
        ? { [K in keyof T]: AsJson<T[K]> }
        : T;
