/**
 * The requests of a node. This module turns calls into commands of the state machine, and the
 * machine's events into promises and streams.
 *
 *     request, requestTo, stream, streamFrom ──▶ machine ──▶ another member
 *                    ring.owner(key) ◀─ which owner now? ─┘
 *     handle ──▶ Handlers ◀──────────────────── machine ◀── another member, or this node itself
 *
 * The state machine enforces the timeout and makes all retries. `HearsayNode` documents each
 * method.
 * @module
 */
import { HearsayError, IdTable, Waiters } from "../../../core/kernel/index.ts";
import type { AbortSignalLike, NodeEvent } from "../../../core/kernel/index.ts";
import type { NoOwnerReason } from "../../ownership/index.ts";
import { MAX_HANDLER_BYTES, MAX_REQUEST_KEY_BYTES } from "../protocol/index.ts";
import type {
  KeyPreference,
  RequestCommand,
  RequestFailed,
  RequestRoute,
} from "../protocol/index.ts";
import type { RequestsCommand, RequestsEvent } from "../protocol/index.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import { AnswerStream } from "./answer-stream.ts";
import { Handlers } from "./handlers.ts";
import type { HandlerDependencies } from "./handlers.ts";
import { RequestError, requestErrorOf } from "./request-error.ts";
import { checkMemberName } from "../../../runtime/options/member-name.ts";
import { checkShortText, REQUEST_OPTIONS } from "../../../runtime/options/request-options.ts";
import type { RequestHandler, RequestOptions } from "../../../runtime/options/request-options.ts";
import { decodeValue, encodeArgument } from "./request-value.ts";
import { activeTrace } from "../../../runtime/options/tracing.ts";

/** The parts of a `Ring` that requests need. */
export interface KeyOwners {
  readonly options: { readonly isStrict: boolean };
  owner(key: string): string;
  owners(key: string, count: number): string[];
  isMine(key: string): boolean;
}

/** Counters of requests since the node started, including the requests of maps and adapters. */
export interface RequestStats {
  /** The number of requests that this node has sent. */
  readonly made: number;
  /** The number of sent requests that failed, either on the other member or in transit. */
  readonly failed: number;
  /** The number of sent requests that are waiting for a response. */
  readonly open: number;
  /** The number of requests that this node has received from any node. */
  readonly received: number;
}

type Attempts = Pick<RequestFailed, "member" | "mayHaveRun">;

export interface NodeRequestsDependencies extends Omit<
  HandlerDependencies,
  "isMine" | "before" | "changed"
> {
  /** The name of this node. */
  readonly self: string;
  now(): number;
  isLargeCluster(): boolean;
  /** Whether the state machine accepts commands. */
  isRunning(): boolean;
  /** Whether the handler with this name checks by itself that this node owns the key. */
  checksOwner(name: string): boolean;
  /** See `Requests.endsLine`. */
  endsLine(name: string, member: string, rank: number): boolean;
  /** See `Requests.attemptsOf`. */
  attemptsOf(id: number): Attempts;
  /** Returns the ring whose owners receive the requests with this name. */
  ring(name: string): KeyOwners;
  /** Called when the handler with this name has been added or removed. */
  handlerChanged(name: string): void;
  /** @throws HearsayError `ERR_STATE` if the node is not running */
  command(command: RequestsCommand): void;
}

interface PreparedRequest {
  readonly command: { -readonly [Field in keyof RequestCommand]: RequestCommand[Field] };
  readonly signal: AbortSignalLike | undefined;
  /** Returns the owner of the key. If set, it is used instead of a ring. */
  readonly ownerOf?: () => string;
  /** See `NodeRequests.survey`. */
  readonly isSurvey?: true;
}

/** A request whose outcome the application waits for. */
interface OpenRequest {
  readonly command: RequestCommand;
  readonly answer: AnswerStream<unknown> | ((value: unknown) => void);
  readonly fail: (error: unknown) => void;
  readonly ownerOf: PreparedRequest["ownerOf"];
  readonly isSurvey: boolean;
  /** Removes the abort listener from the caller's signal. */
  readonly release: (() => void) | undefined;
}

/**
 * The reasons for a missing owner that will soon go away, for example because the node is joining,
 * has resumed after a pause, or has just become the owner.
 */
