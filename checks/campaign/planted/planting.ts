/**
 * Plants a bug in the nodes of a plan, to show that a checker can fail.
 * @module
 */
import type { HearsayNode, ReplicatedMap, Topic } from "hearsay";
import type { Plant } from "../run/machines.ts";

/** The checker that must find the bug, what the bug is, the plan, and the code that plants it. */
export type PlantedBug = readonly [checker: string, bug: string, plan: string, plant: Plant];

type Method = (...args: never[]) => unknown;
type Opener = "map" | "topic" | "presence" | "ring" | "counter" | "aggregate";

export function onGossipNodes([checker, bug, plan, plant]: PlantedBug): PlantedBug {
  return [checker, `${bug}, on gossip nodes`, plan, plant];
}

/** Replaces a method by a function that gets the real method first. */
export function replace<Target extends Record<Name, Method>, Name extends keyof Target>(
  target: Target,
  name: Name,
  fake: (real: OmitThisParameter<Target[Name]>, ...args: Parameters<Target[Name]>) => unknown,
): void {
  const real = target[name].bind(target) as OmitThisParameter<Target[Name]>;
  target[name] = ((...args: Parameters<Target[Name]>) => fake(real, ...args)) as Target[Name];
}

/** Changes, once, each object that a method of the node returns for a name with this prefix. */
export function opened<Value extends object>(
  method: Opener,
  prefix: string,
  change: (value: Value, ...surroundings: Parameters<Plant>) => unknown,
): Plant {
  const changed = new WeakSet<Value>();
  return (node, ...rest) =>
    replace(
      node as unknown as Record<Opener, (name: string) => unknown>,
      method,
      (real, ...args) => {
        const value = real(...args) as Value;
        if (args[0].startsWith(prefix) && !changed.has(value)) change(value, node, ...rest);
        changed.add(value);
        return value;
      },
    );
}

type Change<Value> = Parameters<typeof opened<Value & object>>[2];

export const inMap = (prefix: string, change: Change<ReplicatedMap<number>>): Plant =>
  opened("map", prefix, change);

export const inTopic = (prefix: string, change: Change<Topic<Uint8Array>>): Plant =>
  opened("topic", prefix, change);

export function readyAtOnce(value: { ready(): Promise<void> }): void {
  replace(value, "ready", async () => {});
}

export function failure(code: string | undefined, mayHaveRun?: boolean): Promise<never> {
  return Promise.reject(Object.assign(new Error("a planted bug"), { code, mayHaveRun }));
}

/** The node emits no `trouble` event with this code. */
export function mute(code: string): Plant {
  return (node) =>
    replace(node, "on", (real, type, listener) =>
      real(type, (event) => {
        if ((event as { error?: { code?: string } }).error?.code !== code) listener(event);
      }),
    );
}

/** The node emits an event 10 s after a listener was added. */
export function emit(type: string, event: (node: HearsayNode) => object): Plant {
  return (node, { cluster }) =>
    replace(node, "on", (real, given, listener) => {
      if (given === type) cluster.setTimeout(() => listener(event(node) as never), 10_000);
      return real(given, listener);
    });
}
