/**
 * The discovery providers DNS and Kubernetes, as functions of the history so far.
 * @module
 */
import type { Discovery, DiscoveryQuery } from "hearsay";
import { overlaps } from "./history.ts";
import type { Fault, History, Instance } from "./history.ts";

/** Kubernetes gives up on a host that has been silent for this long, and deletes its pods. */
export const HOST_DELETED_MS = 40_000;

/** The machines `j1`, `j2` and so on run short jobs. */
export function isJob(machine: string): boolean {
  return machine.startsWith("j");
}

/** @param addresses returns the address of a machine */
export function providerFor(
  asker: Instance,
  history: History,
  addresses: { of(machine: string): string; readonly retired: readonly string[] },
): Discovery {
  const { service, instances } = history;
  const isKubernetes = service.find === "kubernetes";
  const active = (kind: string, { machine }: Instance): Fault | undefined =>
    history.faults.find(
      (fault) =>
        fault.kind === kind && fault.machines.includes(machine) && overlaps(fault, history.now()),
    );
  const checkReach = (): void => {
    if (active("offline", asker) ?? active("discovery", asker)) throw new Error("no answer");
  };
  const isListed = (instance: Instance): boolean => {
    const now = history.now();
    if (service.kind === "gossip" && isJob(instance.machine)) return false;
    // Kubernetes lists a pod until it knows of the exit. DNS also drops a host that it cannot reach.
    const goneMs = isKubernetes
      ? exitKnownMs(history, instance)
      : Math.min(instance.exitMs, active("offline", instance)?.fromMs ?? Infinity) + service.dropMs;
    return instance.startMs + service.listMs <= now && now < goneMs;
  };
  const find = ({ enough, page }: DiscoveryQuery): string[] => {
    checkReach();
    const listed = instances.filter(isListed).map(({ machine }) => addresses.of(machine));
    const rest = [...new Set([...addresses.retired, ...listed])]
      .toSorted()
      .filter((address) => address >= (page?.from ?? ""));
    const size = isKubernetes && enough !== undefined ? service.page : rest.length;
    if (page !== undefined) page.next = rest[size];
    return rest.slice(0, size);
  };
  if (!isKubernetes) return { name: "DNS", listsAll: true, find };
  return {
    name: "Kubernetes",
    listsAll: true,
    isExact: true,
    find,
    describeProcess: () => String(instances.indexOf(asker)),
    hasExited(description) {
      checkReach();
      return exitKnownMs(history, instances[Number(description)] as Instance) <= history.now();
    },
  };
}

/** When Kubernetes learns of an exit. It learns nothing from a host that it cannot reach. */
export function exitKnownMs({ faults, service }: History, { machine, exitMs }: Instance): number {
  const own = faults.filter((it) => it.machines.includes(machine) && overlaps(it, exitMs));
  if (own.some(({ details }) => details[0] === "lose")) return exitMs + HOST_DELETED_MS;
  const outages = own.filter(({ kind }) => kind === "offline");
  return Math.max(exitMs, ...outages.map(({ toMs }) => toMs)) + service.listMs;
}
