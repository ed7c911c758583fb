/**
 * The application's request handlers, and the requests that they are handling.
 *
 *     requestReceived ──▶ refuse, unless there is a handler and this node serves the key
 *                      └▶ run the handler ─┬─ a value ─────▶ answer
 *                                          ├─ a generator ─▶ part, wait for capacity, part, … end
 *                                          └─ it throws ───▶ refuse
 *     requestCancelled ─▶ abort the request's signal, and drop its answer
 *
 * This node also serves another member's key if the state machine grants it, which requires that
 * all members before this node in the key's preference list lack the handler.
 * @module
 */
import {
  describeThrown,
  IdTable,
  LazyMap,
  LazySet,
  optionError,
} from "../../../core/kernel/index.ts";
import type { ErrorCode, Thrown } from "../../../core/kernel/index.ts";
import { MAX_HANDLER_BYTES, UPDATE_REQUESTS } from "../protocol/index.ts";
import type { RequestReceived, RequestsCommand } from "../protocol/index.ts";
import type { Work } from "../../../runtime/calls/work.ts";
import { checkShortText } from "../../../runtime/options/request-options.ts";
import type { ReceivedRequest, RequestHandler } from "../../../runtime/options/request-options.ts";
import { decodeValue, encodeValue } from "./request-value.ts";
import { withinTrace } from "../../../runtime/options/tracing.ts";
import type { Tracing } from "../../../runtime/options/tracing.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";

export interface HandlerDependencies {
  /** @internal */
  readonly calls: Calls;
  readonly tracing?: Tracing | undefined;
  /** Calls back once the messages that arrived after the current request have been read. */
  whenRead(callback: () => void): void;
  command(command: RequestsCommand): void;
  /** Whether this node owns the key in the ring that routes the requests with this name. */
  isMine(name: string, key: string): boolean;
  /**
   * Returns the members that precede this node in a key's preference list, or `undefined` if this
   * node cannot serve the key in their place.
   */
  before(name: string, key: string): readonly string[] | undefined;
  /** Called when a handler has been added or removed. */
  changed(name: string, isPresent: boolean): void;
  /** Returns the maximum size of an encoded answer. */
  maxValueBytes(): number;
}

/** The number of request handlers of a node. More are refused with `ERR_OPTION`. */
const MAX_HANDLERS = 1024;

/**
 * A request as hearsay's own handlers see it. They set `onCancel`, because `signal` is more
 * expensive.
 */
export type CancellableRequest = ReceivedRequest & { onCancel: (() => void) | undefined };

/** Thrown by hearsay's own handlers to fail a request with a code other than `ERR_HANDLER`. */
export class HandlerRefusal extends Error {
  readonly code: ErrorCode;
  readonly #hasRun: boolean;

  constructor(code: ErrorCode, message: string, hasRun: boolean) {
    super(message);
    this.code = code;
    this.#hasRun = hasRun;
  }

  /**
   * Avoids `instanceof`, because a handler may throw anything, and `instanceof` throws for a
   * revoked proxy.
   */
  static is(thrown: unknown): thrown is HandlerRefusal {
    return typeof thrown === "object" && thrown !== null && #hasRun in thrown;
  }

  get hasRun(): boolean {
    return this.#hasRun;
  }
}

export class Handlers {
  /** Whether this node has received a request as the owner of a key in a ring. */
  hasServedKeys = false;
  readonly #dependencies: HandlerDependencies;
  readonly #byName = new Map<string, RequestHandler>();
  readonly #builtIn = new LazyMap<string, RequestHandler>();
  readonly #running = new IdTable<RunningRequest>();
  /**
   * The running requests that a node waits for while it shuts down, each with the function that
   * ends the wait.
   */
  readonly #awaited = new LazyMap<number, { readonly work: Work; readonly end: () => void }>();
  readonly #withoutKeys = new LazySet<string>();

  constructor(dependencies: HandlerDependencies) {
    this.#dependencies = dependencies;
  }