const TRANSIENT_REASONS: ReadonlySet<unknown> = new Set<NoOwnerReason>([
  "notReady",
  "notAgreed",
  "noLease",
  "paused",
  "handover",
]);

/**
 * If `ownerOf` takes longer than this in a large cluster, for example because it bootstraps a ring,
 * the request is sent in a later event-loop iteration. The value is a quarter of the 20 ms that an
 * iteration may take.
 */
const SLOW_OWNER_MS = 5;

// A preference list is read with `FIRST_COUNT` members at first, and with `GROWTH` times as many in
// each further read. One of the first few members nearly always has the handler, and eight reads
// reach `MAX_COUNT`.
const FIRST_COUNT = 4;
const GROWTH = 4;
/**
 * The number of owners of a key that a request considers. This is also the limit of `ring.owners`.
 */
const MAX_COUNT = 65_536;

export class NodeRequests implements Subsystem {
  readonly handlers: Handlers;
  readonly #dependencies: NodeRequestsDependencies;
  readonly #open = new IdTable<OpenRequest>();
  readonly #drained = new Waiters();
  readonly #stats = { made: 0, failed: 0, open: 0, received: 0 };
  #count = 0;

  constructor(dependencies: NodeRequestsDependencies) {
    this.#dependencies = dependencies;
    this.handlers = new Handlers({
      isMine: (name, key) => dependencies.checksOwner(name) || dependencies.ring(name).isMine(key),
      ...dependencies,
      before: (name, key) => this.#before(name, key),
      changed: (handler, isPresent) => {
        if (dependencies.isRunning()) dependencies.command({ type: "handler", handler, isPresent });
        dependencies.handlerChanged(handler);
      },
    });
  }

