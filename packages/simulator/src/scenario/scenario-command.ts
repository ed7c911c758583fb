/**
 * The commands of scenarios as data, for text files, the builder and campaigns.
 *
 *     text ── parseCommand ──▶ ScenarioCommand ── ScenarioRunner ──▶ cluster
 *          ◀── commandText ──
 *
 * Times are in ms, and shares in `0..1`. Values that can be negative say so.
 * @see docs/scenarios.md
 * @module
 */
import type { DetectorName } from "../../../hearsay/src/protocols/membership/detection/index.ts";
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";
import type { KindLabel } from "../../../hearsay/src/protocols/maps/replication/index.ts";
import type { Latency } from "../network/distributions.ts";
import type { Memory } from "../world/node-spec.ts";
import type { Place, Protocol } from "../network/place.ts";
import type { TopicOverlay } from "../hosted/topic-tenants.ts";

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
  /** Names of the seeds of every node. */
  readonly seeds: readonly string[];
  /** Name of the first key of all nodes, if they encrypt. */
  readonly key?: string;
  /** The label of all nodes. */
  readonly label?: string;
  /** The overlay for topics, if nodes have them. */
  readonly topics?: TopicOverlay;
  /** The kind of the shared map, if there is one. */
  readonly maps?: KindLabel;
  /** Whether nodes have state. */
  readonly state?: boolean;
  /** The second failure detector, if there is one. */
  readonly detector?: DetectorName;
  /** Whether nodes have an aggregate. */
  readonly aggregates?: boolean;
  /** Options of membership, as written. */
  readonly options: ReadonlyMap<string, string>;
}

/** Changes of nodes, and faults. */
export type NodeCommand =
  | { readonly type: "leave" | "kill" | "resume"; readonly names: readonly string[] }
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
      /** Only for a single node. */
      readonly at?: Address | undefined;
      /** The node's name in the cluster, if another node has the same. */
      readonly as?: string | undefined;
    }
  | {
      readonly type: "restart";
      readonly names: readonly string[];
      /** Only for a single node. @default its earlier address */
      readonly at?: Address | undefined;
      /** What the application finds on its disk. */
      readonly memory: Memory;
    }
  | { readonly type: "join"; readonly names: readonly string[]; readonly via: readonly string[] }
  /** Steps of a key rotation: read one more key, encrypt with it, remove a key. */
  | {
      readonly type: "keys";
      readonly act: "install" | "use" | "remove";
      readonly names: readonly string[];
      readonly keys: readonly [key: string];
    }
  /** Exactly these keys, of which the first encrypts; or none. */
  | {
      readonly type: "keys";
      readonly act: "only";
      readonly names: readonly string[];
      readonly keys: readonly string[];
    }
  /** Another label, or none. */
  | { readonly type: "label"; readonly names: readonly string[]; readonly label: string }
  /** From its next start on, a node has memberlist's protocol up to this version. */
  | { readonly type: "version"; readonly names: readonly string[]; readonly protocol: number }
  | { readonly type: "tags"; readonly name: string; readonly tags: ReadonlyMap<string, string> }
  | {
      readonly type: "pause";
      readonly names: readonly string[];
      /** @default until `resume` */
      readonly forMs?: number | undefined;
    }
  /** Each input takes `ms`; 0 ends that. */
  | { readonly type: "slow"; readonly names: readonly string[]; readonly ms: number }
  /** The wall clock jumps by `ms`, which can be negative. */
  | { readonly type: "clock"; readonly names: readonly string[]; readonly ms: number }
  /** The monotonic clock is fast by this share, or slow if it is negative. */
  | { readonly type: "drift"; readonly names: readonly string[]; readonly share: number }
  | {
      readonly type: "nat";
      readonly names: readonly string[];
      /** Others see the node at this address. @default one of 203.0.113.0/24 */
      readonly at?: Address | undefined;
      readonly on: boolean;
    };

/** The shape of the network. */
export type ShapeCommand =
  /**
   * `partition`: no group reaches another; `bridge`: a group reaches its neighbours in the list.
   */
  | { readonly type: "partition" | "bridge"; readonly groups: readonly (readonly string[])[] }
  /** `ring`: each node reaches only its two neighbours. `isolate`: no node reaches these. */
  | { readonly type: "ring" | "isolate"; readonly names: readonly string[] }
  | { readonly type: "cut"; readonly place: Place }
  /** Everywhere: ends the shape and all cuts; otherwise the cuts of this place. */
  | { readonly type: "repair"; readonly place: Place };

/** Faults of datagrams and streams under way. */
export type LinkCommand =
  | { readonly type: "loss"; readonly loss: number; readonly place: Place }
  | { readonly type: "latency"; readonly latencyMs: Latency; readonly place: Place }
  | { readonly type: "jitter"; readonly ms: number }
  | {
      readonly type: "bandwidth";
      /** `undefined`: no limit. */
      readonly bitsPerSecond: number | undefined;
      readonly place: Place;
    }
  | {
      readonly type: "mtu";
      /** Of the largest datagram; `undefined`: no limit. */
      readonly bytes: number | undefined;
      readonly place: Place;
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
  /** Without a protocol: both. */
  | {
      readonly type: "unblock";
      readonly protocol?: Protocol | undefined;
      readonly place: Place;
    }
  /** Saves and restores all running nodes. */
  | { readonly type: "renew" }
  /** Ends all faults except for crashes. */
  | { readonly type: "calm" };

/** A command of a scenario that lets time pass. */
export type TimeCommand =
  | { readonly type: "run"; readonly ms: number }
  | {
      readonly type: "runUntilAgreed";
      readonly maxMs: number;
      /** Only these nodes have to agree about each other. @default all live nodes */
      readonly among?: readonly string[] | undefined;
    };

/** A command that shows or checks something. */
export type LookCommand =
  | { readonly type: "members"; readonly name: string }
  | { readonly type: "agree" | "counts" }
  /** Checks that all nodes that were there all the time have the same publications. */
  | { readonly type: "topics" }
  /** Checks that the maps of all live nodes are equal, and that no write is lost. */
  | { readonly type: "maps" }
  /** Checks that all live nodes read the same state. */
  | { readonly type: "state" }
  /** Checks the second failure detector of all live nodes. */
  | { readonly type: "judgements" }
  /** Checks that all live nodes have the right aggregate. */
  | { readonly type: "aggregates" };
