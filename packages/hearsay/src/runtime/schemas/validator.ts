/**
 * Validates values with a schema from any library that implements Standard Schema, such as zod,
 * Valibot, ArkType and Yup. A synchronous schema is applied synchronously, and only an asynchronous
 * schema needs a promise.
 * @module
 */
import { truncateText, HearsayError, optionError } from "../../core/kernel/index.ts";
import type { Schema, SchemaIssue, SchemaResult } from "./schema.ts";

/** The schema's output, or the reason why the schema refused the value. */
export type Validated<T> =
  | { readonly value: T; readonly error?: undefined }
  | { readonly error: Error; readonly paths?: readonly Path[] };

/** A validation result, or a promise of one. The promise never rejects. */
export type Validation<T> = Validated<T> | Promise<Validated<T>>;

export type Path = readonly PropertyKey[];

/** The number of issues that an error lists. It is small, so that the message fits on one line. */
const NAMED_ISSUES = 3;
const DATE_HINT =
  " (JSON turns a Date into a string: use a schema that revives it, such as z.coerce.date())";

export class Validator<T> {
  /** Names the definition in errors, such as `map "flags"`. */
  readonly of: string;
  readonly schema: Schema<T>;
  readonly #root: string;
  readonly #standard: Schema<T>["~standard"];

  /**
   * @param root the start of the path in error messages, such as `value`
   * @throws HearsayError `ERR_OPTION`
   */
  constructor(schema: Schema<T>, root: string, of: string) {
    const standard = (schema as Partial<Schema<T>> | null)?.["~standard"];
    if (typeof standard?.validate !== "function") {
      const expected = "a Standard Schema, such as one of zod";
      throw optionError(`the schema of ${of}`, expected, typeof schema);
    }
    this.of = of;
    this.#root = root;
    this.schema = schema;
    this.#standard = standard;
  }

  /**
   * Validates a value. If the schema throws, the value counts as refused.
   * @param given the value before its conversion to JSON, which is used for a hint in the error
   */
  validate(value: unknown, given?: unknown): Validation<T> {
    try {
      const result = this.#standard.validate(value);
      // `instanceof` would not work, because under Jest, a promise can come from another realm.
      if (!("then" in result)) return this.#outcomeOf(result, given);
      return Promise.resolve(result)
        .then((late) => this.#outcomeOf(late, given))
        .catch((error: unknown) => this.#thrown(error));
    } catch (error) {
      return this.#thrown(error);
    }
  }

  /**
   * Validates a value for a synchronous call. Returns `undefined` if the schema is asynchronous.
   */
  validateNow(value: unknown): Validated<T> | undefined {
    const validation = this.validate(value);
    if (!(validation instanceof Promise)) return validation;
    // zod also returns a promise when a synchronous schema throws. Only zod's own `safeParse`
    // distinguishes that case from an asynchronous schema.
    const zod = this.schema as { safeParse?(value: unknown, options: object): unknown };
    try {
      // `jitless` is needed because zod's compiled parser throws a TypeError for an asynchronous
      // transform.
      if ((this.#standard as { vendor?: string }).vendor === "zod")
        zod.safeParse?.(value, { jitless: true });
    } catch (error) {
      if (!String(error).includes("during synchronous parse")) return this.#thrown(error);
    }
    return undefined;
  }

  #thrown(error: unknown): Validated<T> {
    return this.#outcomeOf({ issues: [{ message: `the schema throws ${String(error)}` }] });
  }

  #outcomeOf(result: SchemaResult<T>, given?: unknown): Validated<T> {
    if (result.issues === undefined) return { value: result.value };
    const issues = Array.from(result.issues);
    const paths = issues.map(pathOf);
    const descriptions = issues.slice(0, NAMED_ISSUES).map(({ message }, i) => {
      const path = paths[i] as Path;
      const hint = isDate(fieldAt(given, path)) ? DATE_HINT : "";
      return `${this.#describe(path)}: ${truncateText(message, 200)}${hint}`;
    });
    const message = `${this.of}: ${descriptions.join("; ")}`;
    const option = this.#describe(paths[0] ?? []);
    return { error: new HearsayError("ERR_INVALID", message, { option }), paths };
  }

  /** Formats a path, such as `value.items[2].price`. */
  #describe(path: Path): string {
    // Yup gives an index as a string.
    const steps = path.map(String).map((key) => (/^\d+$/.test(key) ? `[${key}]` : `.${key}`));
    return truncateText(this.#root + steps.join(""), 200);
  }
}

/** Continues synchronously, unless the validation is asynchronous. */
export function afterValidation<T, R>(
  validation: Validation<T>,
  next: (outcome: Validated<T>) => Validation<R>,
): Validation<R> {
  return validation instanceof Promise ? validation.then(next) : next(validation);
}

/** @throws the validation error, if the value was refused */
export function valueOf<T>(outcome: Validated<T>): T {
  if (outcome.error !== undefined) throw outcome.error;
  return outcome.value;
}

export function fieldAt(root: unknown, path: Path): unknown {
  return path.reduce((value, key) => (value as Record<PropertyKey, unknown> | null)?.[key], root);
}

function isDate(value: unknown): boolean {
  return Object.prototype.toString.call(value) === "[object Date]";
}

function pathOf({ path = [] }: SchemaIssue): Path {
  return Array.from(path, (step) => (typeof step === "object" ? step.key : step));
}
