/**
 * hearsay distinguishes three kinds of errors.
 *
 * - Invalid input from the network is dropped and counted (`DecodeError`).
 * - A mistake by the caller throws a `HearsayError` with a stable `code`.
 * - A bug in hearsay throws an `Error` whose message starts with `BUG:`.
 * @module
 */
import type { DecodeReason } from "./decode-reason.ts";
import { oneLine } from "./one-line.ts";
import { shortened, shortenedValue } from "./shortened.ts";
import { describeThrown } from "./thrown.ts";

/** Every code that the library throws or rejects with. Codes are stable; messages are not. */
export type ErrorCode =
  /**
   * An option or argument is invalid. The fields `option`, `expected` and `received` have the
   * details. Correct the call.
   */
  | "ERR_OPTION"
  /**
   * A value does not match the schema of its definition. `option` has the path, such as
   * `value.items[2].price`. Correct the sender or the schema.
   */
  | "ERR_INVALID"
  /**
   * An encryption key cannot be used as requested. The message says what to do, and
   * docs/internals/encryption.md lists the cases.
   */
  | "ERR_KEY"
  /**
   * A string is not a valid address, or is the wrong kind of address. Use `ip:port`, or `host:port`
   * where host names are allowed.
   */
  | "ERR_ADDRESS"
  /**
   * Another process is listening on the port. Stop that process, or choose another port in `bind`.
   */
  | "ERR_ADDRESS_IN_USE"
  /**
   * This machine does not have the IP address in `bind`. Choose one of the machine's addresses, or
   * `0.0.0.0`.
   */
  | "ERR_ADDRESS_UNAVAILABLE"
  /**
   * The operating system could not create a socket, or reported a socket error. `cause` has the
   * original error.
   */
  | "ERR_SOCKET"
  /** A host name could not be resolved. Check the name and the DNS server. */
  | "ERR_RESOLVE"
  /**
   * None of the given members answered. The message has a reason for each member. Check the
   * addresses, the firewall, the label, and the secret or keys.
   */
  | "ERR_JOIN"
  /**
   * The `discovery` provider failed, timed out or returned invalid data, or instances cannot
   * discover each other on this platform. The message has the details.
   */
  | "ERR_DISCOVERY"
  /**
   * The platform lacks something that the node needs, such as X25519, or a setting of PM2, Railway
   * or Fly.io turns a graceful shutdown into a crash. The message names the remedy.
   */
  | "ERR_PLATFORM"
  /**
   * Tags and metadata together exceed 512 bytes. Shorten them, or put the data into `node.state`.
   */
  | "ERR_META_TOO_LARGE"
  /** A payload exceeds its size limit. Split it, or send it reliably or on a topic. */
  | "ERR_MESSAGE_TOO_LARGE"
  /**
   * A queue is full, or too many operations are in flight. Wait for earlier calls to finish, and
   * then try again.
   */
  | "ERR_QUEUE_FULL"
  /** No member has this name. `node.members()` lists them. */
  | "ERR_UNKNOWN_MEMBER"
  /** The member is a memberlist or Serf node, which does not support this operation. */
  | "ERR_PEER_INCAPABLE"
  /**
   * A message could not be delivered. The member may be gone; try again, or wait for its `fail`
   * event.
   */
  | "ERR_SEND"
  /**
   * The other member has no handler with this name. For a request by key, no eligible member has
   * the handler. Call `node.handle` with the same name on that member.
   */
  | "ERR_NO_HANDLER"
  /**
   * The other member failed or left before it answered. The handler may have run, and may still be
   * running.
   */
  | "ERR_UNANSWERED"
  /** The operation timed out. It may still take effect. */
  | "ERR_TIMEOUT"
  /**
   * The call is not possible in the current state, for example before `start()`, after `stop()`, or
   * for a disabled feature.
   */
  | "ERR_STATE"
  /** A received packet is invalid. The message says what is wrong. */
  | "ERR_DECODE"
  /** A recording cannot be read, because it is damaged or has a different version. */
  | "ERR_RECORDING"
  /**
   * A map's snapshot could not be written or read. The node continues without the snapshot. Check
   * the disk.
   */
  | "ERR_SNAPSHOT"
  /**
   * An arbiter is unreachable, or rejected a call. The message names the fix, such as a missing
   * grant. A swap may still have taken effect.
   */
  | "ERR_ARBITER"
  /**
   * The database failed, timed out, or was restored from a backup. `mayHaveRun` says whether a
   * write may have committed.
   */
  | "ERR_DATABASE"
  /**
   * The clock of this node or of another node is wrong. Synchronize the clocks, for example with
   * NTP.
   */
  | "ERR_CLOCK"
  /**
   * Shared data may have been lost: a map's last replica failed while this node was making its
   * first copy, or a counter was partitioned from the other nodes for a very long time. Check the
   * contents.
   */
  | "ERR_SEPARATED"
  /**
   * This node missed messages on a topic, because it fell too far behind or because their
   * `delivery` does not repair losses. Pass `onMissed` to `subscribe` to handle the gap.
   */
  | "ERR_MISSED"
  /**
   * A shared value is already open as a different kind, such as a map instead of a set. Use another
   * name, or the same kind on every node.
   */
  | "ERR_KIND"
  /**
   * This node knows no owner for a key, because it has not joined its cluster yet or because no
   * member may own keys. The message says which.
   */
  | "ERR_NO_OWNER"
  /**
   * As far as this node can tell, no member may act in a ring (for example, the ring has lost its
   * quorum), or no member runs a job. The message has the reason and the fix.
   */
  | "ERR_HALTED"
  /**
   * This node lost a lock or a job while its function was running. Another member may hold it now,
   * so stop immediately. As a `trouble` event, it reports a job that keeps losing its lease.
   */
  | "ERR_LEASE_LOST"
  /**
   * A ring has lost the state that its members had agreed on. Check the latest map updates, and the
   * data that jobs have written.
   */
  | "ERR_MEMORY_LOST"
  /**
   * A tick was skipped, because the ring could not tell whether it had run. Check whether its work
   * was done.
   */
  | "ERR_TICK_SKIPPED"
  /**
   * A feature that contacts each of its members, such as presence, has more members than it is
   * designed for. Nothing is refused.
   */
  | "ERR_TOO_MANY_MEMBERS"
  /**
   * Two protocols on a node have the same name or channel letter. The message lists the free
   * letters.
   */
  | "ERR_TENANT"
  /** In the simulator, the program is waiting for something that does not happen. */
  | "ERR_STALLED"
  /** In the simulator, a trial of a campaign failed. `cause` has the program's error. */
  | "ERR_TRIAL"
  /**
   * A bug in hearsay, or an error in a custom transport. `cause` has the original error. The node
   * keeps running.
   */
  | "ERR_INTERNAL"
  /** One of your handlers or protocols threw the error in `cause`. The node keeps running. */
  | "ERR_HANDLER"
  /**
   * A process with a different key or label is sending to this node. Give both the same key and
   * label, or block that process with a firewall.
   */
  | "ERR_STRANGER"
  /**
   * TCP does not work between this node and a live member, so a third member relays their messages.
   * Check the firewall and the routes.
   */
  | "ERR_LINK_BROKEN"
  /** Small TCP segments reach a member, but large segments do not. Correct the MTU. */
  | "ERR_PATH_STALLED"
  /** Two nodes have the same name. Rename one of them. */
  | "ERR_NAME_TAKEN";

