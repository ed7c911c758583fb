/**
 * The definition and the context of a command of Serf's command line protocol.
 * @module
 */
import type { HearsayNode, Logger, NodeOptions } from "hearsay";
import type { Field } from "hearsay/codec";
import type { ClusterEvents } from "./cluster-events.ts";
import type { EventHandlers } from "./event-handlers.ts";
import type { LogRing } from "./log-ring.ts";

/** What the commands work on. */
export interface RpcHost {
  readonly node: HearsayNode;
  /** Changes the tags, and saves them. @default the node */
  readonly tagged?: Pick<HearsayNode, "setTags">;
  /** `undefined` if all clients may do everything. */
  readonly authKey: string | undefined;
  readonly logs: LogRing;
  readonly logger: Pick<Logger, "warn" | "error">;
  readonly events: Pick<ClusterEvents, "on">;
  readonly eventHandlers: Pick<EventHandlers, "scripts">;
  /** The node's limits on events and queries, which refusals name. */
  readonly sizes?: NodeOptions["serf"];
  /** The node has left, as a client has asked. */
  onLeft(): void;
}

/** A value; or msgpack, which a function may make when the client is ready for it. */
export type RpcBody = object | Uint8Array | (() => Promise<Uint8Array>);

/** The connection that a command came on. */
export interface RpcClient {
  /** Whether the connection has ended, so that no answer is needed. */
  readonly isGone: boolean;
  /**
   * An answer, or a record of a stream: `body` follows the header.
   * @param bytes of what a body holds besides a few fields, unless it is msgpack already
   */
  send(seq: number, error: string, body?: RpcBody, bytes?: number): void;
  /** Remembers what ends the stream with this number. @throws RpcError if it is taken, or there are too many */
  keep(seq: number, start: () => () => void): void;
  stop(seq: number): void;
}

/** An error for the client. Serf sends the body of some commands all the same. */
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

/** What a command answers: a body, nothing, or `sent` if it has answered itself. */
export type RpcAnswer = RpcBody | undefined | "sent";

export interface RpcCommand {
  readonly body?: Field<unknown>;
  /** The body of a refusal, for commands whose clients read one after every header. */
  readonly refusal?: object;
  run(call: RpcCall<unknown>): RpcAnswer | Promise<RpcAnswer>;
}

export function rpcCommand<Body>(
  body: Field<Body> | undefined,
  run: (call: RpcCall<Body>) => RpcAnswer | Promise<RpcAnswer>,
  refusal?: object,
): RpcCommand {
  // The connection reads the body with this very field before it calls `run`.
  return { ...(body && { body }), ...(refusal && { refusal }), run } as RpcCommand;
}
