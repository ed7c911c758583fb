/**
 * The interfaces through which a node uses the platform that it runs on.
 * @module
 */
import type { Aead, Crc32, NoisePrimitives, NonceSource } from "../../core/codec/index.ts";
import type { NodeObserver } from "../../core/composition/index.ts";
import type {
  AbortSignalLike,
  Address,
  HearsayError,
  Instant,
  Rng,
  SnapshotStore,
} from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";
import type { ManagedNode, UnreferencedHandles } from "./managed-node.ts";
import type { HostNetworks } from "./networks.ts";
import type { Transport } from "./transport.ts";

export interface Clock {
  /** The current time on a monotonic clock. */
  now(): Instant;
  /**
   * The start time in whole seconds since 1970, which becomes the first incarnation. It is read
   * once.
   */
  epochSeconds(): number;
  /**
   * The wall-clock time in milliseconds since 1970. It can jump forward or back.
   * @default the start time plus the time that has elapsed since
   */
  wallMs?(): number;
  /**
   * Whether the process has exited, so that no further callback runs.
   * @default false, because only a simulated process can exit while its objects remain in use
   */
  readonly isEnded?: boolean;
  /**
   * Like `isEnded`, but only for callers outside the process, to whom the node appears stopped. The
   * node's own code never saw a stop, and must not fail if the test wakes it.
   * @internal
   */
  readonly appearsEnded?: boolean;
  /** Calls back at `at` or slightly later. Returns a function that cancels the timer. */
  wake(at: Instant, callback: () => void): () => void;
  /**
   * Calls back when the current synchronous code has finished, before any timer or packet.
   * @default `wake` is used instead
   */
  soon?(callback: () => void): void;
  /**
   * Calls back after the packets that are already waiting have been delivered. If `received`, which
   * returns the number of datagrams received so far, is given, the callback may run earlier.
   */
  afterIo(callback: () => void, received?: () => number): void;
  /**
   * Runs `task` immediately, outside the async context of the caller.
   * @default the task runs in the caller's context
   */
  detached?<T>(task: () => T): T;
  /**
   * Starts a call in a simulated process. If the process exits before the call settles, a caller in
   * that process gets no result, and any other caller gets the outcome of `instead`.
   * @internal
   */
  untilExit?<T>(call: () => Promise<T>, instead: () => T): Promise<T>;
}

/** Runs `task` outside the async context of the caller, if the platform has such contexts. */
export function detached<T>(clock: Pick<Clock, "detached">, task: () => T): T {
  return clock.detached === undefined ? task() : clock.detached(task);
}

/**
 * Returns timers that fire only after the waiting input has been delivered. After a stall of the
 * process, an ordinary timeout would fire before the response that arrived in the meantime.
 */
export function afterInput(clock: Clock): Pick<Clock, "wake"> {
  return {
    wake(at, callback) {
      let isCancelled = false;
      const fire = (): void => void (isCancelled || callback());
      const cancel = clock.wake(at, () => clock.afterIo(fire, () => 0));
      return () => {
        isCancelled = true;
        cancel();
      };
    },
  };
}

/** Resolves seeds such as `node1.example:7946` into addresses. */
export interface Resolver {
  /**
   * Resolves a seed to all of its addresses. A seed without a port gets `defaultPort`.
   * @param signal aborts when the result is no longer needed
   * @throws HearsayError `ERR_RESOLVE` or `ERR_ADDRESS`
   */
  resolve(seed: string, defaultPort: number, signal?: AbortSignalLike): Promise<readonly Address[]>;
}

/**
 * A logger with pino's method signatures. You can pass a pino instance directly, or a small wrapper
 * around `console`.
 */
export interface Logger {
  /** Logs details for debugging. */
  debug(details: object, message: string): void;
  /** Logs an event of normal operation. */
  info(details: object, message: string): void;
  /** Logs a problem that a person should look at. */
  warn(details: object, message: string): void;
  /** Logs a failure. */
  error(details: object, message: string): void;
}

/** A logger that writes nothing. */
export const SILENT: Logger = { debug: noop, info: noop, warn: noop, error: noop };

/** A node that has bound its address, and has no secret, no keys and no `secret: false`. */
export interface UnencryptedNode {
  readonly bound: Address;
  /** The option `transport`. */
  readonly transport: Transport | undefined;
}

/**
 * What the host knows about the process of a node, and about other processes. None of the strings
 * contains `/`.
 */
export interface HostProcess {
  /** A token that is unique among all nodes, past and present. @default 64 random bits */
  readonly token?: string;
  /**
   * Identifies the node's address within its kernel. No two nodes have the same value at the same
   * time.
   * @default unknown
   */
  readonly socket?: string;
  /**
   * A description of this process, which another process can pass to its `hasExited`.
   * @default unknown
   */
  readonly kernel?: string;
  /** Whether the process that `kernel` describes has certainly exited. */
  hasExited?(kernel: string): boolean;
}

