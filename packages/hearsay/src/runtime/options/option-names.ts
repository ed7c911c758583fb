/**
 * The names of all options of a node; unknown names are refused. The type checker compares the list
 * with the options.
 *
 * Groups that have defaults for all their options, such as `membership`, compare with those: see
 * `withDefaults`.
 * @module
 */
import { checkNames } from "../../kernel/index.ts";
import type { RecordingOptions } from "../../recording/index.ts";
import type { TopicsOptions } from "../topics/delivery-options.ts";
import type { EventBuffer } from "../events/emitter.ts";
import type { EncryptionOptions } from "./encryption-options.ts";
import type { MapsOptions } from "../maps/map-options.ts";
import type { NodeOptions } from "./node-options.ts";

type Names<T> = Readonly<Record<keyof T, true>>;

const NODE: Names<NodeOptions> = {
  name: true,
  bind: true,
  advertise: true,
  seeds: true,
  discovery: true,
  secret: true,
  cluster: true,
  tags: true,
  metadata: true,
  metadataCodec: true,
  preset: true,
  membership: true,
  messaging: true,
  composition: true,
  topics: true,
  aggregates: true,
  state: true,
  maps: true,
  requests: true,
  detection: true,
  applicationVersions: true,
  serf: true,
  tenants: true,
  tcpOnly: true,
  transport: true,
  logger: true,
  tracing: true,
  eventBuffer: true,
  recording: true,
  seedRetryMs: true,
  zoneTag: true,
  aloneAfterMs: true,
  closeTimeoutMs: true,
  closeOnSignals: true,
  encryption: true,
  label: true,
  skipInboundLabelCheck: true,
  compression: true,
  allow: true,
  admit: true,
  admitMerge: true,
};

const EVENT_BUFFER: Names<EventBuffer> = { maxEvents: true, maxBytes: true };

const RECORDING: Names<RecordingOptions> = {
  sink: true,
  maxBytes: true,
  payloads: true,
  about: true,
};

const ENCRYPTION: Names<EncryptionOptions> = {
  keys: true,
  verifyIncoming: true,
  verifyOutgoing: true,
  protocolVersion: true,
};

const TOPICS: Names<TopicsOptions> = {
  overlay: true,
  order: true,
  randomLinks: true,
  hyparview: true,
  plumtree: true,
  repair: true,
  ordered: true,
  rumor: true,
  mail: true,
};

const MAPS: Names<MapsOptions> = {
  snapshots: true,
  snapshotEveryMs: true,
  holdAll: true,
  maxBytes: true,
  maxMapBytes: true,
  limits: true,
  maxDriftMs: true,
  forgetAfterMs: true,
  antiEntropy: true,
};

/** @throws HearsayError `ERR_OPTION` */
export function checkOptionNames(options: NodeOptions): void {
  checkNames(options, NODE);
  const { eventBuffer, recording, encryption, topics, maps } = options;
  const groups = [
    ["eventBuffer", eventBuffer, EVENT_BUFFER],
    ["recording", recording, RECORDING],
    ["encryption", encryption, ENCRYPTION],
    ["topics", topics, TOPICS],
    ["maps", maps, MAPS],
  ] as const;
  for (const [name, given, known] of groups) {
    if (typeof given === "object" && given !== null) checkNames(given, known, name);
  }
}
