/**
 * The aggregates of a gossip node: push-pull averaging without a member list.
 * @see docs/protocols/aggregation.md
 * @module
 */
export { AggregateRelay } from "./aggregate-relay.ts";
export type { AggregateRelayEvent } from "./aggregate-relay.ts";
export { enveloped } from "./wire.ts";
