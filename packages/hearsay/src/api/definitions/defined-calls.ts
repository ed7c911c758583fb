/**
 * Turns a call with a definition into one with a name.
 * @module
 */
import { checkOptions, optionError } from "../../core/kernel/index.ts";
import type { RequestHandler } from "../requests/request-options.ts";
import type { RequestDefinition, ValueDefinition } from "./definitions.ts";

/** @throws HearsayError `ERR_OPTION` */
export function nameAndOptions<T, Options extends { readonly encoding?: unknown }>(
  kind: "topic" | "map",
  given: string | ValueDefinition<"topic" | "map", T>,
  options: Options,
): [name: string, options: Options] {
  if (!isDefinition(given, kind)) return [given, options];
  const { name, encoding } = given;
  if (encoding === undefined) return [name, options];
  if (options?.encoding === undefined) return [name, { ...checkOptions(options), encoding }];
  throw optionError("encoding", "none beside a schema", "an encoding");
}

/** A value that breaks the schema never reaches the handler. Its caller gets `ERR_HANDLER`, with the path. */
export function nameAndHandler<Value, Answer>(
  given: string | RequestDefinition<Value, Answer>,
  fn: RequestHandler<Value, Answer>,
): [name: string, fn: RequestHandler] {
  if (!isDefinition(given, "request")) return [given, fn as RequestHandler];
  if (typeof fn !== "function") return [given.name, fn];
  return [given.name, (value, request) => fn(given.checkValue(value), request)];
}

export function checkedRequest<Value, Answer>(
  given: string | RequestDefinition<Value, Answer>,
  value: unknown,
  ask: (name: string) => Promise<unknown>,
): Promise<Answer> {
  if (typeof given !== "object" || given === null) return ask(given) as Promise<Answer>;
  return (async () => {
    checkKind(given, "request");
    given.checkValue(value);
    return given.checkAnswer(await ask(given.name));
  })();
}

export function checkedStream<Value, Part>(
  given: string | RequestDefinition<Value, Part>,
  value: unknown,
  ask: (name: string) => AsyncIterableIterator<unknown>,
): AsyncIterableIterator<Part> {
  if (!isDefinition(given, "request")) return ask(given) as AsyncIterableIterator<Part>;
  given.checkValue(value);
  const parts = ask(given.name);
  // No generator: its `return` would wait for an open `next`, and could not cancel the request.
  return {
    async next() {
      const step = await parts.next();
      if (step.done === true) return step;
      try {
        return { done: false, value: given.checkAnswer(step.value) };
      } catch (error) {
        await parts.return?.();
        throw error;
      }
    },
    return: async () => (await parts.return?.(), { done: true, value: undefined }),
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

/** Anything but an object counts as a name, and is checked as one. */
function isDefinition<D extends { readonly kind: string }>(
  given: string | D,
  kind: string,
): given is D {
  if (typeof given !== "object" || given === null) return false;
  checkKind(given, kind);
  return true;
}

/** @throws HearsayError `ERR_OPTION` */
function checkKind(given: { readonly kind: string }, kind: string): void {
  if (given.kind === kind) return;
  throw optionError("name", `a name, or the definition of a ${kind}`, given.kind ?? given);
}
