/**
 * An arbiter that uses the Kubernetes API server. It keeps one Lease for each name, and stores the
 * value in an annotation.
 * @module
 */
import crypto from "node:crypto";
import type { Arbiter } from "../../../core/kernel/index.ts";
import { escapeText } from "../../../runtime/platform/services/escaping.ts";
import { KubernetesApi } from "../../../runtime/platform/services/kubernetes-api.ts";
import type { ApiRequest } from "../../../runtime/platform/services/kubernetes-api.ts";
import { resolveKubernetesOptions } from "../../../runtime/platform/services/kubernetes-options.ts";
import type { KubernetesArbiterOptions } from "../../../runtime/platform/services/kubernetes-options.ts";
import { withArbiterErrors } from "./arbiter-error.ts";
import { preconditionsOf, failureReasonOf, recordOf, VALUE_ANNOTATION } from "./lease-answers.ts";
import { leaseName } from "./lease-name.ts";

const API_VERSION = "coordination.k8s.io/v1";

/**
 * Creates an arbiter that stores its records in Kubernetes Leases. It uses the pod's service
 * account, which needs the verbs `get`, `create` and `update` on `leases`. Failed calls reject with
 * `ERR_ARBITER`.
 *
 * @example
 * ```ts
 * node.single("billing", bill, { policy: { arbiter: kubernetesArbiter() } });
 * ```
 * @throws HearsayError `ERR_OPTION`; `ERR_ARBITER` outside of a pod, unless the options name a
 * server and a service account
 */
export function kubernetesArbiter(options: KubernetesArbiterOptions = {}): Arbiter {
  return withArbiterErrors("Kubernetes", () => arbiterIn(options));
}

function arbiterIn(options: KubernetesArbiterOptions): Arbiter {
  const target = resolveKubernetesOptions(options);
  const { cluster, namespace } = target;
  const api = new KubernetesApi(target);
  const leases = `/apis/${API_VERSION}/namespaces/${namespace}/leases`;
  return {
    async read(name, abort = {}) {
      const lease = leaseName(cluster, name);
      // A `get` without a resourceVersion returns the most recent state.
      const answer = await api.send({ method: "GET", path: `${leases}/${lease}` }, abort);
      return failureReasonOf(answer) === "NotFound"
        ? undefined
        : recordOf(answer, namespace, lease);
    },

    async swap(name, version, value, abort = {}) {
      const lease = leaseName(cluster, name);
      // An update creates a missing Lease, regardless of its resourceVersion. Including the uid in
      // the preconditions prevents that.
      const preconditions = version === undefined ? {} : preconditionsOf(version);
      if (preconditions === undefined) return undefined;
      const metadata = { name: lease, ...preconditions, ...describe(cluster, name, value) };
      const body = { apiVersion: API_VERSION, kind: "Lease", metadata };
      const request: ApiRequest =
        version === undefined
          ? { method: "POST", path: leases, body }
          : { method: "PUT", path: `${leases}/${lease}`, body };
      const answer = await api.send(request, abort);
      const isLost =
        failureReasonOf(answer) === (version === undefined ? "AlreadyExists" : "Conflict");
      return isLost ? undefined : recordOf(answer, namespace, lease).version;
    },
  };
}

function describe(cluster: string, name: string, value: string): object {
  return {
    labels: { "app.kubernetes.io/managed-by": "hearsay" },
    annotations: {
      "hearsay/cluster": escapeText(cluster),
      "hearsay/name": escapeText(name),
      // Make every update a change. Otherwise the Lease could keep its resourceVersion, and two
      // swaps of the same version would both succeed.
      "hearsay/write": crypto.randomUUID(),
      [VALUE_ANNOTATION]: value,
    },
  };
}
