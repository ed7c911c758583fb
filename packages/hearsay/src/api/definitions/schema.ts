/**
 * Checks values by a schema of any library that follows Standard Schema, such as zod, valibot and arktype.
 * @see https://standardschema.dev, version 1
 * @module
 */
import { cutText, HearsayError, optionError } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";

interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

type SchemaResult<T> =
  | { readonly value: T; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

/** What hearsay uses of a Standard Schema. */
export interface Schema<T> {
  readonly "~standard": {
    readonly validate: (value: unknown) => SchemaResult<T> | Promise<SchemaResult<T>>;
  };
}

/** Returns the value as its schema gives it. */
export type Check<T> = (value: unknown) => T;

/** Issues that an error names. A message of one line. */
const NAMED_ISSUES = 3;

/**
 * @param root begins the path in errors, such as `value`
 * @param of names the definition in errors
 * @throws HearsayError `ERR_OPTION`; the check throws `ERR_INVALID`
 */
export function checkOf<T>(schema: Schema<T> | undefined, root: string, of: string): Check<T> {
  if (schema === undefined) return (value) => value as T;
  const standard = (schema as Partial<Schema<T>> | null)?.["~standard"];
  if (typeof standard?.validate !== "function") {
    throw optionError(
      `the schema of ${of}`,
      "a Standard Schema, such as one of zod",
      typeof schema,
    );
  }
  return (value) => {
    const result = resultOf(standard, value);
    if (result.issues === undefined) return result.value;
    const issues = Array.from(result.issues).slice(0, NAMED_ISSUES);
    const descriptions = issues.map(
      (issue) => `${pathOf(root, issue)}: ${cutText(issue.message, 200)}`,
    );
    const option = pathOf(root, issues[0] ?? { message: "" });
    throw new HearsayError("ERR_INVALID", `${of}: ${descriptions.join("; ")}`, { option });
  };
}

/** A schema that throws refuses the value. zod answers with a promise then, which cannot be told from an asynchronous schema. */
function resultOf<T>(standard: Schema<T>["~standard"], value: unknown): SchemaResult<T> {
  try {
    const result = standard.validate(value);
    if (!(result instanceof Promise)) return result;
    result.catch(noop);
    const message = "the schema throws, or is asynchronous; expected one that answers at once";
    return { issues: [{ message }] };
  } catch (error) {
    return { issues: [{ message: `the schema throws ${String(error)}` }] };
  }
}

/** `value.items[2].price`. */
function pathOf(root: string, { path = [] }: SchemaIssue): string {
  const steps = Array.from(path, (step) => {
    const key = typeof step === "object" ? step.key : step;
    return typeof key === "number" ? `[${key}]` : `.${String(key)}`;
  });
  return cutText(root + steps.join(""), 200);
}
