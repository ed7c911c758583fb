/**
 * Scenario commands as data. Text files, the builder and campaigns all use these types.
 *
 *     text ── parseCommand ──▶ ScenarioCommand ── ScenarioRunner ──▶ cluster
 *          ◀── commandText ──
 *
 * Times are in milliseconds, and fractions are in `0..1`. A value can be negative only if its
 * comment says so.
 * @see docs/scenarios.md
 * @module
 */
import type { DetectorName } from "../../../hearsay/src/gossip/detection/index.ts";
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";
import type { KindLabel } from "../../../hearsay/src/gossip/maps/protocol/index.ts";
import type { Latency } from "../network/distributions.ts";
import type { Memory } from "../world/node-spec.ts";
import type { Place, Protocol, Rejection } from "../network/place.ts";
import type { TopicProtocol } from "../hosted/topic-tenants.ts";

export type ScenarioCommand =
  | ClusterCommand
  | NodeCommand
  | ShapeCommand
  | LinkCommand
  | TimeCommand
  | LookCommand;

/** Begins a scenario, with nodes that are members of one cluster. */
export interface ClusterCommand {
  readonly type: "cluster";
  readonly names: readonly string[];
  readonly seed: number;
  readonly latencyMs: Latency;
  readonly loss: number;
  /** The names of the seeds that every node uses. */
  readonly seeds: readonly string[];
  /** The name of the initial encryption key of all nodes, if they use encryption. */
  readonly key?: string;
  /** The label of all nodes. */
  readonly label?: string;
  /** The protocol for topics, if nodes have them. */
  readonly topics?: TopicProtocol;
  /** The kind of the shared map, if there is one. */
  readonly maps?: KindLabel;
  /** Whether the nodes replicate `node.state`. */
  readonly state?: boolean;
  /** The second failure detector, if there is one. */
  readonly detector?: DetectorName;
  /** Whether the nodes compute an aggregate. */
  readonly aggregates?: boolean;
  /** Whether partially failed nodes declare themselves degraded. */
  readonly degradation?: boolean;
  /** The membership options, as written in the scenario. */
  readonly options: ReadonlyMap<string, string>;
}

/** A command that changes nodes or injects faults into them. */
export type NodeCommand =
  | { readonly type: "leave" | "kill" | "vanish" | "resume"; readonly names: readonly string[] }
  /** Restarts a TCP proxy in front of each node, which is down for `forMs`. */
  | { readonly type: "proxy"; readonly names: readonly string[]; readonly forMs: number }
  /** Sets keys of the map. */
  | { readonly type: "set"; readonly name: string; readonly entries: ReadonlyMap<string, string> }
  /** Deletes keys of the map. */
  | { readonly type: "delete"; readonly name: string; readonly keys: readonly string[] }
  /** Each node publishes something on a topic. */
  | { readonly type: "publish"; readonly names: readonly string[] }
  /** Each node sets or deletes a key of its state. */
  | { readonly type: "tell"; readonly names: readonly string[] }
  | {
      readonly type: "add";
      readonly names: readonly string[];
      /** The node's address. It can be given only for a single node. */
      readonly at?: Address | undefined;
      /** The node's member name, if it shares that name with another node. */
      readonly as?: string | undefined;
    }
  | {
      readonly type: "restart";
      readonly names: readonly string[];
      /**
       * The node's new address. It can be given only for a single node.
       * @default its earlier address
       */
      readonly at?: Address | undefined;
      /** The stored data that the application finds on its disk after the restart. */
      readonly memory: Memory;
    }
  | { readonly type: "join"; readonly names: readonly string[]; readonly via: readonly string[] }
  /** The steps of a key rotation: accept another key, encrypt with that key, and remove a key. */
  | {
      readonly type: "keys";
      readonly act: "install" | "use" | "remove";
      readonly names: readonly string[];
      readonly keys: readonly [key: string];
    }
  /** Replaces all keys. The first key encrypts, and an empty list disables encryption. */
  | {
      readonly type: "keys";
      readonly act: "only";
      readonly names: readonly string[];
      readonly keys: readonly string[];
    }
  /** Sets or removes the label. */
  | { readonly type: "label"; readonly names: readonly string[]; readonly label: string }
  /** Sets the highest version of memberlist's protocol that a node supports from its next start. */
  | { readonly type: "version"; readonly names: readonly string[]; readonly protocol: number }
  | { readonly type: "tags"; readonly name: string; readonly tags: ReadonlyMap<string, string> }
  | {
      readonly type: "pause";
      readonly names: readonly string[];
      /** @default until `resume` */
      readonly forMs?: number | undefined;
      /** Whether all dials hang. */
      readonly fullAcceptQueue?: boolean;
    }
  /** Each input takes `ms`. 0 restores the normal speed. */
  | { readonly type: "slow"; readonly names: readonly string[]; readonly ms: number }
  /** Blocks the event loop for `forMs` in every `everyMs`. 0 clears the fault. */
  | {
      readonly type: "stall";
      readonly names: readonly string[];
      readonly forMs: number;
      readonly everyMs: number;
    }
  /** The wall clock jumps by `ms`, which can be negative. */
  | { readonly type: "clock"; readonly names: readonly string[]; readonly ms: number }
  /** The monotonic clock runs fast by this fraction, or slow if the fraction is negative. */
  | { readonly type: "drift"; readonly names: readonly string[]; readonly share: number }
  | {
      readonly type: "nat";
      readonly names: readonly string[];
      /** The address at which other nodes see this node. @default an address in 203.0.113.0/24 */
      readonly at?: Address | undefined;
      readonly on: boolean;
    };

