/**
 * The encoding of a topic or map that has a schema. The bytes are the JSON form of the schema's
 * input.
 *
 *     write:  input ──JSON──▶ validate ──▶ add defaults ──▶ bytes
 *     read:   bytes ──JSON──▶ validate ──▶ output
 *
 * A writer validates the value as the readers will see it, after a round trip through JSON.
 * @module
 */
import { decodeUtf8, encodeUtf8 } from "../../core/codec/index.ts";
import { describeThrown, HearsayError } from "../../core/kernel/index.ts";
import { jsonText } from "../encoding/topic-encoding.ts";
import type { TopicEncoding } from "../encoding/topic-encoding.ts";
import { addDefaults } from "./schema-defaults.ts";
import { afterValidation, valueOf } from "./validator.ts";
import type { Validated, Validation, Validator } from "./validator.ts";

export interface Encoded<T> {
  readonly bytes: Uint8Array;
  /** The value that a reader gets. */
  readonly output: T;
}

export class SchemaEncoding<T> implements TopicEncoding<T> {
  /**
   * Marks the class, because `instanceof` fails for a definition from another copy of the library.
   */
  readonly "~hearsay" = "schema";
  readonly takesViews = true;
  /** The program's schema object. */
  readonly source: object;
  readonly #validator: Validator<T>;

  constructor(validator: Validator<T>) {
    this.source = validator.schema;
    this.#validator = validator;
  }

  /**
   * Validates and encodes a value. The value is copied immediately, even if the schema is
   * asynchronous.
   */
  write(given: unknown): Validation<Encoded<T>> {
    const validator = this.#validator;
    // JSON has no `undefined`, but the schema may have a default for it.
    if (given === undefined) {
      return afterValidation(validator.validate(given), (outcome) =>
        this.#write(outcome.error === undefined ? outcome.value : given),
      );
    }
    return this.#write(given);
  }

  read(bytes: Uint8Array): Validation<T> {
    const parsed = parseJson(bytes);
    return parsed.error === undefined ? this.#validator.validate(parsed.value) : parsed;
  }

  /** Like `read`, but returns `undefined` if the schema is asynchronous. */
  readNow(bytes: Uint8Array): Validated<T> | undefined {
    const parsed = parseJson(bytes);
    return parsed.error === undefined ? this.#validator.validateNow(parsed.value) : parsed;
  }

  /** @throws HearsayError `ERR_INVALID`, `ERR_OPTION` */
  encode(value: T): Uint8Array {
    const written = this.write(value);
    if (written instanceof Promise) throw this.asynchronous();
    return valueOf(written).bytes;
  }

  /** @throws HearsayError `ERR_INVALID`, `ERR_OPTION` */
  decode(bytes: Uint8Array): T {
    return valueOf(this.readNow(bytes) ?? { error: this.asynchronous() });
  }

  /** Returns the error for a synchronous call that cannot use the asynchronous schema. */
  asynchronous(): HearsayError {
    const message = `${this.#validator.of} has an asynchronous schema, so a synchronous call such as get() cannot read its values. Use watch() or a synchronous schema. A node of createNode can also await latest(key)`;
    const details = { option: "schema", expected: "a synchronous schema" };
    return new HearsayError("ERR_OPTION", message, details);
  }

  #write(given: unknown): Validation<Encoded<T>> {
    const validator = this.#validator;
    let text: string;
    try {
      text = jsonText(given);
    } catch (cause) {
      const message = `${validator.of}: ${describeThrown(cause).message}`;
      return { error: new HearsayError("ERR_OPTION", message, { option: "value", cause }) };
    }
    return afterValidation(validator.validate(JSON.parse(text), given), (outcome) => {
      if (outcome.error !== undefined) return outcome;
      const output = outcome.value;
      return afterValidation(addDefaults(validator, text, output), (filled) => {
        return { value: { bytes: encodeUtf8(valueOf(filled)), output } };
      });
    });
  }
}

/** Returns the encoding as a `SchemaEncoding`, or `undefined` if it has no schema. */
export function schemaOf<T>(encoding: TopicEncoding<T> | undefined): SchemaEncoding<T> | undefined {
  const candidate = encoding as SchemaEncoding<T> | undefined;
  return candidate?.["~hearsay"] === "schema" ? candidate : undefined;
}

/**
 * Each definition has its own encoding object, so two encodings also count as the same if they have
 * the same schema.
 */
export function isSameEncoding<T>(
  a: TopicEncoding<T> | undefined,
  b: TopicEncoding<T> | undefined,
): boolean {
  return a === b || (schemaOf(a)?.source ?? a) === (schemaOf(b)?.source ?? b);
}

export function parseJson(bytes: Uint8Array): Validated<unknown> {
  try {
    return { value: JSON.parse(decodeUtf8(bytes)) };
  } catch (error) {
    return { error: error as Error };
  }
}
