/**
 * Deployments of a program on a virtual cluster. They simulate how a supervisor starts, stops and
 * replaces processes.
 * @module
 */
export type { DeploymentOptions, RollOptions } from "./deployment-options.ts";
export type { VirtualInstance } from "./instance.ts";
export { VirtualDeployment } from "./virtual-deployment.ts";
