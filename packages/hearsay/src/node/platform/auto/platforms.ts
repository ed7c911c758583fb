/**
 * Recognises the platform of this process by its environment variables.
 * @see docs/deploy.md#other-platforms, which gives the source for each platform
 * @module
 */
import type { Variables } from "../../../runtime/platform/probes.ts";

export interface Platform {
  /** Why this platform was chosen, such as `this is Fly.io (FLY_APP_NAME)`. */
  readonly reason: string;
  /** The discovery provider, in the syntax of `HEARSAY_DISCOVERY`. */
  readonly discovery: string;
  /** The first part of the node's name. @default the name of the machine */
  readonly instance?: string | undefined;
  /** The address of this instance in the private network. */
  readonly ip?: string | undefined;
  readonly prefersIpv6?: boolean;
  readonly region?: string | undefined;
  /**
   * Replaces the default of `closeTimeoutMs` on a platform whose default grace period is shorter,
   * and where no variable shows the actual grace period.
   */
  readonly closeTimeoutMs?: number;
  /** Why a node cannot start here without a discovery setting, and what to do. */
  readonly refusal?: string;
}

const ISOLATED =
  'its instances cannot reach each other, so each instance would run every job. Use a platform with a private network. If you run only one instance, set HEARSAY_DISCOVERY=local, or pass `discovery: "local"`';
const UNLISTED =
  'nothing lists the other containers, so each container would run every job. Set HEARSAY_DISCOVERY, such as to dns:NAME, or pass the option `discovery` or `database`. If you run only one container, set HEARSAY_DISCOVERY=local, or pass `discovery: "local"`';

type Traits = Omit<Platform, "reason" | "discovery"> & { readonly discovery?: string };

/**
 * Each platform, with the variable that identifies it. The first match wins. The order matters
 * because Knative on Kubernetes also sets the variable of Cloud Run, and Heroku's private spaces
 * also set `DYNO`.
 */
const PLATFORMS: readonly (readonly [
  variable: string,
  name: string,
  traits: (value: string, env: Variables) => Traits,
])[] = [
  [
    "FLY_APP_NAME",
    "Fly.io",
    (app, env) => ({
      discovery: `dns:${app}.internal`,
      instance: env["FLY_MACHINE_ID"],
      ip: env["FLY_PRIVATE_IP"],
      prefersIpv6: true,
      region: env["FLY_REGION"],
      // `kill_timeout` is 5 s by default.
      closeTimeoutMs: 4500,
    }),
  ],
  [
    "RENDER_DISCOVERY_SERVICE",
    "Render",
    (name, env) => ({ discovery: `dns:${name}`, instance: env["RENDER_INSTANCE_ID"] }),
  ],
  [
    "RENDER_SERVICE_ID",
    "a service of Render without a private name",
    () => ({ refusal: ISOLATED }),
  ],
  [
    "RAILWAY_PRIVATE_DOMAIN",
    "Railway",
    (name, env) => ({
      discovery: `dns:${name}`,
      instance: env["RAILWAY_REPLICA_ID"],
      prefersIpv6: true,
    }),
  ],
  [
    "HEROKU_DNS_FORMATION_NAME",
    "a private space of Heroku",
    (name, env) => ({ discovery: `dns:${name}`, ip: env["HEROKU_PRIVATE_IP"] }),
  ],
  [
    "KUBERNETES_SERVICE_HOST",
    "Kubernetes",
    (host, env) => ({
      discovery: "kubernetes",
      ip: env["POD_IP"],
      prefersIpv6: host.includes(":"),
    }),
  ],
  ["ECS_CONTAINER_METADATA_URI_V4", "Amazon ECS", () => ({ refusal: UNLISTED })],
  ["NOMAD_ALLOC_ID", "Nomad", () => ({ refusal: UNLISTED })],
  ["AWS_LAMBDA_FUNCTION_NAME", "AWS Lambda", () => ({ refusal: ISOLATED })],
  ["VERCEL", "Vercel", () => ({ refusal: ISOLATED })],
  ["K_SERVICE", "Cloud Run", () => ({ refusal: ISOLATED })],
  ["CLOUD_RUN_JOB", "a job of Cloud Run", () => ({ refusal: ISOLATED })],
  ["CLOUD_RUN_WORKER_POOL", "a worker pool of Cloud Run", () => ({ refusal: UNLISTED })],
  ["DYNO", "Heroku's common runtime", () => ({ refusal: ISOLATED })],
];

/** @param isContainer whether the process runs in a container */
export function platformOf(env: Variables, isContainer: () => boolean): Platform {
  for (const [variable, name, traits] of PLATFORMS) {
    const value = env[variable];
    if (!value) continue;
    return { reason: `this is ${name} (${variable})`, discovery: "local", ...traits(value, env) };
  }
  // A development container has no other instances.
  if (env["NODE_ENV"] === "production" && isContainer()) {
    return { reason: "this is a container", discovery: "local", refusal: UNLISTED };
  }
  return { reason: "no variable names a platform", discovery: "local" };
}