  /** @throws HearsayError `ERR_OPTION` */
  add(name: string, handler: RequestHandler): () => void {
    checkShortText("name", name, MAX_HANDLER_BYTES);
    if (typeof handler !== "function") throw optionError("handler", "a function", handler);
    if (this.#byName.has(name)) throw optionError("name", "a name that has no handler yet", name);
    if (this.#byName.size >= MAX_HANDLERS) {
      throw optionError("name", `at most ${MAX_HANDLERS} handlers`, name);
    }
    this.#byName.set(name, handler);
    this.#dependencies.changed(name, true);
    return () => {
      if (this.#byName.get(name) !== handler) return;
      this.#byName.delete(name);
      this.#dependencies.changed(name, false);
    };
  }

  /**
   * Adds a handler that every node has, and that only `requestTo` can reach. It neither reserves
   * its name nor counts towards the application's limit of handlers.
   */
  addBuiltIn(name: string, handler: RequestHandler): void {
    this.#builtIn.set(name, handler);
  }

  has(name: string): boolean {
    return this.#byName.has(name);
  }

  get names(): string[] {
    return [...this.#byName.keys()];
  }

  receive(event: RequestReceived): void {
    const running = new RunningRequest(event);
    this.#running.set(event.handling, running);
    // Read the following messages first. If the request was cancelled while this process was
    // paused, its cancellation is among them, and the handler must not start.
    this.#dependencies.whenRead(
      () => void this.#dependencies.calls.detached(() => this.#run(event, running)),
    );
  }

  cancel(handling: number): void {
    this.#running.get(handling)?.cancel();
    this.#end(handling);
  }

  /** Returns the requests that are running. */
  running(): Work[] {
    return this.#running.entries().map(([handling, running]) => {
      return this.#awaited.get(handling)?.work ?? this.#asWork(handling, running);
    });
  }

  /** Makes the handlers of these slow requests refuse further requests for keys. */
  refuseKeys(slow: readonly Work[]): void {
    for (const [handling, { work }] of this.#awaited) {
      const name = slow.includes(work) ? this.#running.get(handling)?.handler : undefined;
      if (name !== undefined) this.#withoutKeys.add(name);
    }
  }

  /**
   * Resumes a request whose key has been granted, or whose stream has capacity for another part.
   */
  resume(handling: number): void {
    this.#running.get(handling)?.resume();
  }

  cancelAll(): void {
    for (const handling of this.#running.keys()) this.cancel(handling);
  }

  #asWork(handling: number, running: RunningRequest): Work {
    const name = `handler ${JSON.stringify(running.handler)}`;
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    const giveUp = (): void => {
      if (!this.#running.has(handling)) return;
      this.#refuse(handling, "ERR_UNANSWERED", `the node closed before its ${name} ended`, true);
      running.cancel();
    };
    const work = { name, ended, giveUp };
    this.#awaited.set(handling, { work, end });
    return work;
  }

  /** Removes a request. Returns false if the request has already ended or was cancelled. */
  #end(handling: number): boolean {
    if (this.#awaited.size > 0) {
      this.#awaited.get(handling)?.end();
      this.#awaited.delete(handling);
    }
    return this.#running.delete(handling);
  }