  get stats(): RequestStats {
    return { ...this.#stats };
  }

  handle(name: string, handler: RequestHandler): () => void {
    return this.handlers.add(name, handler);
  }

  request(name: string, key: string, value: unknown, options: RequestOptions): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#begin(this.#toOwner(name, key, value, options), resolve, reject);
    });
  }

  /**
   * Like `request`, but `ownerOf` chooses the member for each attempt. `ownerOf` throws the same
   * errors as `ring.owner`.
   */
  requestVia(
    ownerOf: () => string,
    name: string,
    key: string,
    value: unknown,
    options: RequestOptions,
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const { command, signal } = this.#toOwner(name, key, value, options);
      this.#begin({ command, signal, ownerOf }, resolve, reject);
    });
  }

  /** Like `requestVia`, for an answer that may have several parts. */
  streamVia(
    ownerOf: () => string,
    name: string,
    key: string,
    value: unknown,
    options: RequestOptions,
  ): AnswerStream<unknown> {
    const { command, signal } = this.#toOwner(name, key, value, options);
    return this.#stream({ command, signal, ownerOf });
  }

  requestTo(to: string, name: string, value: unknown, options: RequestOptions): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#begin(this.#toMember(to, name, value, options), resolve, reject);
    });
  }

  /**
   * Like `requestTo`, for the queries of metric scrapes, the doctor and adapters. For such a query,
   * a missing handler or answer is a normal result, so it does not count as a failed request.
   */
  survey(to: string, name: string, value: unknown, options: RequestOptions): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const { command, signal } = this.#toMember(to, name, value, options);
      this.#begin({ command, signal, isSurvey: true }, resolve, reject);
    });
  }

  /** The request is sent only when the caller asks for the first value. */
  stream(
    name: string,
    key: string,
    value: unknown,
    options: RequestOptions,
  ): AsyncGenerator<unknown, undefined> {
    const prepared = this.#toOwner(name, key, value, options);
    const begin = (): AnswerStream<unknown> => this.#stream(prepared);
    return (async function* () {
      yield* begin();
      return undefined;
    })();
  }

  streamFrom(
    to: string,
    name: string,
    value: unknown,
    options: RequestOptions,
  ): AnswerStream<unknown> {
    return this.#stream(this.#toMember(to, name, value, options));
  }

  /**
   * Asks the other members to send no further requests. Resolves when they have all their answers,
   * or this node has stopped.
   */
  drain(): Promise<void> {
    const drained = this.#drained.wait();
    this.#dependencies.command({ type: "drain" });
    return drained;
  }

  start(): void {
    for (const handler of this.handlers.names) {
      this.#dependencies.command({ type: "handler", handler, isPresent: true });
    }
  }

  deliver(event: NodeEvent): boolean {
    const outcome = event as RequestsEvent;
    switch (outcome.type) {
      case "requestReceived":
        this.#stats.received++;
        this.handlers.receive(outcome);
        break;
      case "requestCancelled":
        this.handlers.cancel(outcome.handling);
        break;
      case "requestGranted":
      case "requestPartWanted":
        this.handlers.resume(outcome.handling);
        break;
      case "requestAnswered":
        this.#onAnswer(outcome);
        break;
      case "requestPart":
        streamOf(this.#open.get(outcome.id))?.push(outcome);
        break;
      case "requestEnded":
        streamOf(this.#end(outcome.id))?.end();
        break;
      case "requestFailed":
        if (this.#open.get(outcome.id)?.isSurvey !== true) this.#stats.failed++;
        this.#end(outcome.id)?.fail(requestErrorOf(outcome));
        break;
      case "requestOwnerWanted":
        this.#route(outcome.id);
        break;
      case "requestsDrained":
        this.#drained.resolve();
        break;
      default:
        return false;
    }
    return true;
  }

  close(error: Error): void {
    for (const id of this.#open.keys()) this.#end(id)?.fail(error);
    this.handlers.cancelAll();
    this.#drained.resolve();
  }

  #toOwner(name: string, key: string, value: unknown, options: RequestOptions): PreparedRequest {
    checkShortText("key", key, MAX_REQUEST_KEY_BYTES);
    const prepared = this.#toMember("", name, value, options);
    prepared.command.key = key;
    prepared.command.isOwned = true;
    return prepared;
  }

  #toMember(to: string, handler: string, value: unknown, options: RequestOptions): PreparedRequest {
    checkMemberName(to);
    const { timeoutMs, retry, signal } = REQUEST_OPTIONS.resolve(options);
    checkShortText("name", handler, MAX_HANDLER_BYTES);
    const { payload, isJson } = encodeArgument(value, this.#dependencies.maxValueBytes());
    const command = {
      type: "request" as const,
      id: ++this.#count,
      to,
      handler,
      key: undefined,
      payload,
      isJson,
      isStream: false,
      isRetry: false,
      timeoutMs,
      retry,
      isOwned: false,
      noOwner: undefined,
      passesOn: false,
      line: undefined,
      trace: this.#dependencies.tracing && activeTrace(this.#dependencies.tracing),
    };
    return { command, signal };
  }

  #stream(prepared: PreparedRequest): AnswerStream<unknown> {
    const { id } = prepared.command;
    const stream = new AnswerStream<unknown>({
      take: (bytes) => this.#dependencies.command({ type: "take", id, bytes }),
      cancel: () => this.#cancel(id),
    });
    prepared.command.isStream = true;
    this.#begin(prepared, stream, (error) => stream.fail(error));
    return stream;
  }

  #begin(
    { command, signal, ownerOf, isSurvey }: PreparedRequest,
    answer: OpenRequest["answer"],
    fail: OpenRequest["fail"],
  ): void {
    const { id } = command;
    if (signal?.aborted === true) return fail(signal.reason);
    this.#stats.made++;
    this.#stats.open++;
    this.#open.set(id, {
      command,
      answer,
      fail,
      ownerOf,
      isSurvey: isSurvey === true,
      release: signal && this.#listen(id, signal),
    });
    try {
      if (command.isOwned === true) Object.assign(command, this.#firstRoute(command, ownerOf));
      this.#dependencies.command(command);
    } catch (error) {
      this.#end(id)?.fail(withAttempts(error, { member: undefined, mayHaveRun: false }));
    }
  }

  /**
   * Returns the route of the first attempt. Only the first attempt can be postponed, so that a slow
   * machine cannot starve a request.
   */
  #firstRoute(command: RequestCommand, ownerOf: PreparedRequest["ownerOf"]): RequestRoute {
    const { now, isLargeCluster } = this.#dependencies;
    if (ownerOf === undefined || !isLargeCluster()) return this.#ownerOf(command, ownerOf);
    const beganAt = now();
    const route = this.#ownerOf(command, ownerOf);
    return now() - beganAt > SLOW_OWNER_MS ? { to: "", noOwner: "this node was busy" } : route;
  }

  #route(id: number): void {
    const open = this.#open.get(id);
    if (open === undefined) return;
    try {
      this.#dependencies.command({
        type: "route",
        id,
        ...this.#ownerOf(open.command, open.ownerOf),
      });
    } catch (error) {
      const failure = withAttempts(error, this.#dependencies.attemptsOf(id));
      this.#cancel(id)?.fail(failure);
    }
  }

  /**
   * @throws HearsayError `ERR_NO_OWNER` if the key has no owner, and is not expected to have one
   * soon
   */
  #ownerOf(
    { handler, key = "" }: RequestCommand,
    ownerOf: PreparedRequest["ownerOf"],
  ): RequestRoute {
    const { endsLine } = this.#dependencies;
    try {
      if (ownerOf !== undefined) return { to: ownerOf(), passesOn: false };
      const ring = this.#dependencies.ring(handler);
      const to = ring.owner(key);
      const passesOn = passesKeysOn(ring);
      if (!passesOn || endsLine(handler, to, 0)) return { to, passesOn };
      const line = preferenceListOf(ring, key, (member, rank) => endsLine(handler, member, rank));
      return { to, passesOn, line };
    } catch (error) {
      if (!(error instanceof HearsayError && TRANSIENT_REASONS.has(error.received))) throw error;
      return { to: "", noOwner: error.message };
    }
  }

  #before(name: string, key: string): readonly string[] | undefined {
    const { self } = this.#dependencies;
    const ring = this.#dependencies.ring(name);
    if (!passesKeysOn(ring)) return undefined;
    try {
      const { members } = preferenceListOf(ring, key, (member) => member === self);
      return members.at(-1) === self ? members.slice(0, -1) : undefined;
    } catch (error) {
      // This node currently cannot name any owners.
      if (error instanceof HearsayError) return undefined;
      throw error;
    }
  }

  #onAnswer(event: Extract<RequestsEvent, { type: "requestAnswered" }>): void {
    const open = this.#end(event.id);
    if (open === undefined) return;
    if (typeof open.answer !== "function") return open.answer.finish(event);
    try {
      open.answer(decodeValue(event));
    } catch (error) {
      open.fail(error);
    }
  }

  #listen(id: number, signal: AbortSignalLike): () => void {
    const abort = (): void => this.#cancel(id)?.fail(signal.reason);
    signal.addEventListener("abort", abort);
    return () => signal.removeEventListener("abort", abort);
  }

  #cancel(id: number): OpenRequest | undefined {
    const open = this.#end(id);
    if (open !== undefined) this.#dependencies.command({ type: "cancel", id });
    return open;
  }

  #end(id: number): OpenRequest | undefined {
    const open = this.#open.get(id);
    if (open !== undefined) this.#stats.open--;
    this.#open.delete(id);
    open?.release?.();
    return open;
  }
}

