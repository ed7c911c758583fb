/**
 * Durable maps, as one pure machine: the database orders the writes of each key, and the nodes are caches of its rows.
 *
 *     durable, state      the protocol of a node, and what it keeps
 *     table               the rows of one map
 *     calls               calls of the database, their timeouts, and the database's clock
 *     writes              the queue of each key, batches, and compare-and-swap
 *     gossip              committed rows go to the other replicas
 *     polling, loading    what gossip has missed, and whole maps
 *     fetching, paging    the values of polled keys, and the size of pages
 *     schemas             members with another schema
 *     cluster-names       members with another cluster name
 *     opening             the maps that a node without a cluster name refuses
 *     migration, marks    replicas without the option `durable`
 *     old-votes           updates that exist only in the replicated states of the map's old ring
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
  DurableFailure,
  DurableResult,
  Operation,
  Version,
} from "./events.ts";
export type { DurableTable } from "./table.ts";
