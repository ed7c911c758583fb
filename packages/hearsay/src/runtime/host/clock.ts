/**
 * What a node takes from the platform that it runs on.
 * @module
 */
import type { Aead, Crc32, NoisePrimitives, NonceSource } from "../../core/codec/index.ts";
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
   * @default counted on from boot
   */
  wallMs?(): number;
  /**
   * Whether the process has exited, so that no further callback runs.
   * @default false: only virtual processes end so
   */
  readonly isEnded?: boolean;
  /** Calls back at `at` or slightly later. Returns a function that cancels the timer. */
  wake(at: Instant, callback: () => void): () => void;
  /**
   * Calls back when the current synchronous code has finished, before any timer or packet.
   * @default as `wake`
   */
  soon?(callback: () => void): void;
  /**
   * Calls back after the packets that already wait have been delivered. With `received`, the number of
   * datagrams so far, it may call back earlier.
   */
  afterIo(callback: () => void, received?: () => number): void;
  /**
   * Runs `task` at once, outside the async context of the caller.
   * @default it runs in the caller's context
   */
  detached?<T>(task: () => T): T;
}

/** Runs `task` outside the async context of the caller, if the platform has such contexts. */
export function detached<T>(clock: Pick<Clock, "detached">, task: () => T): T {
  return clock.detached === undefined ? task() : clock.detached(task);
}

/** Resolves seeds such as `node1.example:7946` into addresses. */
export interface Resolver {
  /**
   * Every address of a seed; a seed without a port gets `defaultPort`.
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

/** A node that has started, and sends its traffic without encryption. @internal */
export interface UnencryptedNode {
  readonly name: string;
  readonly bound: Address;
  /** Whether the program has given the option `transport`. */
  readonly hasOwnTransport: boolean;
  /** Whether the program has said `secret: false`. */
  readonly isIntended: boolean;
  /** Whether the node has keys, which `verifyOutgoing: false` keeps it from using. */
  readonly hasKeys: boolean;
}

/** What the host knows about the process of a node, and about other processes. No part contains `/`. @internal */
export interface HostProcess {
  /** Unique among all nodes ever. @default 64 random bits */
  readonly token?: string;
  /** Identifies the node's address on its kernel: no two nodes have the same at once. @default unknown */
  readonly socket?: string;
  /** Describes the process for `hasExited` of another process. @default unknown */
  readonly kernel?: string;
  /** Whether the process with this `kernel` has certainly exited. */
  hasExited?(kernel: string): boolean;
}

/** Everything that a node needs from its platform. */
export interface Ports {
  readonly clock: Clock;
  readonly rng: Rng;
  readonly resolver: Resolver;
  /** The address to announce if a wildcard was bound; any other address is returned unchanged. */
  readonly advertisable: (bound: Address) => Address;
  /**
   * Other addresses that the node could advertise.
   * @default nothing
   */
  readonly otherAddresses?: (bound: Address) => readonly Address[];
  /** `undefined` if a node that binds `host` has only one address. `guess` is the address that `choice` has guessed. @internal */
  readonly networks?: (host: string, guess: Address | undefined) => HostNetworks | undefined;
  /** The IP addresses that the host has now, or `undefined` if the system does not list them. @internal */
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
   * listener for it.
   * @default it is dropped
   */
  readonly unheard?: (error: HearsayError) => void;
  /**
   * Reports a failure to join, or any `trouble` event of a node with `discovery`, if the node has
   * neither a logger nor a listener for it.
   * @default it is dropped
   */
  readonly warn?: (error: HearsayError) => void;
  /**
   * Calls `close` at a termination signal, until the returned function is called. With `isByDefault`, it does not if the program
   * handles the signal. @default there are no signals
   */
  readonly onSignal?: (
    close: (timeoutMs?: number) => void,
    isByDefault: boolean,
    node?: ManagedNode,
  ) => () => void;
  /** Lets the process exit in spite of this platform's sockets and timers, and calls `onIdle` before it does. @internal */
  readonly unref?: (onIdle: () => void) => UnreferencedHandles;
  /** Describes the process of a node that announces `address`. `bound` is `undefined` for a transport of the program. @internal */
  readonly process?: (address: Address, bound: Address | undefined) => HostProcess;
  /** Learns of calls that start or end the node, or wait for its start, to warn about a forgotten `start()`. @internal */
  readonly onCall?: (method: string) => void;
  /** Calls `last` just before the process exits, until the returned function is called. @internal */
  readonly onExit?: (last: () => void) => () => void;
  /** Replaces `MAX_FAN_OUT`, so that a test can exceed that limit with a few nodes. @internal */
  readonly maxFanOut?: number;
  /** @default a table in JavaScript */
  readonly crc32?: Crc32;
  /**
   * The heap limit in bytes, from which the default of `maps.maxBytes` is derived.
   * @default 2 GiB
   */
  readonly heapBytes?: () => number;
  /** The cipher. Encryption needs it and `nonces`. */
  readonly aead?: Aead;
  readonly nonces?: NonceSource;
  /** Without it, streams are encrypted without the handshake. @internal */
  readonly noise?: NoisePrimitives;
  /** Derives 32 bytes from a secret. Without this method, the option `secret` is refused. */
  readonly keyOfSecret?: (secret: string) => Uint8Array;
  /** Lets the host warn about a node that is open to the network. @internal */
  readonly onUnencrypted?: (node: UnencryptedNode) => void;
  /** Why the host has chosen the node's `discovery`, and the trouble if that cannot find all instances. @internal */
  readonly choice?: {
    readonly reason?: string;
    readonly doubt?: HearsayError | undefined;
    /**
     * Whether `advertise` is only the host's guess, which the node may replace with a better
     * address.
     */
    readonly isAddressGuessed?: boolean;
    /** Reports settings of the platform that prevent a graceful leave, until the returned function is called. */
    readonly watch?: (closeTimeoutMs: number, report: (error: HearsayError) => void) => () => void;
  };
}
