/**
 * `hearsay/internal`: what hearsay's own packages and tools need from the library. This subpath is
 * not supported, and any release may change it.
 * @module
 */
export {
  checkStory,
  hearPassage,
  parseCommand,
  planOf,
  planSeed,
  Roster,
  runCampaignSeed,
  runScenarioWith,
  ScenarioError,
  ScenarioRunner,
  sentence,
} from "../../../simulator/src/index.ts";
export type {
  CampaignOptions,
  LineRunner,
  NodeEnvelopes,
  Passage,
  ScenarioLine,
  SeedReport,
  StoryReport,
  StoryWire,
  VirtualPlatform,
} from "../../../simulator/src/index.ts";
export { resolvePushSumConfig } from "../../../simulator/src/research/aggregation/index.ts";
export { STRATEGIES } from "../../../simulator/src/research/anti-entropy/index.ts";
export {
  resolveTreeConfig,
  TREE_DEFAULTS,
} from "../../../simulator/src/research/broadcast/index.ts";
export {
  asymmetry,
  clustering,
  deadLinks,
  grid,
  inDegrees,
  parseEdgeList,
  paths,
  randomRegular,
  sitesByHops,
  spread,
  strongComponents,
  undirected,
} from "../../../simulator/src/research/overlay/index.ts";
export { SnapshotFiles } from "../cluster/maps/platform/snapshot-files.ts";
export { AgreementProtocol } from "../coordination/agreement/protocol/index.ts";
export {
  compress,
  CompressingEnvelope,
  crc32,
  decodeBase64,
  DEFAULT_LAYER_LIMITS,
  describePacket,
  describeStream,
  encodeBase64,
  Keyring,
  labelBytes,
  LabelledEnvelope,
  MAX_KEYS,
  MAX_LABEL_BYTES,
  named,
  NO_BYTES,
  NONCE_BYTES,
  parseKey,
  PlainEnvelope,
  readLayers,
  SealedEnvelope,
  skipValue,
  StreamEnvelope,
  StreamInflater,
  StreamReader,
  struct,
  textMap,
  TYPE_BYTE,
  WrappedStream,
  writeCompoundHeader,
} from "../core/codec/index.ts";
export type { DescribeOptions, Description, StreamRole, StructTable } from "../core/codec/index.ts";
export { EXCHANGE_OPENER, LINK_OPENER, Packet } from "../core/composition/index.ts";
export type { SavedNode, SavedPeers } from "../core/composition/index.ts";
export {
  abortable,
  addressBytes,
  addressHost,
  addressPort,
  channelBit,
  checkInteger,
  checkNames,
  CONVERGENCE_MS,
  DAY_MS,
  describeThrown,
  encode,
  HOUR_MS,
  isBytes,
  MINUTE_MS,
  nearestName,
  option,
  optionError,
  optionTable,
  parseChannels,
  parseCidr,
  parseIp,
  RecordedEffects,
  REPORT_INTERVAL_MS,
  RESPONSE_MS,
  shuffle,
  splitHostPort,
  viewOfBytes,
  Waiters,
  waitFor,
  within,
} from "../core/kernel/index.ts";
export type { OptionRow, OptionTable, WaitDeadline } from "../core/kernel/index.ts";
export {
  headOf,
  lineOf,
  OLDEST_READABLE_VERSION,
  readPlain,
  RECORDING_VERSION,
  writePlain,
} from "../core/recording/index.ts";
export { quantileOf, resolveAveragingConfig } from "../gossip/aggregation/protocol/index.ts";
export { ANTI_ENTROPY_CHANNEL, turnOf } from "../gossip/anti-entropy/index.ts";
export {
  HybridClock,
  readSnapshot,
  resolveCrdtLimits,
  siblingField,
  snapshotPieces,
  stampMs,
} from "../gossip/crdt/index.ts";
export {
  exponentialSilence,
  HEARTBEAT_CHANNEL,
  normalSilence,
  PHI_DEFAULTS,
  resolveDetectionConfig,
} from "../gossip/detection/index.ts";
export { MAIL_DEFAULTS, resolveMailConfig } from "../gossip/direct-mail/index.ts";
export { Exits } from "../gossip/exits/protocol/index.ts";
export {
  HYPARVIEW,
  HYPARVIEW_DEFAULTS,
  resolveHyParViewConfig,
} from "../gossip/hyparview/index.ts";
export { checkStoreName, kindOf, mapMaker, mapValue } from "../gossip/maps/protocol/index.ts";
export { PEER_SAMPLING, resolvePeerSamplingConfig } from "../gossip/peer-sampling/index.ts";
export { PLUMTREE_DEFAULTS, resolvePlumtreeConfig } from "../gossip/plumtree/index.ts";
export { RANDOM_LINKS, RANDOM_LINKS_DEFAULTS } from "../gossip/random-links/index.ts";
export { resolveRumorConfig, RUMOR_DEFAULTS } from "../gossip/rumor-mongering/index.ts";
export {
  GossipTargets,
  resolveStateConfig,
  STATE_CHANNEL,
} from "../gossip/scuttlebutt/protocol/index.ts";
export type { StateMessage } from "../gossip/scuttlebutt/protocol/index.ts";
export {
  ACK,
  ALIVE,
  areSerfs,
  CAPABILITY_TAG,
  clusterIn,
  decodeTags,
  MAX_CLUSTER_BYTES,
  MEMBERSHIP_MESSAGES,
  PING,
  reasonText,
  resolveMembershipConfig,
  suspicionTimeout,
} from "../gossip/swim/index.ts";
export type { MembershipMessage } from "../gossip/swim/index.ts";
export { resolveNodeOptions } from "../node/options/resolve-options.ts";
export { METADATA_TAG } from "../node/options/metadata.ts";
export { asPromise } from "../runtime/calls/listener.ts";
export { TimeSlice } from "../runtime/calls/time-slice.ts";
export { jsonText } from "../runtime/encoding/topic-encoding.ts";
export { Emitter } from "../runtime/events/emitter.ts";
export { INERT_STREAM } from "../runtime/host/transport.ts";
export { adapterTime as realTime } from "../runtime/platform/adapter-time.ts";
export { nodeAead, CountingNonces } from "../runtime/platform/aead.ts";
export { NodeClock } from "../runtime/platform/clock.ts";
export { inLoadContext } from "../runtime/platform/load-context.ts";
export { secretSetting } from "../runtime/platform/secret-variables.ts";
export { udpTcp } from "../runtime/platform/udp-tcp.ts";
