/**
 * Decides from the status of pods which processes have exited.
 *
 * A process is described by its pod's UID, its container, and a time at which it was running. The
 * lifetimes of one container never overlap, so the process has exited if that container started or
 * finished after that time. Both times come from the clock of the pod's machine. A restart count
 * would not work, because the pod's status lags, so a new process cannot learn its own count.
 * @see docs/protocols/exits.md#kubernetes
 * @module
 */
import fs from "node:fs";
import { readAccountFile } from "../services/service-account.ts";

/** The fields of a Pod that hearsay reads. */
export interface Pod {
  readonly metadata?: {
    readonly name?: string;
    readonly uid?: string;
    readonly labels?: Record<string, string>;
    readonly deletionTimestamp?: string;
  };
  readonly spec?: {
    readonly containers?: readonly Container[];
    readonly initContainers?: readonly Container[];
    readonly ephemeralContainers?: readonly Container[];
  };
  readonly status?: {
    readonly phase?: string;
    readonly podIP?: string;
    readonly podIPs?: readonly { readonly ip?: string }[];
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly ephemeralContainerStatuses?: readonly ContainerStatus[];
  };
}

interface Container {
  readonly name: string;
  readonly restartPolicy?: string;
}

interface ContainerStatus {
  readonly name: string;
  readonly state?: ContainerState;
  readonly lastState?: ContainerState;
}

/**
 * A container that the kubelet has lost (`ContainerStatusUnknown`) is `terminated` without times.
 */
interface ContainerState {
  readonly running?: { readonly startedAt?: string };
  readonly terminated?: { readonly finishedAt?: string | null };
}

export interface PodProcess {
  readonly uid: string;
  /**
   * The name of the container. It is empty if unknown, and the process may then be in any of the
   * pod's containers.
   */
  readonly container: string;
  /** A time at which the process was running, in milliseconds since 1970. */
  readonly runningAt: number;
}

interface PodRecord {
  readonly name: string;
  /** The containers that may run once the pod is initialized. */
  readonly lasting: readonly string[];
  /** For each container, the latest time at which it started or finished. */
  readonly changedAt: ReadonlyMap<string, number>;
}

/**
 * The number of pods whose containers a node remembers, even after the pods are deleted. Beyond the
 * limit, the least recently seen pod is forgotten.
 */
const MAX_PODS = 4096;
/** The clock may be set back by this much while a container starts. */
const CLOCK_STEP_MS = 1000;

export class PodHistory {
  /**
   * The records are keyed by UID, because a StatefulSet reuses the name of a force-deleted pod that
   * may still be running.
   */
  readonly #records = new Map<string, PodRecord>();

  /**
   * Records the status of a pod. The recorded times only advance, because responses of the API
   * server may arrive out of order.
   */
  observe(pod: Pod): void {
    const { uid, name } = pod.metadata ?? {};
    if (uid === undefined || name === undefined) return;
    const known = this.#records.get(uid);
    const changedAt = new Map(known?.changedAt);
    for (const { name: container, state, lastState } of statusesOf(pod)) {
      const times = [state, lastState].flatMap((one) => [
        Date.parse(one?.running?.startedAt ?? "") || 0,
        Date.parse(one?.terminated?.finishedAt ?? "") || 0,
      ]);
      changedAt.set(container, Math.max(changedAt.get(container) ?? 0, ...times));
    }
    const lasting = [...new Set([...(known?.lasting ?? []), ...lastingContainers(pod)])];
    this.#records.delete(uid);
    this.#records.set(uid, { name, lasting, changedAt });
    const [oldest = ""] = this.#records.keys();
    if (this.#records.size > MAX_PODS) this.#records.delete(oldest);
  }

  nameOf(uid: string): string | undefined {
    return this.#records.get(uid)?.name;
  }

  /** The latest time in the pod's status, or 0. */
  latestChangeOf(uid: string): number {
    return Math.max(0, ...(this.#records.get(uid)?.changedAt.values() ?? []));
  }

  hasExited({ uid, container, runningAt }: PodProcess): boolean {
    const record = this.#records.get(uid);
    if (record === undefined) return false;
    const candidates = container === "" ? record.lasting : [container];
    const isFinished = (name: string): boolean =>
      (record.changedAt.get(name) ?? 0) > runningAt + CLOCK_STEP_MS;
    return candidates.length > 0 && candidates.every(isFinished);
  }
}

export function formatPodProcess({ uid, container, runningAt }: PodProcess): string {
  return `pod:${uid}:${container}:${runningAt}`;
}

export function parsePodProcess(description: string): PodProcess | undefined {
  const [, uid, container = "", at] = /^pod:([^:]+):([^:]*):(\d+)$/u.exec(description) ?? [];
  return uid === undefined ? undefined : { uid, container, runningAt: Number(at) };
}

/**
 * Whether the container with this name may be running. If the pod has no container of that name,
 * whether any of its containers may be running.
 */
export function mayRun(pod: Pod, container: string): boolean {
  const named = statusesOf(pod).filter(({ name }) => name === container);
  const statuses = named.length > 0 ? named : (pod.status?.containerStatuses ?? []);
  return statuses.length === 0 || statuses.some(({ state }) => state?.running !== undefined);
}

/** Returns the UID of this pod, which is read from the projected token of its service account. */
export function ownPodUid(serviceAccountDirectory: string): string | undefined {
  try {
    const [, payload = ""] = readAccountFile(serviceAccountDirectory, "token").split(".");
    const claims = JSON.parse(Buffer.from(payload, "base64url").toString()) as {
      readonly "kubernetes.io"?: { readonly pod?: { readonly uid?: string } };
    };
    return claims["kubernetes.io"]?.pod?.uid;
  } catch {
    return undefined;
  }
}

/**
 * Returns the name of this container, or an empty string if it is unknown. The name is read from
 * the path `pods/UID/containers/NAME/ID`, from which the kubelet mounts the termination log.
 * Sandboxes such as gVisor hide that path.
 */
export function ownContainer(): string {
  try {
    const mounts = fs.readFileSync("/proc/self/mountinfo", "utf8");
    return (
      /\/[\da-f-]{36}\/containers\/([a-z\d-]+)\/\w+ \/dev\/termination-log /u.exec(mounts)?.[1] ??
      ""
    );
  } catch {
    return "";
  }
}

function statusesOf({ status }: Pod): ContainerStatus[] {
  return [
    ...(status?.containerStatuses ?? []),
    ...(status?.initContainerStatuses ?? []),
    ...(status?.ephemeralContainerStatuses ?? []),
  ];
}

/**
 * Returns the containers that may run once the pod is initialized. Init containers other than
 * sidecars have finished before any of these containers starts.
 */
function lastingContainers({ spec, status }: Pod): string[] {
  const sidecars = spec?.initContainers?.filter(({ restartPolicy }) => restartPolicy === "Always");
  return [
    ...(spec?.containers ?? status?.containerStatuses ?? []),
    ...(sidecars ?? []),
    ...(spec?.ephemeralContainers ?? []),
  ].map(({ name }) => name);
}
