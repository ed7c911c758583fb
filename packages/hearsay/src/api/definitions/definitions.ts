/**
 * A request, topic or map, defined once for both ends: its name, its types, and what checks them.
 * @see docs/guides/types.md
 * @module
 */
import { option, optionError, callOptionTable } from "../../core/kernel/index.ts";
import { jsonEncoding } from "../topics/topic-encoding.ts";
import type { TopicEncoding } from "../topics/topic-encoding.ts";
import { checkOf } from "./schema.ts";
import type { Check, Schema } from "./schema.ts";

/** Takes the place of a request's name in `handle`, `request`, `requestTo`, `stream` and `streamFrom`. */
export interface RequestDefinition<in out Value, in out Answer> {
  readonly kind: "request";
  readonly name: string;
  /** @internal */
  readonly checkValue: Check<Value>;
  /** @internal */
  readonly checkAnswer: Check<Answer>;
  /** Only for the compiler. */
  readonly types?: (value: Value, answer: Answer) => [Value, Answer];
}

/** Takes the place of a topic's name in `node.topic`, or of a map's name in `node.map`. */
export interface ValueDefinition<Kind extends "topic" | "map", in out T> {
  readonly kind: Kind;
  readonly name: string;
  /** @internal */
  readonly encoding: TopicEncoding<T> | undefined;
  /** Only for the compiler. */
  readonly types?: (value: T) => T;
}

/** Schemas of a request. What has none is not checked. */
export interface RequestSchemas<Value, Answer> {
  readonly value?: Schema<Value>;
  /** Of a stream: each part. */
  readonly answer?: Schema<Answer>;
}

// `checkOf` checks a schema, because its error names the definition.
const SCHEMA = option.unchecked("a Standard Schema", undefined);
const SCHEMAS_OPTIONS = callOptionTable({ value: SCHEMA, answer: SCHEMA }, { group: "schemas" });

/**
 * Defines a request, by type arguments or by schemas.
 * @example const price = defineRequest("price", { value: z.string(), answer: z.number() });
 * @throws HearsayError `ERR_OPTION`
 */
export function defineRequest<Value = unknown, Answer = unknown>(
  name: string,
  schemas: RequestSchemas<Value, Answer> = {},
): RequestDefinition<Value, Answer> {
  if ("~standard" in Object(schemas))
    throw optionError("schemas", "{ value, answer }", "one schema");
  SCHEMAS_OPTIONS.resolve(schemas);
  const of = `request ${JSON.stringify(name)}`;
  const checkValue = checkOf(schemas.value, "value", of);
  return { kind: "request", name, checkValue, checkAnswer: checkOf(schemas.answer, "answer", of) };
}

/**
 * Defines a topic, by a type argument or by a schema.
 * @example const chat = defineTopic("chat", z.object({ from: z.string(), text: z.string() }));
 * @throws HearsayError `ERR_OPTION`
 */
export function defineTopic<T = unknown>(
  name: string,
  schema?: Schema<T>,
): ValueDefinition<"topic", T> {
  return { kind: "topic", name, encoding: encodingOf(schema, `topic ${JSON.stringify(name)}`) };
}

/**
 * Defines a map, by a type argument or by a schema of its values.
 * @example const flags = defineMap("flags", z.boolean());
 * @throws HearsayError `ERR_OPTION`
 */
export function defineMap<V = unknown>(
  name: string,
  schema?: Schema<V>,
): ValueDefinition<"map", V> {
  return { kind: "map", name, encoding: encodingOf(schema, `map ${JSON.stringify(name)}`) };
}

/** The value travels as it was given, so that a schema that converts does so once, at the receiver. */
function encodingOf<T>(schema: Schema<T> | undefined, of: string): TopicEncoding<T> | undefined {
  if (schema === undefined) return undefined;
  const [check, json] = [checkOf(schema, "value", of), jsonEncoding<unknown>()];
  return {
    encode(value) {
      const bytes = json.encode(value);
      // As the receivers will see it: JSON makes a text of a date.
      check(json.decode(bytes));
      return bytes;
    },
    decode: (bytes) => check(json.decode(bytes)),
    takesViews: true,
  };
}
