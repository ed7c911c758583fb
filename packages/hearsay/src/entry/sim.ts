/**
 * `hearsay/sim`: simulates a cluster in virtual time, deterministically for a given seed.
 * @module
 */

/** @tier stable */
export {
  planTrial,
  runCampaign,
  runScenario,
  runTrial,
  scenario,
  Scenario,
  ScenarioError,
  TRIAL_FAULTS,
  TrialError,
  VirtualArbiter,
  VirtualCluster,
  VirtualDatabase,
  VirtualDeployment,
} from "../../../simulator/src/index.ts";
export type {
  ClusterSettings,
  CommonOptions,
  DatabaseBackup,
  DatabaseCall,
  DeploymentOptions,
  Distribution,
  Latency,
  MakeNode,
  Names,
  NetworkOptions,
  NodeOrName,
  Program,
  ProgramCampaignOptions,
  ProgramCampaignReport,
  RollOptions,
  ScenarioOptions,
  ScenarioStory,
  Share,
  Time,
  Trial,
  TrialPhase,
  TrialPlanOptions,
  TrialReport,
  VirtualClusterOptions,
  VirtualDisk,
  VirtualInstance,
  VirtualPlatform,
  WaitOptions,
  WireMode,
  WorldLinks,
} from "../../../simulator/src/index.ts";

/** @tier building-block */
export {
  agreementBoundMs,
  allCheckers,
  around,
  between,
  checkStory,
  Cluster,
  Codec,
  Convergence,
  Counts,
  Crowd,
  diagnoseCluster,
  EVERYWHERE,
  FAULTS,
  Incarnations,
  KeptValues,
  Keys,
  Limits,
  ManualNetwork,
  Metadata,
  Network,
  planOf,
  planSeed,
  Promises,
  Replay,
  runCampaignSeed,
  ScenarioRunner,
  Selves,
  sentence,
  shrinkScenario,
  simulateBroadcast,
  Stories,
  Totals,
  Traffic,
  Watch,
  way,
  World,
} from "../../../simulator/src/index.ts";
export type {
  BroadcastReport,
  BroadcastSimulation,
  CampaignOptions,
  Checker,
  ClusterWorldOptions,
  CrowdContext,
  CrowdCounts,
  CrowdMachine,
  CrowdMachineContext,
  CrowdNetworkOptions,
  CrowdOptions,
  Fault,
  HostCounts,
  ManualEffect,
  ManualNetworkOptions,
  Memory,
  NetworkCounts,
  NodeContext,
  NodeCounts,
  NodeSpec,
  Place,
  Plan,
  PlanOptions,
  Protocol,
  SeedPlan,
  SeedReport,
  ShrinkOptions,
  StillFails,
  StoryOptions,
  StoryReport,
  TopologyContext,
  TotalsSubject,
  TraceOptions,
  Violation,
  WorldEvent,
  WorldNodeStats,
  WorldOptions,
  WorldSend,
} from "../../../simulator/src/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  commandText,
  /** @deprecated Internal. */
  distributionOf,
  /** @deprecated Internal. */
  hearPassage,
  /** @deprecated Internal. */
  MAX_CROWD,
  /** @deprecated Internal. */
  parseCommand,
  /** @deprecated Internal. */
  Roster,
  /** @deprecated Internal. */
  runScenarioWith,
  /** @deprecated Internal. */
  Secrets,
} from "../../../simulator/src/index.ts";
export type {
  /** @deprecated Internal. */
  ClusterCommand,
  /** @deprecated Internal. */
  HeldSecrets,
  /** @deprecated Internal. */
  LineRunner,
  /** @deprecated Internal. */
  LinkCommand,
  /** @deprecated Internal. */
  LookCommand,
  /** @deprecated Internal. */
  NodeCommand,
  /** @deprecated Internal. */
  NodeEnvelopes,
  /** @deprecated Internal. */
  OnOpened,
  /** @deprecated Internal. */
  Passage,
  /** @deprecated Internal. */
  PassageListener,
  /** @deprecated Internal. */
  ScenarioCommand,
  /** @deprecated Internal. */
  ScenarioLine,
  /** @deprecated Internal. */
  SecretCounts,
  /** @deprecated Internal. */
  ShapeCommand,
  /** @deprecated Internal. */
  StoryWire,
  /** @deprecated Internal. */
  TimeCommand,
} from "../../../simulator/src/index.ts";

// This alias is deprecated because another module uses the same name for another type.
export type {
  /** @deprecated Use `HeldSecrets`. */
  HeldSecrets as Holding,
} from "../../../simulator/src/index.ts";
