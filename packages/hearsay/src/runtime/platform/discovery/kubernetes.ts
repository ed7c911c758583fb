/**
 * A discovery provider that lists pods through the Kubernetes API server, including pods that are
 * not ready.
 * @module
 */
import os from "node:os";
import { option, optionTable, splitHostPort } from "../../../core/kernel/index.ts";
import type { Discovery, OptionTable } from "../../../core/kernel/index.ts";
import { KUBERNETES_ARBITER_OPTIONS } from "../services/kubernetes-options.ts";
import type { KubernetesArbiterOptions } from "../services/kubernetes-options.ts";
import { ServiceFailure } from "../services/service-failure.ts";
import { withPort } from "./dns.ts";
import {
  formatPodProcess,
  mayRun,
  ownContainer,
  ownPodUid,
  parsePodProcess,
  PodHistory,
} from "./kubernetes-exits.ts";
import type { Pod } from "./kubernetes-exits.ts";
import { Pods } from "./kubernetes-pods.ts";
import { realTime } from "../real-time.ts";
import { VARIABLES } from "../probes.ts";

/** Options of `kubernetesDiscovery`. Inside a pod, every option has a default. */
export interface KubernetesDiscoveryOptions extends Pick<
  KubernetesArbiterOptions,
  "server" | "serviceAccountDirectory"
> {
  /**
   * A label selector, such as `app=shop`.
   * @default the labels that identify this pod's application
   */
  readonly selector?: string | undefined;
  /** The namespace of the pods. @default the namespace of the service account */
  readonly namespace?: string | undefined;
  /** The port of the nodes. @default the port of this node's `bind`, or 7946 */
  readonly port?: number | undefined;
}

export const KUBERNETES_DISCOVERY_OPTIONS: OptionTable<KubernetesDiscoveryOptions> =
  optionTable<KubernetesDiscoveryOptions>(
    {
      selector: option.rule(
        "a label selector, such as app=shop",
        (value) => typeof value === "string" && value.trim() !== "",
        undefined,
      ),
      namespace: KUBERNETES_ARBITER_OPTIONS.rows.namespace,
      port: option.integer(1, 65_535, undefined),
      server: KUBERNETES_ARBITER_OPTIONS.rows.server,
      serviceAccountDirectory: KUBERNETES_ARBITER_OPTIONS.rows.serviceAccountDirectory,
    },
    { needsObject: true },
  );

/**
 * The labels that name an application. Kubernetes recommends the first, and the second is an older
 * convention. `PART_LABELS` distinguish the parts of an application.
 */
const NAME_LABELS = ["app.kubernetes.io/name", "app"];
const COMPONENT_LABEL = "app.kubernetes.io/component";
const PART_LABELS = ["app.kubernetes.io/instance", COMPONENT_LABEL];
/** Labels that differ between the pods of one workload, or between its revisions. */
const UNSTABLE_LABELS =
  /hash$|generation$|pod-name$|pod-index$|version$|^topology\.|controller-uid$/u;

/**
 * The number of pages of pods that are read in one lookup of a gossip node, or in one search for a
 * finished pod. The next lookup or search continues from there.
 */
const MAX_PAGES_A_LOOKUP = 4;

/** Without a watch, the pod of a missing process is read at most once per interval. */
const POLL_MS = 200;

/**
 * Discovers the pods of an application through the Kubernetes API, and reports when their
 * containers exit. The pod's service account needs the verbs `get` and `list` on `pods`. If it also
 * has `watch`, the provider reports the exit of a container whose pod is being deleted.
 * @throws HearsayError `ERR_OPTION`
 */
