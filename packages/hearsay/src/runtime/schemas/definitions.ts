/**
 * Definitions of requests, topics and maps. A definition gives the name, the types and the schemas
 * once, for both the sender and the receiver.
 * @see docs/guides/development.md#types-and-validation
 * @module
 */
import { option, optionError, callOptionTable } from "../../core/kernel/index.ts";
import type { TopicEncoding } from "../encoding/topic-encoding.ts";
import { SchemaEncoding } from "./schema-encoding.ts";
import type { Schema } from "./schema.ts";
import { Validator } from "./validator.ts";

export type { Written } from "./schema.ts";

/**
 * A typed request. Pass it instead of a name to `handle`, `request`, `requestTo`, `stream` and
 * `streamFrom`.
 */
export interface RequestDefinition<
  in out Value,
  in out Answer,
  in ValueInput = any,
  in AnswerInput = any,
> {
  readonly kind: "request";
  readonly name: string;
  /** @internal */
  readonly valueSchema: Validator<Value> | undefined;
  /** @internal */
  readonly answerSchema: Validator<Answer> | undefined;
  /** Exists only for type checking. */
  readonly types?: (value: Value, answer: Answer) => [Value, Answer];
  /** Exists only for type checking. */
  readonly inputs?: (value: ValueInput, answer: AnswerInput) => void;
}

/** A typed topic or map. Pass it instead of a name to `node.topic` or `node.map`. */
export interface ValueDefinition<Kind extends "topic" | "map", in out T, in Input = any> {
  readonly kind: Kind;
  readonly name: string;
  /** @internal */
  readonly encoding: TopicEncoding<T> | undefined;
  /** Exists only for type checking. */
  readonly types?: (value: T) => T;
  /** Exists only for type checking. */
  readonly inputs?: (value: Input) => void;
}

/** Schemas of a request. A part without a schema is not validated. */
export interface RequestSchemas<Value, Answer, ValueInput = any, AnswerInput = any> {
  /**
   * The schema of the request's value. The caller passes the schema's input, and the handler gets
   * its output.
   */
  readonly value?: Schema<Value, ValueInput>;
  /**
   * The schema of the response. The handler returns the schema's input, and the caller gets its
   * output. In a stream, the schema applies to each part.
   */
  readonly answer?: Schema<Answer, AnswerInput>;
}

// The schema is checked by `Validator` instead, whose error names the definition.
const SCHEMA = option.unchecked("a Standard Schema", undefined);
const SCHEMAS_OPTIONS = callOptionTable({ value: SCHEMA, answer: SCHEMA }, { group: "schemas" });

/**
 * Defines a typed request, with type arguments or with schemas. Values are sent as JSON, so a
 * `Date` arrives as a string unless a schema revives it.
 * @example const due = defineRequest("due", { value: z.string(), answer: z.coerce.date() });
 * @throws HearsayError `ERR_OPTION`
 */
export function defineRequest<
  Value = unknown,
  Answer = unknown,
  ValueInput = any,
  AnswerInput = any,
>(
  name: string,
  schemas: RequestSchemas<Value, Answer, ValueInput, AnswerInput> = {},
): RequestDefinition<Value, Answer, ValueInput, AnswerInput> {
  if ("~standard" in Object(schemas))
    throw optionError("schemas", "{ value, answer }", "one schema");
  SCHEMAS_OPTIONS.resolve(schemas);
  const { value, answer } = schemas;
  const of = `request ${JSON.stringify(name)}`;
  const valueSchema = value === undefined ? undefined : new Validator(value, "value", of);
  const answerSchema = answer === undefined ? undefined : new Validator(answer, "answer", of);
  return { kind: "request", name, valueSchema, answerSchema };
}

/**
 * Defines a typed topic, with a type argument or with a schema. `publish` takes the schema's input
 * type, and subscribers receive its output type. Values are sent as JSON, so a `Date` arrives as a
 * string unless the schema revives it.
 * @example const chat = defineTopic("chat", z.object({ text: z.string(), at: z.coerce.date() }));
 * @throws HearsayError `ERR_OPTION`
 */
export function defineTopic<T = unknown, Input = any>(
  name: string,
  schema?: Schema<T, Input>,
): ValueDefinition<"topic", T, Input> {
  return { kind: "topic", name, encoding: encodingOf(schema, `topic ${JSON.stringify(name)}`) };
}

/**
 * Defines a typed map, with a type argument or with a schema for its values. Writes take the
 * schema's input type, and reads return its output type. Values are stored as JSON, so a `Date`
 * reads back as a string unless the schema revives it. With an asynchronous schema, such as Yup's,
 * synchronous reads throw; use `latest` and `watch` instead.
 * @example const logins = defineMap("logins", z.object({ at: z.coerce.date() }));
 * @throws HearsayError `ERR_OPTION`
 */
export function defineMap<V = unknown, Input = any>(
  name: string,
  schema?: Schema<V, Input>,
): ValueDefinition<"map", V, Input> {
  return { kind: "map", name, encoding: encodingOf(schema, `map ${JSON.stringify(name)}`) };
}

function encodingOf<T>(schema: Schema<T> | undefined, of: string): TopicEncoding<T> | undefined {
  return schema === undefined ? undefined : new SchemaEncoding(new Validator(schema, "value", of));
}
