/**
 * Deployments of a program on a virtual cluster: what supervisors do to its processes.
 * @module
 */
export type { DeploymentOptions, RollOptions } from "./deployment-options.ts";
export type { VirtualInstance } from "./instance.ts";
export { VirtualDeployment } from "./virtual-deployment.ts";