  async #run(event: RequestReceived, running: RunningRequest): Promise<void> {
    if (running.isCancelled) return;
    const { handling, handler: name, key } = event;
    const handler = this.#byName.get(name) ?? this.#builtIn.get(name);
    if (handler === undefined) {
      const message = `no handler for ${JSON.stringify(name)}: call node.handle there`;
      return this.#refuse(handling, "ERR_NO_HANDLER", message, false);
    }
    this.hasServedKeys ||= key !== undefined && name !== UPDATE_REQUESTS;
    if (key !== undefined && this.#withoutKeys.has(name)) {
      return this.#refuse(handling, "ERR_NO_OWNER", "its owner is closing", false);
    }
    if (key !== undefined && !this.#dependencies.isMine(name, key)) {
      const before = event.isPassedOn ? this.#dependencies.before(name, key) : undefined;
      if (before === undefined) {
        const message = `${JSON.stringify(key)} belongs to another member: do all nodes open the ring with the same options?`;
        return this.#refuse(handling, "ERR_NO_OWNER", message, false);
      }
      const verdict = running.suspend();
      this.#dependencies.command({ type: "claim", handling, before });
      await verdict;
      if (running.isCancelled) return;
    }
    try {
      const returned = this.#traced(event, () => handler(decodeValue(event), running));
      // With an asynchronous schema, a generator arrives wrapped in a promise.
      const answer = isStream(returned) ? returned : await returned;
      if (isStream(answer))
        await this.#traced(event, () => this.#sendParts(event, answer, running));
      else this.#answer(event, answer);
    } catch (error) {
      if (HandlerRefusal.is(error)) {
        return this.#refuse(handling, error.code, error.message, error.hasRun);
      }
      const { message, ...thrown } = describeThrown(error);
      this.#refuse(handling, "ERR_HANDLER", message, true, thrown);
    }
  }

  #traced<T>({ trace }: RequestReceived, fn: () => T): T {
    const { tracing } = this.#dependencies;
    return tracing === undefined ? fn() : withinTrace(tracing, trace, fn);
  }

  #answer({ handling }: RequestReceived, answer: unknown): void {
    const { payload, isJson } = encodeValue(answer);
    const refusal = this.#tooLarge(payload);
    if (refusal !== undefined)
      return this.#refuse(handling, "ERR_MESSAGE_TOO_LARGE", refusal, true);
    if (this.#end(handling))
      this.#dependencies.command({ type: "answer", handling, payload, isJson });
  }

  async #sendParts(
    { handling, isStream: isWanted }: RequestReceived,
    answers: AsyncIterable<unknown>,
    running: RunningRequest,
  ): Promise<void> {
    if (!isWanted) {
      const message = "the handler answers with a stream: call node.stream or node.streamFrom";
      return this.#refuse(handling, "ERR_OPTION", message, true);
    }
    for await (const answer of answers) {
      if (running.isCancelled) return;
      const value = encodeValue(answer);
      const refusal = this.#tooLarge(value.payload);
      if (refusal !== undefined) {
        return this.#refuse(handling, "ERR_MESSAGE_TOO_LARGE", refusal, true);
      }
      const capacity = running.suspend();
      this.#dependencies.command({ type: "part", handling, ...value });
      await capacity;
      if (running.isCancelled) return;
    }
    if (this.#end(handling)) this.#dependencies.command({ type: "end", handling });
  }

  #tooLarge(payload: Uint8Array | undefined): string | undefined {
    const limit = this.#dependencies.maxValueBytes();
    if (payload === undefined || payload.length <= limit) return undefined;
    const what = `an answer of ${payload.length} bytes does not fit into ${limit}`;
    return `${what}: stream the response with an async generator`;
  }

  #refuse(
    handling: number,
    code: ErrorCode,
    message: string,
    hasRun: boolean,
    thrown?: Pick<Thrown, "name" | "code">,
  ): void {
    if (!this.#end(handling)) return;
    this.#dependencies.command({
      type: "refuse",
      handling,
      code,
      words: message,
      hasRun,
      ...(thrown && { thrown }),
    });
  }
}

/** One request that a handler is handling, as the handler sees it. */
class RunningRequest implements ReceivedRequest {
  readonly from: string;
  readonly key: string | undefined;
  readonly isRetry: boolean;
  isCancelled = false;
  onCancel: (() => void) | undefined;
  /**
   * The controller is created on first use, because most handlers never read `signal`, and it is
   * the most expensive part of a request.
   */
  #controller: AbortController | undefined;
  #resume: (() => void) | undefined;
  readonly #handler: string;

  constructor({ from, key, isRetry, handler }: RequestReceived) {
    this.#handler = handler;
    this.from = from;
    this.key = key;
    this.isRetry = isRetry;
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.isCancelled) this.#controller.abort();
    }
    return this.#controller.signal;
  }

  get handler(): string {
    return this.#handler;
  }

  cancel(): void {
    this.isCancelled = true;
    this.#controller?.abort();
    this.onCancel?.();
    this.resume();
  }

  /** Resolves when the state machine lets the request continue, or has cancelled it. */
  suspend(): Promise<void> {
    return new Promise((resolve) => {
      this.#resume = resolve;
    });
  }

  resume(): void {
    this.#resume?.();
  }
}

function isStream(answer: unknown): answer is AsyncIterable<unknown> {
  return typeof answer === "object" && answer !== null && Symbol.asyncIterator in answer;
}
