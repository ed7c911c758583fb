/**
 * Three kinds of errors.
 *
 * - Invalid input from the network is dropped and counted (`DecodeError`).
 * - A mistake of the caller throws a `HearsayError` with a stable `code`.
 * - A bug of hearsay throws an `Error` whose message starts with `BUG:`.
 * @module
 */

/** Every code that the library throws or rejects with. Codes are stable; messages are not. */
export type ErrorCode =
  /** An option or argument breaks a rule. Fields: `option`, `expected`, `received`. Correct the call. */
  | "ERR_OPTION"
  /** A value breaks the schema of its definition. `option` has its path, such as `value.items[2].price`. Correct the sender, or the schema. */
  | "ERR_INVALID"
  /** A key cannot be used as asked. The message says what to do; docs/encryption.md lists the cases. */
  | "ERR_KEY"
  /**
   * A text is no address, or an address of another kind. Give `ip:port`, or `host:port` where names
   * are allowed.
   */
  | "ERR_ADDRESS"
  /** Another process listens on the port. End it, or choose another port in `bind`. */
  | "ERR_ADDRESS_IN_USE"
  /** This machine does not have the IP address of `bind`. Choose one of its own, or `0.0.0.0`. */
  | "ERR_ADDRESS_UNAVAILABLE"
  /** The system refuses a socket, or reports an error of one. `cause` has its error. */
  | "ERR_SOCKET"
  /** A host name has no address. Check the name, and the DNS server. */
  | "ERR_RESOLVE"
  /** None of the given members answered. The message has a reason for each; `hearsay doctor` finds blocked ports and wrong keys. */
  | "ERR_JOIN"
  /**
   * The provider of `discovery` fails, hangs or returns invalid data, or instances cannot find each
   * other here. See the message.
   */
  | "ERR_DISCOVERY"
  /** A setting of PM2, Railway or Fly.io makes deployments crash this process. The message has the setting to change. */
  | "ERR_PLATFORM"
  /** Tags and metadata together exceed 512 bytes. Shorten them, or put the data into `node.state`. */
  | "ERR_META_TOO_LARGE"
  /** A payload exceeds its size limit. Split it, or send it reliably or on a topic. */
  | "ERR_MESSAGE_TOO_LARGE"
  /** A queue is full, or too much is open. Wait for earlier calls to finish, then try again. */
  | "ERR_QUEUE_FULL"
  /** No member has this name. `node.members()` lists them. */
  | "ERR_UNKNOWN_MEMBER"
  /** The member is a memberlist or Serf node, which cannot do this. */
  | "ERR_PEER_INCAPABLE"
  /** A message could not be delivered. The member may be gone; try again, or wait for its `fail` event. */
  | "ERR_SEND"
  /** The other member has no handler of this name; for a key, no member that may serve it. Call `node.handle` there, with the same name. */
  | "ERR_NO_HANDLER"
  /** The other member was lost before it answered. The handler may have run, and may still run. */
  | "ERR_UNANSWERED"
  /** The answer did not come in time. The operation may still take effect. */
  | "ERR_TIMEOUT"
  /** The call is not possible now, for example before `start()`, after `stop()`, or for a feature that is switched off. */
  | "ERR_STATE"
  /** Invalid packet. The message says what is wrong. */
  | "ERR_DECODE"
  /** A recording cannot be read: it is damaged, or of another version. */
  | "ERR_RECORDING"
  /** A snapshot of a map could not be written or read. Check the disk; the node goes on without it. */
  | "ERR_SNAPSHOT"
  /**
   * An arbiter cannot be reached, or refuses a call. The message names the fix, such as a missing
   * grant. A swap may have taken effect.
   */
  | "ERR_ARBITER"
  /** The database has failed, has not answered in time, or was restored from a backup. `mayHaveRun` says whether a write may have happened. */
  | "ERR_DATABASE"
  /** The clock of this node, or of another one, is wrong. Synchronize the machines, for example by NTP. */
  | "ERR_CLOCK"
  /**
   * Shared data may be lost: a map's last holder was lost during this node's first copy, or a counter was separated from the others for
   * very long. Check the contents.
   */
  | "ERR_SEPARATED"
  /** Messages on a topic are lost for this node: it was too far behind, or their `delivery` repairs nothing. Pass `onMissed` to `subscribe`. */
  | "ERR_MISSED"
  /** A shared value is open as another kind, such as a map instead of a set. Use another name, or the same kind on every node. */
  | "ERR_KIND"
  /** This node names no owner for a key: it has not joined its cluster yet, or no member may own keys. The message says which. */
  | "ERR_NO_OWNER"
  /**
   * No member may act in a ring, as far as this node sees, or a job has no runner. The message has
   * the reason and the fix.
   */
  | "ERR_HALTED"
  /** Members run hearsay 0.1 or 0.2; `received` has their names. Upgrade them to 0.3 first: see docs/upgrading.md. */
  | "ERR_OLD_VERSION"
  /** A lock or a job was taken from this node while its function ran. Another member may have it: stop at once. */
  | "ERR_LEASE_LOST"
  /**
   * A ring has lost the state that its members had agreed on. Check the latest updates of maps, and
   * what jobs have written.
   */
  | "ERR_MEMORY_LOST"
  /** A tick was skipped, because the ring could not tell whether it had run. Check whether its work was done. */
  | "ERR_TICK_SKIPPED"
  /** Two protocols of a node want the same name or channel letter. Choose a free one; the message lists them. */
  | "ERR_TENANT"
  /** In the simulator: the program waits for something that cannot happen. */
  | "ERR_STALLED"
  /** In the simulator: a trial of a campaign has failed. `cause` has the error of the program. */
  | "ERR_TRIAL"
  /** A bug of hearsay, or an error of a transport of your own, which is `cause`. The node continues. */
  | "ERR_INTERNAL"
  /** Deprecated: no error has this code any more. */
  | "ERR_FAULT"
  /** A handler of your program threw an error, which is `cause`. The node continues. */
  | "ERR_HANDLER"
  /** A process with another key or label sends to this node. Give both the same, or keep it away by a firewall. */
  | "ERR_STRANGER"
  /** TCP between this node and a living member does not work, so a third member passes their messages on. Check firewall and routes. */
  | "ERR_LINK_BROKEN"
  /** Two nodes have the same name. Give one of them another. */
  | "ERR_NAME_TAKEN";

