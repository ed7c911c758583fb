/**
 * The options of a `VirtualDeployment`.
 * @module
 */
import { option, optionTable } from "../../../hearsay/src/core/kernel/index.ts";
import type { OptionRow, OptionTable } from "../../../hearsay/src/core/kernel/index.ts";
import type { CommonOptions } from "../programs/index.ts";
import { msOf } from "../scenario/times.ts";

/** Options of `VirtualDeployment`. */
export interface DeploymentOptions {
  /**
   * How instances are stopped. `"close"` calls `node.close()` and waits for it. `"sigterm"` does
   * the same, but kills the process when `grace` expires. `"sigkill"` kills the process
   * immediately.
   * @default "close"
   */
  readonly end?: "close" | "sigterm" | "sigkill";
  /** The time from SIGTERM to SIGKILL. @default "1600ms", as in PM2 */
  readonly grace?: number | string;
  /**
   * How the new instances of one step start: `"together"` within 20 ms, or `"slowly"`, 0.5 to 2 s
   * apart.
   * @default "together"
   */
  readonly start?: "together" | "slowly";
  /**
   * What the discovery provider lists. `"prompt"` lists the running instances, `"late"` the
   * instances that were running 4 s ago, and `"stale"` also the instances that exited in the last
   * 30 s. With `"failing"`, lookups reject or hang during the first 10 s of each instance.
   * @default "prompt"; if `node` has a `database`, the database's registry, which reports no
   *   exits
   */
  readonly discovery?: "prompt" | "late" | "stale" | "failing";
  /**
   * Whether the discovery provider reports that an instance has exited. Kubernetes and the registry
   * of one machine report exits, but DNS does not. An exit is never reported across a partition, so
   * isolate an instance to simulate a lost host.
   * @default true
   */
  readonly reportsExits?: boolean;
  /** Options of each node. The deployment sets `name`, `bind` and `discovery`. @default none */
  readonly node?: Omit<CommonOptions, "bind" | "discovery">;
  /** The prefix of the instances' names: `app-1`, `app-2` and so on. @default "app" */
  readonly name?: string;
}

/** Options of `roll`. */
export interface RollOptions {
  /**
   * Whether new instances become ready before old instances are stopped. If false, the old
   * instances are stopped first.
   * @default true
   */
  readonly surge?: boolean;
  /** How many instances each step replaces. @default a quarter, rounded up */
  readonly batch?: number;
}

export type DeploymentSettings = Required<DeploymentOptions> & { readonly grace: number };

/**
 * The maximum number of instances in one operation of a deployment. A larger count is rejected. It
 * is far more than a simulation can run.
 */
export const MAX_INSTANCES = 10_000;

const grace: OptionRow<number> = option.parsed(
  "a time",
  (name, value) => msOf(value as string, name),
  1600,
);

export const DEPLOYMENT_OPTIONS: OptionTable<DeploymentSettings> = optionTable<DeploymentSettings>(
  {
    end: option.oneOf(["close", "sigterm", "sigkill"], "close"),
    grace,
    start: option.oneOf(["together", "slowly"], "together"),
    discovery: option.oneOf(["prompt", "late", "stale", "failing"], "prompt"),
    reportsExits: option.boolean(true),
    node: option.rule("an object", (value) => typeof value === "object" && value !== null, {}),
    name: option.rule("a string", (value) => typeof value === "string" && value !== "", "app"),
  },
  { needsObject: true },
);

export const ROLL_OPTIONS: OptionTable<{ surge: boolean; batch: number | undefined }> =
  optionTable<{
    surge: boolean;
    batch: number | undefined;
  }>(
    { surge: option.boolean(true), batch: option.integer(1, MAX_INSTANCES, undefined) },
    { needsObject: true },
  );
