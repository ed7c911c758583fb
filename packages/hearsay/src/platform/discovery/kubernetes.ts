/**
 * A provider that lists pods at the API server of Kubernetes, also those that are not ready.
 * @module
 */
import { cutText, option, optionTable } from "../../core/kernel/index.ts";
import type { AbortOptions, Discovery, OptionTable } from "../../core/kernel/index.ts";
import { os } from "../builtins.ts";
import { KubernetesApi } from "../services/kubernetes-api.ts";
import {
  KUBERNETES_ARBITER_OPTIONS,
  resolveKubernetesOptions,
} from "../services/kubernetes-options.ts";
import type { KubernetesArbiterOptions } from "../services/kubernetes-options.ts";
import { ServiceFailure } from "../services/service-failure.ts";
import { withPort } from "./dns.ts";

/** Options of `kubernetesDiscovery`. In a pod, all have a default. */
export interface KubernetesDiscoveryOptions extends Pick<
  KubernetesArbiterOptions,
  "server" | "serviceAccountDirectory"
> {
  /** A label selector, such as `app=shop`. @default the labels of this pod that name its application */
  readonly selector?: string | undefined;
  /** The namespace of the pods. @default that of the service account */
  readonly namespace?: string | undefined;
  /** The port of the nodes. @default that of this node's `bind`, or 7946 */
  readonly port?: number | undefined;
}

/** The fields that are read of a Pod, a PodList and a Status. */
interface ApiObject {
  readonly metadata?: { readonly labels?: Record<string, string>; readonly continue?: string };
  readonly status?: { readonly phase?: string; readonly podIP?: string };
  readonly items?: readonly ApiObject[];
  readonly message?: string;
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
 * Pods in one answer. Each has up to some ten kilobytes. A page stays well below
 * `MAX_API_ANSWER_BYTES`.
 */
const PAGE_PODS = 50;
/**
 * The first is recommended by Kubernetes, the second is older. `PART_LABELS` distinguish the parts
 * of an application.
 */
const NAME_LABELS = ["app.kubernetes.io/name", "app"];
const PART_LABELS = ["app.kubernetes.io/instance", "app.kubernetes.io/component"];
/** Labels that differ between the pods of one workload, or between its revisions. */
const UNSTABLE_LABELS =
  /hash$|generation$|pod-name$|pod-index$|version$|^topology\.|controller-uid$/u;

/**
 * Finds the pods of an application. The pod's service account needs the verbs `get` and `list` on `pods`.
 * @throws HearsayError `ERR_OPTION`
 */
export function kubernetesDiscovery(options: KubernetesDiscoveryOptions = {}): Discovery {
  const { selector: given, port, ...target } = KUBERNETES_DISCOVERY_OPTIONS.resolve(options);
  let pods: Pods | undefined;
  let selector = given;
  return {
    name: `the Kubernetes API (${given ?? "pods with this pod's labels"})`,
    async find({ signal }) {
      pods ??= new Pods(target);
      selector ??= selectorOf(await pods.get(`/${encodeURIComponent(podName())}`, { signal }));
      const ips = await pods.ips(selector, { signal });
      return withPort(ips, port);
    },
  };
}

class Pods {
  readonly #api: KubernetesApi;
  readonly #namespace: string;

  constructor(options: KubernetesArbiterOptions) {
    const target = resolveKubernetesOptions(options);
    this.#api = new KubernetesApi(target);
    this.#namespace = target.namespace;
  }

  /** A pod that has ended keeps its address in the list, and another pod may have it by now. */
  async ips(labelSelector: string, abort: AbortOptions): Promise<string[]> {
    const ips: string[] = [];
    const query = new URLSearchParams({ labelSelector, limit: `${PAGE_PODS}` });
    for (;;) {
      const { items, metadata } = await this.get(`?${query}`, abort);
      if (!Array.isArray(items)) throw this.#failure(200, "no list");
      for (const { status: { phase, podIP } = {} } of items as readonly ApiObject[]) {
        if (podIP && phase !== "Succeeded" && phase !== "Failed") ips.push(podIP);
      }
      if (!metadata?.continue) return ips;
      query.set("continue", metadata.continue);
    }
  }

  async get(rest: string, abort: AbortOptions): Promise<ApiObject> {
    const path = `/api/v1/namespaces/${this.#namespace}/pods${rest}`;
    const { status, text } = await this.#api.send({ method: "GET", path }, abort);
    const answer = parse(text);
    if (status === 200 && answer !== undefined) return answer;
    throw this.#failure(status, String(answer?.message ?? text));
  }

  #failure(status: number, detail: string): ServiceFailure {
    const cures: Record<number, string> = {
      400: "check the selector",
      401: "check that the service account exists, and that its token has not expired",
      403: `bind a Role in the namespace ${this.#namespace} to the service account, with the verbs get and list on pods; or set HEARSAY_DISCOVERY=dns:NAME for a headless service`,
      404: "set POD_NAME to the name of this pod, or HEARSAY_DISCOVERY=kubernetes:SELECTOR",
    };
    return new ServiceFailure({
      expected: `pods of the namespace ${this.#namespace}`,
      received: `status ${status} (${cutText(detail, 300)})`,
      cure: cures[status] ?? "check the health of the API server",
    });
  }
}

/** Not `HOSTNAME`: the usual Dockerfile of Next.js sets that to 0.0.0.0. */
function podName(): string {
  return process.env["POD_NAME"] || os().hostname();
}

function selectorOf({ metadata }: ApiObject): string {
  const labels = Object.entries(metadata?.labels ?? {});
  const isNamed = labels.some(([key]) => NAME_LABELS.includes(key));
  const chosen = labels.filter(([key]) => {
    return isNamed ? [...NAME_LABELS, ...PART_LABELS].includes(key) : !UNSTABLE_LABELS.test(key);
  });
  if (chosen.length > 0) return chosen.map(([key, value]) => `${key}=${value}`).join(",");
  throw new ServiceFailure({
    expected: "a label that names this pod's application",
    received: "none",
    cure: "give the pod the label app, or set HEARSAY_DISCOVERY=kubernetes:SELECTOR",
  });
}

function parse(text: string): ApiObject | undefined {
  try {
    return (JSON.parse(text) as ApiObject | null) ?? undefined;
  } catch {
    return undefined;
  }
}