/** The details of a `HearsayError`, as fields. */
export interface ErrorDetails {
  /** The invalid option or argument. */
  readonly option?: string;
  /** The rule that the value violates. */
  readonly expected?: string;
  /** The value that was received. */
  readonly received?: unknown;
  /** The underlying error, such as a socket error. */
  readonly cause?: unknown;
  /** Keeps the line breaks of the message, which are otherwise escaped. @internal */
  readonly isMultiline?: boolean;
}

/** The codes with which a request or a write can fail, but also other calls. */
type AttemptCode =
  | "ERR_HALTED"
  | "ERR_HANDLER"
  | "ERR_INVALID"
  | "ERR_MESSAGE_TOO_LARGE"
  | "ERR_NO_HANDLER"
  | "ERR_NO_OWNER"
  | "ERR_OPTION"
  | "ERR_PEER_INCAPABLE"
  | "ERR_QUEUE_FULL"
  | "ERR_SEND"
  | "ERR_STATE"
  | "ERR_TIMEOUT"
  | "ERR_UNANSWERED"
  | "ERR_UNKNOWN_MEMBER";

type ExtraFields =
  | {
      readonly code: "ERR_DATABASE";
      /** If `false`, the write has not committed and never will. */
      readonly mayHaveRun: boolean;
    }
  | {
      readonly code: AttemptCode;
      /** Set for a request or a write. If `false`, it has not taken effect and never will. */
      readonly mayHaveRun?: boolean;
      /** The last member to which a request was sent. */
      readonly member?: string | undefined;
    }
  | { readonly code: "ERR_DECODE"; readonly reason: DecodeReason }
  | { readonly code: "ERR_RECORDING"; readonly line: number }
  | { readonly code: "ERR_TRIAL"; readonly seed: number; readonly faults: string };

/** A `HearsayError` whose `code` narrows its type to the fields that errors with this code have. */
export type CodedError = HearsayError &
  (ExtraFields | { readonly code: Exclude<ErrorCode, ExtraFields["code"]> });

/**
 * The type of a value after `instanceof`. A subclass keeps its own type. So does a value whose
 * declared type names `HearsayError`, or the `else` branch would not exclude that type.
 */
type Instance<Class, Value> = HearsayError extends Class
  ? unknown extends Value
    ? CodedError
    : [Extract<Value, HearsayError>] extends [never]
      ? CodedError
      : Class
  : Class;