/** A command that changes the topology of the network. */
export type ShapeCommand =
  /**
   * `partition`: no group reaches another; `bridge`: a group reaches its neighbours in the list.
   */
  | { readonly type: "partition" | "bridge"; readonly groups: readonly (readonly string[])[] }
  /**
   * `ring`: each node reaches only its two neighbours. `isolate`: no other node reaches these
   * nodes.
   */
  | { readonly type: "ring" | "isolate"; readonly names: readonly string[] }
  | { readonly type: "cut"; readonly place: Place }
  /**
   * Restores the cut links of this place. If the place is the whole network, also removes
   * partitions, bridges and rings.
   */
  | { readonly type: "repair"; readonly place: Place };

/** A command that injects faults into datagrams and streams in flight. */
export type LinkCommand =
  | { readonly type: "loss"; readonly loss: number; readonly place: Place }
  | { readonly type: "latency"; readonly latencyMs: Latency; readonly place: Place }
  | { readonly type: "jitter"; readonly ms: number }
  | {
      readonly type: "bandwidth";
      /** The bandwidth, or `undefined` for no limit. */
      readonly bitsPerSecond: number | undefined;
      readonly place: Place;
    }
  /** Gives each of these nodes one line that all of its traffic shares. */
  | {
      readonly type: "line";
      readonly names: readonly string[];
      /** The rate in each direction, or `undefined` to remove the line. */
      readonly bitsPerSecond: number | undefined;
      /** @default 400 */
      readonly queueMs?: number | undefined;
    }
  | {
      readonly type: "mtu";
      /** The size of the largest datagram, or `undefined` for no limit. */
      readonly bytes: number | undefined;
      readonly place: Place;
    }
  /** Like `mtu`, but also stalls streams. */
  | { readonly type: "blackhole"; readonly bytes: number | undefined; readonly place: Place }
  /** Makes the currently open streams stop delivering data. */
  | { readonly type: "silence"; readonly place: Place }
  /** Cuts the links for `forMs` in every `everyMs`, until `repair`. */
  | {
      readonly type: "flap";
      readonly place: Place;
      readonly forMs: number;
      readonly everyMs: number;
    }
  | { readonly type: "duplicate" | "replay" | "corrupt"; readonly share: number }
  | {
      readonly type: "clog";
      readonly place: Place;
      /** @default until `unclog` */
      readonly forMs?: number | undefined;
    }
  | { readonly type: "unclog"; readonly place: Place }
  | { readonly type: "block"; readonly protocol: Protocol; readonly place: Place }
  | { readonly type: "reject"; readonly answer: Rejection; readonly place: Place }
  /** Undoes `block` and `reject`. Without a protocol, it applies to both UDP and TCP. */
  | {
      readonly type: "unblock";
      readonly protocol?: Protocol | undefined;
      readonly place: Place;
    }
  /** Saves the state of all running nodes, and restores the nodes from that state. */
  | { readonly type: "renew" }
  /** Clears all faults, but does not restart crashed nodes. */
  | { readonly type: "calm" };

/** A command that advances virtual time. */
export type TimeCommand =
  | { readonly type: "run"; readonly ms: number }
  | {
      readonly type: "runUntilAgreed";
      readonly maxMs: number;
      /** Only these nodes have to agree about each other. @default all live nodes */
      readonly among?: readonly string[] | undefined;
    };

/** A command that prints or checks the state of the cluster. */
export type LookCommand =
  | { readonly type: "members"; readonly name: string }
  | { readonly type: "agree" | "counts" }
  /** Checks that all nodes that ran the whole time have received the same messages. */
  | { readonly type: "topics" }
  /** Checks that the maps of all live nodes are equal, and that no write is lost. */
  | { readonly type: "maps" }
  /** Checks that all live nodes read the same state. */
  | { readonly type: "state" }
  /** Checks the second failure detector of all live nodes. */
  | { readonly type: "judgements" }
  /** Checks that all live nodes have the correct aggregate. */
  | { readonly type: "aggregates" };