/** Everything that a node needs from its platform. */
export interface Ports {
  readonly clock: Clock;
  readonly rng: Rng;
  readonly resolver: Resolver;
  /**
   * Returns the address to advertise for a bound wildcard address. Any other address is returned
   * unchanged.
   */
  readonly advertisable: (bound: Address) => Address;
  /**
   * Returns the other addresses that the node could advertise.
   * @default no other addresses
   */
  readonly otherAddresses?: (bound: Address) => readonly Address[];
  /**
   * Returns the networks of the host, or `undefined` if a node that binds `host` has only one
   * address. `guess` is the address that `choice` has guessed.
   * @internal
   */
  readonly networks?: (host: string, guess: Address | undefined) => HostNetworks | undefined;
  /**
   * The IP addresses that the host has now, or `undefined` if the system does not list them.
   * @internal
   */
  readonly ownHosts?: () => readonly string[] | undefined;
  /** Creates the platform's transport, such as UDP and TCP, or only TCP. */
  readonly transport: (host: string, port: number, tcpOnly?: boolean) => Transport;
  /**
   * Stores snapshots of maps in a directory. Without this method, the platform does not support
   * snapshot directories.
   */
  readonly snapshots?: (directory: string) => SnapshotStore;
  /**
   * Reports an exception from an application's handler, if the node has neither a logger nor a
   * `trouble` listener.
   * @default the exception is dropped
   */
  readonly unheard?: (error: HearsayError) => void;
  /**
   * Reports a failure to join, or any `trouble` event of a node with `discovery`, if the node has
   * neither a logger nor a `trouble` listener.
   * @default the error is dropped
   */
  readonly warn?: (error: HearsayError) => void;
  /**
   * Closes the node on a termination signal, until the returned function is called. With
   * `isByDefault`, the node stays open if the program handles the signal itself.
   * @default there are no signals
   */
  readonly onSignal?: (node: ManagedNode, isByDefault: boolean) => () => void;
  /**
   * Stops this platform's sockets and timers from keeping the process alive, and calls `onIdle`
   * before the process exits.
   * @internal
   */
  readonly unref?: (onIdle: () => void) => UnreferencedHandles;
  /**
   * Describes the process of a node that advertises `address`. `bound` is `undefined` if the
   * program supplies its own transport.
   * @internal
   */
  readonly process?: (address: Address, bound: Address | undefined) => HostProcess;
  /**
   * Called when the program starts or closes the node, or waits for it to start, so that the
   * platform can warn about a forgotten `start()`.
   * @internal
   */
  readonly onCall?: (method: string) => void;
  /**
   * Calls `last` just before the process exits, until the returned function is called.
   * @internal
   */
  readonly onExit?: (last: () => void) => () => void;
  /** Watches the messages and events of a simulated node. @internal */
  readonly observer?: NodeObserver | undefined;
  /** Replaces `MAX_FAN_OUT`, so that a test can exceed that limit with a few nodes. @internal */
  readonly maxFanOut?: number;
  /** The CRC-32 function for checksums. @default a table-driven implementation in JavaScript */
  readonly crc32?: Crc32;
  /**
   * The heap limit in bytes, from which the default of `maps.maxBytes` is derived.
   * @default 2 GiB
   */
  readonly heapBytes?: () => number;
  /**
   * The nodes that use the same heap, and share the default of `maps.maxBytes`.
   * @default the node has the heap to itself
   * @internal
   */
  readonly heapUsers?: Set<HeapUser>;
  /** The cipher. Encryption needs both `aead` and `nonces`. */
  readonly aead?: Aead;
  readonly nonces?: NonceSource;
  /**
   * The primitives of the Noise handshake. Without them, streams are encrypted without the
   * handshake.
   * @internal
   */
  readonly noise?: NoisePrimitives;
  /** Derives 32 bytes from a secret. Without this method, the option `secret` is refused. */
  readonly keyOfSecret?: (secret: string) => Uint8Array;
  /** Lets the host refuse, by throwing, a node whose traffic is not encrypted. @internal */
  readonly onUnencrypted?: (node: UnencryptedNode) => void;
  /** Set if the host has generated the node's secret, which peers may be unable to read. @internal */
  readonly generatedSecret?: {
    /** Describes a peer that has another secret, and gives the remedy. */
    readonly mismatch: string;
    /** Keeps the secret available to new processes. */
    readonly keepUntil: (signal: AbortSignalLike) => void;
  };
  /**
   * Why the host has chosen the node's `discovery`.
   * @internal
   */
  readonly choice?: {
    readonly reason?: string;
    /**
     * Whether `advertise` is only the host's guess, which the node may replace with a better
     * address.
     */
    readonly isAddressGuessed?: boolean;
    /**
     * Reports settings of the platform that prevent a graceful leave, until the returned function
     * is called.
     */
    readonly watch?: (closeTimeoutMs: number, report: (error: HearsayError) => void) => () => void;
  };
}

/** The memory that a node has announced to the other nodes on its heap. @internal */
export interface HeapUser {
  readonly bytes: number;
  readonly spareBytes: number;
  othersChanged(): void;
}