/**
 * Whether a request may be passed on to the next member in the preference list. That is not allowed
 * in a strict ring, which promises that only the owner acts for a key.
 */
function passesKeysOn(ring: KeyOwners): boolean {
  return !ring.options.isStrict;
}

function streamOf(open: OpenRequest | undefined): AnswerStream<unknown> | undefined {
  return typeof open?.answer === "function" ? undefined : open?.answer;
}

/** Turns the `ERR_NO_OWNER` of a ring into a `RequestError`. */
function withAttempts(error: unknown, { member, mayHaveRun }: Attempts): unknown {
  if (!(error instanceof HearsayError) || error.code !== "ERR_NO_OWNER") return error;
  return new RequestError(error.code, error.message, member, mayHaveRun, undefined, error.received);
}

/**
 * Returns a key's preference list, which is its owner and the members next in line, up to the first
 * member for which `isLast` is true. Only the start of the list is read, because a long list is
 * more expensive to sort.
 * @throws HearsayError the same errors as `ring.owners`
 */
function preferenceListOf(
  ring: KeyOwners,
  key: string,
  isLast: (member: string, rank: number) => boolean,
): KeyPreference {
  for (let count = FIRST_COUNT, seen = 0; ; seen = count, count *= GROWTH) {
    const members = ring.owners(key, count);
    const last = members.findIndex((member, rank) => rank >= seen && isLast(member, rank));
    if (last !== -1) return { members: members.slice(0, last + 1), isWhole: false };
    if (members.length < count || count >= MAX_COUNT) return { members, isWhole: true };
  }
}
