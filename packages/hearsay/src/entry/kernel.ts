/**
 * `hearsay/kernel`: time, randomness, ids, addresses, errors and the interface that a protocol
 * implements.
 * @module
 */

/** @tier stable */
export { HearsayError } from "../core/kernel/index.ts";
export type {
  AbortOptions,
  AbortSignalLike,
  Address,
  Arbiter,
  ArbiterRecord,
  Discovery,
  DiscoveryQuery,
  ErrorCode,
} from "../core/kernel/index.ts";

/** @tier building-block */
export {
  addressHost,
  addressPort,
  assertNever,
  channel,
  checkInteger,
  checkNames,
  CONTROL_FLOW,
  Deadlines,
  DecodeError,
  earlier,
  encode,
  exchangeId,
  exp,
  formatAddress,
  incarnation,
  instant,
  later,
  LivingMembers,
  ln,
  MAIN_FLOW,
  NEVER,
  NO_CHANNELS,
  NO_PEER,
  optionError,
  parseAddress,
  PROGRAM_CHANNELS,
  RecordedEffects,
  retransmitLimit,
  SeenWindow,
  Sfc32,
  shuffle,
  streamId,
  withDefaults,
} from "../core/kernel/index.ts";
export type {
  Audience,
  Carrier,
  Channel,
  ChannelSet,
  Command,
  DecodeReason,
  ErrorDetails,
  ExchangeId,
  ExchangeInput,
  Incarnation,
  Instant,
  Message,
  MessageType,
  NodeEvent,
  NodeSignal,
  PeerId,
  Peers,
  PeerSampler,
  ProbeSeq,
  QueueLimits,
  Rng,
  Saved,
  SessionEffects,
  SessionEnd,
  SessionInput,
  SessionUse,
  Sighting,
  StreamFailure,
  StreamId,
  StreamPart,
  Tenant,
  TenantEffect,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../core/kernel/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  abortable,
  /** @deprecated Internal. */
  addressBytes,
  /** @deprecated Internal. */
  addressParts,
  /** @deprecated Internal. */
  CHANNEL_REGISTRY,
  /** @deprecated Internal. */
  channelBit,
  /** @deprecated Internal. */
  checkSignal,
  /** @deprecated Internal. */
  ChunkOfPart,
  /** @deprecated Internal. */
  cutText,
  /** @deprecated Internal. */
  formatChannels,
  /** @deprecated Internal. */
  includesChannels,
  /** @deprecated Internal. */
  invariant,
  /** @deprecated Internal. */
  isNamed,
  /** @deprecated Internal. */
  isWithin,
  /** @deprecated Internal. */
  joinChannels,
  /** @deprecated Internal. */
  MAX_NAME_BYTES,
  /** @deprecated Internal. */
  nearestName,
  /** @deprecated Internal. */
  ORIGIN_SILENT_MS,
  /** @deprecated Internal. */
  parseChannels,
  /** @deprecated Internal. */
  parseCidr,
  /** @deprecated Internal. */
  parseIp,
  /** @deprecated Internal. */
  protocolOf,
  /** @deprecated Internal. */
  registeredChannel,
  /** @deprecated Internal. */
  SEEN_WINDOW,
  /** @deprecated Internal. */
  SeenOrigins,
  /** @deprecated Internal. */
  shortIp,
  /** @deprecated Internal. */
  Slab,
  /** @deprecated Internal. */
  splitHostPort,
  /** @deprecated Internal. */
  STREAMS_ONLY,
  /** @deprecated Internal. */
  Throttle,
  /** @deprecated Internal. */
  unknownMemberWords,
  /** @deprecated Internal. */
  untilAborted,
} from "../core/kernel/index.ts";
export type {
  /** @deprecated Internal. */
  AddressParts,
  /** @deprecated Internal. */
  AddressRange,
  /** @deprecated Internal. */
  Brand,
  /** @deprecated Internal. */
  HostPort,
  /** @deprecated Internal. */
  RegisteredChannel,
  /** @deprecated Internal. */
  RegisteredProtocol,
  /** @deprecated Internal. */
  SavedRng,
  /** @deprecated Internal. */
  SavedSeenOrigins,
  /** @deprecated Internal. */
  SavedSeenWindow,
} from "../core/kernel/index.ts";

/** @tier private For the adapters and the agent. */
export {
  /** @deprecated Internal. */
  CONVERGENCE_MS,
  /** @deprecated Internal. */
  DAY_MS,
  /** @deprecated Internal. */
  describeThrown,
  /** @deprecated Internal. */
  HOUR_MS,
  /** @deprecated Internal. */
  MINUTE_MS,
  /** @deprecated Internal. */
  option,
  /** @deprecated Internal. */
  optionTable,
  /** @deprecated Internal. */
  OUTAGE_MS,
  /** @deprecated Internal. */
  REPORT_INTERVAL_MS,
  /** @deprecated Internal. */
  RESPONSE_MS,
  /** @deprecated Internal. */
  Waiters,
  /** @deprecated Internal. */
  waitFor,
  /** @deprecated Internal. */
  within,
} from "../core/kernel/index.ts";
export type {
  /** @deprecated Internal. */
  OptionRow,
  /** @deprecated Internal. */
  OptionTable,
  /** @deprecated Internal. */
  PendingWait,
  /** @deprecated Internal. */
  WaitDeadline,
} from "../core/kernel/index.ts";
