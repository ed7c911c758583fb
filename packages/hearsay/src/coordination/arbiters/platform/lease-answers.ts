/**
 * Interprets the API server's responses about Leases.
 * @module
 */
import { truncateText } from "../../../core/kernel/index.ts";
import type { ArbiterRecord } from "../../../core/kernel/index.ts";
import { ServiceFailure } from "../../../runtime/platform/services/service-failure.ts";
import type { ApiAnswer } from "../../../runtime/platform/services/kubernetes-api.ts";

export const VALUE_ANNOTATION = "hearsay/value";

/** The fields that the arbiter reads from a Lease, or from the Status object of a failure. */
interface ApiObject {
  readonly reason?: unknown;
  readonly message?: unknown;
  readonly metadata?: {
    readonly uid?: unknown;
    readonly resourceVersion?: unknown;
    readonly annotations?: Readonly<Record<string, unknown>>;
  };
}

/**
 * Returns the reason for a failure, such as `NotFound`. The HTTP status alone is not enough,
 * because it could come from a proxy.
 */
export function failureReasonOf(answer: ApiAnswer): unknown {
  return parse(answer).reason;
}

/**
 * Returns the record that a Lease contains. The record's version is `uid/resourceVersion`.
 * @throws ServiceFailure if the response is not a Lease of this arbiter; `withArbiterErrors`
 * converts it to `ERR_ARBITER`
 */
export function recordOf(answer: ApiAnswer, namespace: string, lease: string): ArbiterRecord {
  const { metadata, message } = parse(answer);
  const { uid, resourceVersion, annotations } = metadata ?? {};
  const value = annotations?.[VALUE_ANNOTATION];
  const expected = `the Lease ${namespace}/${lease}`;
  const isSuccess = answer.status === 200 || answer.status === 201;
  if (!isSuccess || typeof uid !== "string" || typeof resourceVersion !== "string") {
    const detail = truncateText(typeof message === "string" ? message : answer.text, 500);
    const received = `status ${answer.status} (${detail})`;
    throw new ServiceFailure({
      expected,
      received,
      remedy: remedyOf(answer.status, detail, namespace),
    });
  }
  if (typeof value !== "string") {
    const received = `one without the annotation ${VALUE_ANNOTATION}`;
    const remedy = "delete this Lease; the arbiter creates its own";
    throw new ServiceFailure({ expected, received, remedy });
  }
  return { version: `${uid}/${resourceVersion}`, value };
}

/**
 * Returns the fields that make an update conditional, or `undefined` if the string is not a version
 * of a Lease.
 */
export function preconditionsOf(version: string): object | undefined {
  const [uid, resourceVersion] = version.split("/");
  return uid && resourceVersion ? { uid, resourceVersion } : undefined;
}

function parse({ text }: ApiAnswer): ApiObject {
  try {
    return (JSON.parse(text) as ApiObject | null) ?? {};
  } catch {
    return {};
  }
}

function remedyOf(status: number, detail: string, namespace: string): string {
  switch (status) {
    case 401:
      return "check that the service account exists, and that its token has not expired";
    case 403:
      // An exceeded quota has the same status and reason as a missing permission. Only the message
      // differs.
      if (detail.includes("exceeded quota")) {
        return (
          `raise count/leases.coordination.k8s.io in the ResourceQuota of the namespace ${namespace}; ` +
          "the arbiter needs one Lease for each ring or job"
        );
      }
      return (
        `bind a Role in the namespace ${namespace} to the service account, with the verbs ` +
        "get, create and update on leases in the API group coordination.k8s.io"
      );
    case 404:
      return `check the option server, and that the namespace ${namespace} exists`;
    case 429:
      return "the API server is overloaded; give the service account a higher priority with a FlowSchema";
    default:
      return "check the health of the API server and its etcd";
  }
}
