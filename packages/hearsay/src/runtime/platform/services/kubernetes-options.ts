/**
 * The options of `kubernetesArbiter`, and their defaults, which a pod gets from Kubernetes.
 * @module
 */
import { HOUR_MS, option, optionError, optionTable } from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";
import { ServiceFailure } from "./service-failure.ts";
import { CLUSTER_OPTION } from "./service-options.ts";
import { readAccountFile } from "./service-account.ts";
import { VARIABLES } from "../probes.ts";

/** Options of `kubernetesArbiter`. Inside a pod, every option has a default. */
export interface KubernetesArbiterOptions {
  /**
   * A name of up to 128 characters that separates hearsay clusters in one namespace. Use the same
   * name on every node.
   * @default ""
   */
  readonly cluster?: string | undefined;
  /**
   * The namespace of the Leases. Use the same namespace on every node.
   * @default the namespace of the service account
   */
  readonly namespace?: string | undefined;
  /**
   * The API server, as `https://host:port`.
   * @default from `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT`
   */
  readonly server?: string | undefined;
  /**
   * The directory with the files `token`, `ca.crt` and `namespace`.
   * @default "/var/run/secrets/kubernetes.io/serviceaccount"
   */
  readonly serviceAccountDirectory?: string | undefined;
  /** The timeout of each call to the API server, in milliseconds. @default 10000 */
  readonly timeoutMs?: number | undefined;
}

export interface KubernetesTarget {
  readonly cluster: string;
  readonly namespace: string;
  /** The origin of the API server, as `https://host:port`. */
  readonly server: string;
  readonly serviceAccountDirectory: string;
  readonly timeoutMs: number;
}

type FromPod = "server" | "namespace";
type Settings = Omit<KubernetesTarget, FromPod> & Record<FromPod, string | undefined>;

export const KUBERNETES_ARBITER_OPTIONS: OptionTable<Settings> = optionTable<Settings>(
  {
    cluster: CLUSTER_OPTION,
    // These two are checked below, because their defaults come from the pod.
    namespace: option.unchecked("the name of a namespace", undefined),
    server: option.unchecked("https://host:port", undefined),
    serviceAccountDirectory: option.rule(
      "a path",
      (value) => typeof value === "string" && value !== "",
      "/var/run/secrets/kubernetes.io/serviceaccount",
    ),
    // This timeout is a last resort, because callers abort slow calls themselves.
    timeoutMs: option.integer(1, HOUR_MS, 10_000),
  },
  { needsObject: true },
);

/** @throws HearsayError `ERR_OPTION`, or ServiceFailure if a default is needed outside of a pod */
export function resolveKubernetesOptions(given: KubernetesArbiterOptions): KubernetesTarget {
  const options = KUBERNETES_ARBITER_OPTIONS.resolve(given ?? null);
  const { serviceAccountDirectory } = options;
  const server = originOf(options.server ?? serverOfPod());
  const namespace = options.namespace ?? readAccountFile(serviceAccountDirectory, "namespace");
  if (typeof namespace !== "string" || !/^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/u.test(namespace)) {
    throw optionError(
      "namespace",
      "up to 63 lowercase letters, digits and inner hyphens",
      namespace,
    );
  }
  return { ...options, namespace, server };
}

function serverOfPod(): string {
  const host = VARIABLES["KUBERNETES_SERVICE_HOST"] ?? "";
  const port = VARIABLES["KUBERNETES_SERVICE_PORT"] ?? "443";
  if (host !== "") return `https://${host.includes(":") ? `[${host}]` : host}:${port}`;
  throw new ServiceFailure({
    expected: "the variable KUBERNETES_SERVICE_HOST",
    received: "none",
    remedy: "run the program in a pod, or give the options server and serviceAccountDirectory",
  });
}

function originOf(server: unknown): string {
  const url = typeof server === "string" && URL.canParse(server) ? new URL(server) : undefined;
  if (url?.protocol === "https:" && url.href === `${url.origin}/`) return url.origin;
  const shown = typeof server === "string" ? server.replace(/[^/]*@/u, "…@") : server;
  throw optionError("server", "https://host:port, without a path or a password", shown);
}