/** The facts of a `HearsayError`'s message, as fields. */
export interface ErrorDetails {
  /** The option or argument at fault. */
  readonly option?: string;
  /** The rule that it breaks. */
  readonly expected?: string;
  /** The value that was received. */
  readonly received?: unknown;
  /** The error underneath, such as the one of a socket. */
  readonly cause?: unknown;
}

/** The only class that callers catch; errors differ in `code`. */
export class HearsayError extends Error {
  override readonly name: string = "HearsayError";
  readonly code: ErrorCode;
  readonly option: string | undefined;
  readonly expected: string | undefined;
  readonly received: unknown;

  constructor(code: ErrorCode, message: string, details: ErrorDetails = {}) {
    super(
      withoutPasswords(message),
      details.cause === undefined ? undefined : { cause: details.cause },
    );
    this.code = code;
    this.option = details.option;
    this.expected = details.expected;
    const { received } = details;
    this.received = typeof received === "string" ? withoutPasswords(received) : received;
    // An uncaught error prints its fields, and a refused object such as a pool has a password in it.
    if (code === "ERR_OPTION" && typeof received === "object" && received !== null) {
      Object.defineProperty(this, "received", { enumerable: false });
    }
  }
}

/** A database URL is easily given to the wrong option. The example `user:password@` stays. */
function withoutPasswords(text: string): string {
  if (typeof text !== "string" || !text.includes("://")) return text;
  return text.replaceAll(
    /(:\/\/(?!user:password@)[^\s:/]*:)\S{1,512}(?=@)|([?&]password=)[^\s&"]+/gu,
    "$1$2[hidden]",
  );
}

/** The error for an invalid option: it names the option, the rule and the value. */
export function optionError(option: string, expected: string, received: unknown): HearsayError {
  const shown = typeof received === "string" ? JSON.stringify(received) : String(received);
  return new HearsayError("ERR_OPTION", `${option}: expected ${expected}, got ${shown}`, {
    option,
    expected,
    received,
  });
}

/** Asserts an invariant of hearsay itself. Never use it to check input. */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(`BUG: ${message}`);
}

/** Compile-time proof that a `switch` is exhaustive; at run time, a bug report. */
export function assertNever(value: never): never {
  throw new Error(`BUG: unhandled variant ${JSON.stringify(value)}`);
}
