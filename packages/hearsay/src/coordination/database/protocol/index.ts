/**
 * Durable maps, implemented as one pure state machine. The database orders the writes of each key,
 * and the nodes cache its rows.
 *
 *     durable, state      the protocol of a node, and its state
 *     table               the rows of one map
 *     calls               database calls, their timeouts, and the database's clock
 *     writes              the queue of each key, batches, and compare-and-swap
 *     gossip              sends committed rows to the other replicas
 *     polling, loading    read the rows that gossip has missed, and whole maps
 *     fetching, paging    fetch the values of polled keys, and choose the page size
 *     schemas             detects members with another schema
 *     cluster-names       detects members with another cluster name
 *     opening             decides which maps a node without a cluster name refuses
 *     migration, marks    migrate from replicas without the option `durable`
 *     old-votes           imports updates that exist only in the replicated states of the old ring
 *
 * @see docs/protocols/durable-maps.md
 * @module
 */
export { DurableProtocol } from "./durable.ts";
export { DURABLE } from "./events.ts";
export type {
  RowStoreCall,
  DurableCommand,
  DurableEvent,
  DurableResult,
  Operation,
  Version,
} from "./events.ts";
export type { DurableTable } from "./table.ts";
