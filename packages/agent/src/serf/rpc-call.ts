/**
 * The types that define a command of Serf's RPC protocol, and the context in which a command runs.
 * @module
 */
import type { HearsayNode, Logger, NodeOptions } from "hearsay";
import type { Field } from "hearsay/codec";
import type { ClusterEvents } from "./cluster-events.ts";
import type { EventHandlers } from "./event-handlers.ts";
import type { LogRing } from "./log-ring.ts";

/** The parts of the agent that the commands operate on. */
export interface RpcHost {
  readonly node: HearsayNode;
  /**
   * The object that changes the tags and saves them.
   * @default the node
   */
  readonly tagged?: Pick<HearsayNode, "setTags">;
  /**
   * The key that clients must authenticate with, or `undefined` if no authentication is required.
   */
  readonly authKey: string | undefined;
  readonly logs: LogRing;
  readonly logger: Pick<Logger, "warn" | "error">;
  readonly events: Pick<ClusterEvents, "on">;
  readonly eventHandlers: Pick<EventHandlers, "scripts">;
  /** The node's size limits for events and queries, which error messages quote. */
  readonly sizes?: NodeOptions["serf"];
  /** Called after the node has left the cluster at a client's request. */
  onLeft(): void;
}

/**
 * The body of a message: a value, encoded msgpack, or a function that produces the msgpack when the
 * client is ready to read it.
 */
export type RpcBody = object | Uint8Array | (() => Promise<Uint8Array>);

/** The connection on which a command arrived. */
export interface RpcClient {
  /** Whether the connection is closed, so that no response is needed. */
  readonly isGone: boolean;
  /**
   * Sends a response or a record of a stream. `body` follows the header.
   * @param bytes the size of the body's contents, excluding its few fixed fields; ignored if the
   * body is already msgpack
   */
  send(seq: number, error: string, body?: RpcBody, bytes?: number): void;
  /**
   * Starts the stream with this sequence number, and stores the function that stops it.
   * @throws RpcError if the number is already in use, or if there are too many streams
   */
  keep(seq: number, start: () => () => void): void;
  stop(seq: number): void;
}

/**
 * An error that is sent to the client. It can have a body, because Serf sends the body of some
 * responses even after an error.
 */
export class RpcError extends Error {
  readonly body: object | undefined;

  constructor(message: string, body?: object) {
    super(message);
    this.body = body;
  }
}

export interface RpcCall<Body> {
  readonly body: Body;
  readonly seq: number;
  readonly client: RpcClient;
  readonly host: RpcHost;
}

/**
 * The result of a command: a response body, `undefined` for a response without a body, or `sent` if
 * the command has sent the response itself.
 */
export type RpcAnswer = RpcBody | undefined | "sent";

export interface RpcCommand {
  readonly body?: Field<unknown>;
  /** The body of an error response, for commands whose clients read a body after every header. */
  readonly refusal?: object;
  run(call: RpcCall<unknown>): RpcAnswer | Promise<RpcAnswer>;
}

export function rpcCommand<Body>(
  body: Field<Body> | undefined,
  run: (call: RpcCall<Body>) => RpcAnswer | Promise<RpcAnswer>,
  refusal?: object,
): RpcCommand {
  // The cast is safe, because the connection decodes the body with this same field before it calls
  // `run`.
  return { ...(body && { body }), ...(refusal && { refusal }), run } as RpcCommand;
}
