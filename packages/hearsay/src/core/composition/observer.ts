/**
 * The points at which the simulator watches a node. An observer only reads: it changes no argument,
 * calls no effect, and never throws, so a node runs in the same way with and without it.
 * @module
 */
import type { Address, ExchangeId, Message, NodeEvent, PeerId, Peers } from "../kernel/index.ts";
import type { SessionInput, StreamPart, Tenant, TenantInput } from "../kernel/index.ts";
import type { Packet } from "./packet.ts";

/** An input of a tenant. The node's inputs of other types say nothing about messages. */
export type ObservedInput =
  | TenantInput
  | { readonly type: "session"; readonly update: SessionInput }
  | { readonly type: "event" | "release" | "directory" };

/** Each `tenant` is an index into the tenants that `started` has received. */
export interface NodeObserver {
  started(tenants: readonly Tenant[], peers: Peers): void;
  /** Called just before the packet goes to the transport or to a link. */
  packet(to: Address, packet: Packet, carrier: "datagram" | "link"): void;
  /** Called just before the message goes to a link or a session. */
  message(
    tenant: number,
    peer: PeerId,
    message: Message,
    carrier: "link" | "session",
    ticket?: number,
  ): void;
  /** One message has arrived in `bytes[start, end)`, and is about to be decoded. */
  received(from: Address, bytes: Uint8Array, start: number, end: number): void;
  dialed(tenant: number, exchange: ExchangeId, to: Address): void;
  wrote(tenant: number, exchange: ExchangeId, data: Uint8Array | StreamPart): void;
  closed(tenant: number, exchange: ExchangeId, isAborted: boolean): void;
  /** Called just before a tenant handles the input. */
  input(tenant: number, input: ObservedInput): void;
  event(tenant: number, event: NodeEvent): void;
  /** The node has dropped what it was sending or receiving, or has skipped an operation. */
  dropped(reason: string, tenant?: number): void;
  /** A datagram or a stream has not passed the node's keys, label or allow list. */
  refused(reason: string): void;
  trouble(error: Error): void;
}
