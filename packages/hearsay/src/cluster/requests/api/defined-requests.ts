/**
 * Applies the schemas of a request definition to its calls and its handler.
 * @module
 */
import { abortable } from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import { noop } from "../../../runtime/noop.ts";
import type { RequestHandler } from "../../../runtime/options/request-options.ts";
import { decodeValue, encodeValue } from "./request-value.ts";
import type { RequestDefinition } from "../../../runtime/schemas/definitions.ts";
import { valueOf } from "../../../runtime/schemas/validator.ts";
import { ValidationQueue } from "../../../runtime/schemas/validation-queue.ts";
import type { After } from "../../../runtime/schemas/validation-queue.ts";
import { checkKind, isDefinition } from "../../../runtime/schemas/defined-calls.ts";

/** Sends a request to the handler with the given name. */
type Send<Result> = (name: string, value: unknown) => Result;

const DONE = { done: true, value: undefined } as const;

/** Validates the requests of one node against their definitions. */
export class DefinedCalls {
  readonly #after: After;
  /** For each definition, the queue of its outgoing requests. */
  readonly #queues = new WeakMap<object, ValidationQueue>();

  constructor(after: After) {
    this.#after = after;
  }

  /**
   * Returns the name and the handler to register. A value that violates the schema never reaches
   * the handler, and the caller gets `ERR_HANDLER` with the path of the invalid field.
   */
  nameAndHandler<Value, Answer>(
    given: string | RequestDefinition<Value, Answer>,
    fn: RequestHandler<Value>,
  ): [name: string, fn: RequestHandler] {
    if (!isDefinition(given, "request")) return [given, fn as RequestHandler];
    const { name, valueSchema } = given;
    if (typeof fn !== "function" || valueSchema === undefined) return [name, fn as RequestHandler];
    const queue = this.#newQueue(name);
    const handler: RequestHandler = (value, request) => {
      let hasWaited = false;
      const answer = queue.add(valueSchema.validate(value), (outcome) =>
        hasWaited && request.signal.aborted ? undefined : fn(valueOf(outcome), request),
      );
      hasWaited = true;
      return answer;
    };
    return [name, handler];
  }

  request<Value, Answer>(
    given: string | RequestDefinition<Value, Answer>,
    value: unknown,
    options: AbortOptions,
    send: Send<Promise<unknown>>,
  ): Promise<Answer> {
    if (typeof given !== "object" || given === null) return send(given, value) as Promise<Answer>;
    return abortable(async () => {
      checkKind(given, "request");
      return this.#answerOf(given, await this.#send(given, value, send));
    }, options);
  }

  stream<Value, Part>(
    given: string | RequestDefinition<Value, Part>,
    value: unknown,
    options: AbortOptions,
    send: Send<AsyncIterator<unknown>>,
  ): AsyncIterator<Part> {
    if (!isDefinition(given, "request")) return send(given, value) as AsyncIterator<Part>;
    let parts: AsyncIterator<unknown> | undefined;
    let isCancelled = false;
    const sent = this.#send(given, value, (name, valid) => {
      if (!isCancelled) parts = send(name, valid);
    });
    // Ignore a rejection here, because `next` reports it.
    sent?.catch(noop);
    const cancel = async (): Promise<typeof DONE> => {
      isCancelled = true;
      await parts?.return?.();
      return DONE;
    };
    // This is not a generator, because a generator's `return` would wait for a pending `next`, and
    // so could not cancel the request.
    return {
      next: async () => {
        try {
          if (sent !== undefined && !isCancelled) await abortable(() => sent, options);
          const step = (await parts?.next()) ?? DONE;
          if (step.done === true) return step;
          return { done: false, value: await this.#answerOf(given, step.value) };
        } catch (error) {
          await cancel();
          throw error;
        }
      },
      return: cancel,
    };
  }

  /**
   * Validates the value as the handler will see it, and sends it after the earlier requests of the
   * definition.
   */
  #send<Value, Answer, Result>(
    definition: RequestDefinition<Value, Answer>,
    value: unknown,
    send: Send<Result>,
  ): Result | Promise<Result> {
    const { name, valueSchema } = definition;
    if (valueSchema === undefined) return send(name, value);
    const queue = this.#queueOf(definition);
    const validation = valueSchema.validate(asReceived(value), value);
    // Copy the value if the request has to wait, because the caller may modify its object
    // meanwhile.
    const waits = validation instanceof Promise || queue.pending !== undefined;
    const sent = waits ? asReceived(value) : value;
    return queue.add(validation, (outcome) => (valueOf(outcome), send(name, sent)));
  }

  async #answerOf<Value, Answer>(
    definition: RequestDefinition<Value, Answer>,
    answer: unknown,
  ): Promise<Answer> {
    const validation = definition.answerSchema?.validate(answer);
    if (validation === undefined) return answer as Answer;
    return valueOf(await this.#queueOf(definition).inTime(validation));
  }

  #queueOf(definition: { readonly name: string }): ValidationQueue {
    const queue = this.#queues.get(definition) ?? this.#newQueue(definition.name);
    this.#queues.set(definition, queue);
    return queue;
  }

  #newQueue(name: string): ValidationQueue {
    return new ValidationQueue(`request ${JSON.stringify(name)}`, this.#after);
  }
}

function asReceived(value: unknown): unknown {
  try {
    return decodeValue(encodeValue(value));
  } catch {
    // Ignore the error here. Sending the request reports that JSON cannot represent the value.
    return value;
  }
}
