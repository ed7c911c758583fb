/**
 * Campaigns run many seeds with random faults under all checkers, and shrink a failure to a small
 * scenario.
 * @module
 */
export { planSeed, runCampaignSeed } from "./campaign.ts";
export type { CampaignOptions, SeedReport } from "./campaign.ts";
export { planOf } from "./plan.ts";
export { shrinkScenario } from "./shrink.ts";
export { checkStory } from "./story.ts";
export type { StoryReport } from "./story.ts";
export { runCampaign, TrialError } from "./program-campaign.ts";
export type { ProgramCampaignOptions, ProgramCampaignReport } from "./program-campaign.ts";
export { runTrial } from "./trial.ts";
export type { Trial, TrialPhase, TrialReport } from "./trial.ts";
export { TRIAL_FAULTS } from "./trial-faults.ts";
export { planTrial } from "./trial-plan.ts";
export type { TrialPlanOptions } from "./trial-plan.ts";