/** The class of all errors that hearsay throws. Use `code` to tell the errors apart. */
export class HearsayError extends Error {
  /** After `instanceof HearsayError`, comparing `code` narrows the error's type. */
  declare static [Symbol.hasInstance]: <Class, Value>(
    this: { readonly prototype: Class },
    value: Value | NoInfer<Instance<Class, Value>>,
  ) => value is Instance<Class, Value>;
  override readonly name: string = "HearsayError";
  readonly code: ErrorCode;
  readonly option: string | undefined;
  readonly expected: string | undefined;
  readonly received: unknown;

  constructor(code: ErrorCode, message: string, details: ErrorDetails = {}) {
    const text = withoutPasswords(message);
    super(
      shortened(details.isMultiline === true ? text : oneLine(text)),
      details.cause === undefined ? undefined : { cause: details.cause },
    );
    // Loggers such as winston copy only the enumerable fields of an error.
    Object.defineProperty(this, "message", { enumerable: true });
    this.code = code;
    // Only the creator of the error can know that nothing was written.
    if (code === "ERR_DATABASE") Object.assign(this, { mayHaveRun: true });
    this.option = details.option && shortenedValue(details.option);
    this.expected = details.expected;
    const { received } = details;
    this.received = typeof received === "string" ? withoutPasswords(received) : received;
    // Node.js prints the enumerable fields of an uncaught error, and a rejected object such as a
    // connection pool may contain a password.
    const isObject = code === "ERR_OPTION" && typeof received === "object" && received !== null;
    const isLong = typeof received === "string" && shortenedValue(received) !== received;
    if (isObject || isLong) Object.defineProperty(this, "received", { enumerable: false });
  }

  /**
   * Returns the error's form for `JSON.stringify`. It has the error's name, message, code and other
   * fields, and the name, message and code of each cause. The stack is omitted, because the result
   * may be sent to a client.
   */
  toJSON(): Record<string, unknown> {
    return errorAsJson(this, false);
  }
}

/** The number of nested causes that are serialized. The limit also stops a cycle of causes. */
const CAUSE_DEPTH = 5;

/**
 * Converts any thrown value to plain data, and never throws. The additional fields of an error from
 * another library are omitted, because database and HTTP clients attach their credentials there.
 */
export function errorAsJson(error: unknown, hasStack: boolean, depth = 0): Record<string, unknown> {
  const { name, message, code } = describeThrown(error);
  const json: Record<string, unknown> = { name, message: withoutPasswords(message), code };
  try {
    if (error instanceof HearsayError) {
      for (const key of Object.keys(error)) {
        if (key !== "cause") json[key] ??= fieldAsJson(error, key);
      }
    }
    const { stack, cause } = (error ?? {}) as Partial<Error>;
    if (hasStack && typeof stack === "string") json["stack"] = withoutPasswords(stack);
    if (cause !== undefined && depth < CAUSE_DEPTH) {
      json["cause"] = errorAsJson(cause, hasStack, depth + 1);
    }
  } catch {
    json["cause"] = UNSERIALIZABLE;
  }
  return json;
}

const UNSERIALIZABLE = "[unserializable]";

/**
 * The errors whose fields are being serialized. They are tracked because `JSON.stringify` does not
 * detect a cycle that passes through `toJSON`.
 */
const serializing = new Set<HearsayError>();

function fieldAsJson(error: HearsayError, key: string): unknown {
  if (serializing.has(error)) return undefined;
  serializing.add(error);
  try {
    const text = JSON.stringify(Reflect.get(error, key), (_, value: unknown) => {
      if (typeof value === "bigint") return String(value);
      return typeof value === "string" ? withoutPasswords(value) : value;
    }) as string | undefined;
    return text === undefined ? undefined : JSON.parse(text);
  } catch {
    return UNSERIALIZABLE;
  } finally {
    serializing.delete(error);
  }
}

/**
 * Hides the passwords in URLs, because a database URL is easily passed to the wrong option. The
 * placeholder `user:password@` is left unchanged.
 */
function withoutPasswords(text: string): string {
  if (typeof text !== "string" || !text.includes("://")) return text;
  return text.replaceAll(
    /(:\/\/(?!user:password@)[^\s:/]*:)\S{1,512}(?=@)|([?&]password=)[^\s&"]+/gu,
    "$1$2[hidden]",
  );
}

/**
 * Creates the error for an invalid option, which names the option, the rule and the value.
 * @param remedy what to do, if the rule does not say so
 */
export function optionError(
  option: string,
  expected: string,
  received: unknown,
  remedy?: string,
): HearsayError {
  const shown =
    typeof received === "string"
      ? JSON.stringify(received)
      : shortenedValue(withoutPasswords(String(received)));
  const problem = `${shortenedValue(option)}: expected ${expected}, got ${shown}`;
  const message = remedy === undefined ? problem : `${problem}. ${remedy}`;
  return new HearsayError("ERR_OPTION", message, { option, expected, received });
}

/** Asserts an invariant of hearsay itself. Never use it to check input. */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(`BUG: ${message}`);
}

/**
 * Proves at compile time that a `switch` is exhaustive. At run time, it throws an error that
 * reports a bug.
 */
export function assertNever(value: never): never {
  throw new Error(`BUG: unhandled variant ${JSON.stringify(value)}`);
}
