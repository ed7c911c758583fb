/**
 * Push-sum, which the lab compares with the averaging protocol that real nodes use.
 * @module
 */
export { PushSum } from "./push-sum.ts";
export type { PushSumContribution, PushSumEstimate, PushSumOptions, Summed } from "./push-sum.ts";
export { PUSH_SUM_DEFAULTS, resolvePushSumConfig } from "./push-sum-config.ts";
export type { PushSumConfig } from "./push-sum-config.ts";
export { PUSH_SUM_CHANNEL, PUSH_SUM_MESSAGES } from "./push-sum-wire.ts";
export type { Half } from "./push-sum-wire.ts";
