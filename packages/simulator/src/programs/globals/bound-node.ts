/**
 * Makes the methods of a node run in the node's process, regardless of who calls them.
 *
 * A promise belongs to the process that created it. Without this binding, a job that the test
 * starts with `node.single` would run outside all machines, and so would a watcher that the test
 * triggers with `map.set`.
 * @module
 */
import { Aggregate } from "../../../../hearsay/src/gossip/aggregation/api/aggregate.ts";
import { NodeSerf } from "../../../../hearsay/src/gossip/serf/api/node-serf.ts";
import { NodeState } from "../../../../hearsay/src/gossip/scuttlebutt/api/node-state.ts";
import { Presence } from "../../../../hearsay/src/cluster/presence/api/presence.ts";
import { ReliableChannel } from "../../../../hearsay/src/cluster/channels/api/reliable-channel.ts";
import { ReplicatedCounter } from "../../../../hearsay/src/gossip/maps/api/counter.ts";
import { ReplicatedMap } from "../../../../hearsay/src/gossip/maps/api/map.ts";
import { ReplicatedSet } from "../../../../hearsay/src/gossip/maps/api/set.ts";
import { Ring } from "../../../../hearsay/src/coordination/rings/api/ring.ts";
import { SerfKeys } from "../../../../hearsay/src/gossip/serf/api/serf-keys.ts";
import { SerfQuery } from "../../../../hearsay/src/gossip/serf/api/serf-query.ts";
import { SingleJob } from "../../../../hearsay/src/coordination/locks/api/single-job.ts";
import { Topic } from "../../../../hearsay/src/gossip/topic/api/topic.ts";
import { runIn } from "./virtual-globals.ts";
import type { ProcessGlobals } from "./virtual-globals.ts";

/** The classes of the objects that a node returns and whose methods must be bound too. */
const PARTS = [
  Aggregate,
  NodeSerf,
  NodeState,
  Presence,
  ReliableChannel,
  ReplicatedCounter,
  ReplicatedMap,
  ReplicatedSet,
  Ring,
  SerfKeys,
  SerfQuery,
  SingleJob,
  Topic,
];

/** The prototype with bound methods that is inserted for each class. */
const bindings = new WeakMap<object, object>();
const owners = new WeakMap<object, ProcessGlobals>();

/**
 * Binds a node to a process, and also the maps, topics and other parts that the node returns later.
 * The function inserts a prototype, because a proxy would change the object's identity and break
 * its private fields.
 */
export function bindTo(globals: ProcessGlobals, object: object): void {
  if (owners.has(object)) return;
  owners.set(object, globals);
  const prototype = Object.getPrototypeOf(object) as object;
  if (!bindings.has(prototype)) bindings.set(prototype, bindingOf(prototype));
  Object.setPrototypeOf(object, bindings.get(prototype) as object);
  for (const value of Object.values(object)) bindPart(globals, value);
}

function bindPart(globals: ProcessGlobals, value: unknown): void {
  if (PARTS.some((part) => value instanceof part)) bindTo(globals, value as object);
}

function bindingOf(prototype: object): object {
  const binding = Object.create(prototype) as object;
  for (let from = prototype; from !== Object.prototype; from = Object.getPrototypeOf(from)) {
    for (const key of Reflect.ownKeys(from)) {
      if (key === "constructor" || Object.hasOwn(binding, key)) continue;
      const member = Object.getOwnPropertyDescriptor(from, key) as PropertyDescriptor;
      if (member.get !== undefined) member.get = bound(member.get);
      if (typeof member.value === "function") member.value = bound(member.value);
      Object.defineProperty(binding, key, member);
    }
  }
  return binding;
}

function bound(method: (...args: unknown[]) => unknown): (...args: unknown[]) => unknown {
  return function (this: object, ...args) {
    const globals = owners.get(this) as ProcessGlobals;
    const result = runIn(globals, () => method.apply(this, args));
    bindPart(globals, result);
    return result;
  };
}