export function kubernetesDiscovery(options: KubernetesDiscoveryOptions = {}): Discovery {
  const { selector: given, port, ...target } = KUBERNETES_DISCOVERY_OPTIONS.resolve(options);
  const history = new PodHistory();
  const container = ownContainer();
  let uid = ownPodUid(target.serviceAccountDirectory as string);
  let pods: Pods | undefined;
  let selector = given;
  let overdue: readonly string[] = [];
  let mayDescribe = false;
  /** For each pod whose process recently went missing, when the pod was last read. */
  const polledAt = new Map<string, number>();
  /**
   * The pods in the latest list, and the pods that were read since. Other pods may have finished
   * without being observed.
   */
  let currentUids = new Set<string | undefined>();
  const addressesOf = (some: readonly Pod[]): string[] =>
    withPort(
      some.flatMap(({ status }) => status?.podIP ?? []),
      port,
    );
  return {
    name: `the Kubernetes API (${given ?? "pods with this pod's labels"})`,
    listsAll: true,
    isExact: true,
    async find({ signal, address, enough, page = { from: undefined } }) {
      pods ??= new Pods(target, (pod) => history.observe(pod));
      selector ??= selectorOf(await pods.get(podName(), { signal }));
      if (enough !== undefined) {
        const isUsable = (pod: Pod): boolean =>
          Boolean(pod.status?.podIP) && !hasEnded(pod) && mayRun(pod, container) && !isOverdue(pod);
        const usable: Pod[] = [];
        let next = page.from;
        for (let i = 0; i < MAX_PAGES_A_LOOKUP && usable.length < enough; i++) {
          const read = await pods.pageAt(next, selector, { signal });
          usable.push(...read.pods.filter(isUsable));
          next = read.next;
          if (next === undefined) break;
        }
        page.next = next;
        return addressesOf(usable);
      }
      const all = await pods.list(selector, { signal });
      uid ??= all.find((pod) => isOwn(pod, address))?.metadata?.uid;
      mayDescribe = true;
      currentUids = new Set(all.map(({ metadata }) => metadata?.uid));
      // A finished pod keeps its address in the list, although another pod may already have that
      // address.
      const running = all.filter((pod) => !hasEnded(pod) && mayRun(pod, container));
      const late = running.filter(isOverdue);
      overdue = addressesOf(late);
      return addressesOf(running.filter((pod) => !late.includes(pod)));
    },
    overdue: () => overdue,
    describeProcess() {
      // The first call returns nothing until the pod's status has been read, because that status
      // corrects the time of a process whose clock is faked.
      const isKnown = mayDescribe;
      mayDescribe = true;
      if (!isKnown || uid === undefined) return undefined;
      const runningAt = Math.max(realTime.wallMs(), history.latestChangeOf(uid));
      return formatPodProcess({ uid, container, runningAt });
    },
    async hasExited(description, abort) {
      const other = parsePodProcess(description);
      if (other === undefined) return false;
      if (history.hasExited(other)) return true;
      const [name, now, uids] = [history.nameOf(other.uid), realTime.now(), currentUids];
      for (const [pod, at] of polledAt) if (now - at >= POLL_MS) polledAt.delete(pod);
      const isCurrent = pods?.isWatching === true && uids.has(other.uid);
      if (name === undefined) {
        // Search the finished pods, because the API server cannot select a pod by its UID.
        for (let i = 0; i < MAX_PAGES_A_LOOKUP && history.nameOf(other.uid) === undefined; i++)
          await pods?.readFinished(abort);
      } else if (!isCurrent && !polledAt.has(name)) {
        polledAt.set(name, now);
        await pods?.refresh(name, abort);
        uids.add(other.uid);
      }
      return history.hasExited(other);
    },
    withdraw: () => pods?.stopWatching(),
  };
}

function hasEnded({ status }: Pod): boolean {
  return status?.phase === "Succeeded" || status?.phase === "Failed";
}

/** Whether the pod's grace period is over. `deletionTimestamp` is the end of the grace period. */
function isOverdue({ metadata }: Pod): boolean {
  return Date.parse(metadata?.deletionTimestamp ?? "") < realTime.wallMs();
}

/**
 * Recognizes this process's own pod, for when the token names no pod. The name alone is not enough,
 * because it may belong to the replacement of a force-deleted pod.
 */
function isOwn({ metadata, status }: Pod, address: string): boolean {
  const ips = [status?.podIP, ...(status?.podIPs ?? []).map(({ ip }) => ip)];
  return metadata?.name === podName() && ips.includes(splitHostPort(address)?.host ?? "");
}

/** Does not use `HOSTNAME`, because the usual Dockerfile of Next.js sets it to 0.0.0.0. */
function podName(): string {
  return VARIABLES["POD_NAME"] || os.hostname();
}

function selectorOf({ metadata }: Pod): string {
  const labels = Object.entries(metadata?.labels ?? {});
  const isNamed = labels.some(([key]) => NAME_LABELS.includes(key));
  const chosen = labels.filter(([key]) => {
    return isNamed ? [...NAME_LABELS, ...PART_LABELS].includes(key) : !UNSTABLE_LABELS.test(key);
  });
  const terms = chosen.map(([key, value]) => `${key}=${value}`);
  // This pod has no component label, so exclude the pods that have one. Their selector would not
  // match this pod either.
  if (!chosen.some(([key]) => key === COMPONENT_LABEL)) terms.push(`!${COMPONENT_LABEL}`);
  if (chosen.length > 0) return terms.join(",");
  throw new ServiceFailure({
    expected: "a label that names this pod's application",
    received: "none",
    remedy: 'give the pod the label app, or use the discovery "kubernetes:SELECTOR"',
  });
}
